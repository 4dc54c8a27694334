/* Requests of users and scripts to a replica: statistics, and the list of stored videos
 * (docs/API.md). Such a request waits for the metadata, so it runs on its own thread.
 *
 * Happy path: a few requests to the metadata give one page of JSON. Failure modes: 503 if there are
 * too many requests at the same time; an error of the metadata is answered with a sentence, and so
 * is a tree that is too large for one page. */
#include "meta/daemon/server.h"

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/conf.h"
#include "meta/client/tree_walk.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PAGE_DEFAULT   100
#define PAGE_MAX       1000
#define WALK_DEPTH_MAX 128
#define WALK_NAMES_MAX 1000000 /* number of names that are read for one page */
#define PATH_BYTES     4096

struct api_task {
    struct vs_job job;
    struct meta_api_pool *pool;
    struct http_req *q;
    meta_api_fn *fn;
};

static void api_run(struct vs_job *job)
{
    struct api_task *t = vs_container_of(job, struct api_task, job);

    t->fn(http_req_arg(t->q), t->q);
    atomic_fetch_sub(&t->pool->in_flight, 1);
    free(t);
}

void meta_api_start_on(struct meta_api_pool *pool, struct http_req *q, meta_api_fn *fn)
{
    struct api_task *t = malloc(sizeof(*t));

    if (t == NULL || atomic_fetch_add(&pool->in_flight, 1) >= META_SERVER_API_MAX) {
        if (t != NULL)
            atomic_fetch_sub(&pool->in_flight, 1);
        free(t);
        http_reply_error(q, 503, "busy", "Too many concurrent requests; retry in a second.");
        return;
    }
    *t = (struct api_task){ .job = { .fn = api_run }, .pool = pool, .q = q, .fn = fn };
    vs_exec_submit(pool->exec, &t->job);
}

void meta_api_start(struct http_req *q, meta_api_fn *fn)
{
    struct meta_server *m = http_req_arg(q);

    meta_api_start_on(&m->api, q, fn);
}

void meta_api_error(struct http_req *q, int err, const char *fmt, ...)
{
    char what[96];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(what, sizeof(what), fmt, ap);
    va_end(ap);
    if (err == -ENOENT)
        http_reply_error(q, 404, "missing", "There is no %s.", what);
    else if (err == -VS_EDOWN || err == -EAGAIN)
        http_reply_error(q, 503, "down", "The metadata is unreachable; retry in a second.");
    else
        http_reply_error(q, 500, "metadata", "Reading %s failed: %s.", what, vs_err_text(err));
}

void meta_api_set_known(struct vs_json *j, const char *key, bool is_known, uint64_t v)
{
    if (is_known)
        vs_json_set_u64(j, key, v);
    else
        vs_json_set_null(j, key);
}

bool meta_api_number(struct http_req *q, const char *name, uint64_t max, uint64_t *ret)
{
    const char *text = http_req_query(q, name);

    if (text == NULL || vs_conf_number(text, 0, max, ret) == 0)
        return true;
    http_reply_error(q, 400, "invalid", "%s must be a number from 0 to %" PRIu64 ", not '%.32s'.",
                     name, max, text);
    return false;
}

bool meta_api_page(struct http_req *q, uint64_t *ret_limit, uint64_t *ret_offset)
{
    *ret_limit = PAGE_DEFAULT;
    *ret_offset = 0;
    return meta_api_number(q, "limit", PAGE_MAX, ret_limit) &&
           meta_api_number(q, "offset", UINT32_MAX, ret_offset);
}

struct vs_json *meta_api_body(struct http_req *q)
{
    struct vs_json *j = NULL;
    size_t len;
    const char *body = http_req_body(q, &len);

    if (vs_json_parse(body, len, &j) == 0)
        return j;
    http_reply_error(q, 400, "invalid", "The body is not a JSON object (docs/API.md).");
    return NULL;
}

int meta_api_register(struct meta_server *m, const struct vs_id *id, struct vs_buf *ret)
{
    struct meta_reg reg = { .id = *id };
    struct meta_req r = { .op = META_REG_READ, .regs = &reg, .reg_count = 1 };
    int err = meta_call(m->meta, &r);

    *ret = reg.current;
    return err < 0 ? err : reg.status;
}

/* ---- GET /stats ---- */

