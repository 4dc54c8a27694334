/* command: see the header. */
#include "fs/admin/support/command.h"
#include "common/base/cleanup.h"
#include "common/base/shell_word.h"
#include "common/cluster/file.h"
#include "fs/admin/support/cluster_view.h"
#include "fs/admin/support/question.h"
#include "fs/admin/terminal/lines.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/point/mount_unit.h"
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/xattr.h>
#include <time.h>

#define CLI_ATTR_BYTES_MAX 65536

int cli_fail(const char *fmt, ...)
{
    va_list ap;

    fputs("vstackfs: ", stderr);
    va_start(ap, fmt);
    vfprintf(stderr, fmt, ap);
    va_end(ap);
    fputc('\n', stderr);
    return 1;
}

int cli_fail_answer(const char *subject)
{
    char mount[CLI_PATH_BYTES], quoted[CLI_QUOTED_BYTES];
    const bool is_known = cli_mount_of(subject, mount);

    return cli_fail("%s: unexpected response; if the mount runs another version of V-Stack, "
                    "run `vstackfs restart%s%s`",
                    subject, is_known ? " " : "", is_known ? cli_quote(mount, quoted) : "");
}

const char *cli_quote(const char *text, char ret[CLI_QUOTED_BYTES])
{
    return shell_word(text, ret, CLI_QUOTED_BYTES);
}

void cli_print_escaped(const char *text)
{
    char c[LINES_CHAR_BYTES];
    unsigned columns;

    while (*text != '\0') {
        text += lines_char(text, c, &columns);
        fputs(c, stdout);
    }
}

const char *cli_text(const struct vs_json *report, const char *key)
{
    const char *text = vs_json_get_text(report, key);

    return text != NULL ? text : "-";
}

unsigned long long cli_number(const struct vs_json *report, const char *key)
{
    uint64_t v = 0;

    vs_json_get_u64(report, key, &v);
    return v;
}

const char *cli_size(uint64_t bytes, char text[CLI_SIZE_BYTES])
{
    return lines_size(bytes, text);
}

const char *cli_date(int64_t seconds, char text[CLI_SIZE_BYTES])
{
    struct tm tm;

    if (gmtime_r(&(time_t){ seconds }, &tm) == NULL ||
        strftime(text, CLI_SIZE_BYTES, "%F %T UTC", &tm) == 0)
        text[0] = '\0';
    return text;
}

int cli_print_json(const struct vs_json *report)
{
    VS_AUTO_FREE char *text = vs_json_print(report, true);

    if (text == NULL)
        return cli_fail("out of memory");
    puts(text);
    return 0;
}

bool cli_state_is(const struct vs_json *report, const char *state)
{
    const char *said = vs_json_get_text(report, "state");

    return said != NULL && strcmp(said, state) == 0;
}

int cli_state_code(const struct vs_json *report)
{
    static const struct {
        const char *state;
        int code;
    } codes[] = {
        { "ok", 0 }, { "degraded", CLI_DEGRADED }, { "lost", CLI_LOST }, { "down", CLI_LOST }
    };

    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++)
        if (cli_state_is(report, codes[i].state))
            return codes[i].code;
    return cli_fail("unknown state in the report; if the mount runs another version of V-Stack, "
                    "run `vstackfs restart`");
}

bool web_mount_is(const char *mountpoint)
{
    size_t len = strlen(mountpoint), name_len = strlen(WEB_MOUNT_NAME);

    return len >= name_len && strcmp(mountpoint + len - name_len, WEB_MOUNT_NAME) == 0;
}

struct mount_list {
    unsigned count;
    char first[CLI_PATH_BYTES];
    char all[2 * CLI_QUOTED_BYTES];
};

static int cli_mount_add(void *arg, const struct mount_line *mount)
{
    struct mount_list *l = arg;
    char word[CLI_QUOTED_BYTES];
    size_t used = strlen(l->all);

    if (web_mount_is(mount->path))
        return 0; /* It belongs to a web page, and people use others. */
    if (l->count++ == 0)
        snprintf(l->first, sizeof(l->first), "%s", mount->path);
    snprintf(l->all + used, sizeof(l->all) - used, " %s", cli_quote(mount->path, word));
    return 0;
}

