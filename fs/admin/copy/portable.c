/* portable: see the header. */
#include "fs/admin/copy/portable.h"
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
