/* acl: checks, evaluates and changes encoded ACLs. Pure. */
#include "meta/model/acl.h"

#include "common/base/codec.h"

#include <string.h>

#define VERSION      2
#define HEAD_BYTES   4
#define ENTRY_BYTES  8 /* tag u16, permissions u16, id u32; little-endian */
#define BASE_ENTRIES 3
#define ID_NONE      UINT32_MAX

/* in the order of the entries */
enum tag {
    TAG_OWNER = 0x01,
    TAG_USER = 0x02,
    TAG_OWNING_GROUP = 0x04,
    TAG_GROUP = 0x08,
    TAG_MASK = 0x10,
    TAG_OTHER = 0x20,
};
#define TAGS_BASE  (TAG_OWNER | TAG_OWNING_GROUP | TAG_OTHER)
#define TAGS_NAMED (TAG_USER | TAG_GROUP)

struct entry {
    uint32_t tag, allows, id;
};

const uint8_t acl_plain[ACL_PLAIN_BYTES] = {
    VERSION,          0, 0, 0,                         /* head */
    TAG_OWNER,        0, 0, 0, 0xff, 0xff, 0xff, 0xff, /* u:: */
    TAG_OWNING_GROUP, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, /* g:: */
    TAG_OTHER,        0, 0, 0, 0xff, 0xff, 0xff, 0xff, /* o:: */
};

static struct entry entry_at(const void *acl, size_t at)
{
    struct vs_rd r = vs_rd_init((const uint8_t *)acl + at, ENTRY_BYTES);
    struct entry e;

    e.tag = vs_rd_u16(&r);
    e.allows = vs_rd_u16(&r);
    e.id = vs_rd_u32(&r);
    return e;
}

const char *acl_name(uint32_t flag)
{
    return flag == NS_F_ACL ? ACL_ACCESS_XATTR : ACL_DEFAULT_XATTR;
}

static bool is_name_of(uint32_t flag, const char *name, size_t len)
{
    return len == strlen(acl_name(flag)) && memcmp(name, acl_name(flag), len) == 0;
}

uint32_t acl_flag(const char *name, size_t len)
{
    if (is_name_of(NS_F_ACL, name, len))
        return NS_F_ACL;
    return is_name_of(NS_F_DEFAULT_ACL, name, len) ? NS_F_DEFAULT_ACL : 0;
}

bool acl_is_valid(const void *acl, size_t len)
{
    struct vs_rd r = vs_rd_init(acl, len);
    uint32_t seen = 0, last = 0;

    if (len > ACL_BYTES_MAX || len % ENTRY_BYTES != HEAD_BYTES || vs_rd_u32(&r) != VERSION)
        return false;
    for (size_t at = HEAD_BYTES; at < len; at += ENTRY_BYTES) {
        const struct entry e = entry_at(acl, at);
        const bool is_named = (e.tag & TAGS_NAMED) != 0;

        if (e.tag > TAG_OTHER || (e.tag & (e.tag - 1)) != 0 || e.allows > 7 || e.tag < last ||
            (is_named ? e.id == ID_NONE : e.tag == last))
            return false;
        seen |= e.tag;
        last = e.tag;
    }
    return (seen & TAGS_BASE) == TAGS_BASE && ((seen & TAGS_NAMED) == 0 || (seen & TAG_MASK) != 0);
}

bool acl_is_extended(size_t len)
{
    return len > HEAD_BYTES + BASE_ENTRIES * ENTRY_BYTES;
}

/* Return the offset of the entry that corresponds to the bits of the owner (0), the group (1) or
 * others (2). The last entry but one is the mask, or without one the owning group. */
static size_t class_at(size_t len, size_t n)
{
    return n == 0 ? HEAD_BYTES : len - (BASE_ENTRIES - n) * ENTRY_BYTES;
}

uint32_t acl_mode(const void *acl, size_t len, uint32_t mode)
{
    uint32_t bits = 0;

    for (size_t n = 0; n < BASE_ENTRIES; n++)
        bits = bits << 3 | entry_at(acl, class_at(len, n)).allows;
    return (mode & ~0777u) | bits;
}

void acl_chmod(void *acl, size_t len, uint32_t mode)
{
    for (size_t n = 0; n < BASE_ENTRIES; n++)
        ((uint8_t *)acl)[class_at(len, n) + sizeof(uint16_t)] = mode >> (6 - 3 * n) & 7;
}

bool acl_user_has_group(const struct acl_user *who, uint32_t gid)
{
    for (size_t n = 0; n < who->group_count; n++)
        if (who->groups[n] == gid)
            return true;
    return who->gid == gid;
}

