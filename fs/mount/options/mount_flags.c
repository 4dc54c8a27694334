/* mount_flags: the table of mount(8)'s options. The names are those of mount(8),
 * "FILESYSTEM-INDEPENDENT MOUNT OPTIONS", and comment=, which older versions knew. Failure: the
 * caller reports an unknown name. */
#include "fs/mount/options/mount_flags.h"
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define ATIME_FLAGS (MOUNT_FLAG_NOATIME | MOUNT_FLAG_RELATIME | MOUNT_FLAG_STRICTATIME)

static const struct {
    const char *name;
    unsigned long set, clear;
} known[] = {
    { "ro", MOUNT_FLAG_RDONLY, 0 },
    { "rw", 0, MOUNT_FLAG_RDONLY },
    { "nosuid", MOUNT_FLAG_NOSUID, 0 },
    { "suid", 0, MOUNT_FLAG_NOSUID },
    { "nodev", MOUNT_FLAG_NODEV, 0 },
    { "dev", 0, MOUNT_FLAG_NODEV },
    { "noexec", MOUNT_FLAG_NOEXEC, 0 },
    { "exec", 0, MOUNT_FLAG_NOEXEC },
    { "sync", MOUNT_FLAG_SYNC, 0 },
    { "async", 0, MOUNT_FLAG_SYNC },
    { "dirsync", MOUNT_FLAG_DIRSYNC, 0 },
    { "nosymfollow", MOUNT_FLAG_NOSYMFOLLOW, 0 },
    { "symfollow", 0, MOUNT_FLAG_NOSYMFOLLOW },
    { "noatime", MOUNT_FLAG_NOATIME, ATIME_FLAGS },
    { "atime", 0, MOUNT_FLAG_NOATIME },
    { "relatime", MOUNT_FLAG_RELATIME, ATIME_FLAGS },
    { "norelatime", 0, MOUNT_FLAG_RELATIME },
    { "strictatime", MOUNT_FLAG_STRICTATIME, ATIME_FLAGS },
    { "nostrictatime", 0, MOUNT_FLAG_STRICTATIME },
    { "nodiratime", MOUNT_FLAG_NODIRATIME, 0 },
    { "diratime", 0, MOUNT_FLAG_NODIRATIME },
    { "lazytime", MOUNT_FLAG_LAZYTIME, 0 },
    { "nolazytime", 0, MOUNT_FLAG_LAZYTIME },
    { "remount", MOUNT_FLAG_REMOUNT, 0 },
};

/* These are accepted without effect: they are for mount(8) itself, or the kernel ignores them. */
static const char *const accepted[] = {
    "defaults", "auto",    "noauto",  "user",     "nouser",
    "users",    "nousers", "owner",   "noowner",  "group",
    "nogroup",  "nofail",  "_netdev", "iversion", "noiversion",
    "mand",     "nomand",  "silent",  "loud",     "default_permissions",
    "seclabel",
};

/* These are accepted without effect, with any value. `mount -o remount` reads user_id, group_id and
 * max_read from the list of mounts and passes them on. */
static const char *const accepted_begins[] = {
    "x-", "X-", "comment=", "user=", "uhelper=", "user_id=", "group_id=", "max_read=",
};

bool mount_flags_is_context(const char *option)
{
    static const char *const names[] = { "context=", "fscontext=", "defcontext=", "rootcontext=" };

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (strncmp(option, names[i], strlen(names[i])) == 0)
            return true;
    return false;
}

bool mount_flags_add_context(char text[MOUNT_CONTEXTS_BYTES], const char *option)
{
    const char *value = strchr(option, '=') + 1, *quote;
    int name_len = (int)(value - option);
    size_t len = strlen(value), at = strlen(text);

    if (len >= 2 && value[0] == '"' && value[len - 1] == '"') {
        value++;
        len -= 2;
    }
    if (len == 0 || strcspn(value, "\"\\") < len ||
        at + (size_t)name_len + 2 * len + sizeof(",\"\"") > MOUNT_CONTEXTS_BYTES)
        return false;
    quote = memchr(value, ',', len) != NULL ? "\"" : "";
    at +=
        (size_t)snprintf(text + at, MOUNT_CONTEXTS_BYTES - at, ",%.*s%s", name_len, option, quote);
    for (size_t i = 0; i < len; i++) {
        if (value[i] == ',')
            text[at++] = '\\';
        text[at++] = value[i];
    }
    snprintf(text + at, MOUNT_CONTEXTS_BYTES - at, "%s", quote);
    return true;
}

bool mount_flags_take(unsigned long *flags, const char *option)
{
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (strcmp(option, known[i].name) != 0)
            continue;
        *flags = (*flags & ~known[i].clear) | known[i].set;
        return true;
    }
    for (size_t i = 0; i < sizeof(accepted) / sizeof(accepted[0]); i++)
        if (strcmp(option, accepted[i]) == 0)
            return true;
    for (size_t i = 0; i < sizeof(accepted_begins) / sizeof(accepted_begins[0]); i++)
        if (strncmp(option, accepted_begins[i], strlen(accepted_begins[i])) == 0)
            return true;
    return false;
}

unsigned long mount_flags_text(unsigned long flags, bool is_root, char text[MOUNT_FLAGS_TEXT_BYTES])
{
    bool may_suid = is_root && (flags & MOUNT_FLAG_NOSUID) == 0;
    bool may_dev = is_root && (flags & MOUNT_FLAG_NODEV) == 0;

    snprintf(text, MOUNT_FLAGS_TEXT_BYTES, "%s%s%s%s%s%s%s",
             (flags & MOUNT_FLAG_RDONLY) != 0 ? ",ro" : "", may_suid ? ",suid" : "",
             may_dev ? ",dev" : "", (flags & MOUNT_FLAG_NOEXEC) != 0 ? ",noexec" : "",
             (flags & MOUNT_FLAG_SYNC) != 0 ? ",sync" : "",
             (flags & MOUNT_FLAG_DIRSYNC) != 0 ? ",dirsync" : "",
             (flags & MOUNT_FLAG_NOATIME) != 0 ? ",noatime" : "");
    return flags & (MOUNT_FLAG_NOSYMFOLLOW | MOUNT_FLAG_NODIRATIME | MOUNT_FLAG_STRICTATIME |
                    MOUNT_FLAG_LAZYTIME);
}
