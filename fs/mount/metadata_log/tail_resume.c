/* tail_resume: stores and checks the point at which the metadata log continues. */
#include "fs/mount/metadata_log/tail_resume.h"
#include "common/base/cleanup.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "common/base/mix.h"
#include "fs/mount/metadata_log/tail_owner.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESUME_XATTR      "user.vstack.resume"
#define RESUME_TEXT_BYTES 96
#define EFFECTS_SUFFIX    " 1"

uint64_t tail_resume_nodes(struct vsfs *fs)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*nodes));
    struct meta_req r = { .op = META_NODES, .nodes = nodes, .nodes_max = NS_NODE_NUMBER_MAX };
    uint64_t digest = 0;

    if (nodes == NULL || meta_call(fs->meta, &r) < 0)
        return 0;
    for (unsigned i = 0; i < r.nodes_count; i++)
        for (unsigned n = 0; n < VS_ID_BYTES && nodes[i].state != NS_NODE_GONE; n++)
            digest = vs_mix64(digest + nodes[i].uuid.b[n] + 1);
    return digest | 1;
}

int tail_resume_store(struct vsfs *fs, const struct tail_resume *point)
{
    char text[RESUME_TEXT_BYTES];
    struct ns_entry e = { .kind = NS_E_SETXATTR,
                          .ino = NS_INO_COPY,
                          .name = RESUME_XATTR,
                          .name_len = strlen(RESUME_XATTR),
                          .value = text };

    e.value_len = (size_t)snprintf(
        text, sizeof(text), "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "%s", point->session,
        point->slot, point->stored, point->nodes, point->has_effects ? EFFECTS_SUFFIX : "");
    return vsfs_change(fs, &e, NULL);
}

static int point_parse(const struct vs_buf *value, struct tail_resume *ret)
{
    uint64_t *const fields[] = { &ret->session, &ret->slot, &ret->stored, &ret->nodes };
    char text[RESUME_TEXT_BYTES] = "";
    const char *pos = text;

    if (value->len == 0 || value->len >= sizeof(text))
        return -ENODATA;
    memcpy(text, value->data, value->len);
    for (unsigned n = 0; n < sizeof(fields) / sizeof(fields[0]); n++)
        if ((n > 0 && *pos++ != ' ') || vs_decimal(&pos, UINT64_MAX, fields[n]) < 0)
            return -ENODATA;
    ret->has_effects = strcmp(pos, EFFECTS_SUFFIX) == 0;
    return *pos == '\0' || ret->has_effects ? 0 : -ENODATA;
}

static bool has_node_down(struct store_set *set)
{
    for (unsigned i = 0; i < set->count; i++) {
        struct store_health health;

        store_set_health(set, i, &health);
        if (!store_health_is_readable(&health) && !store_set_is_removed(set, i))
            return true;
    }
    return false;
}

int tail_resume_read(struct vsfs *fs, struct tail_resume *ret)
{
    struct meta_req r = { .op = META_GETXATTR,
                          .ino = NS_INO_COPY,
                          .name = RESUME_XATTR,
                          .name_len = strlen(RESUME_XATTR) };
    int err = meta_call(fs->meta, &r);

    if (err == 0)
        err = point_parse(&r.bytes, ret);
    vs_buf_close(&r.bytes);
    return err;
}

int tail_resume_load(struct vsfs *fs, struct tail_resume *ret)
{
    struct tail_resume point;
    uint64_t newest;
    int err = tail_resume_read(fs, &point);

    if (err == 0)
        err = tail_owner_session_before(fs, UINT64_MAX, &newest);
    if (err < 0)
        return err == -ENOENT ? -ENODATA : err;
    if (point.session == 0 || point.session != newest || point.nodes == 0 ||
        point.nodes != tail_resume_nodes(fs) || has_node_down(&fs->stores))
        return -ENODATA;
    *ret = point;
    return 0;
}
