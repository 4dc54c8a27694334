/* portable: see the header. */
#include "fs/admin/copy/portable.h"
#include "common/base/utf8.h"
#include <fnmatch.h>
#include <stdint.h>
#include <string.h>

#define XDR_WORD_BYTES  4
#define ACE_FIXED_BYTES 16 /* type, flags, access mask, and the length of the name */
#define ACE_TYPE_DENY   1  /* Higher types audit, and grant nothing. */
#define CONTENT_MAGIC   "SNAPCNT"

static bool matches_any(const char *const *patterns, const char *name)
{
    for (; *patterns != NULL; patterns++)
        if (fnmatch(*patterns, name, 0) == 0)
            return true;
    return false;
}

bool copy_xattr_is_portable(const char *name)
{
    /* The library's settings and reports, the copy commands' own marks, and second views of an ACL
     * that XFS and NFS also offer under its usual name. */
    static const char *const local[] = { "user.vstack.*", "user.vstackfs.*", "trusted.SGI_ACL_*",
                                         "system.nfs4_[ds]acl", NULL };
    static const char *const portable[] = { "user.*", "trusted.*", "security.*", "system.*acl*",
                                            NULL };

    return !matches_any(local, name) && matches_any(portable, name);
}

static uint32_t xdr_word(const uint8_t *at)
{
    return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
}

static bool is_mode_principal(const uint8_t *who, size_t len)
{
    static const char *const principals[] = { "OWNER@", "GROUP@", "EVERYONE@" };

    for (size_t i = 0; i < sizeof(principals) / sizeof(principals[0]); i++)
        if (len == strlen(principals[i]) && memcmp(who, principals[i], len) == 0)
            return true;
    return false;
}

bool copy_nfs4_acl_is_mode(const void *value, size_t len)
{
    const uint8_t *bytes = value;
    size_t at = XDR_WORD_BYTES;

    if (len < XDR_WORD_BYTES)
        return len == 0;
    for (uint32_t left = xdr_word(bytes); left > 0; left--) {
        size_t who_len;
        bool controls_access;

        if (at + ACE_FIXED_BYTES > len)
            return false;
        controls_access = xdr_word(bytes + at) <= ACE_TYPE_DENY;
        at += ACE_FIXED_BYTES;
        who_len = xdr_word(bytes + at - XDR_WORD_BYTES);
        if (who_len > len - at || (controls_access && !is_mode_principal(bytes + at, who_len)))
            return false;
        at += (who_len + XDR_WORD_BYTES - 1) / XDR_WORD_BYTES * XDR_WORD_BYTES;
    }
    return true;
}

/* Parity has no header, so only the names of SnapRAID's manual count. */
static bool has_snapraid_name(const char *name)
{
    static const char *const names[] = { "*.parity",          "*.[2-6z]-parity", "snapraid*parity*",
                                         ".snapraid*parity*", "*.content.lock",  NULL };

    return matches_any(names, name);
}

bool copy_may_be_snapraid(const char *name)
{
    return has_snapraid_name(name) || strstr(name, "content") != NULL;
}

bool copy_is_snapraid(const char *name, const void *head, size_t len)
{
    return has_snapraid_name(name) || (len >= strlen(CONTENT_MAGIC) &&
                                       memcmp(head, CONTENT_MAGIC, strlen(CONTENT_MAGIC)) == 0);
}

/* ---- destinations ---- */

const struct copy_limit_name copy_limit_names[] = {
    { COPY_NO_MODES, "permissions", "owners, modes, ACLs" },
    { COPY_NO_XATTRS, "xattrs", "extended attributes" },
    { COPY_NO_TIMES, "times", "times" },
    { COPY_NO_HARD_LINKS, "hard_links", "hard links" },
    { COPY_NO_SYMLINKS, "symlinks", "symbolic links, special files" },
    { COPY_NO_LARGE_FILES, "large_files", "files of 4 GiB or more" },
    { COPY_WINDOWS_NAMES, "names", "names that Windows forbids" },
    { 0 },
};

const char *copy_limit_obstacle(unsigned limits, mode_t mode, uint64_t size)
{
    if ((limits & COPY_NO_LARGE_FILES) != 0 && size >= COPY_LARGE_FILE_BYTES)
        return "the destination holds no file of 4 GiB or more; use a disk with exFAT or ext4";
    if ((limits & COPY_NO_SYMLINKS) != 0 && !S_ISREG(mode) && !S_ISDIR(mode))
        return "the destination holds no symbolic links or special files";
    return NULL;
}

/* Windows reserves these with any extension. */
static bool is_device_name(const char *name)
{
    static const char *const devices[] = { "CON", "PRN", "AUX", "NUL", "COM[0-9]", "LPT[0-9]" };
    const size_t len = strcspn(name, ".");
    char stem[sizeof("COM1")] = "";

    if (len >= sizeof(stem))
        return false;
    memcpy(stem, name, len);
    for (size_t i = 0; i < sizeof(devices) / sizeof(devices[0]); i++)
        if (fnmatch(devices[i], stem, FNM_CASEFOLD) == 0)
            return true;
    return false;
}

static bool is_forbidden(uint8_t byte, bool is_last)
{
    if (byte == '.' || byte == ' ')
        return is_last;
    return byte < ' ' || strchr("\"*:<>?\\|", byte) != NULL;
}

/* Returns the length. It writes no NUL. */
static size_t replace_forbidden(const char *name, bool may_grow, char ret[3 * COPY_NAME_BYTES])
{
    static const char digits[] = "0123456789ABCDEF";
    const uint8_t *bytes = (const uint8_t *)name;
    const size_t len = strnlen(name, COPY_NAME_BYTES - 1);
    size_t at = 0, used = 0;

    if (is_device_name(name)) {
        ret[used++] = '_';
        at = may_grow ? 0 : 1;
    }
    while (at < len) {
        uint32_t code;
        const size_t n = vs_utf8_char(bytes + at, len - at, &code);

        if (n == 0 && may_grow) {
            ret[used++] = '%';
            ret[used++] = digits[bytes[at] >> 4];
            ret[used++] = digits[bytes[at] & 15];
        } else if (n == 0 || is_forbidden(bytes[at], at + 1 == len)) {
            ret[used++] = '_';
        } else {
            memcpy(ret + used, bytes + at, n);
            used += n;
        }
        at += n > 0 ? n : 1;
    }
    return used;
}

void copy_windows_name(const char *name, char ret[COPY_NAME_BYTES])
{
    char replaced[3 * COPY_NAME_BYTES];
    size_t len = replace_forbidden(name, true, replaced);

    if (len >= COPY_NAME_BYTES)
        len = replace_forbidden(name, false, replaced);
    memcpy(ret, replaced, len);
    ret[len] = '\0';
}
