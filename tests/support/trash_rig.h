/* trash_rig: commands of the trash on a mount without a kernel. Files are named by their paths. */
#ifndef VS_TESTS_SUPPORT_TRASH_RIG_H
#define VS_TESTS_SUPPORT_TRASH_RIG_H

#include "common/base/err.h"
#include "fs/mount/trash/trash.h"
#include "tests/support/names_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

/* The directory and the name of a path, as two arguments. */
#define AT(r, path) trig_dir(r, path), trig_name(path)

static inline const char *trig_name(const char *path)
{
    return strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
}

static inline uint64_t trig_dir(struct names_rig *r, const char *path)
{
    uint64_t dir = NS_INO_ROOT;

    for (const char *slash; dir != 0 && (slash = strchr(path, '/')) != NULL; path = slash + 1) {
        char name[NS_NAME_BYTES_MAX + 1];

        snprintf(name, sizeof(name), "%.*s", (int)(slash - path), path);
        dir = names_rig_ino(r, dir, name);
    }
    return dir;
}

/* The caller frees the response. */
static inline struct vs_json *trig_run(struct names_rig *r, struct trash_request q,
                                       const char *path)
{
    struct vs_json *response = vs_json_object();
    struct trash_index *index = trash_index_new(r->fs->meta);
    char why[VS_WHY_BYTES];

    snprintf(q.path, sizeof(q.path), "%s", path);
    if (trash_run(r->fs, index, &(struct trash_caller){ .is_admin = true }, &q, response, why) < 0)
        fail_msg("%s", why);
    trash_index_free(index);
    return response;
}

/* Run a command, and return one number of its response, or 0. */
static inline uint64_t trig_number(struct names_rig *r, struct trash_request q, const char *path,
                                   const char *key)
{
    struct vs_json *response = trig_run(r, q, path);
    uint64_t number = 0;

    (void)vs_json_get_u64(response, key, &number);
    vs_json_free(response);
    return number;
}

static inline struct names_rig *trig_start(void **state)
{
    (void)trig_number(*state, (struct trash_request){ .verb = TRASH_CONFIG, .days = 7 }, "", "");
    return *state;
}

/* Return an undo of everything from now on. */
static inline struct trash_request trig_mark(struct names_rig *r)
{
    const struct ns_time now = vsfs_now(r->fs);

    return (struct trash_request){ .verb = TRASH_UNDO, .since_s = now.s, .since_ns = now.ns };
}

static inline void trig_restore(struct names_rig *r, const char *path)
{
    assert_int_equal(
        trig_number(r, (struct trash_request){ .verb = TRASH_RESTORE }, path, "failed"), 0);
}

static inline void trig_overwrite(struct names_rig *r, const char *path, const char *text)
{
    struct file *f = names_rig_open_file(r, AT(r, path), O_WRONLY | O_TRUNC);

    names_rig_write(r, f, 0, text);
    assert_int_equal(names_rig_close_file(r, f), 0);
}

static inline void trig_link(struct names_rig *r, const char *from, const char *to)
{
    struct ns_attr attr;

    assert_int_equal(
        inbox_link(r->fs, names_rig_ino(r, AT(r, from)), AT(r, to), strlen(trig_name(to)), &attr),
        0);
}

static inline void trig_move(struct names_rig *r, const char *from, const char *to)
{
    assert_int_equal(names_rig_rename(r, AT(r, from), AT(r, to), 0), 0);
}

static inline void trig_remove(struct names_rig *r, const char *path)
{
    assert_int_equal(names_rig_unlink(r, AT(r, path)), 0);
}

static inline bool trig_exists(struct names_rig *r, const char *path)
{
    return trig_dir(r, path) != 0 && names_rig_ino(r, AT(r, path)) != 0;
}

#endif
