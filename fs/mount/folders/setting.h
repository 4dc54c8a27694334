/* setting: the settings of a folder. Each is text in the attribute user.vstack.NAME of the
 * directory (docs/FORMAT.md), so it follows a rename and is in the metadata log.
 *
 * No system call lists, sets or removes these attributes (fs/mount/fuse/xattr.c); only the command
 * "folder" of `.vstack/control` changes them. The trash policy and the redundancy scheme are stored
 * in the same way, but have commands of their own.
 *
 * Errors are those of the metadata. Threads: any that may block. */
#ifndef VS_FS_MOUNT_FOLDERS_SETTING_H
#define VS_FS_MOUNT_FOLDERS_SETTING_H

#include "common/base/json.h"
#include "meta/client/client.h"

/* With a NUL. A mirror on ext4 has one block for all attributes of a directory. */
#define FOLDER_VALUE_BYTES 2048
#define FOLDER_PATH_BYTES  4096

struct vsfs;

enum folder_key { FOLDER_LIMIT, FOLDER_MIRROR, FOLDER_DISKS, FOLDER_KEYS };

struct folder_setting {
    const char *name;
    const char *unset;  /* the value that removes the setting */
    const char *values; /* describes the valid ones, for errors */
    bool (*is_valid)(const char *value);
};
extern const struct folder_setting folder_settings[FOLDER_KEYS];

/* Returns an enum folder_key, or -EINVAL. Pure. */
int folder_key_parse(const char *name);
/* Read a stored limit, which is a positive number of bytes. -EINVAL, -ERANGE. Pure. */
int folder_limit_parse(const char *value, uint64_t *ret);

/* Read what is set on the directory itself. -ENODATA: nothing. */
int folder_setting_read(struct meta_client *meta, uint64_t dir, enum folder_key key,
                        char ret[FOLDER_VALUE_BYTES]);
/* The same for the nearest directory, from `dir` upwards, that has the setting. */
int folder_setting_above(struct meta_client *meta, uint64_t dir, enum folder_key key,
                         char ret[FOLDER_VALUE_BYTES]);
/* Add each setting of the directory itself to `j`, by its name. Returns their number. */
int folder_settings_add(struct meta_client *meta, uint64_t dir, struct vs_json *j);
/* Store a value that is valid, or remove the setting if the value is `unset`. */
int folder_setting_write(struct vsfs *fs, uint64_t dir, enum folder_key key, const char *value);

/* Call `fn` for each directory that has a name and may have a setting, also a trash policy or a
 * scheme. This scans the table of attributes, and lists no directory. A result other than 0 ends
 * the scan, and is its result. */
typedef int folder_fn(void *arg, const struct ns_attr *dir);
int folder_each(struct meta_client *meta, folder_fn *fn, void *arg);

/* Write the present path of a directory, relative to the root. -ENOENT: it was removed. */
int folder_path(struct vsfs *fs, uint64_t dir, char ret[FOLDER_PATH_BYTES]);

#endif
