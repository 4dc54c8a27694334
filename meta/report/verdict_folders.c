/* verdict_folders: the notice about a folder that is at its limit. It is no fault, because the
 * limit does what its owner has asked for. */
#include "meta/report/verdict_impl.h"
#include <stdio.h>

#define GIB_SHIFT 30

/* Twice the limit or the usage, in whole GiB, is enough for any folder to accept writes again. */
static unsigned long long raised_limit_gib(const struct vs_json *folder)
{
    uint64_t limit = 0, used = 0;

    (void)vs_json_get_u64(folder, "limit_bytes", &limit);
    (void)vs_json_get_u64(folder, "used_bytes", &used);
    return ((used > limit ? used : limit) >> (GIB_SHIFT - 1)) + 1;
}

static void describe_folder(const struct verdict_facts *f, const struct vs_json *folder,
                            struct problem_list *p)
{
    const char *path = vs_json_get_text(folder, "path");
    char place[2 * VERDICT_PATH_BYTES], setting[32];

    if (path == NULL) /* The reader may not see its name. */
        problem_begin(p, VERDICT_OK, "folder_full", "A folder is at its limit");
    else
        problem_begin(p, VERDICT_OK, "folder_full", "The folder /%s is at its limit", path);
    problem_add_consequence(p, "Writes that add data there fail; other folders are not affected");
    if (path == NULL) {
        problem_add_remedy(p, "To see which one it is, run as root:");
        problem_add_command(p, "vstackfs folder --mount %s", f->mountpoint);
        return;
    }
    snprintf(place, sizeof(place), "%s/%s", f->mountpoint, path);
    snprintf(setting, sizeof(setting), "limit=%lluG", raised_limit_gib(folder));
    problem_add_remedy(p, "Delete files there, or raise the limit:");
    problem_add_command(p, "vstackfs folder %s %s", place, setting);
}

void verdict_rule_full_folders(const struct verdict_facts *f, struct problem_list *p)
{
    for (const struct vs_json *j = vs_json_first(f->full_folders); j != NULL; j = vs_json_next(j))
        describe_folder(f, j, p);
}
