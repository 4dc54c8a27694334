/* control_folder: checks, stores and lists the settings of folders. */
#include "fs/mount/report/control_folder.h"
#include "common/base/log.h"
#include "fs/mount/folders/setting.h"
#include "fs/mount/report/settings.h"
#include <string.h>
#include <sys/stat.h>

/* Returns 1 if it has a setting, or 0. */
static int describe_folder(struct vsfs *fs, uint64_t dir, struct vs_json *j)
{
    char path[FOLDER_PATH_BYTES];
    int r = folder_path(fs, dir, path);

    if (r < 0)
        return r;
    vs_json_set_text(j, "path", path);
    vs_json_set_u64(j, "inode", dir);
    r = settings_of_inode(fs, dir, j);
    if (r == -ENODATA)
        return 0;
    return r < 0 ? r : 1;
}

static int check_folder(struct vsfs *fs, uint64_t dir, char path[FOLDER_PATH_BYTES], char *why)
{
    struct meta_req q = { .op = META_GETATTR, .ino = dir };
    int r = meta_call(fs->meta, &q);

    if (r == -ENOENT || (r == 0 && !S_ISDIR(q.attr.mode)))
        return vs_explain(-ENOTDIR, why, "not a folder of the library; nothing was changed");
    if (r == 0)
        r = folder_path(fs, dir, path);
    if (r == 0 && (dir == NS_INO_INBOX || strncmp(path, "inbox/", strlen("inbox/")) == 0))
        return vs_explain(-EINVAL, why,
                          "the inbox has no settings; set them on the folder in which its files "
                          "are published");
    return r;
}

static int check_settings(const struct vs_json *set, char *why)
{
    const char *names[FOLDER_KEYS], *unknown;

    if (!vs_json_is_object(set))
        return vs_explain(-EINVAL, why, "folder: \"set\" must be an object");
    for (enum folder_key key = 0; key < FOLDER_KEYS; key++) {
        const struct folder_setting *s = &folder_settings[key];
        const char *value = vs_json_get_text(set, s->name);
        const bool is_short_text = value != NULL && strlen(value) < FOLDER_VALUE_BYTES;

        names[key] = s->name;
        if (vs_json_get(set, s->name) == NULL)
            continue;
        if (!is_short_text || (strcmp(value, s->unset) != 0 && !s->is_valid(value)))
            return vs_explain(-EINVAL, why, "%s must be %s; nothing was changed", s->name,
                              s->values);
    }
    unknown = vs_json_unknown_key(set, names, FOLDER_KEYS);
    if (unknown != NULL)
        return vs_explain(-EINVAL, why, "%.100s: not a setting of a folder", unknown);
    return 0;
}

static int change_settings(struct vsfs *fs, uint64_t dir, const char *path,
                           const struct vs_json *command, char *why)
{
    const struct vs_json *set = vs_json_get(command, "set");
    int r = check_settings(set, why);

    if (r == 0 && (fs->is_viewer || fs->opt.read_only))
        return vs_explain(-EROFS, why, "this mount is read-only");
    for (enum folder_key key = 0; r == 0 && key < FOLDER_KEYS; key++) {
        const char *value = vs_json_get_text(set, folder_settings[key].name);

        if (value == NULL)
            continue;
        r = folder_setting_write(fs, dir, key, value);
        if (r == 0)
            vs_info("folder /%s: %s=%s", path, folder_settings[key].name, value);
    }
    return r;
}

int control_folder(struct vsfs *fs, uint64_t dir, const struct vs_json *command,
                   struct vs_json *answer, char why[VS_WHY_BYTES])
{
    char path[FOLDER_PATH_BYTES];
    struct vs_json *folder;
    int r = check_folder(fs, dir, path, why);

    if (r == 0 && vs_json_get(command, "set") != NULL)
        r = change_settings(fs, dir, path, command, why);
    if (r < 0)
        return r;
    folder = vs_json_object();
    r = describe_folder(fs, dir, folder);
    vs_json_set(answer, "folder", folder);
    return r < 0 ? r : 0;
}

struct listing {
    struct vsfs *fs;
    struct vs_json *folders;
};

static int list_folder(void *arg, const struct ns_attr *dir)
{
    const struct listing *l = arg;
    struct vs_json *folder = vs_json_object();
    const int r = describe_folder(l->fs, dir->ino, folder);

    if (r > 0)
        vs_json_add(l->folders, folder);
    else
        vs_json_free(folder);
    return r < 0 && r != -ENOENT ? r : 0;
}

int control_folders(struct vsfs *fs, struct vs_json *answer)
{
    struct listing l = { .fs = fs, .folders = vs_json_array() };
    const int r = folder_each(fs->meta, list_folder, &l);

    vs_json_set(answer, "folders", l.folders);
    return r;
}
