/* renumbering: see the header. */
#include "meta/client/renumbering.h"
#include "meta/model/acl.h"
#include <endian.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <string.h>

const char *id_kind_key(enum id_kind kind)
{
    return kind == ID_USER ? "users" : "groups";
}

uint32_t renumbering_map(const struct renumbering *n, enum id_kind kind, uint32_t id)
{
    const struct id_map *map = &n->maps[kind];

    for (unsigned i = 0; i < map->count; i++)
        if (map->pairs[i].from == id)
            return map->pairs[i].to;
    return id;
}

void renumbering_visit_acl(void *acl, size_t len, acl_id_fn *fn, void *arg)
{
    struct posix_acl_xattr_entry e;

    for (size_t at = sizeof(struct posix_acl_xattr_header); at + sizeof(e) <= len;
         at += sizeof(e)) {
        memcpy(&e, (uint8_t *)acl + at, sizeof(e));
        if (le16toh(e.e_tag) == ACL_USER)
            e.e_id = htole32(fn(arg, ID_USER, le32toh(e.e_id)));
        else if (le16toh(e.e_tag) == ACL_GROUP)
            e.e_id = htole32(fn(arg, ID_GROUP, le32toh(e.e_id)));
        memcpy((uint8_t *)acl + at, &e, sizeof(e));
    }
}

static uint32_t map_acl_id(void *arg, enum id_kind kind, uint32_t id)
{
    return renumbering_map(*(const struct renumbering **)arg, kind, id);
}

void renumbering_map_acl(const struct renumbering *n, void *acl, size_t len)
{
    renumbering_visit_acl(acl, len, map_acl_id, &n);
}

static bool has_acl_value(const struct trash_record *t)
{
    return t->kind == TRASH_XATTR && acl_flag(t->place.name, t->place.name_len) != 0 &&
           t->value_len > 0 && t->value_len <= ACL_BYTES_MAX;
}

bool renumberings_translate(const struct renumberings *all, struct trash_record *t, uint8_t *acl)
{
    bool is_older = false;

    for (const struct renumbering *n = all->v; n < all->v + all->count; n++) {
        if (t->seq >= n->trash_end)
            continue;
        is_older = true;
        t->uid = renumbering_map(n, ID_USER, t->uid);
        t->gid = renumbering_map(n, ID_GROUP, t->gid);
        if (!has_acl_value(t))
            continue;
        t->value = memmove(acl, t->value, t->value_len);
        renumbering_map_acl(n, acl, t->value_len);
    }
    return is_older;
}

void renumberings_add(struct renumberings *all, const struct renumbering *n)
{
    if (all->count == RENUMBERINGS_MAX)
        memmove(all->v, all->v + 1, --all->count * sizeof(*n));
    all->v[all->count++] = *n;
}

/* ---- JSON ---- */

static struct vs_json *to_json(const struct renumbering *n)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_id(j, "recovery", &n->recovery);
    vs_json_set_u64(j, "trash_end", n->trash_end);
    for (enum id_kind kind = 0; kind < ID_KINDS; kind++) {
        struct vs_json *list = vs_json_array();

        for (unsigned i = 0; i < n->maps[kind].count; i++) {
            struct vs_json *pair = vs_json_object();

            vs_json_set_u64(pair, "from", n->maps[kind].pairs[i].from);
            vs_json_set_u64(pair, "to", n->maps[kind].pairs[i].to);
            vs_json_add(list, pair);
        }
        vs_json_set(j, id_kind_key(kind), list);
    }
    return j;
}

static bool read_id(const struct vs_json *pair, const char *key, uint32_t *ret)
{
    uint64_t id;

    if (vs_json_get_u64(pair, key, &id) < 0 || id == 0 || id >= UINT32_MAX)
        return false;
    *ret = (uint32_t)id;
    return true;
}

static int from_json(const struct vs_json *j, struct renumbering *ret)
{
    const char *recovery = vs_json_get_text(j, "recovery");

    memset(ret, 0, sizeof(*ret));
    if (recovery == NULL || vs_id_from_text(recovery, &ret->recovery) < 0 ||
        vs_json_get_u64(j, "trash_end", &ret->trash_end) < 0)
        return -VS_ECORRUPT;
    for (enum id_kind kind = 0; kind < ID_KINDS; kind++) {
        const struct vs_json *list = vs_json_get(j, id_kind_key(kind));
        struct id_map *map = &ret->maps[kind];

        if (!vs_json_is_array(list) || vs_json_count(list) > ID_MAP_MAX)
            return -VS_ECORRUPT;
        for (const struct vs_json *p = vs_json_first(list); p != NULL; p = vs_json_next(p)) {
            struct id_pair *pair = &map->pairs[map->count++];

            if (!read_id(p, "from", &pair->from) || !read_id(p, "to", &pair->to))
                return -VS_ECORRUPT;
        }
    }
    return 0;
}

static char *print_and_free(struct vs_json *j)
{
    char *text = vs_json_print(j, false);

    vs_json_free(j);
    return text;
}

char *renumbering_print(const struct renumbering *n)
{
    return print_and_free(to_json(n));
}

int renumbering_parse(const void *text, size_t len, struct renumbering *ret)
{
    struct vs_json *j;
    int r;

    if (vs_json_parse(text, len, &j) < 0)
        return -VS_ECORRUPT;
    r = from_json(j, ret);
    vs_json_free(j);
    return r;
}

char *renumberings_print(const struct renumberings *all)
{
    struct vs_json *list = vs_json_array();

    for (unsigned i = 0; i < all->count; i++)
        vs_json_add(list, to_json(&all->v[i]));
    return print_and_free(list);
}

int renumberings_parse(const void *text, size_t len, struct renumberings *ret)
{
    struct vs_json *list;
    int r = 0;

    if (vs_json_parse(text, len, &list) < 0)
        return -VS_ECORRUPT;
    if (!vs_json_is_array(list) || vs_json_count(list) > RENUMBERINGS_MAX)
        r = -VS_ECORRUPT;
    ret->count = 0;
    for (const struct vs_json *j = vs_json_first(list); r == 0 && j != NULL; j = vs_json_next(j))
        r = from_json(j, &ret->v[ret->count++]);
    vs_json_free(list);
    return r;
}
