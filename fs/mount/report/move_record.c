/* move_record: the lock is a file of its own, because saving replaces the record. */
#include "fs/mount/report/move_record.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "meta/report/verdict.h"
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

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

struct vs_json *move_record_report(const char *data)
{
    struct vs_json *record = NULL;
    const int r = move_record_load(data, &record);

    if (r == -ENOENT)
        return NULL;
    if (r < 0 || !vs_json_is_object(record)) { /* Nothing shows that the files have moved. */
        vs_json_free(record);
        record = vs_json_object();
        vs_json_set_bool(record, "failed", true);
    }
    vs_json_set_bool(record, "running", is_locked(data));
    return record;
}
