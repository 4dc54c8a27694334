/* mirror_record: see the header. */
#include "fs/admin/mirror/mirror_record.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/device.h"
#include "common/os/text_file.h"
#include "fs/admin/copy/mirror_settings.h"
#include "fs/admin/copy/restore.h"
#include "fs/admin/mirror/mirror.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include "node/drive/smart.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>

#define DAMAGED_PATHS_MAX    10
#define DAMAGED_PATHS_BYTES  1024
#define DAY_S                86400
#define VALUE_BYTES          128
#define UDEV_BYTES_MAX       65536
#define METADATA_WAIT_MS     600000
#define METADATA_POLL_MS_MIN 10
#define METADATA_POLL_MS_MAX 500

/* ---- files ---- */

bool mirror_looks_equal(const struct stat *source, const struct stat *copy)
{
    /* Some file systems store whole seconds, or tenths of a microsecond. */
    return (source->st_mode & S_IFMT) == (copy->st_mode & S_IFMT) &&
           source->st_rdev == copy->st_rdev &&
           (S_ISDIR(source->st_mode) || source->st_size == copy->st_size) &&
           source->st_mtime == copy->st_mtime &&
           (source->st_mtim.tv_nsec / 1000 == copy->st_mtim.tv_nsec / 1000 ||
            copy->st_mtim.tv_nsec == 0);
}

/* ---- records ---- */

static uint64_t now_s(void)
{
    return (uint64_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S);
}

struct vs_json *mirror_records(const char *mount)
{
    VS_AUTO_FREE char *text = NULL;
    struct vs_json *j = NULL;

    return cli_get_attr(mount, "mirrors", &text) == 0 && vs_json_parse(text, strlen(text), &j) == 0
               ? j
               : NULL;
}

/* Times have whole seconds. Of two equal ones, the disk that is connected is the newer. */
static bool is_more_outdated(const struct vs_json *a, const struct vs_json *b)
{
    const uint64_t a_s = cli_number(a, "completed_s"), b_s = cli_number(b, "completed_s");

    return a_s != b_s ? a_s < b_s : mirror_is_at(cli_text(b, "id"), cli_text(b, "destination"));
}

const struct vs_json *mirror_record_find(const struct vs_json *records, const char *key,
                                         const char *text)
{
    CLI_AUTO_JSON struct vs_json *encoded = vs_json_object();
    const struct vs_json *found = NULL;

    vs_json_set_text(encoded, key, text);
    for (const struct vs_json *r = vs_json_first(vs_json_get(records, "mirrors")); r != NULL;
         r = vs_json_next(r))
        if (strcmp(cli_text(r, key), cli_text(encoded, key)) == 0 &&
            (found == NULL || is_more_outdated(r, found)))
            found = r;
    return found;
}

int mirror_record_save(const char *mount, const char *id, const struct vs_json *record)
{
    VS_AUTO_FREE char *text = vs_json_print(record, false);
    VS_AUTO_FD int fd = open(mount, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char name[VALUE_BYTES];

    snprintf(name, sizeof(name), MIRRORS_XATTR_PREFIX "%.64s", id);
    if (text == NULL || fd < 0 || fsetxattr(fd, name, text, strlen(text), 0) < 0 || fsync(fd) < 0)
        return cli_fail("%s: cannot record the mirror in this directory: %s", mount,
                        strerror(errno));
    return 0;
}

uint64_t mirror_forgotten_runs(const char *mount, const char *id)
{
    VS_AUTO_FD int fd = open(mount, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    CLI_AUTO_JSON struct vs_json *remainder = NULL;
    char name[VALUE_BYTES];

    snprintf(name, sizeof(name), MIRRORS_XATTR_PREFIX "%.64s", id);
    remainder = mirror_settings_load(fd, name);
    return cli_number(remainder, "forgotten_runs");
}

static void copy_number(const struct vs_json *from, const char *key, struct vs_json *to)
{
    if (vs_json_get(from, key) != NULL)
        vs_json_set_u64(to, key, cli_number(from, key));
}

static void copy_text(const struct vs_json *from, const char *key, struct vs_json *to)
{
    if (vs_json_get_text(from, key) != NULL)
        vs_json_set_text(to, key, vs_json_get_text(from, key));
}

static void copy_texts(const struct vs_json *from, const char *key, struct vs_json *to)
{
    const struct vs_json *text = vs_json_first(vs_json_get(from, key));
    struct vs_json *texts;

    if (text == NULL)
        return;
    for (texts = vs_json_array(); text != NULL; text = vs_json_next(text))
        if (vs_json_text(text) != NULL)
            vs_json_add_text(texts, vs_json_text(text));
    vs_json_set(to, key, texts);
}

struct vs_json *mirror_record_new(const struct vs_json *old, const char *folder,
                                  const char *identity, const char *destination)
{
    static const char *const kept[] = { "created_s",
                                        "runs",
                                        "restored_runs",
                                        "keep_s",
                                        "overdue_s",
                                        "completed_s",
                                        "completed_running_s",
                                        "state_of_ms",
                                        "verified_s",
                                        "scrubbed_day",
                                        "inexact",
                                        "takes_turns",
                                        "no_backup_bytes",
                                        "no_backup_unknown",
                                        "damaged" };
    static const char *const kept_lists[] = { "damaged_files", "folders", "left_out",
                                              "no_backup_in" };
    struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "source", folder);
    vs_json_set_text(j, "source_identity", identity);
    vs_json_set_text(j, "destination", destination);
    vs_json_set_u64(j, "runs", 0);
    vs_json_set_u64(j, "created_s", now_s());
    for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++)
        copy_number(old, kept[i], j);
    for (size_t i = 0; i < sizeof(kept_lists) / sizeof(kept_lists[0]); i++)
        copy_texts(old, kept_lists[i], j);
    copy_text(old, "disk", j);
    copy_text(old, "encrypted", j);
    return j;
}

