/* vstackfs doctor [MOUNT|DATA] [--json]: looks for what is set up badly on this machine, in a
 * mount, and in its cluster, and names the command that mends it. The exit code is 0 only if
 * nothing is wrong, and 3 if something is.
 *
 * Each check adds one finding. It needs no rights: what cannot be seen is left out. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/version.h"
#include "common/cluster/file.h"
#include "common/http/identity.h"
#include "common/http/libcurl.h"
#include "common/http/one_request.h"
#include "common/os/child.h"
#include "common/os/min_timeout.h"
#include "common/os/mount_table.h"
#include "common/os/text_file.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/doctor_impl.h"
#include "fs/mount/point/mount_copy.h"
#include "ingest/cut/child_heif.h"
#include "ingest/cut/libav.h"
#include "meta/kv/librocks.h"
#include "meta/report/problem_text.h"
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <time.h>

#define FILE_BYTES_MAX      (1u << 20)
#define DESCRIPTORS_MIN     4096
#define READ_AHEAD_KB       384 /* what a mount of root sets (fs/daemon/mount.h) */
#define DATA_FREE_BYTES_MIN (UINT64_C(1) << 30)
#define CLOCK_DIFFERENCE_S  2                     /* answers tell whole seconds */
#define STATUS_LATE_NS      (1400 * VS_NS_PER_MS) /* less than the wait for a hung member */
#define CLOCK_TIMEOUT_MS    2000

void doctor_found(struct doctor *d, const char *check, const char *mend, const char *fmt, ...)
{
    struct vs_json *j = vs_json_object();
    char text[DOCTOR_TEXT_BYTES];
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    vs_json_set_text(j, "check", check);
    vs_json_set_bool(j, "ok", mend == NULL);
    vs_json_set_text(j, "what", text);
    if (mend != NULL)
        vs_json_set_text(j, "mend", mend);
    vs_json_add(d->findings, j);
    d->is_wrong = d->is_wrong || mend != NULL;
}

/* ---- this machine ---- */

static bool has_line(const char *text, const char *line)
{
    size_t len = strlen(line);

    for (; text != NULL && *text != '\0'; text = strchr(text, '\n')) {
        text += strspn(text, " \t\n");
        if (strncmp(text, line, len) == 0 &&
            strspn(text + len, " \t\r") == strcspn(text + len, "\n"))
            return true;
    }
    return false;
}

static void check_fuse(struct doctor *d)
{
    VS_AUTO_FREE char *conf = NULL;
    size_t len;

    if (access("/dev/fuse", F_OK) < 0)
        doctor_found(d, "fuse", "sudo modprobe fuse",
                     "/dev/fuse does not exist, so nothing can be mounted");
    else if (access("/dev/fuse", R_OK | W_OK) < 0)
        doctor_found(d, "fuse", "sudo chmod 666 /dev/fuse",
                     "no permission to use /dev/fuse, so you cannot mount");
    else
        doctor_found(d, "fuse", NULL, "/dev/fuse can be used");
    (void)text_file_load("/etc/fuse.conf", FILE_BYTES_MAX, &conf, &len);
    if (geteuid() == 0 || has_line(conf, "user_allow_other"))
        doctor_found(d, "fuse.conf", NULL,
                     "other users, such as a media server, may see your mounts");
    else
        doctor_found(d, "fuse.conf", "echo user_allow_other | sudo tee -a /etc/fuse.conf",
                     "other users, such as a media server, cannot see your mounts");
}

static void check_limit(struct doctor *d)
{
    struct rlimit limit = { 0 };

    getrlimit(RLIMIT_NOFILE, &limit);
    if (limit.rlim_max < DESCRIPTORS_MIN)
        doctor_found(d, "descriptors", "ulimit -Hn 65536; in a systemd unit: LimitNOFILE=65536",
                     "a process may open only %llu files", (unsigned long long)limit.rlim_max);
    else
        doctor_found(d, "descriptors", NULL, "a process may open %llu files",
                     (unsigned long long)limit.rlim_max);
}

