/* format: the table of cluster formats. Pure. */
#include "meta/model/format.h"

#include "common/base/assert.h"
#include "meta/model/acl.h"
#include "meta/model/fence_state.h"
#include "meta/model/redundancy_rules.h"
#include "meta/model/trash_subtree.h"

#include <errno.h>
#include <string.h>

static bool sets_xattr(const struct ns_entry *e, const char *name)
{
    return e->kind == NS_E_SETXATTR && e->name_len == strlen(name) &&
           memcmp(e->name, name, e->name_len) == 0;
}

/* Say whether the entry selects a redundancy scheme whose placements format 1 cannot decode. */
static bool sets_wide_scheme(const struct ns_entry *e)
{
    struct redundancy_rules rules;
    struct vs_form form;

    if (sets_xattr(e, REDUNDANCY_XATTR))
        return redundancy_set_parse(e->value, e->value_len, &form) == 0 &&
               form.red.k > FORMAT_1_K_MAX;
    if (!sets_xattr(e, REDUNDANCY_RULES_XATTR))
        return false;
    redundancy_rules_parse(&rules, e->value, e->value_len);
    return rules.hot.red.k > FORMAT_1_K_MAX || rules.cold.red.k > FORMAT_1_K_MAX;
}

static bool needs_format_2(const struct ns_entry *e)
{
    switch (e->kind) {
    case NS_E_CREATE:
        return (e->set & NS_SET_GID) != 0;
    case NS_E_PUBLISH:
        return (e->taken & (NS_TAKEN_HEAL | NS_TAKEN_CHECKED)) != 0 || e->ino != 0;
    case NS_E_MEDIA:
        return e->session != 0;
    default:
        return (e->ino == NS_INO_ROOT && sets_xattr(e, NS_KEYS_XATTR)) || sets_wide_scheme(e);
    }
}

static void avoid_format_2(struct ns_entry *e)
{
    if (e->kind == NS_E_CREATE)
        e->set &= ~(uint32_t)NS_SET_GID;
    if (e->kind != NS_E_PUBLISH)
        return;
    /* The library's copy may be damaged, so the new one must not be dropped as a duplicate. */
    if ((e->taken & NS_TAKEN_HEAL) != 0)
        e->taken |= NS_TAKEN_LOST;
    e->taken &= (uint8_t) ~(NS_TAKEN_HEAL | NS_TAKEN_CHECKED);
    e->ino = e->base_version = e->count = 0;
}

static bool needs_format_3(const struct ns_entry *e)
{
    return e->kind == NS_E_TRASH || (e->kind == NS_E_SWAP && (e->parent != 0 || e->flags != 0));
}

/* Only the trash uses these fields, and an older format has none. */
static void avoid_format_3(struct ns_entry *e)
{
    if (e->kind == NS_E_SWAP)
        e->parent = e->name_len = e->flags = 0;
}

/* Format 4 accepts more nodes from the same entries, and format 7 changes only registers. */
static bool never_needed(const struct ns_entry *e)
{
    (void)e;
    return false;
}

static bool needs_format_5(const struct ns_entry *e)
{
    return (e->kind == NS_E_TRASH && e->flags >= TRASH_OP_YIELD_SMALL) ||
           sets_xattr(e, TRASH_POLICY_XATTR);
}

static bool needs_format_6(const struct ns_entry *e)
{
    return (e->kind == NS_E_CREATE && e->value_len > 0) ||
           (e->kind == NS_E_SETXATTR && acl_flag(e->name, e->name_len) != 0);
}

static bool needs_format_8(const struct ns_entry *e)
{
    return e->kind == NS_E_FENCE;
}

static bool needs_format_9(const struct ns_entry *e)
{
    return (e->kind == NS_E_TRASH && e->flags >= TRASH_OP_DISCARD) ||
           (e->kind == NS_E_SWAP && (e->flags & ~(uint32_t)NS_SWAP_CONTINUES) != 0);
}

/* Without these hints the trash only keeps and holds more. A repack has no replacement. */
static void avoid_format_9(struct ns_entry *e)
{
    if (e->kind == NS_E_SWAP)
        e->flags &= NS_SWAP_CONTINUES | NS_SWAP_REPACK;
}

static bool needs_format_10(const struct ns_entry *e)
{
    return e->kind == NS_E_TRASH && e->flags >= TRASH_OP_EXPECT;
}

static bool needs_format_11(const struct ns_entry *e)
{
    return e->kind == NS_E_RUN || (e->kind == NS_E_FENCE && e->flags >= FENCE_OP_BEHIND);
}

static bool needs_format_12(const struct ns_entry *e)
{
    return e->kind == NS_E_LOCK || e->lock_holder != 0;
}

static const struct format_row {
    const char *version;
    /* Say whether the entry uses something that this format has added. */
    bool (*is_needed)(const struct ns_entry *e);
    /* Remove those uses where that is safe. NULL: it never is. */
    void (*avoid)(struct ns_entry *e);
} formats[] = {
    [1] = { "0.1.0+84c7961", NULL, NULL },
    [2] = { "0.1.0+2f141ed", needs_format_2, avoid_format_2 },
    [3] = { "0.1.0+d6f9c5a", needs_format_3, avoid_format_3 },
    [4] = { "0.1.0+e5494c2", never_needed, NULL },
    [5] = { "0.1.0+db4ca62", needs_format_5, NULL },
    [6] = { "0.1.0+7fc41c7d", needs_format_6, NULL },
    [7] = { "0.1.0+ac1e02ae", never_needed, NULL },
    [8] = { "1.0.0+6ae138e3", needs_format_8, NULL },
    [9] = { "1.0.0+0bc847db", needs_format_9, avoid_format_9 },
    [10] = { "1.1.0+737e55e2", needs_format_10, NULL },
    [11] = { "1.1.0+38d6889a", needs_format_11, NULL },
    [12] = { "1.2.0+9a917e7c", needs_format_12, NULL },
};

_Static_assert(sizeof(formats) / sizeof(formats[0]) == FORMAT_NEWEST + 1, "a row for each format");
_Static_assert(FORMAT_NEWEST <= 16, "an encoded entry has four bits for its format");

const char *format_version(unsigned format)
{
    VS_ASSERT(format >= FORMAT_OLDEST && format <= FORMAT_NEWEST);
    return formats[format].version;
}

unsigned format_needed(const struct ns_entry *e)
{
    unsigned format = FORMAT_NEWEST;

    while (format > FORMAT_OLDEST && !formats[format].is_needed(e))
        format--;
    return format;
}

int format_fit(struct ns_entry *e, unsigned format)
{
    struct ns_entry fitted = *e;

    VS_ASSERT(format >= FORMAT_OLDEST && format <= FORMAT_NEWEST);
    for (unsigned newer = FORMAT_NEWEST; newer > format; newer--) {
        if (formats[newer].avoid != NULL)
            formats[newer].avoid(&fitted);
        if (formats[newer].is_needed(&fitted))
            return -EOPNOTSUPP;
    }
    format_mark(&fitted, format);
    *e = fitted;
    return 0;
}