struct vs_json *mirror_record_copy(const struct vs_json *old)
{
    struct vs_json *j =
        mirror_record_new(old, cli_text(old, "source"), cli_text(old, "source_identity"),
                          cli_text(old, "destination"));

    copy_number(old, "next_keep_s", j);
    copy_number(old, "next_overdue_s", j);
    return j;
}

/* The kernel does not read the serial number of most USB disks. `setup` shows udev's then. */
static void read_udev_serial(struct smart_disk *disk)
{
    static const char *const keys[] = { "\nE:ID_SCSI_SERIAL=", "\nE:ID_SERIAL_SHORT=" };
    VS_AUTO_FREE char *number = NULL, *properties = NULL;
    char path[CLI_PATH_BYTES];
    size_t len;

    snprintf(path, sizeof(path), "/sys/block/%s/dev", disk->name);
    if (text_file_load(path, VALUE_BYTES, &number, &len) < 0)
        return;
    snprintf(path, sizeof(path), "/run/udev/data/b%.*s", (int)strcspn(number, "\n"), number);
    if (text_file_load(path, UDEV_BYTES_MAX, &properties, &len) < 0)
        return;
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        char *value = strstr(properties, keys[i]);

        if (value == NULL)
            continue;
        value += strlen(keys[i]);
        value[strcspn(value, "\n")] = '\0';
        disk_label_copy(disk->serial, sizeof(disk->serial), value);
        return;
    }
}

/* Disks that take turns have one path, so messages need another name. */
bool mirror_name_disk(const char *directory, char ret[MIRROR_DISK_NAME_BYTES])
{
    VS_AUTO_FD int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char label[FSLABEL_MAX + 1] = "";
    struct device_identity device;
    struct smart_disk disk;

    if (fd < 0)
        return false;
    device_identify(fd, &device);
    device.names[strcspn(device.names, " ")] = '\0';
    smart_disk_init(&disk, "", device.names);
    if (disk.serial[0] == '\0')
        read_udev_serial(&disk);
    if (disk.serial[0] == '\0')
        (void)ioctl(fd, FS_IOC_GETFSLABEL, label);
    snprintf(ret, MIRROR_DISK_NAME_BYTES, "%s", disk.serial[0] != '\0' ? disk.serial : label);
    return ret[0] != '\0';
}

int mirror_record_begin(struct mirror *m, const struct vs_json *old)
{
    struct vs_json *j =
        mirror_record_new(old, mirror_folder(m), m->mark.source, mirror_destination(m));
    const bool is_on_disk = m->encrypted != NULL ? !mirror_is_in_bucket(m->encrypted->name)
                                                 : m->target.library.status == NULL;
    char disk[MIRROR_DISK_NAME_BYTES];

    m->record = j;
    mirror_record_folders(m, old);
    if (is_on_disk && mirror_name_disk(mirror_destination(m), disk))
        vs_json_set_text(j, "disk", disk);
    if (m->encrypted != NULL)
        vs_json_set_text(j, "encrypted", m->encrypted->id);
    if (m->takes_turns)
        vs_json_set_u64(j, "takes_turns", 1);
    if (is_on_disk) /* A library that stays mounted scrubs itself, and a bucket's reads cost money.
                     */
        m->share = mirror_share_after(cli_number(old, "scrubbed_day"), now_s() / DAY_S);
    vs_json_set_u64(j, "runs", m->mark.runs);
    vs_json_set_u64(j, "keep_s", (uint64_t)m->settings.keep_s);
    vs_json_set_u64(j, "overdue_s", (uint64_t)m->settings.overdue_s);
    if (vs_json_get(old, "failure") != NULL) /* It stays until this run has done better. */
        vs_json_set_text(j, "failure", cli_text(old, "failure"));
    return mirror_record_save(m->source.library.mount, m->mark.id, j);
}