static void check_libraries(struct doctor *d)
{
    const struct {
        int result;
        const char *file, *effect;
    } libraries[] = {
        { librocks_load(), librocks_file, "nothing can be mounted" },
        { libcurl_load(), LIBCURL_FILE, "no cluster or bucket can be reached" },
        { libav_load(), LIBAV_FORMAT_FILE, "videos are not split at keyframes" },
    };
    char remedy[DOCTOR_TEXT_BYTES];

    /* Package names differ between distributions and releases; sonames do not. */
    for (size_t i = 0; i < sizeof(libraries) / sizeof(libraries[0]); i++) {
        if (libraries[i].result == 0)
            continue;
        snprintf(remedy, sizeof(remedy), "install the package that provides %s", libraries[i].file);
        doctor_found(d, "libraries", remedy, "%s is missing or unusable: %s", libraries[i].file,
                     libraries[i].effect);
        return;
    }
    doctor_found(d, "libraries", NULL, "libavformat, RocksDB and libcurl can be loaded");
}

/* This is a suggestion and no fault, because only the web page decodes photos. */
static void check_photos(struct doctor *d)
{
    const char *limitation = child_heif_limitation();

    doctor_found(d, "photos", NULL, "%s",
                 limitation != NULL ? limitation : "the web page can show HEIC photos");
}

/* Check that the programs beside this one are of the same version. */
static void check_programs(struct doctor *d)
{
    static const char *const names[] = { "vstack-node", "vstack-meta" };
    char self[CLI_PATH_BYTES] = "", path[CLI_PATH_BYTES + 16], said[96], want[96];
    ssize_t len = readlink("/proc/self/exe", self, sizeof(self) - 1);

    if (len <= 0)
        return;
    dirname(self);
    for (unsigned i = 0; i < 2; i++) {
        char *argv[] = { path, "--version", NULL };
        struct vs_child child = { 0 };

        snprintf(path, sizeof(path), "%s/%s", self, names[i]);
        snprintf(want, sizeof(want), "%s %s\n", names[i], vs_version());
        if (access(path, X_OK) < 0 || vs_child_start(&child, path, argv, 0) < 0)
            continue;
        len = fd_read_all(child.from_fd, said, sizeof(said) - 1);
        vs_child_end(&child);
        said[len > 0 ? len : 0] = '\0';
        if (strcmp(said, want) != 0) {
            doctor_found(d, "versions", "install all V-Stack programs from one package",
                         "%s is not version %s, like this program", path, vs_version());
            return;
        }
    }
    doctor_found(d, "versions", NULL, "all V-Stack programs are version %s", vs_version());
}

/* ---- a mount ---- */

static void check_read_ahead(struct doctor *d, const struct mount_identity *id)
{
    char path[64], mend[160];
    VS_AUTO_FREE char *text = NULL;
    struct statvfs sysfs;
    bool is_read_only;
    size_t len;
    long kb;

    snprintf(path, sizeof(path), "/sys/class/bdi/%u:%u/read_ahead_kb", major(id->device),
             minor(id->device));
    if (text_file_load(path, 64, &text, &len) < 0)
        return;
    kb = strtol(text, NULL, 10);
    is_read_only = statvfs(path, &sysfs) == 0 && (sysfs.f_flag & ST_RDONLY) != 0;
    snprintf(mend, sizeof(mend), "echo %d | sudo tee %s%s", READ_AHEAD_KB, path,
             is_read_only ? " # on the host, because /sys is read-only here" : "");
    doctor_found(d, "read-ahead", kb < READ_AHEAD_KB ? mend : NULL,
                 "the kernel reads %ld KiB ahead%s", kb,
                 kb < READ_AHEAD_KB ? "; playback and copies are faster with 384" : "");
}

static int is_private_mount(void *id, const struct mount_line *mount)
{
    return mount->id == *(const unsigned long long *)id && !mount->is_shared;
}

/* Find the mount that holds the directory above `mount`, and say whether its propagation is shared
 * ("shared:N" in mountinfo). True also if that cannot be found out. */
static bool parent_is_shared(const char *mount, char parent[CLI_PATH_BYTES])
{
    struct statx st;
    char *pos;

    snprintf(parent, CLI_PATH_BYTES, "%s", mount);
    do {
        pos = strrchr(parent, '/');
        pos[pos == parent] = '\0';
        if (statx(AT_FDCWD, parent, 0, STATX_MNT_ID, &st) < 0 || !(st.stx_mask & STATX_MNT_ID))
            return true;
    } while (!(st.stx_attributes & STATX_ATTR_MOUNT_ROOT) && parent[1] != '\0');
    return mount_table_each(MOUNT_TABLE_OWN, NULL, is_private_mount, &st.stx_mnt_id) != 1;
}

