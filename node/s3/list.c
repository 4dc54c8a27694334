/* Lists objects, in the order of their keys.
 *
 * Happy path: one request per page; the next page begins after the last key of the last one. After
 * a page without a fragment, the server's continuation token is used instead. Objects with other
 * names, which are not ours, are skipped. Failure: a page that is no listing, or whose keys do not
 * ascend, ends the whole listing with -VS_EDOWN, because a caller would take a missing key for a
 * lost fragment. */
#include "node/s3/impl.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/store/store_request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Pages without a fragment cover deleted objects; this many mean that the server is in a loop. */
#define EMPTY_PAGES_MAX 100000

/* ---- pages ---- */

/* Keep one of the archived objects, each with the same probability. */
static void sample_archived(struct s3_walk *w, const struct frag_key *key)
{
    struct s3_store *s = w->call.store;
    VS_LOCK_SCOPE(&s->lock);

    if (vs_rand_below(&s->rand, ++w->archived_count) == 0)
        w->archived = *key;
}

/* Continue after a truncated page without a fragment. False: the listing makes no progress. */
static bool follow_token(struct s3_walk *w)
{
    char token[S3_LIST_TOKEN_BYTES];

    if (!s3_page_token(w->xml, token, sizeof(token)) || strcmp(token, w->token) == 0)
        return false;
    memcpy(w->token, token, strlen(token) + 1);
    return ++w->empty_pages < EMPTY_PAGES_MAX;
}

struct page_progress {
    struct s3_walk *walk;
    bool has_own, is_unordered, is_stopped;
};

static bool take_object(void *arg, const struct s3_listed *object)
{
    struct page_progress *page = arg;
    struct s3_walk *w = page->walk;
    const char *own = strrchr(object->name, '/');
    struct frag_key key;

    if (s3_name_from_text(own != NULL ? own + 1 : object->name, &key) < 0)
        return true;
    page->is_unordered = frag_key_cmp(&key, &w->after) <= 0;
    if (page->is_unordered)
        return false;
    s3_survey_listed(w, &key, object->bytes);
    w->after = key;
    page->has_own = true;
    w->token[0] = '\0';
    w->empty_pages = 0;
    if (object->is_archived)
        sample_archived(w, &key);
    page->is_stopped = w->each != NULL && !w->each(w, &key, object->bytes);
    return !page->is_stopped;
}

/* Hand the objects of a page to the owner. Returns 1 if another page must follow. */
static int walk_take(struct s3_walk *w)
{
    struct page_progress page = { .walk = w };
    int more;

    w->xml[w->call.req.body_bytes] = '\0'; /* `body_cap` leaves room for this NUL. */
    more = s3_page_each(w->xml, take_object, &page);
    if (more < 0 || page.is_unordered)
        return -VS_EDOWN;
    if (page.is_stopped)
        return 0;
    if (more && !page.has_own && !follow_token(w))
        return -VS_EDOWN;
    if (!more)
        s3_survey_listed(w, NULL, 0);
    return more;
}

static void archived_checked(struct s3_read *r)
{
    free(r);
}

/* Some servers read every storage class, so only a failed read makes the store unhealthy. */
static void check_archived(const struct s3_walk *w)
{
    struct s3_read *r = s3_call_new(w->call.store, sizeof(*r));

    if (r != NULL)
        s3_read_start(r, &w->archived, 0, 0, NULL, archived_checked);
}

static void walk_answered(struct s3_call *c)
{
    struct s3_walk *w = vs_container_of(c, struct s3_walk, call);

    w->status = c->status == 0 ? walk_take(w) : c->status == -ENOENT ? -VS_EDOWN : c->status;
    if (w->status == 1) {
        s3_walk_start(w);
        return;
    }
    if (w->status < 0)
        s3_failure_record(c, S3_FAILURE_LIST, NULL);
    if (w->archived_count > 0)
        check_archived(w);
    w->done(w);
}

/* Append a text to the path with "/" escaped, as the signature wants it in a query. */
static void add_escaped(char *path, size_t cap, const char *text)
{
    size_t len = strlen(path);

    for (; *text != '\0' && len + 4 < cap; text++)
        len += (size_t)snprintf(path + len, cap - len, *text == '/' ? "%%2F" : "%c", *text);
}

