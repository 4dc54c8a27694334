/* trio_use: see the header. */
#include "tests/support/trio_use.h"
#include "common/base/assert.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static _Atomic uint64_t requests; /* of this process */

int trio_make_dir(struct meta_client *c, const char *name)
{
    uint64_t client = (uint64_t)7 << 32 | ++requests;
    struct ns_entry reserve = { .kind = NS_E_RESERVE, .count = 1, .client = client, .request = 1 };
    struct ns_entry e = { .kind = NS_E_CREATE,
                          .parent = NS_INO_ROOT,
                          .name = name,
                          .name_len = strlen(name),
                          .attr = { .mode = S_IFDIR | 0755 },
                          .client = client,
                          .request = 2 };
    struct meta_req r = { .op = META_CHANGE, .entry = &reserve };
    int status = meta_call(c, &r);

    if (status < 0)
        return status;
    e.ino = r.answer.first;
    r = (struct meta_req){ .op = META_CHANGE, .entry = &e };
    return meta_call(c, &r);
}

int trio_lookup(struct meta_client *c, const char *name)
{
    struct meta_req r = {
        .op = META_LOOKUP, .ino = NS_INO_ROOT, .name = name, .name_len = strlen(name)
    };

    return meta_call(c, &r);
}

struct numbering {
    struct meta_client client;
    struct meta_client *inner;
};

struct numbered {
    struct meta_req *outer, inner;
    struct ns_entry entry;
};

static void numbered_done(struct meta_req *inner)
{
    struct numbered *n = vs_container_of(inner, struct numbered, inner);
    struct meta_req *outer = n->outer;

    outer->status = inner->status;
    outer->answer = inner->answer;
    free(n);
    outer->done(outer);
}

static void numbering_submit(struct meta_client *c, struct meta_req *r)
{
    struct meta_client *inner = vs_container_of(c, struct numbering, client)->inner;
    struct numbered *n;

    if (r->op != META_CHANGE || r->entry->client != 0) {
        meta_submit(inner, r);
        return;
    }
    n = malloc(sizeof(*n));
    VS_ASSERT(n != NULL);
    *n = (struct numbered){ .outer = r, .inner = *r, .entry = *r->entry };
    n->entry.client = (uint64_t)7 << 32 | ++requests;
    n->entry.request = 1;
    n->inner.entry = &n->entry;
    n->inner.done = numbered_done;
    meta_submit(inner, &n->inner);
}

static void numbering_stop(struct meta_client *c)
{
    free(vs_container_of(c, struct numbering, client));
}

struct meta_client *trio_numbering_client(struct meta_client *inner)
{
    static const struct meta_client_ops ops = { .submit = numbering_submit,
                                                .stop = numbering_stop };
    struct numbering *n = malloc(sizeof(*n));

    VS_ASSERT(n != NULL);
    *n = (struct numbering){ .client = *inner, .inner = inner };
    n->client.ops = &ops;
    return &n->client;
}

struct vs_id trio_id(struct meta_client *c)
{
    return vs_id_make(c->pid, c->inc, ++requests, VS_ID_CHUNK);
}
