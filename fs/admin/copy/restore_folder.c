/* restore_folder: sends each setting to the mount. */
#include "fs/admin/copy/restore_folder.h"
#include "fs/admin/copy/mirror_settings.h"
#include "fs/mount/folders/setting.h"
#include <string.h>
#include <sys/stat.h>

static bool set_on_folder(const struct copy *c, int fd, const char *name, const char *value)
{
    CLI_AUTO_JSON struct vs_json *request = cli_request("folder", NULL);
    struct vs_json *set = vs_json_object();
    struct stat st;

    vs_json_set_text(set, name, value);
    vs_json_set(request, "set", set);
    vs_json_set_bool(request, "force", true);
    if (fstat(fd, &st) < 0)
        return false;
    vs_json_set_u64(request, "inode", st.st_ino);
    return cli_command_ask(c->library.mount, request, NULL) == 0;
}

void restore_folder_settings(struct copy *c, const struct copy_entry *e, int fd,
                             const struct vs_json *wanted, bool is_new)
{
    CLI_AUTO_JSON struct vs_json *present = mirror_settings_load(fd, SETTINGS_OF_INODE);

    for (enum folder_key key = 0; key < FOLDER_KEYS; key++) {
        const char *name = folder_settings[key].name;
        const char *value = vs_json_get_text(wanted, name), *now = vs_json_get_text(present, name);
        const bool may_set = is_new && now == NULL;
        char text[VS_WHY_BYTES];

        if (value == NULL || (now != NULL && strcmp(now, value) == 0))
            continue;
        if (may_set && set_on_folder(c, fd, name, value))
            continue;
        vs_why_printf(text, "%s=%.200s: %s", name, value,
                      may_set ? "the library refuses it" : "the library keeps its present setting");
        copy_report(c, COPY_SETTING, e, text);
    }
}
