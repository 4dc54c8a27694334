/* prepare: the order is check, format, /etc/fstab, mount. */
#include "fs/admin/disks/prepare.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/os/dir.h"
#include "common/os/mount_table.h"
#include "common/os/thread.h"
#include "fs/admin/disks/choice.h"
#include "fs/admin/disks/content.h"
#include "fs/admin/disks/erase.h"
#include "fs/admin/disks/format.h"
#include "fs/admin/disks/fstab.h"
#include "fs/admin/disks/layout.h"
#include "fs/admin/host/program.h"
#include "fs/admin/host/units.h"
#include "fs/admin/support/command.h"
#include "fs/mount/start/path.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define MOUNT_NUMBER_MAX 9999

static bool needs_format(const struct host_disk *d)
{
    return d->role != DISK_UNUSED && d->content == DISK_BLANK;
}

static bool needs_mount(const struct host_disk *d)
{
    return d->role != DISK_UNUSED && (!d->is_mounted || d->needs_fstab_line);
}

/* ---- planning ---- */

/* A directory that exists may hide files, or belong to a disk that is dead or unplugged. */
static bool is_unused_path(const struct disk_list *list, const char *path)
{
    struct stat st;

    for (unsigned i = 0; i < list->count; i++)
        if (strcmp(list->disks[i].mount_point, path) == 0)
            return false;
    return lstat(path, &st) < 0 && errno == ENOENT && !mount_table_fstab_has(path);
}

static int choose_mount_point(const struct disk_list *list, struct host_disk *d, char *why)
{
    char path[DISK_PATH_BYTES];

    for (unsigned n = 1; n <= MOUNT_NUMBER_MAX; n++) {
        if (d->role == DISK_FOR_LIBRARY)
            snprintf(path, sizeof(path), "/mnt/disk%u", n);
        else if (n == 1)
            snprintf(path, sizeof(path), "/mnt/mirror");
        else
            snprintf(path, sizeof(path), "/mnt/mirror%u", n);
        if (is_unused_path(list, path)) {
            memcpy(d->mount_point, path, sizeof(path));
            return 0;
        }
    }
    return vs_explain(-EEXIST, why, "cannot find an unused mount point in /mnt");
}

static bool is_mounted_at_boot(const struct host_disk *d)
{
    return mount_table_fstab_has(d->mount_point) ||
           unit_property_has(d->mount_point, "UnitFileState", "enabled");
}

int disks_plan(struct disk_list *list, char why[VS_WHY_BYTES])
{
    for (struct host_disk *d = list->disks; d < list->disks + list->count; d++) {
        if (d->role == DISK_UNUSED)
            continue;
        VS_ASSERT(d->content != DISK_REFUSED);
        VS_ASSERT((d->content == DISK_USED) == (d->erasure != NULL));
        if (d->is_mounted) {
            d->needs_fstab_line = d->fs_uuid[0] != '\0' && !is_mounted_at_boot(d);
            continue;
        }
        d->needs_fstab_line = !fstab_find_mount_point(d, d->mount_point);
        if (d->needs_fstab_line && choose_mount_point(list, d, why) < 0)
            return -EEXIST;
    }
    if (disks_count_blank(list) + disks_count_erased(list) > 0)
        return layout_check_programs(why);
    return 0;
}

unsigned disks_count_blank(const struct disk_list *list)
{
    unsigned count = 0;

    for (unsigned i = 0; i < list->count; i++)
        count += needs_format(&list->disks[i]);
    return count;
}

unsigned disks_count_erased(const struct disk_list *list)
{
    unsigned count = 0;

    for (unsigned i = 0; i < list->count; i++)
        count += list->disks[i].erasure != NULL;
    return count;
}

bool disks_need_preparation(const struct disk_list *list)
{
    for (unsigned i = 0; i < list->count; i++)
        if (needs_mount(&list->disks[i]))
            return true;
    return false;
}

static void print_planned(const struct disk_list *list, const char *heading, unsigned contents,
                          const char *remark)
{
    for (const struct host_disk *d = list->disks; d < list->disks + list->count; d++) {
        if (!needs_mount(d) || (contents & DISK_OFFER(d->content)) == 0)
            continue;
        printf("  %-9s %s, as ", heading, d->name);
        cli_print_escaped(d->mount_point);
        puts(remark);
        heading = "";
    }
}

void disks_print_plan(const struct disk_list *list)
{
    const unsigned used = DISK_OFFER(DISK_USED), blank = DISK_OFFER(DISK_BLANK);

    print_planned(list, "ERASE", used, "; all that it holds is destroyed");
    print_planned(list, "format", blank, "");
    print_planned(list, "mount", ~(used | blank), ", at every boot; it is not formatted");
}

/* ---- formatting ---- */

struct format_job {
    struct host_disk *disk;
    bool is_writable;
    struct disk_format format;
    pthread_t thread;
    bool has_thread;
    int result;
    char why[VS_WHY_BYTES];
};

static void *claim_and_check(void *arg)
{
    struct format_job *job = arg;

    job->result = disk_format_open(&job->format, job->disk->device, job->disk->sequence,
                                   job->is_writable, job->why);
    if (job->result == 0)
        job->result = disk_format_check(&job->format, job->why);
    return NULL;
}