void meta_stats(struct meta_server *m, struct http_req *q)
{
    struct meta_req r = { .op = META_STATS };
    const struct meta_stats *s = &r.stats;
    int err = meta_call(m->meta, &r);
    struct vs_json *j;

    if (err < 0) {
        meta_api_error(q, err, "the metrics");
        return;
    }
    j = vs_json_object();
    vs_json_set_u64(j, "files", s->files);
    vs_json_set_u64(j, "directories", s->directories);
    vs_json_set_u64(j, "symlinks", s->symlinks);
    vs_json_set_u64(j, "chunks", s->chunks);
    vs_json_set_u64(j, "logical_bytes", s->logical_bytes);
    vs_json_set_u64(j, "stored_bytes", s->stored_bytes);
    vs_json_set_u64(j, "released_waiting", s->released_waiting);
    if (s->brake[0] != '\0')
        vs_json_set_text(j, "brake", s->brake);
    vs_json_set_u64(j, "applied_slot", s->applied_slot);
    vs_json_set_u64(j, "first_slot", s->first_slot);
    vs_json_set_u64(j, "synced_batches", s->synced_batches);
    http_reply_json(q, 200, j);
}

/* ---- GET /videos ---- */

/* A walk through the tree from the root. The names of each directory come in the order in which
 * they were made. */
struct walk {
    struct meta_server *m;
    uint64_t limit, offset;
    uint64_t seen, given, names;
    /* `more`: there are videos after the page; `deep`: directories below the depth limit were left
     * out */
    bool more, deep;
    struct vs_json *list;
};

static void walk_file(struct walk *w, const struct tree_walk_entry *entry)
{
    const struct ns_dirent *d = entry->dirent;
    struct vs_json *j;

    if (w->seen++ < w->offset)
        return;
    if (w->given == w->limit) {
        w->more = true;
        return;
    }
    j = vs_json_object();
    vs_json_set_u64(j, "id", d->attr.ino);
    vs_json_set_bytes(j, "path", entry->path, entry->path_len);
    vs_json_set_u64(j, "size", d->attr.size);
    vs_json_set_u64(j, "stored_bytes", d->attr.stored_bytes);
    vs_json_set_u64(j, "version", d->attr.version);
    vs_json_set_u64(j, "modified_s", d->attr.mtime.s > 0 ? (uint64_t)d->attr.mtime.s : 0);
    vs_json_add(w->list, j);
    w->given++;
}

/* 1: the page is full. */
static int walk_name(void *arg, struct tree_walk_entry *entry)
{
    struct walk *w = arg;
    const struct ns_attr *attr = &entry->dirent->attr;
    const bool is_too_deep = S_ISDIR(attr->mode) && entry->depth == WALK_DEPTH_MAX;

    if (++w->names > WALK_NAMES_MAX)
        return -E2BIG;
    if (is_too_deep || entry->path_len > PATH_BYTES)
        entry->is_pruned = w->deep = true;
    else if (attr->ino == NS_INO_INBOX)
        entry->is_pruned = true;
    else if (S_ISREG(attr->mode))
        walk_file(w, entry);
    return w->more;
}

static int walk(struct walk *w)
{
    const struct tree_walk library = {
        .meta = w->m->meta, .with_attr = true, .visit = walk_name, .arg = w
    };

    return tree_walk_run(&library, NS_INO_ROOT);
}

static void videos_reply(struct http_req *q, struct walk *w)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_u64(j, "offset", w->offset);
    vs_json_set_u64(j, "limit", w->limit);
    vs_json_set(j, "videos", w->list);
    w->list = NULL;
    meta_api_set_known(j, "next_offset", w->more, w->offset + w->given);
    if (w->deep)
        vs_json_set_bool(j, "incomplete", true);
    http_reply_json(q, 200, j);
}

void meta_videos(struct meta_server *m, struct http_req *q)
{
    struct walk *w = calloc(1, sizeof(*w));
    int err;

    if (w == NULL) {
        meta_api_error(q, -ENOMEM, "the tree");
        return;
    }
    w->m = m;
    if (meta_api_page(q, &w->limit, &w->offset)) {
        w->list = vs_json_array();
        err = walk(w);
        if (err == -E2BIG)
            http_reply_error(q, 500, "too-many",
                             "More than %d names precede that page; list directories on a mount "
                             "instead.",
                             WALK_NAMES_MAX);
        else if (err < 0)
            meta_api_error(q, err, "the tree");
        else
            videos_reply(q, w);
    }
    vs_json_free(w->list);
    free(w);
}