void s3_walk_start(struct s3_walk *w)
{
    static const struct frag_key none;
    const struct s3_store *s = w->call.store;
    const char *prefix = s->root + strlen(s->place.bucket) + 2;
    char *path = w->call.path, name[S3_NAME_BYTES];
    size_t cap = sizeof(w->call.path), len;
    bool has_token = w->token[0] != '\0';

    s3_call_prepare(&w->call, HTTP_GET, NULL, walk_answered);
    w->call.kind = STORE_COST_LIST;
    len = strlen(path);
    /* The signature wants the parameters in the order of their names. */
    snprintf(path + len, cap - len,
             "?%s%s%slist-type=2&max-keys=%u&prefix=", has_token ? "continuation-token=" : "",
             w->token, has_token ? "&" : "", has_token ? S3_LIST_MAX : w->page_max);
    add_escaped(path, cap, prefix);
    add_escaped(path, cap, S3_CHUNKS);
    if (!has_token && frag_key_cmp(&w->after, &none) != 0) {
        s3_name_to_text(&w->after, name);
        add_escaped(path, cap, "&start-after=");
        add_escaped(path, cap, prefix);
        add_escaped(path, cap, S3_CHUNKS);
        add_escaped(path, cap, name);
    }
    w->call.req.body = w->xml;
    w->call.req.body_cap = sizeof(w->xml) - 1;
    s3_call_start(&w->call);
}

/* ---- list ---- */

struct list_op {
    struct s3_walk walk; /* It must be the first member, see struct s3_walk. */
    struct store_list *list;
};

static bool list_each(struct s3_walk *w, const struct frag_key *key, uint64_t bytes)
{
    struct store_list *l = vs_container_of(w, struct list_op, walk)->list;

    if (!store_list_wants(l, s3_damaged_has(w->call.store, key)))
        return true;
    if (l->sizes != NULL && bytes <= FRAG_BYTES_MAX)
        l->sizes[l->keys_count] = (uint32_t)bytes;
    l->keys[l->keys_count++] = *key;
    return l->keys_count < l->keys_max;
}

static void list_done(struct s3_walk *w)
{
    struct list_op *o = vs_container_of(w, struct list_op, walk);
    struct store_list *l = o->list;

    l->status = w->status;
    if (l->status < 0)
        l->keys_count = 0;
    l->done(l);
    free(o);
}

S3_REFUSED(list)

/* Damaged fragments are known without a request. */
static void list_damaged(struct s3_store *s, struct store_list *l)
{
    pthread_mutex_lock(&s->lock);
    for (unsigned i = 0; i < s->damaged_count && l->keys_count < l->keys_max; i++)
        if (frag_key_cmp(&s->damaged[i], &l->after) > 0)
            l->keys[l->keys_count++] = s->damaged[i];
    pthread_mutex_unlock(&s->lock);
}

/* False: its memory is not good enough for this request. */
static bool list_from_memory(struct s3_store *s, struct store_list *l)
{
    struct frag_key key = l->after;
    VS_LOCK_SCOPE(&s->lock);

    if (!(l->from_memory && s3_survey_is_done_locked(s)) &&
        !(l->is_own_enough && s3_survey_is_sure_locked(s)))
        return false;
    s->is_survey_wanted = true;
    while (l->keys_count < l->keys_max && s3_known_next(&s->known, &key))
        if (store_list_wants(l, s3_damaged_has_locked(s, &key)))
            l->keys[l->keys_count++] = key;
    return true;
}

void s3_store_list(struct chunk_store *base, struct store_list *l)
{
    struct s3_store *s = s3_store_of(base);
    struct list_op *o = NULL;

    l->store = s;
    l->keys_count = 0;
    l->status = 0;
    if (l->damaged_only) {
        list_damaged(s, l);
    } else if (l->keys_max > 0 && !list_from_memory(s, l)) {
        o = s3_call_new(s, sizeof(*o));
        l->status = -EAGAIN;
    }
    if (o == NULL) {
        s3_answer(s, &l->job, list_refused);
        return;
    }
    o->list = l;
    o->walk.after = l->after;
    o->walk.each = list_each;
    o->walk.done = list_done;
    o->walk.page_max = l->keys_max < S3_LIST_MAX ? l->keys_max : S3_LIST_MAX;
    s3_walk_start(&o->walk);
}
