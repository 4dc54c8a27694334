/* The identity of an object store: PREFIX/store.id, which says whose the objects beside it are.
 *
 * Happy path: made once, when the store is new, on the condition that there is none; read when the
 * store is opened and from time to time. Failure: a prefix that has an identity, or objects, is
 * refused, so two clusters never write to the same one. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "node/s3/impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEADING      "vstack object store " /* A digit follows, and ends the line. */
#define REMOVED_LINE "removed\n"            /* follows the ids; older versions do not read it */
#define ASK_MS       15000

int s3_identity_from_text(const char *text, struct s3_identity *ret)
{
    char cluster[VS_ID_TEXT_BYTES], store[VS_ID_TEXT_BYTES];
    struct s3_identity id = { .version = S3_IDENTITY_FIRST };
    const char *digit;

    if (strncmp(text, HEADING, strlen(HEADING)) != 0)
        return -VS_ECORRUPT;
    digit = text + strlen(HEADING);
    if (digit[0] < '0' + S3_IDENTITY_FIRST || digit[0] > '0' + S3_IDENTITY_RAISED ||
        digit[1] != '\n')
        return -VS_ENEWER;
    id.version = digit[0] - '0';
    if (sscanf(digit + 2, "cluster %32[0-9a-f]\nstore %32[0-9a-f]\n", cluster, store) != 2 ||
        vs_id_from_text(cluster, &id.cluster) < 0 || vs_id_from_text(store, &id.store) < 0)
        return -VS_ECORRUPT;
    id.is_removed = strstr(text, "\n" REMOVED_LINE) != NULL;
    *ret = id;
    return 0;
}

static void identity_to_text(const struct s3_identity *id, char text[S3_IDENTITY_BYTES])
{
    char cluster[VS_ID_TEXT_BYTES], store[VS_ID_TEXT_BYTES];

    vs_id_to_text(&id->cluster, cluster);
    vs_id_to_text(&id->store, store);
    VS_ASSERT(id->version >= S3_IDENTITY_FIRST && id->version <= S3_IDENTITY_RAISED);
    snprintf(text, S3_IDENTITY_BYTES, HEADING "%d\ncluster %s\nstore %s\n%s", id->version, cluster,
             store, id->is_removed ? REMOVED_LINE : "");
}

static bool is_same_store(const struct s3_identity *a, const struct s3_identity *b)
{
    return vs_id_cmp(&a->cluster, &b->cluster) == 0 && vs_id_cmp(&a->store, &b->store) == 0;
}

/* ---- questions that are waited for ---- */

struct ask {
    struct s3_call call; /* It must be the first member, see struct s3_call. */
    struct waiter waiter;
    char text[S3_IDENTITY_BYTES];
    bool may_overwrite;
};

static void ask_answered(struct s3_call *c)
{
    waiter_wake(&vs_container_of(c, struct ask, call)->waiter);
}

/* Send a request for the identity and wait. `why` is a sentence if the answer is of no use. */
static int ask(struct ask *a, enum http_method method, char *why)
{
    struct s3_call *c = &a->call;

    s3_call_prepare(c, method, S3_IDENTITY, ask_answered);
    c->timeout_ms = ASK_MS;
    if (method == HTTP_PUT) {
        c->req.send = a->text;
        c->req.send_bytes = strlen(a->text);
        if (!a->may_overwrite && c->store->conditions != S3_CONDITIONS_NONE)
            s3_call_header(c, "If-None-Match", "*");
    } else if (method == HTTP_GET) {
        c->req.body = a->text;
        c->req.body_cap = sizeof(a->text) - 1;
    }
    s3_call_start(c);
    waiter_wait(&a->waiter);
    if (method == HTTP_GET && c->status == 0)
        a->text[c->req.body_bytes] = '\0';
    if (c->status < 0 && c->verdict != S3_MISSING)
        s3_explain(c, why);
    return c->status;
}

/* ---- the first object ---- */

struct look_inside {
    struct s3_walk walk; /* It must be the first member, see struct s3_walk. */
    struct waiter waiter;
    bool has_objects;
};

static bool inside_each(struct s3_walk *w, const struct frag_key *key, uint64_t bytes)
{
    (void)bytes;
    (void)key;
    vs_container_of(w, struct look_inside, walk)->has_objects = true;
    return false;
}

static void inside_done(struct s3_walk *w)
{
    waiter_wake(&vs_container_of(w, struct look_inside, walk)->waiter);
}

/* -ENOTEMPTY: the store has objects. */
static int check_empty(struct s3_store *s, char *why)
{
    struct look_inside *l = s3_call_new(s, sizeof(*l));
    int r;

    if (l == NULL)
        return -ENOMEM;
    l->waiter = (struct waiter)WAITER_INIT;
    l->walk.each = inside_each;
    l->walk.done = inside_done;
    l->walk.page_max = 1;
    s3_walk_start(&l->walk);
    waiter_wait(&l->waiter);
    r = l->has_objects ? -ENOTEMPTY : l->walk.status;
    if (r < 0 && r != -ENOTEMPTY)
        s3_explain(&l->walk.call, why);
    free(l);
    return r;
}

/* ---- what others call ---- */

static int open_ask(const char *place, struct s3_store **ret_store, struct ask **ret, char *why)
{
    const struct s3_store_config config = { .place = place };
    int r;

    why[0] = '\0';
    r = s3_connect(ret_store, &config, why);
    if (r < 0)
        return r;
    *ret = s3_call_new(*ret_store, sizeof(**ret));
    if (*ret != NULL) {
        (*ret)->waiter = (struct waiter)WAITER_INIT;
        return 0;
    }
    s3_disconnect(*ret_store);
    return vs_explain(-ENOMEM, why, "out of memory");
}