/* A running container sees a new mount only if the parent mount propagates it. */
static void check_propagation(struct doctor *d, const char *mount, const struct mount_identity *id)
{
    char parent[CLI_PATH_BYTES], mend[CLI_QUOTED_BYTES + 32], quoted[CLI_QUOTED_BYTES];
    pid_t container;

    if (parent_is_shared(mount, parent)) {
        doctor_found(d, "propagation", NULL,
                     "containers that bind the parent directory follow a remount");
    } else if ((container = mount_copy_in_container(id)) == 0) {
        doctor_found(d, "propagation", NULL, "no container was found that uses this mount");
    } else {
        snprintf(mend, sizeof(mend), "sudo mount --make-shared %s", cli_quote(parent, quoted));
        doctor_found(
            d, "propagation", mend,
            "the container of process %d loses the library at a remount, because %s is not a "
            "shared mount; restart the container after the fix",
            (int)container, parent);
    }
}

static void check_mount_version(struct doctor *d, const char *mount)
{
    VS_AUTO_FREE char *text = cli_read_control(mount, "metrics");
    char label[VS_VERSION_BYTES + 16], remedy[CLI_OPTION_BYTES + 64], quoted[CLI_QUOTED_BYTES];

    snprintf(remedy, sizeof(remedy), "install this version, and run `vstackfs restart %s`",
             cli_quote(mount, quoted));
    snprintf(label, sizeof(label), "{version=\"%s\"}", vs_version());
    if (text == NULL || strstr(text, label) == NULL)
        doctor_found(d, "mount", remedy, "the mount runs a version other than %s", vs_version());
    else
        doctor_found(d, "mount", NULL, "the mount runs version %s", vs_version());
}

static void check_space(struct doctor *d, const char *data)
{
    char text[CLI_SIZE_BYTES], mend[CLI_QUOTED_BYTES + 16], quoted[CLI_QUOTED_BYTES];
    struct statvfs s;
    uint64_t bytes;

    if (data == NULL || statvfs(data, &s) < 0)
        return;
    bytes = (uint64_t)s.f_bavail * s.f_frsize;
    snprintf(mend, sizeof(mend), "free some space: df -h %s", cli_quote(data, quoted));
    doctor_found(d, "space", bytes < DATA_FREE_BYTES_MIN ? mend : NULL,
                 "%s has %s free for metadata%s", data, cli_size(bytes, text),
                 bytes < DATA_FREE_BYTES_MIN ? "; when it runs out, writes fail" : "");
}

static void check_stores(struct doctor *d, const struct vs_json *status)
{
    bool is_one = false, is_full = false;
    const bool knows_disks = vs_json_get_bool(status, "one_file_system", &is_one) == 0;

    for (const struct vs_json *n = vs_json_first(vs_json_get(status, "nodes")); n != NULL;
         n = vs_json_next(n)) {
        bool is_bucket = vs_json_get(n, "bucket") != NULL;

        if (vs_json_get(n, "keeps_versions") != NULL)
            doctor_found(d, "versioning",
                         "add a lifecycle rule that expires noncurrent versions "
                         "(docs/guide/OBJECT_STORES.md)",
                         "the bucket of node %s keeps old versions: deleting videos frees no space",
                         cli_text(n, "id"));
        if (vs_json_get_bool(n, "full", &is_full) == 0 && is_full)
            doctor_found(d, "stores",
                         is_bucket ? "raise the quota, delete files, or add a disk"
                                   : "delete files, or add a disk",
                         is_bucket ? "the bucket of node %s has reached its quota"
                                   : "the disk of node %s is full",
                         cli_text(n, "id"));
        else if (vs_json_get(n, "hidden_by") != NULL)
            doctor_found(d, "stores", "unmount that disk, as above",
                         "node %s is hidden by the disk on %s", cli_text(n, "id"),
                         cli_text(n, "hidden_by"));
        else if (strcmp(cli_text(n, "state"), "down") == 0)
            doctor_found(d, "stores", "bring it back, or replace it, as above", "node %s is down",
                         cli_text(n, "id"));
        if (knows_disks && !is_one && !cli_state_is(n, "down"))
            doctor_check_system_disk(d, cli_text(n, "id"), cli_text(n, "path"));
        if (!cli_state_is(n, "down") && vs_json_get(n, "hung") == NULL)
            doctor_check_block_size(d, cli_text(n, "id"), cli_text(n, "path"));
        if (!is_one)
            doctor_check_fstab(d, cli_text(n, "id"), cli_text(n, "path"));
        if (!is_one)
            doctor_check_stop_order(d, cli_text(status, "data"), cli_text(n, "path"));
    }
    if (!knows_disks)
        return;
    if (is_one)
        doctor_found(d, "disks", "vstackfs node add DIR, with a directory on another disk",
                     "all nodes are on one disk: if it fails, all videos are lost");
    else
        doctor_found(d, "disks", NULL, "the nodes are on more than one disk");
}