int mirror_record_share(struct mirror *m)
{
    if (m->share.last_day == cli_number(m->record, "scrubbed_day"))
        return 0;
    vs_json_set_u64(m->record, "scrubbed_day", m->share.last_day);
    return mirror_record_save(m->source.library.mount, m->mark.id, m->record);
}

static void set_failure(const char *mount, const struct vs_json *old, const char *failure)
{
    CLI_AUTO_JSON struct vs_json *j = NULL;

    if (failure == NULL && vs_json_get(old, "failure") == NULL)
        return;
    j = mirror_record_copy(old);
    if (failure != NULL)
        vs_json_set_text(j, "failure", failure);
    (void)mirror_record_save(mount, cli_text(old, "id"), j);
}

static bool has_same_member(const struct vs_json *a, const struct vs_json *b, const char *key)
{
    return strcmp(cli_text(a, key), cli_text(b, key)) == 0;
}

void mirror_record_failure(const char *source, const char *destination, const char *failure)
{
    VS_AUTO_FREE char *from = realpath(source, NULL), *to = realpath(destination, NULL);
    CLI_AUTO_JSON struct vs_json *records = NULL, *run = NULL;
    char mount[CLI_PATH_BYTES];
    const char *below;

    if (from == NULL || !cli_mount_of(from, mount))
        return;
    below = from + strlen(mount);
    run = mirror_record_new(NULL, below + (*below == '/'), "", to != NULL ? to : destination);
    records = mirror_records(mount);
    for (const struct vs_json *r = vs_json_first(vs_json_get(records, "mirrors")); r != NULL;
         r = vs_json_next(r)) {
        const bool has_folders = vs_json_get(r, "folders") != NULL;

        if ((has_folders || has_same_member(r, run, "source")) &&
            has_same_member(r, run, "destination"))
            set_failure(mount, r, failure);
    }
}

/* Return the first paths in the library, as far as the record has space. */
static struct vs_json *damaged_files(const struct mirror *m)
{
    const char *folder = mirror_folder(m);
    struct vs_json *paths = vs_json_array();
    size_t left = DAMAGED_PATHS_BYTES;

    for (const struct copy_entry *e = m->target.first;
         e != NULL && vs_json_count(paths) < DAMAGED_PATHS_MAX; e = e->next) {
        char path[DAMAGED_PATHS_BYTES];
        size_t len;

        if (!mirror_name_counts_as_damaged(&m->names[e->number]))
            continue;
        len = (size_t)snprintf(path, sizeof(path), "%s%s%s", folder, folder[0] != '\0' ? "/" : "",
                               e->path);
        if (len >= left)
            continue;
        vs_json_add_text(paths, path);
        left -= len;
    }
    return paths;
}

int mirror_record_damage(struct mirror *m, uint64_t count)
{
    if (m->is_dry_run || (count == 0 && cli_number(m->record, "damaged") == 0))
        return 0;
    vs_json_set(m->record, "damaged_files", damaged_files(m));
    vs_json_set_u64(m->record, "damaged", count);
    return mirror_record_save(m->source.library.mount, m->mark.id, m->record);
}

/* A library sends its metadata to its nodes in the background. Until then, the new names would be
 * lost with this machine. Returns the exit code. */
