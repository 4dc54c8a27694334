/* salvage_view: see the header. */
#include "fs/admin/recover/salvage_view.h"
#include "fs/admin/terminal/lines.h"
#include <stdio.h>
#include <string.h>
#include <unistd.h>

void salvage_view_clear(struct salvage_view *a)
{
    if (a->has_bar)
        fputs("\r\033[K", stderr);
    a->has_bar = false;
}

void salvage_view_progress(void *arg, const struct salvage_progress *p)
{
    struct salvage_view *a = arg;
    const bool is_terminal = isatty(STDERR_FILENO) == 1;
    char bar[LINES_CELL_BYTES], line[sizeof(a->line)];

    snprintf(line, sizeof(line), "  %s %s", lines_bar(p->done, p->total, bar), p->phase);
    if (is_terminal) {
        salvage_view_clear(a);
        fputs(line, stderr);
        a->has_bar = true;
    } else if (a->cli->progress && strcmp(line, a->line) != 0) {
        fprintf(stderr, "%s\n", line);
    }
    memcpy(a->line, line, sizeof(line));
}

void salvage_view_event(void *arg, enum salvage_word word, const char *text)
{
    static const char *const words[] = {
        [SALVAGE_INFO] = "", [SALVAGE_CHANGED] = "changed: ", [SALVAGE_LOST] = "LOST: "
    };
    struct salvage_view *a = arg;

    salvage_view_clear(a);
    if (!a->cli->json) {
        printf("  %s", words[word]);
        cli_print_escaped(text);
        putchar('\n');
        fflush(stdout);
    } else if (word != SALVAGE_INFO) {
        struct vs_json *j = vs_json_object();

        vs_json_set_text(j, "word", word == SALVAGE_LOST ? "lost" : "changed");
        vs_json_set_text(j, "text", text);
        vs_json_add(a->told, j);
    }
}

void salvage_view_json(struct salvage_view *a, const struct salvage_result *r, struct vs_json *j)
{
    vs_json_set_bool(j, "all_back", r->lost == 0);
    vs_json_set_bool(j, "dry_run", a->cli->dry_run);
    vs_json_set_u64(j, "stores", r->stores);
    vs_json_set_u64(j, "fragments", r->fragments);
    vs_json_set_u64(j, "damaged_records", r->damaged);
    vs_json_set_u64(j, "records_read", r->records_read);
    vs_json_set_bool(j, "copy", r->has_copy);
    vs_json_set_u64(j, "copy_made_s", (uint64_t)(r->copy_ns / 1000000000));
    vs_json_set_u64(j, "as_of_s", (uint64_t)(r->as_of_ns / 1000000000));
    vs_json_set_u64(j, "tail_records", r->tail_records);
    vs_json_set_u64(j, "files_with_chunks", r->files);
    vs_json_set_u64(j, "small_files", r->small_files);
    vs_json_set_u64(j, "directories", r->directories);
    vs_json_set_u64(j, "chunks", r->chunks);
    vs_json_set_u64(j, "chunks_degraded", r->chunks_degraded);
    vs_json_set_u64(j, "newer_than_copy", r->newer);
    vs_json_set_u64(j, "removed_after_copy", r->deleted);
    vs_json_set_u64(j, "lost", r->lost);
    vs_json_set(j, "told", a->told);
    a->told = NULL;
}

void salvage_view_print(const struct salvage_view *a, const struct salvage_result *r)
{
    char when[CLI_SIZE_BYTES];

    printf("%llu file%s with chunks (%llu of them newer than the metadata snapshot), %llu small "
           "file%s, %llu director%s",
           (unsigned long long)r->files, r->files == 1 ? "" : "s", (unsigned long long)r->newer,
           (unsigned long long)r->small_files, r->small_files == 1 ? "" : "s",
           (unsigned long long)r->directories, r->directories == 1 ? "y" : "ies");
    if (r->has_copy)
        printf("; names, small files and directories as of %s",
               cli_date(r->as_of_ns / 1000000000, when));
    printf("\n%llu chunk%s, %llu of them degraded\n", (unsigned long long)r->chunks,
           r->chunks == 1 ? "" : "s", (unsigned long long)r->chunks_degraded);
    if (a->cli->dry_run)
        printf("nothing was written (--dry-run)\n");
    else if (a->cli->into != NULL)
        printf("%s is ready: mount it as before; nothing is deleted from the nodes until you run "
               "vstackfs gc --yes\n",
               a->cli->into);
}
