/* mirror_check: see the header. */
#include "fs/admin/mirror/mirror_check.h"
#include "common/base/cleanup.h"
#include "fs/admin/mirror/mirror.h"
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const struct vs_json *first_record(const struct mirror_check *c)
{
    return vs_json_first(vs_json_get(c->records, "mirrors"));
}

void mirror_check_open(struct mirror_check *c, const char *path)
{
    *c = (struct mirror_check){ 0 };
    if (cli_mount_of(path, c->mount))
        c->records = mirror_records(c->mount);
}

void mirror_check_close(struct mirror_check *c)
{
    vs_json_free(vs_take(&c->records));
}

static bool has_copy(const struct mirror_check *c, const struct vs_json *record, const char *path)
{
    const char *source = cli_text(record, "source");
    char top[2 * CLI_PATH_BYTES], ours[MIRRORS_IDENTITY_BYTES], theirs[MIRRORS_IDENTITY_BYTES];
    VS_AUTO_FD int file = -1, copy = -1;
    struct stat file_st, copy_st;

    snprintf(top, sizeof(top), "%s%s%s", c->mount, *source != '\0' ? "/" : "", source);
    if (!copy_path_is_within(path, top))
        return false;
    file = copy_open(AT_FDCWD, path, &file_st);
    path += strlen(top);
    snprintf(top, sizeof(top), "%s%s", cli_text(record, "destination"), path);
    copy = copy_open(AT_FDCWD, top, &copy_st);
    return file >= 0 && copy >= 0 && mirror_looks_equal(&file_st, &copy_st) &&
           mirror_identity(file, ours) == 0 &&
           mirror_origin(cli_text(record, "id"), copy, theirs) && strcmp(ours, theirs) == 0;
}

void mirror_check_file(struct mirror_check *c, const char *path)
{
    VS_AUTO_FREE char *real = first_record(c) != NULL ? realpath(path, NULL) : NULL;
    unsigned i = 0;

    c->files++;
    for (const struct vs_json *r = first_record(c); r != NULL && i < MIRRORS_MAX;
         r = vs_json_next(r))
        c->present[i++] += real != NULL && has_copy(c, r, real);
}

void mirror_check_report(const struct mirror_check *c, struct vs_json *report)
{
    CLI_AUTO_JSON struct vs_json *list = vs_json_array();
    unsigned i = 0;

    for (const struct vs_json *r = first_record(c); r != NULL && i < MIRRORS_MAX;
         r = vs_json_next(r), i++) {
        const bool is_there = mirror_is_at(cli_text(r, "id"), cli_text(r, "destination"));
        const bool has_all = c->files > 0 && c->present[i] == c->files;
        const char *answer = has_all ? "yes" : is_there ? "no" : "unknown";
        struct vs_json *j = vs_json_object();

        vs_json_set_text(j, "destination", cli_text(r, "destination"));
        vs_json_set_text(j, "in_copy", answer);
        vs_json_set_u64(j, "files", c->present[i]);
        vs_json_add(list, j);
        if (report != NULL)
            continue;
        fputs("  in the mirror ", stdout);
        cli_print_escaped(cli_text(r, "destination"));
        printf(": %s", answer);
        if (!has_all && !is_there)
            fputs(": it is not mounted, or only its owner may look", stdout);
        else if (c->files != 1)
            printf(": %" PRIu64 " of %" PRIu64 " files", c->present[i], c->files);
        putchar('\n');
    }
    if (i > 0 && report != NULL)
        vs_json_set(report, "mirrors", vs_take(&list));
}