bool cli_bucket(const struct cli_args *a, const char *text, char ret[S3_PLACE_BYTES])
{
    VS_AUTO_FREE char *keys = a->bucket.keys != NULL ? realpath(a->bucket.keys, NULL) : NULL;
    const struct s3_place_options o = { a->bucket.endpoint, a->bucket.region, keys,
                                        a->bucket.size };
    char why[VS_WHY_BYTES];

    if (a->bucket.keys != NULL && keys == NULL)
        cli_fail("%s: %s", a->bucket.keys, strerror(errno));
    else if (s3_place_complete(text, &o, ret, why) < 0)
        cli_fail("%s", why);
    else
        return true;
    return false;
}

unsigned cli_only_mount(char path[CLI_PATH_BYTES])
{
    struct mount_list list = { 0 };

    mount_point_each(cli_mount_add, &list);
    memcpy(path, list.first, CLI_PATH_BYTES);
    return list.count;
}

/* The only one that is listed may be another, if `mount` is in another mount namespace. The path
 * is not resolved, because the mount may hang. */
static bool is_only_mount(const char *mount)
{
    char only[CLI_PATH_BYTES];

    return cli_only_mount(only) == 1 && strcmp(mount, only) == 0;
}

const char *cli_library_option(const struct cli_args *a, char ret[CLI_OPTION_BYTES])
{
    char quoted[CLI_QUOTED_BYTES];

    ret[0] = '\0';
    if (a->cluster != NULL)
        snprintf(ret, CLI_OPTION_BYTES, " --cluster %s", cli_quote(a->cluster, quoted));
    else if (a->mount != NULL && !is_only_mount(a->mount))
        snprintf(ret, CLI_OPTION_BYTES, " --mount %s", cli_quote(a->mount, quoted));
    return ret;
}

bool cli_mount(const struct cli_args *a, char path[CLI_PATH_BYTES])
{
    struct mount_list list = { 0 };

    if (a->mount != NULL) {
        snprintf(path, CLI_PATH_BYTES, "%s", a->mount);
        return true;
    }
    mount_point_each(cli_mount_add, &list);
    if (list.count == 1) {
        memcpy(path, list.first, CLI_PATH_BYTES);
        return true;
    }
    if (list.count == 0)
        cli_fail("nothing is mounted; mount first: vstackfs MOUNTPOINT");
    else
        cli_fail("several libraries are mounted; add --mount with one of:%s", list.all);
    return false;
}

bool cli_mount_of(const char *path, char ret[CLI_PATH_BYTES])
{
    VS_AUTO_FREE char *real = realpath(path, NULL);

    while (real != NULL && real[0] != '\0') {
        VS_AUTO_FREE char *control = NULL;

        if (asprintf(&control, "%s/.vstack", real) < 0)
            return false;
        if (access(control, F_OK) == 0) {
            snprintf(ret, CLI_PATH_BYTES, "%s", real);
            return true;
        }
        *strrchr(real, '/') = '\0';
    }
    return false;
}

/* Read from `fd` to the end and close it. On failure returns NULL with errno set. */
static char *cli_read_all(int fd)
{
    FILE *f = fdopen(fd, "r");
    char *text = NULL;
    size_t cap = 0;

    if (f == NULL)
        return NULL;
    errno = 0;
    if (getdelim(&text, &cap, '\0', f) < 0) {
        free(text);
        text = errno == 0 ? strdup("") : NULL;
    }
    fclose(f);
    return text;
}

int cli_open_control(const char *mount, const char *name, int flags)
{
    VS_AUTO_FREE char *path = NULL;
    int fd;

    if (asprintf(&path, "%s/.vstack/%s", mount, name) < 0)
        return -1;
    fd = open(path, flags | O_CLOEXEC);
    if (fd < 0)
        cli_fail_control(mount, name, -errno);
    return fd;
}

int cli_read_state(const struct cli_args *a, struct vs_json **ret)
{
    char why[VS_WHY_BYTES];

    if (a->cluster != NULL && a->mount != NULL)
        return cli_fail("--mount and --cluster are mutually exclusive");
    if (a->cluster != NULL)
        return cluster_view(a->cluster, NULL, ret, why) < 0 ? cli_fail("%s", why) : 0;
    *ret = cli_read_status(a->mount);
    return *ret != NULL ? 0 : 1;
}

int cli_load_cluster(const struct cli_args *a, const char *without, struct cluster_json *ret)
{
    char why[VS_WHY_BYTES];
    const char *path = a->cluster;
    struct vs_json *j = NULL;
    int r = path == NULL ? cli_read_state(a, &j) : 0;

    if (r == 0 && path == NULL)
        path = vs_json_get_text(j, "cluster");
    if (r == 0 && path == NULL)
        r = cli_fail("%s", vs_json_get(j, "nodes") == NULL && cli_state_is(j, "down")
                               ? cli_text(j, "advice")
                               : without);
    else if (r == 0 && (r = cluster_file_load(path, ret, why)) < 0)
        r = r == -EKEYEXPIRED ? 0 : cli_fail("%s", why); /* Inviting needs only the CA. */
    vs_json_free(j);
    return r;
}

