/* vstackfs info: prints the extended attributes that say how a file is stored, or their
 * totals for a folder. */
#include "common/base/cleanup.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/terminal/lines.h"
#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static const char *duration_text(uint64_t ms, char ret[LINES_CELL_BYTES])
{
    return lines_time((ms + 500) / 1000, ret);
}

static const char *bitrate_text(uint64_t bps, char ret[LINES_CELL_BYTES])
{
    snprintf(ret, LINES_CELL_BYTES, "%.2f Mbit/s", (double)bps / 1e6);
    return ret;
}

static void info_print(const char *file, const struct vs_json *j)
{
    static const struct {
        const char *key, *label;
        const char *(*format)(uint64_t, char[LINES_CELL_BYTES]);
    } lines[] = { { "state", "state", NULL },
                  { "stored_as", "stored as", NULL },
                  { "size", "size", lines_size },
                  { "stored_bytes", "on disk", lines_size },
                  { "chunks", "chunks", NULL },
                  { "container", "container", NULL },
                  { "duration_ms", "duration", duration_text },
                  { "bitrate_bps", "bit rate", bitrate_text },
                  { "sha256", "sha256", NULL } };

    cli_print_escaped(file);
    putchar('\n');
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        const char *text = vs_json_get_text(j, lines[i].key);
        char cell[LINES_CELL_BYTES];
        uint64_t v;

        if (vs_json_get_u64(j, lines[i].key, &v) == 0) {
            snprintf(cell, sizeof(cell), "%llu", (unsigned long long)v);
            text = lines[i].format != NULL ? lines[i].format(v, cell) : cell;
        }
        if (text != NULL)
            printf("  %-16s %s\n", lines[i].label, text);
    }
    if (cli_state_is(j, "lost"))
        puts("  part of the file is unreadable: bring the missing nodes back (vstackfs status), or "
             "copy it in again");
    else if (cli_state_is(j, "degraded"))
        puts("  the file is readable, with reduced redundancy; see vstackfs status");
}

/* Print the nodes of each chunk. The attribute has a line "NUMBER: NODE..." for as many as fit. */
static int print_placement(const char *file, unsigned long long chunks)
{
    VS_AUTO_FREE char *text = cli_read_attr(file, "placement");
    char *pos = text, *line;

    for (; chunks > 0 && (line = strsep(&pos, "\n")) != NULL && *line != '\0'; chunks--)
        printf("  chunk %s\n", line);
    if (text != NULL && chunks > 0)
        printf("  and %llu more chunks\n", chunks);
    return text == NULL;
}

/* ---- folders ---- */

#define TALLY_NAMES_MAX  32
#define TALLY_NAME_BYTES 64

/* Files by the text of one field. The last entry, "other", takes those that do not fit. */
struct tally {
    unsigned count;
    struct {
        char name[TALLY_NAME_BYTES];
        unsigned long long files;
    } entries[TALLY_NAMES_MAX];
};

enum { SUM_SIZE, SUM_STORED, SUM_CHUNKS, SUM_DURATION, SUMMED_COUNT };
static const char *const summed_keys[SUMMED_COUNT] = { "size", "stored_bytes", "chunks",
                                                       "duration_ms" };

struct totals {
    uint64_t files, sums[SUMMED_COUNT];
    struct tally states, schemes;
};

static void tally_add(struct tally *t, const char *name)
{
    unsigned i = 0;

    while (i < t->count && i < TALLY_NAMES_MAX - 1 && strcmp(t->entries[i].name, name) != 0)
        i++;
    if (i == t->count)
        snprintf(t->entries[t->count++].name, TALLY_NAME_BYTES, "%s",
                 i < TALLY_NAMES_MAX - 1 ? name : "other");
    t->entries[i].files++;
}

static struct vs_json *tally_json(const struct tally *t)
{
    struct vs_json *j = vs_json_object();

    for (unsigned i = 0; i < t->count; i++)
        vs_json_set_u64(j, t->entries[i].name, t->entries[i].files);
    return j;
}

