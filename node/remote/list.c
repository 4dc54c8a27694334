/* Lists the fragments of a node over HTTP, page after page, until the caller's memory is full or
 * the node has no more.
 *
 * Happy path: up to NODE_LIST_MAX keys per request, one per line, parsed into the caller's array.
 * Failure modes: if a line is no key, or the keys do not ascend, or there are more than asked for,
 * the whole listing ends with -VS_EDOWN, because a caller would take a missing key for a lost
 * fragment. */
#include "node/remote/impl.h"

#include "common/base/decimal.h"
#include "common/base/err.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct list_op {
    struct http_op op; /* It must be the first member, see struct http_op. */
    struct store_list *list;
    struct frag_key after; /* the page begins after this key */
    uint32_t page_max;     /* number of keys to ask for */
    char body[NODE_LIST_MAX * NODE_LIST_LINE_BYTES + 1];
};

static bool key_is_zero(const struct frag_key *k)
{
    return vs_id_is_zero(&k->chunk) && k->fragment == 0 && k->generation == 0;
}

/* Return the last valid key before `k`, whose generation is 0. The request cannot name `k` itself,
 * because the text of a key has a generation of at least 1. */
static struct frag_key key_before(struct frag_key k)
{
    k.generation = UINT32_MAX;
    if (k.fragment-- > 0)
        return k;
    for (unsigned i = VS_ID_BYTES; i-- > 0;)
        if (k.chunk.b[i]-- > 0)
            break;
    return k;
}

static void page_send(struct list_op *o)
{
    const struct store_list *l = o->list;
    uint32_t room = l->keys_max - l->keys_count;
    struct frag_key after = o->after;
    char text[FRAG_KEY_TEXT_BYTES];

    o->page_max = room < NODE_LIST_MAX ? room : NODE_LIST_MAX;
    o->op.req.body = o->body;
    o->op.req.body_cap = sizeof(o->body) - 1;
    if (key_is_zero(&after)) {
        snprintf(o->op.path, sizeof(o->op.path), "%s?max=%u", NODE_LIST_PATH, o->page_max);
    } else {
        if (after.generation == 0)
            after = key_before(after);
        frag_key_to_text(&after, text);
        snprintf(o->op.path, sizeof(o->op.path), "%s?after=%s&max=%u", NODE_LIST_PATH, text,
                 o->page_max);
    }
    if (l->damaged_only || l->intact_only)
        snprintf(o->op.path + strlen(o->op.path), sizeof(o->op.path) - strlen(o->op.path),
                 "&damaged=%d", l->damaged_only);
    if (l->from_memory)
        snprintf(o->op.path + strlen(o->op.path), sizeof(o->op.path) - strlen(o->op.path),
                 "&memory=1");
    if (l->sizes != NULL)
        snprintf(o->op.path + strlen(o->op.path), sizeof(o->op.path) - strlen(o->op.path),
                 "&sizes=1");
    http_op_send(&o->op);
}

/* Cut the size off a line. A node that does not know it sends none. False: it is not valid. */
static bool size_take(char *line, uint32_t *ret)
{
    char *space = strchr(line, ' ');
    const char *digits = space != NULL ? space + 1 : "0";
    uint64_t bytes;

    if (vs_decimal(&digits, FRAG_BYTES_MAX, &bytes) < 0 || *digits != '\0')
        return false;
    if (space != NULL)
        *space = '\0';
    *ret = (uint32_t)bytes;
    return true;
}

/* Copy the keys of a page into the caller's array. Returns their number, or -VS_EDOWN. */
static int page_take(struct list_op *o)
{
    struct store_list *l = o->list;
    char *line = o->body;
    uint32_t n = 0;

    if (strlen(o->body) != o->op.req.body_bytes)
        return -VS_EDOWN;
    while (*line != '\0') {
        char *end = strchr(line, '\n');
        struct frag_key key;

        if (end == NULL || n == o->page_max)
            return -VS_EDOWN;
        *end = '\0';
        if (l->sizes != NULL && !size_take(line, &l->sizes[l->keys_count + n]))
            return -VS_EDOWN;
        if (frag_key_from_text(line, &key) < 0 || frag_key_cmp(&key, &o->after) <= 0)
            return -VS_EDOWN;
        l->keys[l->keys_count + n++] = key;
        o->after = key;
        line = end + 1;
    }
    return (int)n;
}

static void list_finish(struct list_op *o, int status)
{
    struct store_list *l = o->list;

    l->status = status;
    if (status < 0)
        l->keys_count = 0;
    l->done(l);
    free(o);
}

static void list_done(struct http_request *r)
{
    struct list_op *o = vs_container_of(r, struct list_op, op.req);
    int n = http_op_status(&o->op);

    if (n == -ENOENT)
        n = -VS_EDOWN;
    if (n == 0) {
        o->body[r->body_bytes] = '\0'; /* `body_cap` leaves room for this NUL. */
        n = page_take(o);
    }
    if (n < 0) {
        list_finish(o, n);
        return;
    }
    o->list->keys_count += (uint32_t)n;
    if ((uint32_t)n < o->page_max || o->list->keys_count == o->list->keys_max)
        list_finish(o, 0);
    else
        page_send(o);
}

STORE_HTTP_REFUSED(list)

void store_http_list(struct chunk_store *base, struct store_list *l)
{
    struct store_http *s = store_http_of(base);
    struct list_op *o = NULL;

    l->store = s;
    l->keys_count = 0;
    l->status = 0;
    if (l->keys_max > 0) {
        o = http_op_new(s, sizeof(*o), HTTP_GET, list_done);
        l->status = -EAGAIN;
    }
    if (o == NULL) {
        store_http_refuse(s, &l->job, list_refused);
        return;
    }
    o->list = l;
    o->after = l->after;
    /* The node answers from its memory, as it does for a health report, or it asks its bucket. */
    if (l->from_memory || !store_http_has_bucket(s))
        o->op.req.timeout_ms = store_http_timeout_ms(s, s->config.health_timeout_ms);
    page_send(o);
}