/* ---- clocks of a cluster ---- */

/* Ask a process of the cluster what time it is. False: it does not say so. */
static bool ask_clock(struct one_request *client, const char *origin, time_t *ret)
{
    char text[64], why[VS_WHY_BYTES];
    struct http_pick date = { .name = "Date", .text = text, .cap = sizeof(text) };
    const struct one_question question = { .origin = origin,
                                           .method = HTTP_GET,
                                           .path = "/ping",
                                           .text = "",
                                           .timeout_ms = vs_timeout_ms(CLOCK_TIMEOUT_MS),
                                           .pick = &date };
    struct tm tm = { 0 };

    if (one_request_ask(client, &question, NULL, 0, why) < 0 || !date.present ||
        strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &tm) == NULL)
        return false;
    *ret = timegm(&tm);
    return true;
}

/* Compare the clocks of the members of `list`, whose address is the member `key`. Returns how many
 * were asked. */
static unsigned compare_clocks(struct doctor *d, struct one_request *client,
                               const struct vs_json *list, const char *key)
{
    unsigned count = 0;
    time_t theirs;

    for (const struct vs_json *n = vs_json_first(list); n != NULL; n = vs_json_next(n)) {
        const char *url = vs_json_get_text(n, key);
        long long sent_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S, received_s, off;

        if (url == NULL || cli_state_is(n, "down") || http_origin_host(url) == NULL ||
            !ask_clock(client, url, &theirs))
            continue;
        count++;
        received_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
        /* The server read its clock at some time between these two, so delay is not skew. */
        off = theirs < sent_s ? theirs - sent_s : theirs > received_s ? theirs - received_s : 0;
        if (off > CLOCK_DIFFERENCE_S || off < -CLOCK_DIFFERENCE_S)
            doctor_found(d, "clocks", "sudo timedatectl set-ntp true, on both machines",
                         "the clock of %s (%s) differs from this one by %lld s", cli_text(n, "id"),
                         url, off);
    }
    return count;
}

static void check_clocks(struct doctor *d, const struct vs_json *status)
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    const char *path = vs_json_get_text(status, "cluster");
    char why[VS_WHY_BYTES];
    struct one_request client;
    bool was_wrong = d->is_wrong;
    unsigned count;

    if (path == NULL || file == NULL)
        return;
    /* The file names the certificates that this process needs, if any. Without it those who speak
     * plain HTTP still answer. */
    (void)cluster_file_load(path, file, why);
    if (one_request_open(&client) < 0)
        return;
    d->is_wrong = false;
    count = compare_clocks(d, &client, vs_json_get(status, "metas"), "url");
    count += compare_clocks(d, &client, vs_json_get(status, "nodes"), "path");
    one_request_close(&client);
    if (!d->is_wrong && count > 0)
        doctor_found(d, "clocks", NULL, "the clocks of %u nodes and replicas agree with this one",
                     count);
    d->is_wrong = d->is_wrong || was_wrong;
}

/* ---- the command ---- */

/* Return the remedies of a problem in one line, or NULL. The caller frees it. */
static char *remedies_of(const struct vs_json *problem)
{
    char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    if (out == NULL)
        return NULL;
    problem_print_remedies(out, problem);
    if (fclose(out) != 0)
        free(vs_take(&text));
    return text;
}

/* Each fault is a finding. */
static void check_verdict(struct doctor *d, const struct vs_json *status)
{
    const struct vs_json *problem = vs_json_first(vs_json_get(status, "problems"));

    if (cli_state_is(status, "ok")) {
        doctor_found(d, "verdict", NULL, "ok: %s", cli_text(status, "advice"));
        return;
    }
    for (; problem != NULL; problem = vs_json_next(problem)) {
        const char *place = vs_json_get_text(problem, "place");
        VS_AUTO_FREE char *remedies = remedies_of(problem);

        if (cli_state_is(problem, "ok"))
            continue;
        doctor_found(d, "verdict", remedies != NULL ? remedies : "", "%s: %s%s%s%s. %s",
                     cli_text(problem, "state"), cli_text(problem, "title"),
                     place != NULL ? " (" : "", place != NULL ? place : "",
                     place != NULL ? ")" : "", cli_text(problem, "consequence"));
    }
}