static int await_metadata_copy(struct mirror *m)
{
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    int64_t waited_ms = 0;
    unsigned pause_ms = METADATA_POLL_MS_MIN;

    while (waited_ms < METADATA_WAIT_MS && !*m->source.is_stopped) {
        CLI_AUTO_JSON struct vs_json *status = cli_read_status(m->target.library.mount);

        if (vs_json_get(status, "files") != NULL &&
            cli_number(status, "metadata_copy_lag_ms") <= (uint64_t)waited_ms)
            return 0;
        if (mirror_check_lost_disk(m))
            return 1;
        usleep(pause_ms * 1000);
        pause_ms = pause_ms < METADATA_POLL_MS_MAX / 2 ? 2 * pause_ms : METADATA_POLL_MS_MAX;
        waited_ms = (vs_now_ns(&vs_clock_system) - began_ns) / VS_NS_PER_MS;
    }
    if (m->encrypted != NULL)
        return cli_fail("%s: it does not have the new names yet", mirror_destination(m));
    return cli_fail("%s: its nodes do not have the new metadata yet; see vstackfs status",
                    m->target.library.mount);
}

int mirror_complete(struct mirror *m)
{
    if (m->target.library.status != NULL && await_metadata_copy(m) != 0)
        return 1;
    mirror_record_left_out(m);
    vs_json_set_u64(m->record, "no_backup_bytes", 0); /* until mirror_survey() */
    vs_json_set_u64(m->record, "no_backup_unknown", 0);
    vs_json_set_u64(m->record, "completed_s", now_s());
    vs_json_set_u64(m->record, "state_of_ms", m->began_ms);
    vs_json_set_u64(m->record, "completed_running_s", (uint64_t)m->settings.library_running_s);
    if (m->events[MIRROR_INEXACT] + cli_number(m->record, "inexact") > 0)
        vs_json_set_u64(m->record, "inexact", m->events[MIRROR_INEXACT]);
    if (m->verifies)
        vs_json_set_u64(m->record, "verified_s", now_s());
    return mirror_record_save(m->source.library.mount, m->mark.id, m->record);
}

int mirror_forget(const char *source, const char *destination)
{
    VS_AUTO_FREE char *path = realpath(destination, NULL);
    CLI_AUTO_JSON struct vs_json *records = NULL, *remainder = vs_json_object();
    const struct vs_json *record;
    char mount[CLI_PATH_BYTES];

    if (!cli_mount_of(source, mount))
        return cli_fail("%s: not a directory in a V-Stack mount", source);
    records = mirror_records(mount);
    record = mirror_record_find(records, "destination", path != NULL ? path : destination);
    if (record == NULL)
        return cli_fail("%s: no such mirror; vstackfs status lists them", destination);
    vs_json_set_u64(remainder, "forgotten_runs", cli_number(record, "runs"));
    if (mirror_record_save(mount, cli_text(record, "id"), remainder) != 0)
        return 1;
    mirror_survey(mount);
    return 0;
}

int mirror_record_restore(const struct copy *c, const struct mirror_encrypted *encrypted,
                          int64_t keep_s, int64_t overdue_s)
{
    CLI_AUTO_JSON struct vs_json *records = mirror_records(c->library.mount), *j = NULL;
    const struct mirror_mark *mark = &c->sources->mark;
    const struct vs_json *old = mirror_record_find(records, "id", mark->id);
    char identity[MIRRORS_IDENTITY_BYTES];
    struct mirror_settings settings;
    bool is_own_mirror;

    if (!c->target.was_mirrored)
        return 0;
    if (records == NULL || mirror_identity(c->destinations->fd, identity) < 0)
        return cli_fail("%s: cannot read the list of its mirrors", c->library.mount);
    is_own_mirror = strcmp(identity, mark->source) == 0 && mark->runs <= cli_number(old, "runs");
    j = mirror_record_new(old, restore_folder(c), identity,
                          encrypted != NULL ? encrypted->name : c->sources->path);
    if (encrypted != NULL)
        vs_json_set_text(j, "encrypted", encrypted->id);
    if (!is_own_mirror)
        vs_json_set_u64(j, "restored_runs", mark->runs);
    if (mirror_settings_read(c->sources->fd, &settings) == 0) {
        vs_json_set_u64(j, "keep_s", (uint64_t)settings.keep_s);
        vs_json_set_u64(j, "overdue_s", (uint64_t)settings.overdue_s);
    } else if (old == NULL) {
        vs_json_set_u64(j, "overdue_s", MIRROR_OVERDUE_S_DEFAULT);
    }
    if (keep_s != 0)
        vs_json_set_u64(j, "next_keep_s", (uint64_t)keep_s);
    if (overdue_s != 0) {
        vs_json_set_u64(j, "overdue_s", overdue_s == MIRROR_NEVER ? 0 : (uint64_t)overdue_s);
        vs_json_set_u64(j, "next_overdue_s", cli_number(j, "overdue_s"));
    }
    return mirror_record_save(c->library.mount, mark->id, j);
}