bool acl_permits(const struct acl_user *who, const struct ns_attr *attr, const void *acl,
                 size_t len, unsigned access)
{
    const bool mask_allows = (attr->mode >> 3 & access) == access;
    const bool other_allows = (attr->mode & access) == access;
    bool is_in_group = false;

    if (who->is_admin || who->uid == attr->uid)
        return who->is_admin || (attr->mode >> 6 & access) == access;
    if (len == 0 || (attr->mode & 0070) == 0) /* Linux ignores an ACL whose mask is empty. */
        return acl_user_has_group(who, attr->gid) ? mask_allows : other_allows;
    if (!acl_is_valid(acl, len))
        return false;
    for (size_t at = HEAD_BYTES; at < len; at += ENTRY_BYTES) {
        const struct entry e = entry_at(acl, at);
        const bool allows = (e.allows & access) == access;

        if (e.tag == TAG_USER && e.id == who->uid)
            return allows && mask_allows;
        if ((e.tag == TAG_OWNING_GROUP && acl_user_has_group(who, attr->gid)) ||
            (e.tag == TAG_GROUP && acl_user_has_group(who, e.id))) {
            if (allows)
                return mask_allows;
            is_in_group = true;
        }
    }
    return !is_in_group && other_allows;
}

/* ---- comparing ---- */

#define TAGS_GROUP (TAG_OWNING_GROUP | TAG_GROUP)
#define ALLOWS_ALL 7u

/* Linux ignores an ACL whose mask is empty. */
static bool has_entries(const struct acl_rights *r)
{
    return acl_is_extended(r->len) && (r->mode & 0070) != 0;
}

/* Read the next entry that the mask limits, and apply that. *at begins with 0. */
static bool next_masked(const struct acl_rights *r, size_t *at, struct entry *ret)
{
    const uint32_t mask = r->mode >> 3 & ALLOWS_ALL;

    if (!has_entries(r)) {
        *ret = (struct entry){ TAG_OWNING_GROUP, mask, ID_NONE };
        return (*at)++ == 0;
    }
    *at = *at == 0 ? HEAD_BYTES + ENTRY_BYTES : *at + ENTRY_BYTES;
    *ret = entry_at(r->acl, *at);
    ret->allows &= mask;
    return ret->tag < TAG_MASK;
}

/* What the user or group of `who` gets at least and at most, depending on its other groups. */
static void bounds_of(const struct acl_rights *r, struct entry who, uint32_t *ret_least,
                      uint32_t *ret_most)
{
    struct entry e;

    *ret_least = *ret_most = r->mode & ALLOWS_ALL;
    for (size_t at = 0; next_masked(r, &at, &e);) {
        if (e.tag == who.tag && (e.tag == TAG_OWNING_GROUP || e.id == who.id)) {
            *ret_least = *ret_most = e.allows;
            return;
        }
        if ((e.tag & TAGS_GROUP) != 0)
            *ret_least &= e.allows;
        /* What a group's members get through another group is compared with that group. */
        if ((e.tag & TAGS_GROUP) != 0 && who.tag == TAG_USER)
            *ret_most |= e.allows;
    }
}

static bool is_absent_or_valid(const struct acl_rights *r)
{
    return r->len == 0 || acl_is_valid(r->acl, r->len);
}

bool acl_widens(const struct acl_rights *from, const struct acl_rights *to)
{
    uint32_t least, most;
    struct entry e;

    if (!is_absent_or_valid(from) || !is_absent_or_valid(to))
        return true;
    if ((to->mode & ~from->mode & 0707) != 0)
        return true;
    for (size_t at = 0; next_masked(to, &at, &e);) {
        bounds_of(from, e, &least, &most);
        if ((e.allows & ~least) != 0)
            return true;
    }
    for (size_t at = 0; next_masked(from, &at, &e);) {
        bounds_of(to, e, &least, &most);
        if ((most & ~e.allows) != 0)
            return true;
    }
    return false;
}

/* Without a default ACL a umask applies, and with one it does not. Either may be the narrower. */
bool acl_default_widens(const struct acl_rights *from, const struct acl_rights *to)
{
    struct acl_rights a = *from, b = *to;

    if (!acl_is_valid(a.acl, a.len) || !acl_is_valid(b.acl, b.len))
        return a.len > 0 || b.len > 0;
    a.mode = acl_mode(a.acl, a.len, 0);
    b.mode = acl_mode(b.acl, b.len, 0);
    return acl_widens(&a, &b);
}
