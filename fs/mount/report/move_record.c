/* move_record: the lock is a file of its own, because saving replaces the record. */
#include "fs/mount/report/move_record.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "meta/report/verdict.h"
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define LOCK_NAME "move.lock"

static const char *path_of(const char *data, const char *name, char ret[PATH_MAX])
{
    snprintf(ret, PATH_MAX, "%s/%s", data, name);
    return ret;
}

int move_record_load(const char *data, struct vs_json **ret)
{
    VS_AUTO_FREE char *text = NULL;
    char path[PATH_MAX];
    size_t len;
    const int r =
        text_file_load(path_of(data, VERDICT_MOVE_FILE, path), VS_JSON_TEXT_BYTES_MAX, &text, &len);

    return r < 0 ? r : vs_json_parse(text, len, ret);
}

int move_record_save(const char *data, const struct vs_json *record)
{
    VS_AUTO_FREE char *text = vs_json_print(record, false);
    char path[PATH_MAX];

    if (text == NULL)
        return -ENOMEM;
    return text_file_save(path_of(data, VERDICT_MOVE_FILE, path), text, 0644);
}

int move_record_remove(const char *data)
{
    char path[PATH_MAX];

    return text_file_remove(path_of(data, VERDICT_MOVE_FILE, path));
}

bool move_record_has_accounts(const struct vs_json *record)
{
    return vs_json_get(record, "users") != NULL;
}

void move_record_copy_member(struct vs_json *to, const struct vs_json *from, const char *key)
{
    const struct vs_json *member = vs_json_get(from, key);
    VS_AUTO_FREE char *text = member != NULL ? vs_json_print(member, false) : NULL;
    struct vs_json *copy;

    if (text != NULL && vs_json_parse(text, strlen(text), &copy) == 0)
        vs_json_set(to, key, copy);
}

void move_record_copy_accounts(struct vs_json *to, const struct vs_json *from)
{
    move_record_copy_member(to, from, "users");
    move_record_copy_member(to, from, "groups");
}

/* Unlike flock(), this kind of lock can be tested without taking it. */
int move_record_lock(const char *data)
{
    struct flock lock = { .l_type = F_WRLCK };
    char path[PATH_MAX];
    const int fd = open(path_of(data, LOCK_NAME, path), O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0)
        return -errno;
    if (fcntl(fd, F_OFD_SETLK, &lock) == 0)
        return fd;
    close(fd);
    return -EBUSY;
}

static bool is_locked(const char *data)
{
    struct flock lock = { .l_type = F_WRLCK };
    char path[PATH_MAX];
    VS_AUTO_FD int fd = open(path_of(data, LOCK_NAME, path), O_RDONLY | O_CLOEXEC);

    return fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

/* The accounts are not for every reader of the status. */
struct vs_json *move_record_report(const char *data)
{
    static const char *const reported[] = { "sources",    "bytes",        "bytes_left",
                                            "files_left", "seconds_left", "failed" };
    struct vs_json *record = NULL, *report;
    const int r = move_record_load(data, &record);

    if (r == -ENOENT)
        return NULL;
    report = vs_json_object();
    for (size_t i = 0; i < sizeof(reported) / sizeof(reported[0]); i++)
        move_record_copy_member(report, record, reported[i]);
    if (!vs_json_is_object(record)) /* Nothing shows that the files have moved. */
        vs_json_set_bool(report, "failed", true);
    vs_json_set_bool(report, "running", is_locked(data));
    vs_json_free(record);
    return report;
}
