/* mirror_search: see the header. */
#include "fs/admin/mirror/mirror_search.h"
#include "common/base/cleanup.h"
#include "fs/admin/mirror/mirror.h"
#include <dirent.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>

#define COPY_PATH_BYTES ((size_t)3 * CLI_PATH_BYTES)
#define KEPT_DIRECTORY  COPY_MIRROR_DIRECTORY "/kept"

static bool exists(const char *path)
{
    struct stat st;

    return lstat(path, &st) == 0;
}

/* Find the present copy, or else the newest old version. */
static bool find_copy(const char *destination, const char *inside, char ret[COPY_PATH_BYTES])
{
    VS_AUTO_FREE struct dirent **runs = NULL;
    bool is_found = false;
    int count;

    snprintf(ret, COPY_PATH_BYTES, "%s/%s", destination, inside);
    if (exists(ret))
        return true;
    snprintf(ret, COPY_PATH_BYTES, "%s/" KEPT_DIRECTORY, destination);
    count = scandir(ret, &runs, NULL, alphasort);
    while (count-- > 0) {
        if (!is_found && runs[count]->d_name[0] != '.') {
            snprintf(ret, COPY_PATH_BYTES, "%s/" KEPT_DIRECTORY "/%s/%s", destination,
                     runs[count]->d_name, inside);
            is_found = exists(ret);
        }
        free(runs[count]);
    }
    return is_found;
}

static void print_copy_command(const char *copy, const char *mount, const char *path)
{
    char target[COPY_PATH_BYTES], quoted[CLI_QUOTED_BYTES];
    const char *parent;

    snprintf(target, sizeof(target), "%s/%s", mount, path);
    parent = dirname(target);
    if (exists(parent))
        fputs("  ", stderr);
    else
        fprintf(stderr, "  mkdir -p %s && ", cli_quote(parent, quoted));
    fprintf(stderr, "cp -ai %s ", cli_quote(copy, quoted));
    fprintf(stderr, "%s\n", cli_quote(parent, quoted));
}

static void report_encrypted(const char *mount, const struct vs_json *record, const char *name)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(mount);
    char state[COPY_PATH_BYTES], quoted[CLI_QUOTED_BYTES];

    snprintf(state, sizeof(state), "%s/mirrors/%s", cli_text(status, "data"),
             cli_text(record, "encrypted"));
    (void)cli_fail("the encrypted mirror %s may have it. Mount that on an empty directory, and "
                   "look there and in its trash:",
                   name);
    fprintf(stderr, "  vstackfs --key-file %s/key", cli_quote(state, quoted));
    fprintf(stderr, " --data %s/data DIRECTORY\n", cli_quote(state, quoted));
}

static void search_mirror(const char *mount, const struct vs_json *record, const char *path)
{
    const char *destination = cli_text(record, "destination"),
               *disk = vs_json_get_text(record, "disk");
    const char *inside = path + strlen(cli_text(record, "source"));
    char copy[COPY_PATH_BYTES], name[COPY_PATH_BYTES], other[CLI_PATH_BYTES];

    inside += *inside == '/';
    snprintf(name, sizeof(name), "%s%s%s", destination, disk != NULL ? " on the disk " : "",
             disk != NULL ? disk : "");
    if (vs_json_get(record, "encrypted") != NULL) {
        report_encrypted(mount, record, name);
    } else if (!mirror_is_at(cli_text(record, "id"), destination)) {
        (void)cli_fail("the mirror %s may have it. Mount that, and run this again as its owner",
                       name);
    } else if (find_copy(destination, inside, copy)) {
        (void)cli_fail("the mirror %s has it. To get it, run:", name);
        print_copy_command(copy, mount, path);
    } else if (cli_mount_of(destination, other)) {
        (void)cli_fail("the trash of the mirror %s may have it. To see it, run:", name);
        snprintf(copy, sizeof(copy), "%s/%s", destination, inside);
        fprintf(stderr, "  vstackfs trash ls %s\n", cli_quote(copy, (char[CLI_QUOTED_BYTES]){ 0 }));
    }
}

/* A folder that is left out now may have old versions, so only the source counts. */
static bool may_have(const struct vs_json *record, const char *path)
{
    const char *source = cli_text(record, "source");

    if (vs_json_get(record, "source_hidden") != NULL)
        return false;
    return source[0] == '\0' || (copy_path_is_within(path, source) && strcmp(path, source) != 0);
}

void mirror_search_report(const char *mount, const char *path)
{
    CLI_AUTO_JSON struct vs_json *records = mirror_records(mount);

    for (const struct vs_json *r = vs_json_first(vs_json_get(records, "mirrors")); r != NULL;
         r = vs_json_next(r))
        if (may_have(r, path))
            search_mirror(mount, r, path);
}