static void tally_print(const char *label, const struct tally *t)
{
    for (unsigned i = 0; i < t->count; i++)
        printf("  %-16s %s: %llu\n", i == 0 ? label : "", t->entries[i].name, t->entries[i].files);
}

static int add_file(struct totals *t, const char *path)
{
    VS_AUTO_FREE char *text = cli_read_attr(path, "info");
    CLI_AUTO_JSON struct vs_json *file = NULL;

    if (text == NULL)
        return 1;
    if (vs_json_parse(text, strlen(text), &file) < 0)
        return cli_fail_answer(path);
    t->files++;
    for (size_t i = 0; i < SUMMED_COUNT; i++)
        t->sums[i] += cli_number(file, summed_keys[i]);
    tally_add(&t->states, cli_text(file, "state"));
    tally_add(&t->schemes, cli_text(file, "stored_as"));
    return 0;
}

/* Each name of a file with hard links counts. Returns the exit code; the totals are partial if it
 * is not 0. */
static int add_folder(struct totals *t, const char *path)
{
    FTS *tree = fts_open((char *[]){ (char *)path, NULL },
                         FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_XDEV, NULL);
    const FTSENT *e;
    int code = 0;

    if (tree == NULL)
        return cli_fail("%s: %s", path, strerror(errno));
    while ((e = fts_read(tree)) != NULL) {
        if (e->fts_info == FTS_F)
            code |= add_file(t, e->fts_path);
        else if (e->fts_info == FTS_DNR || e->fts_info == FTS_NS || e->fts_info == FTS_ERR)
            code |= cli_fail("%s: %s", e->fts_path, strerror(e->fts_errno));
    }
    if (errno != 0)
        code |= cli_fail("%s: %s", path, strerror(errno));
    fts_close(tree);
    return code;
}

static int info_folder(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *j = vs_json_object();
    char mount[CLI_PATH_BYTES], cell[LINES_CELL_BYTES];
    struct totals t = { 0 };
    int code;

    if (!cli_mount_of(a->rest[0], mount))
        return cli_fail("%s: not a folder in a V-Stack mount", a->rest[0]);
    if (a->chunks)
        return cli_fail("%s: --chunks needs a file", a->rest[0]);
    code = add_folder(&t, a->rest[0]);
    if (a->json) {
        vs_json_set_u64(j, "files", t.files);
        for (size_t i = 0; i < SUMMED_COUNT; i++)
            vs_json_set_u64(j, summed_keys[i], t.sums[i]);
        vs_json_set(j, "files_by_state", tally_json(&t.states));
        vs_json_set(j, "files_by_scheme", tally_json(&t.schemes));
        return cli_print_json(j) | code;
    }
    cli_print_escaped(a->rest[0]);
    printf("\n  %-16s %llu\n", "files", (unsigned long long)t.files);
    tally_print("state", &t.states);
    tally_print("stored as", &t.schemes);
    printf("  %-16s %s\n", "size", lines_size(t.sums[SUM_SIZE], cell));
    printf("  %-16s %s\n", "on disk", lines_size(t.sums[SUM_STORED], cell));
    printf("  %-16s %s\n", "duration", duration_text(t.sums[SUM_DURATION], cell));
    return code;
}

static int info_file(struct cli_args *a)
{
    VS_AUTO_FREE char *text = cli_read_attr(a->rest[0], "info");
    CLI_AUTO_JSON struct vs_json *j = NULL;

    if (text == NULL)
        return 1;
    if (vs_json_parse(text, strlen(text), &j) < 0)
        return cli_fail_answer(a->rest[0]);
    if (a->json)
        puts(text);
    else
        info_print(a->rest[0], j);
    return a->chunks && !a->json ? print_placement(a->rest[0], cli_number(j, "chunks")) : 0;
}

int cli_info(struct cli_args *a)
{
    struct stat st;

    return stat(a->rest[0], &st) == 0 && S_ISDIR(st.st_mode) ? info_folder(a) : info_file(a);
}