static void close_ask(struct s3_store *s, struct ask *a)
{
    free(a);
    s3_disconnect(s);
}

/* Read the identity. -ENOENT: there is none. */
static int ask_identity(struct ask *a, struct s3_identity *ret, char *why)
{
    const struct s3_place *p = &a->call.store->place;
    int r = ask(a, HTTP_GET, why);

    if (r == 0)
        r = s3_identity_from_text(a->text, ret);
    if (r == -VS_ENEWER || r == -VS_ECORRUPT)
        (void)vs_explain(0, why, "bucket %s, \"%s\": " S3_IDENTITY " %s", p->bucket, p->prefix,
                         r == -VS_ENEWER
                             ? "was written by a newer version of V-Stack; use that version"
                             : "was not written by V-Stack; use another prefix");
    return r;
}

int s3_store_identify(const char *place, struct vs_id *ret_cluster, struct vs_id *ret_store,
                      char why[VS_WHY_BYTES])
{
    struct s3_identity id;
    struct s3_store *s;
    struct ask *a;
    int r = open_ask(place, &s, &a, why);

    if (r < 0)
        return r;
    r = ask_identity(a, &id, why);
    close_ask(s, a);
    if (r == 0) {
        *ret_cluster = id.cluster;
        *ret_store = id.store;
    }
    return r;
}

/* Make the identity where there is none. */
static int make_identity(struct s3_store *s, struct ask *a, const struct s3_identity *id, char *why)
{
    struct s3_identity found;
    int r = ask_identity(a, &found, why);

    if (r != -ENOENT)
        return r == 0 ? -ENOTEMPTY : r;
    r = check_empty(s, why);
    if (r < 0)
        return r;
    identity_to_text(id, a->text);
    r = ask(a, HTTP_PUT, why);
    if (r < 0 && a->call.verdict == S3_NO_CONDITIONS) {
        s->conditions = S3_CONDITIONS_NONE; /* No other thread uses this store. */
        r = ask(a, HTTP_PUT, why);
    }
    if (r < 0 && a->call.verdict != S3_EXISTS)
        return r;
    /* Somebody may have made one at the same time, or this PUT was sent twice. */
    r = ask_identity(a, &found, why);
    return r == 0 && !is_same_store(&found, id) ? -ENOTEMPTY : r;
}

int s3_store_format(const char *place, const struct vs_id *cluster, const struct vs_id *store,
                    char why[VS_WHY_BYTES])
{
    const struct s3_identity id = { .cluster = *cluster,
                                    .store = *store,
                                    .version = S3_IDENTITY_FIRST };
    struct s3_store *s;
    struct ask *a;
    int r = open_ask(place, &s, &a, why);

    if (r < 0)
        return r;
    r = make_identity(s, a, &id, why);
    if (r == -ENOTEMPTY)
        (void)vs_explain(
            0, why, "bucket %s has a node under \"%s\" already; use another prefix: s3://%s/NAME",
            s->place.bucket, s->place.prefix, s->place.bucket);
    close_ask(s, a);
    return r;
}

/* Change one mark of the identity in the bucket. The others keep the values that they have there.
 */
static int change_identity(struct s3_store *s, void (*change)(struct s3_identity *id))
{
    const struct s3_identity own = { .cluster = s->config.cluster, .store = s->config.store };
    struct ask *a = s3_call_new(s, sizeof(*a));
    struct s3_identity found = own, wanted;
    char why[VS_WHY_BYTES];
    int r;

    if (a == NULL)
        return -ENOMEM;
    a->waiter = (struct waiter)WAITER_INIT;
    a->may_overwrite = true;
    r = ask_identity(a, &found, why);
    if (r == 0 && !is_same_store(&found, &own))
        r = -ESTALE;
    wanted = found;
    change(&wanted);
    if (r == 0 && (wanted.is_removed != found.is_removed || wanted.version != found.version)) {
        identity_to_text(&wanted, a->text);
        r = ask(a, HTTP_PUT, why);
    }
    free(a);
    if (r == 0) {
        s->is_removed = wanted.is_removed;
        s->is_raised = wanted.version == S3_IDENTITY_RAISED;
    }
    return r;
}

static void mark_removed(struct s3_identity *id)
{
    id->is_removed = true;
}

static void mark_in_use(struct s3_identity *id)
{
    id->is_removed = false;
}

static void mark_raised(struct s3_identity *id)
{
    id->version = S3_IDENTITY_RAISED;
}

int s3_store_set_removed(struct chunk_store *base, bool is_removed)
{
    return change_identity(s3_store_of(base), is_removed ? mark_removed : mark_in_use);
}

int s3_store_raise_version(struct chunk_store *base)
{
    struct s3_store *s = s3_store_of(base);

    return s->is_raised ? 0 : change_identity(s, mark_raised);
}

int s3_store_unformat(const char *place, const struct vs_id *cluster, char why[VS_WHY_BYTES])
{
    struct s3_identity id;
    struct s3_store *s;
    struct ask *a;
    int r = open_ask(place, &s, &a, why);

    if (r < 0)
        return r;
    r = ask_identity(a, &id, why);
    if (r == 0 && vs_id_cmp(&id.cluster, cluster) != 0)
        r = -ESTALE;
    if (r == 0)
        r = check_empty(s, why);
    if (r == 0)
        r = ask(a, HTTP_DELETE, why);
    close_ask(s, a);
    return r == -ENOENT ? 0 : r;
}