int cli_get_attr(const char *path, const char *name, char **ret)
{
    VS_AUTO_FREE char *text = calloc(1, CLI_ATTR_BYTES_MAX + 1);
    char key[64];

    if (text == NULL)
        return -ENOMEM;
    snprintf(key, sizeof(key), "user.vstack.%s", name);
    if (getxattr(path, key, text, CLI_ATTR_BYTES_MAX) < 0)
        return -errno;
    *ret = vs_take(&text);
    return 0;
}

char *cli_read_attr(const char *path, const char *name)
{
    char *text = NULL;
    int r = cli_get_attr(path, name, &text);

    if (r == -ENODATA || r == -EOPNOTSUPP)
        cli_fail("%s: not a file in a V-Stack mount", path);
    else if (r < 0)
        cli_fail("%s: %s", path, strerror(-r));
    return text;
}

struct vs_json *cli_request(const char *command, ...)
{
    struct vs_json *j = vs_json_object();
    va_list ap;

    vs_json_set_text(j, "command", command);
    va_start(ap, command);
    for (const char *key; (key = va_arg(ap, const char *)) != NULL;) {
        const char *text = va_arg(ap, const char *);

        if (text != NULL)
            vs_json_set_text(j, key, text);
    }
    va_end(ap);
    return j;
}

int cli_control_ask(int fd, const char *mount, const struct vs_json *command, struct vs_json **ret)
{
    VS_AUTO_FREE char *text = vs_json_print(command, false);

    if (text == NULL || write(fd, text, strlen(text)) < 0)
        return cli_fail("%s: %s", mount, strerror(errno));
    return cli_control_read(fd, mount, ret);
}

int cli_control_read(int fd, const char *mount, struct vs_json **ret)
{
    VS_AUTO_FREE char *answer = NULL;
    CLI_AUTO_JSON struct vs_json *j = NULL;
    const char *error;
    bool ok = false;

    answer = cli_read_all(dup(fd));
    if (answer == NULL || vs_json_parse_report(answer, strlen(answer), &j) < 0)
        return cli_fail_answer(mount);
    error = vs_json_get_text(j, "error");
    if (vs_json_get_bool(j, "ok", &ok) < 0 || !ok)
        return cli_fail("%s", error != NULL
                                  ? error
                                  : "the mount has not confirmed the command; see vstackfs status");
    if (ret != NULL)
        *ret = vs_take(&j);
    return 0;
}

int cli_command_ask(const char *mount, const struct vs_json *command, struct vs_json **ret)
{
    VS_AUTO_FD int fd = cli_open_control(mount, "control", O_RDWR);

    return fd >= 0 ? cli_control_ask(fd, mount, command, ret) : 1;
}

static void fail_in_use(const char *dir)
{
    char mount[MOUNT_POINT_PATH_BYTES], quoted[CLI_QUOTED_BYTES];
    VS_AUTO_FREE char *real = realpath(dir, NULL);

    if (mount_unit_has_data(dir))
        cli_fail("%s is in use by a mount; unmount it first (" MOUNT_UNIT_STOP ")", dir);
    else if (real != NULL && mount_point_of(real, mount))
        cli_fail("%s is in use by a mount; unmount it first (vstackfs umount %s)", dir,
                 cli_quote(mount, quoted));
    else
        cli_fail("%s is in use by a mount; unmount it first", dir);
}

int cli_lock_data(const char *dir)
{
    VS_AUTO_FREE char *path = NULL;
    int fd;

    if (asprintf(&path, "%s/lock", dir) < 0)
        return CLI_LOCK_NONE;
    fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return CLI_LOCK_NONE;
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    close(fd);
    fail_in_use(dir);
    return CLI_LOCK_TAKEN;
}

bool cli_can_ask(void)
{
    return isatty(STDIN_FILENO) == 1;
}

bool cli_confirm(void)
{
    return question_confirm("Continue?");
}

int cli_require_consent(bool has_yes)
{
    if (has_yes)
        return 0;
    if (!cli_can_ask())
        return cli_fail("nothing was changed; to continue anyway, add --yes");
    return cli_confirm() ? 0 : cli_fail("nothing was changed");
}