/* This is a suggestion and no fault, because a library may do without a trash on purpose. */
static void check_trash(struct doctor *d, const char *mount, const struct vs_json *trash)
{
    char quoted[CLI_QUOTED_BYTES];

    if (cli_number(trash, "days") > 0)
        doctor_found(d, "trash", NULL, "deleted files are kept for %llu days",
                     cli_number(trash, "days"));
    else if (trash != NULL)
        doctor_found(
            d, "trash", NULL,
            "off, so deletions are final; to turn it on: vstackfs trash config days=365 --mount %s",
            cli_quote(mount, quoted));
}

static int check_mount(struct doctor *d, const char *mount)
{
    const int64_t late_ns = vs_now_ns(&vs_clock_system) + vs_timeout_ns(STATUS_LATE_NS);
    struct vs_json *status = cli_read_status(mount);
    bool is_late = vs_now_ns(&vs_clock_system) > late_ns;
    struct mount_identity id;

    if (status == NULL)
        return 1;
    check_verdict(d, status);
    if (!is_late)
        check_mount_version(d, mount);
    if (mount_copy_identify(mount, &id)) {
        check_read_ahead(d, &id);
        check_propagation(d, mount, &id);
        doctor_check_start_order(d, id.data);
    }
    check_space(d, vs_json_get_text(status, "data"));
    check_stores(d, status);
    doctor_check_foreign_files(d, status);
    check_trash(d, mount, vs_json_get(status, "trash"));
    if (!is_late) {
        check_clocks(d, status);
        doctor_check_people(d, mount);
    } else {
        doctor_found(d, "skipped", NULL,
                     "the status took too long to also check versions and clocks");
    }
    vs_json_free(status);
    return 0;
}

static void print(const struct vs_json *findings)
{
    for (const struct vs_json *f = vs_json_first(findings); f != NULL; f = vs_json_next(f)) {
        const char *mend = vs_json_get_text(f, "mend");

        printf("%-7s %-12s ", mend == NULL ? "ok" : "PROBLEM", cli_text(f, "check"));
        cli_print_escaped(cli_text(f, "what"));
        fputs(mend == NULL ? "\n" : "\n        fix:         ", stdout);
        cli_print_escaped(mend != NULL ? mend : "");
        fputs(mend == NULL ? "" : "\n", stdout);
    }
}

static int find_any(void *arg, const struct mount_line *mount)
{
    (void)arg;
    (void)mount;
    return 1;
}

/* Find the mount that holds `path` in the kernel's list, which works while the mount hangs. */
static bool find_listed_mount(const char *path, char ret[CLI_PATH_BYTES])
{
    snprintf(ret, CLI_PATH_BYTES, "%s", path);
    while (!mount_point_is_ours(ret)) {
        char *slash = strrchr(ret, '/');

        if (slash == NULL)
            return false;
        *slash = '\0';
    }
    return true;
}

/* Look at the mount or data directory that was named, else at the only mount, if there is any. */
static int check_place(struct doctor *d, struct cli_args *a)
{
    char named[CLI_PATH_BYTES], place[CLI_PATH_BYTES], mounted[CLI_PATH_BYTES];

    if (a->mount == NULL && mount_point_each(find_any, NULL) == 0)
        return 0;
    if (!cli_mount(a, named))
        return 1;
    mount_point_resolve(named, place);
    if (find_listed_mount(place, mounted) || cli_mount_of(place, mounted))
        return check_mount(d, mounted);
    if (mount_point_of(place, mounted)) /* It is the data directory of this mount. */
        return check_mount(d, mounted);
    if (access(place, F_OK) < 0)
        return cli_fail("%s: %s", place, strerror(errno));
    check_space(d, place);
    doctor_check_foreign_data(d, place);
    return 0;
}

int cli_doctor(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *all = vs_json_object();
    struct doctor d = { .findings = vs_json_array() };
    int r;

    check_fuse(&d);
    check_limit(&d);
    check_libraries(&d);
    check_photos(&d);
    check_programs(&d);
    doctor_check_settings(&d);
    doctor_check_units(&d);
    r = check_place(&d, a);
    if (r == 0 && !a->json)
        print(d.findings);
    vs_json_set_bool(all, "ok", !d.is_wrong);
    vs_json_set(all, "findings", d.findings);
    if (r == 0 && a->json)
        r = cli_print_json(all);
    return r != 0 ? r : d.is_wrong ? CLI_DEGRADED : 0;
}
