/* step_backup_folders: asks which top folders go to a mirror's disk that cannot hold all of them,
 * and gives the others the setting mirror=no. A folder that is created later is backed up. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "fs/admin/mirror/mirror_folders.h"
#include "fs/admin/standalone/impl.h"
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>

#define ANSWER_ALL "all"
#define SEPARATORS " ,"

/* ---- measuring ---- */

/* 0: it is unknown. */
static uint64_t mirror_disk_bytes(const struct standalone *s)
{
    char why[VS_WHY_BYTES];
    struct statvfs st;

    for (const struct host_disk *d = s->disks->disks; d < s->disks->disks + s->disks->count; d++)
        if (d->role == DISK_FOR_MIRROR)
            return d->bytes;
    if (unit_check_mounted(s->answers.mirror, why) < 0 || statvfs(s->answers.mirror, &st) < 0)
        return 0;
    return (uint64_t)st.f_blocks * st.f_frsize;
}

static bool is_left_out(const FTSENT *e)
{
    if (e->fts_level == 1 && standalone_has_word("inbox .vstack", e->fts_name))
        return true;
    return e->fts_level > 0 && getxattr(e->fts_path, MIRROR_SETTING_XATTR, NULL, 0) > 0;
}

static int add_entry(struct backup_survey *v, FTS *walk, FTSENT *e)
{
    if (e->fts_info == FTS_D && is_left_out(e))
        return fts_set(walk, e, FTS_SKIP);
    if (e->fts_info == FTS_D && e->fts_level == 1) {
        if (vs_array_room(v->folders, v->count, v->cap) < 0)
            return -ENOMEM;
        v->folders[v->count] = (struct top_folder){ .name = strdup(e->fts_name) };
        return v->folders[v->count++].name == NULL ? -ENOMEM : 0;
    }
    if (e->fts_info != FTS_F || e->fts_statp->st_nlink == 0)
        return 0;

    /* Holes take no space in a mirror. */
    const uint64_t bytes = (uint64_t)e->fts_statp->st_blocks * S_BLKSIZE / e->fts_statp->st_nlink;

    v->bytes += bytes;
    if (e->fts_level > 1 && v->count > 0)
        v->folders[v->count - 1].bytes += bytes;
    return 0;
}

static int compare_names(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static int survey_library(struct standalone *s, struct backup_survey *v)
{
    char *const tops[] = { s->mountpoint, NULL };
    FTS *walk = fts_open(tops, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, compare_names);
    int r = 0;

    if (walk == NULL)
        return standalone_fail(s, "cannot list %s", s->mountpoint);
    for (FTSENT *e; r == 0 && (e = fts_read(walk)) != NULL;)
        r = add_entry(v, walk, e);
    (void)fts_close(walk);
    return r < 0 ? standalone_fail(s, "out of memory") : 0;
}

/* ---- asking ---- */

/* False: it is invalid. */
static bool parse_choice(struct backup_survey *v, char *answer)
{
    const bool takes_all = strcmp(answer, ANSWER_ALL) == 0;
    bool has_number = false;

    for (size_t i = 0; i < v->count; i++)
        v->folders[i].is_left_out = !takes_all;
    for (const char *word; !takes_all && (word = strtok_r(NULL, SEPARATORS, &answer)) != NULL;) {
        char *end;
        const unsigned long number = strtoul(word, &end, 10);

        if (*end != '\0' || number == 0 || number > v->count)
            return false;
        v->folders[number - 1].is_left_out = false;
        has_number = true;
    }
    return takes_all || has_number;
}

static int ask_for_folders(struct standalone *s, struct backup_survey *v, uint64_t disk_bytes)
{
    char answer[QUESTION_ANSWER_BYTES], size[CLI_SIZE_BYTES], total[CLI_SIZE_BYTES];

    printf("\nThe mirror's disk holds %s, but there are %s to back up:\n",
           cli_size(disk_bytes, size), cli_size(v->bytes, total));
    for (size_t i = 0; i < v->count; i++) {
        printf("%4zu  %10s  ", i + 1, cli_size(v->folders[i].bytes, size));
        cli_print_escaped(v->folders[i].name);
        putchar('\n');
    }
    while (question_ask("Folders that you could not get again; the others get no backup",
                        ANSWER_ALL, answer)) {
        if (parse_choice(v, answer))
            return 0;
        (void)cli_fail("give numbers from the list, such as 1 3");
    }
    return standalone_fail(s, "nothing was changed");
}

int interview_backup_folders(struct standalone *s)
{
    CLI_AUTO_JSON struct vs_json *status = NULL;
    char mount[CLI_PATH_BYTES];
    struct backup_survey *v = &s->backup;
    uint64_t disk_bytes;

    if (!s->may_ask || s->answers.mirror[0] == '\0' || !cli_mount_of(s->mountpoint, mount))
        return 0;
    disk_bytes = mirror_disk_bytes(s);
    status = cli_read_status(mount);
    if (disk_bytes == 0 || cli_number(status, "logical_bytes") <= disk_bytes)
        return 0;
    if (survey_library(s, v) < 0)
        return -EIO;
    return v->bytes > disk_bytes && v->count > 1 ? ask_for_folders(s, v, disk_bytes) : 0;
}

/* ---- the step ---- */

static bool folders_differ(const struct standalone *s)
{
    for (size_t i = 0; i < s->backup.count; i++)
        if (s->backup.folders[i].is_left_out)
            return true;
    return false;
}

static void folders_print_plan(const struct standalone *s)
{
    for (size_t i = 0; i < s->backup.count; i++)
        if (s->backup.folders[i].is_left_out)
            standalone_print_line("folders", "%s gets no backup, in any mirror",
                                  s->backup.folders[i].name);
}

static int folders_apply(struct standalone *s)
{
    char path[CLI_PATH_BYTES];

    for (size_t i = 0; i < s->backup.count; i++) {
        if (!s->backup.folders[i].is_left_out)
            continue;
        snprintf(path, sizeof(path), "%s/%s", s->mountpoint, s->backup.folders[i].name);
        if (standalone_run(s, "vstackfs", "folder", path, "mirror=no") < 0)
            return -EIO;
        s->outcome = "to back one up after all, run: vstackfs folder DIR mirror=yes";
    }
    return 0;
}

const struct step step_backup_folders = { .name = "folders",
                                          .differs = folders_differ,
                                          .print_plan = folders_print_plan,
                                          .apply = folders_apply };
