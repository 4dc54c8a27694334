/* recover_settings: the data directory of a recovery, and what mount.conf says about it. */
#include "common/base/cleanup.h"
#include "fs/admin/host/unit_options.h"
#include "fs/admin/recover/recover.h"
#include <stdio.h>
#include <string.h>

#define DATA_OF_ROOT "/var/lib/vstack"

const char *recover_path(const struct recover *rec, const char *name, char ret[CLI_PATH_BYTES])
{
    snprintf(ret, CLI_PATH_BYTES, "%s/%.300s", rec->data, name);
    return ret;
}

bool recover_data_has(const struct recover *rec, const char *name)
{
    char path[CLI_PATH_BYTES];

    return access(recover_path(rec, name, path), F_OK) == 0;
}

/* The path need not exist. */
static int make_absolute(struct recover *rec, const char *path, char ret[RECOVER_DIR_BYTES])
{
    VS_AUTO_FREE char *real = realpath(path, NULL), *cwd = getcwd(NULL, 0);
    int len;

    if (real != NULL)
        len = snprintf(ret, RECOVER_DIR_BYTES, "%s", real);
    else if (path[0] == '/')
        len = snprintf(ret, RECOVER_DIR_BYTES, "%s", path);
    else if (cwd != NULL && path[0] != '\0')
        len = snprintf(ret, RECOVER_DIR_BYTES, "%s/%s", cwd, path);
    else
        return recover_fail(rec, -ENOENT, "'%.300s' cannot be resolved; give an absolute path",
                            path);
    if (len >= RECOVER_DIR_BYTES)
        return recover_fail(rec, -ENAMETOOLONG, "the path %.300s... is too long", path);
    return 0;
}

int recover_complete_place(struct recover *rec, const char *text,
                           const struct s3_place_options *bucket, char ret[RECOVER_DIR_BYTES])
{
    struct s3_place_options options = *bucket;
    char keys[RECOVER_DIR_BYTES];

    if (!s3_place_is(text))
        return make_absolute(rec, text, ret);
    if (options.keys != NULL) {
        if (make_absolute(rec, options.keys, keys) < 0)
            return -EINVAL;
        options.keys = keys;
    }
    return s3_place_complete(text, &options, ret, rec->why);
}

static void unit_take_option(void *arg, const char *name, const char *value)
{
    struct recover_unit *u = arg;

    if (strcmp(name, "--disk") == 0 && u->disk_count < CLI_DISKS_MAX)
        u->disks[u->disk_count++] = value;
    else if (strcmp(name, "--key-file") == 0)
        u->key_file = value;
    else if (strcmp(name, "--cluster") == 0)
        u->cluster_file = value;
    else if (strcmp(name, "--endpoint") == 0)
        u->bucket.endpoint = value;
    else if (strcmp(name, "--credentials") == 0)
        u->bucket.keys = value;
    else if (strcmp(name, "--region") == 0)
        u->bucket.region = value;
    else if (strcmp(name, "--size") == 0)
        u->bucket.size = value;
}

/* Options behind a mistake might name disks, which the recovery must not miss. */
static int unit_read(struct recover *rec, const char *conf)
{
    struct recover_unit *u = &rec->unit;

    u->has_data = true;
    (void)unit_setting(conf, "MOUNTPOINT", u->mountpoint);
    return unit_options_read(u->options, rec->why, unit_take_option, u);
}

/* The data directory of a mount without --data. */
static void default_data(char ret[UNIT_VALUE_BYTES])
{
    const char *xdg = getenv("XDG_DATA_HOME"), *home = getenv("HOME");

    if (getuid() == 0)
        snprintf(ret, UNIT_VALUE_BYTES, DATA_OF_ROOT);
    else if (xdg != NULL && xdg[0] == '/')
        snprintf(ret, UNIT_VALUE_BYTES, "%s/vstack", xdg);
    else
        snprintf(ret, UNIT_VALUE_BYTES, "%s/.local/share/vstack", home != NULL ? home : "");
}

int recover_read_settings(struct recover *rec, const char *dir)
{
    char conf[MACHINE_PATH_BYTES], value[UNIT_VALUE_BYTES], configured[RECOVER_DIR_BYTES];
    /* The unit runs as root, so its library is not that of another user. */
    const bool has_unit =
        getuid() == 0 && unit_setting(machine_config_path(conf, "mount.conf"), "DATA", value);
    int r;

    if (!has_unit)
        default_data(value);
    r = make_absolute(rec, value, configured);
    if (r == 0)
        r = make_absolute(rec, dir != NULL ? dir : configured, rec->data);
    rec->unit = (struct recover_unit){ .has_data = false };
    if (r == 0 && has_unit && strcmp(configured, rec->data) == 0)
        r = unit_read(rec, conf);
    return r;
}