/* The check mostly waits for seeks, so the disks make it at the same time. */
static int check_all(struct format_job *jobs, unsigned count, char *why)
{
    for (struct format_job *job = jobs; job < jobs + count; job++)
        job->has_thread = vs_thread_start(&job->thread, claim_and_check, job) == 0;
    for (struct format_job *job = jobs; job < jobs + count; job++) {
        if (job->has_thread)
            pthread_join(job->thread, NULL);
        else
            claim_and_check(job);
    }
    for (struct format_job *job = jobs; job < jobs + count; job++) {
        if (job->result == 0)
            job->result = disk_format_lay_out(&job->format, job->why);
        if (job->result < 0)
            return vs_explain(job->result, why, "cannot use %s (%.900s); no disk was changed",
                              job->disk->name, job->why);
    }
    return 0;
}

static void note_formatted(struct host_disk *d)
{
    snprintf(d->fs_type, sizeof(d->fs_type), "xfs");
    host_disk_describe(d, DISK_EMPTY, "empty");
}

static int write_disk(struct format_job *job, char *why)
{
    struct host_disk *d = job->disk;
    const int r = disk_format_write(&job->format, job->why);

    if (r < 0)
        return vs_explain(r, why,
                          "cannot format %s (%.900s); check its cables, and run this command again",
                          d->name, job->why);
    snprintf(d->fs_uuid, sizeof(d->fs_uuid), "%s", job->format.uuid);
    note_formatted(d);
    return 0;
}

static int format_blank_disks(struct disk_list *list, bool is_dry_run, char *why)
{
    VS_AUTO_FREE struct format_job *jobs = calloc(HOST_DISKS_MAX, sizeof(*jobs));
    unsigned count = 0;
    int r;

    if (jobs == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    for (struct host_disk *d = list->disks; d < list->disks + list->count; d++)
        if (needs_format(d))
            jobs[count++] = (struct format_job){ .disk = d, .is_writable = !is_dry_run };
    r = check_all(jobs, count, why);
    for (struct host_disk *d = list->disks; r == 0 && d < list->disks + list->count; d++)
        if (d->erasure != NULL)
            r = disk_erasure_lay_out(d, why);
    for (unsigned i = 0; i < count; i++) {
        if (r == 0 && !is_dry_run)
            r = write_disk(&jobs[i], why);
        disk_format_close(&jobs[i].format);
    }
    return r;
}

/* They come after the blank disks, whose failure then destroys nothing. */
static int erase_used_disks(struct disk_list *list, char *why)
{
    for (struct host_disk *d = list->disks; d < list->disks + list->count; d++) {
        if (d->erasure == NULL)
            continue;
        if (disk_erasure_write(d, why) < 0)
            return -EIO;
        note_formatted(d);
    }
    return 0;
}

int disks_check(struct disk_list *list, char why[VS_WHY_BYTES])
{
    return format_blank_disks(list, true, why);
}

/* ---- mounting ---- */

static bool is_mount_point(const char *path)
{
    struct mount_place place;

    return mount_table_locate(path, &place) && strcmp(place.path, place.mount_point) == 0;
}

/* The line comes first, because a directory without one would not be chosen again. */
static int add_mount_point(struct host_disk *d, char *why)
{
    int r = d->needs_fstab_line ? fstab_add(d, why) : 0;

    if (r < 0)
        return r;
    d->needs_fstab_line = false;
    r = data_path_make(d->mount_point);
    if (r < 0)
        return vs_explain(r, why, "cannot create %s: %s", d->mount_point, vs_err_text(r));
    return 0;
}

/* A line of the user's may name a device, which can be another disk by now. */
static int check_mounted_disk(struct host_disk *d, char *why)
{
    const enum disk_content planned = d->content;
    char source[DISK_PATH_BYTES];

    snprintf(source, sizeof(source), "UUID=%s", d->fs_uuid);
    if (program_run(PROGRAM_ARGV("findmnt", "--source", source, "--mountpoint", d->mount_point),
                    NULL, NULL, why) < 0)
        return vs_explain(-ENODEV, why, "%s is not mounted at %s; check its line in " FSTAB_PATH,
                          d->name, d->mount_point);
    d->is_mounted = true;
    disk_content_read_directory(d);
    if (d->content != planned)
        return vs_explain(-ESTALE, why, "%s is not what it seemed (%s); run this command again",
                          d->name, d->note);
    return 0;
}

/* systemd may mount it first, because it is in /etc/fstab by now. */
static int mount_disk(struct host_disk *d, char *why)
{
    int r = 0;

    if (vs_dir_is_empty(AT_FDCWD, d->mount_point) != 1)
        r = vs_explain(-ENOTEMPTY, why, "%s was not mounted, because it would hide the files in %s",
                       d->name, d->mount_point);
    else if (!is_mount_point(d->mount_point))
        r = program_run(PROGRAM_ARGV("mount", "--target", d->mount_point), NULL, NULL, why);
    if (r < 0 && !is_mount_point(d->mount_point))
        return r;
    return check_mounted_disk(d, why);
}

int disks_prepare(struct disk_list *list, char why[VS_WHY_BYTES])
{
    struct host_disk *const end = list->disks + list->count;
    char ignored[VS_WHY_BYTES];
    int r = format_blank_disks(list, false, why);

    if (r == 0)
        r = erase_used_disks(list, why);
    if (r < 0)
        return r;
    /* udev reads the partition table again when a disk is closed. Not every machine runs it. */
    (void)program_run(PROGRAM_ARGV("udevadm", "settle"), NULL, NULL, ignored);
    for (struct host_disk *d = list->disks; r == 0 && d < end; d++)
        if (needs_mount(d))
            r = add_mount_point(d, why);
    (void)unit_reload_all(ignored); /* Mounting works without systemd. */
    for (struct host_disk *d = list->disks; r == 0 && d < end; d++)
        if (needs_mount(d))
            r = mount_disk(d, why);
    return r;
}
