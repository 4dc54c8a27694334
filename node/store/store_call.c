/* store_call: see the header. */
#include "node/store/store_call.h"
#include "common/base/assert.h"

static void begin(struct store_call *c)
{
    VS_ASSERT(!c->is_started);
    c->waiter = (struct waiter)WAITER_INIT;
    c->is_started = true;
}

static void put_done(struct store_put *request)
{
    waiter_wake(&vs_container_of(request, struct store_call, put)->waiter);
}

void store_call_put(struct store_call *c, struct chunk_store *store)
{
    begin(c);
    c->put.done = put_done;
    chunk_store_put(store, &c->put);
}

static void get_done(struct store_get *request)
{
    waiter_wake(&vs_container_of(request, struct store_call, get)->waiter);
}

void store_call_get(struct store_call *c, struct chunk_store *store)
{
    begin(c);
    c->get.done = get_done;
    chunk_store_get(store, &c->get);
}

static void del_done(struct store_del *request)
{
    waiter_wake(&vs_container_of(request, struct store_call, del)->waiter);
}

void store_call_del(struct store_call *c, struct chunk_store *store)
{
    begin(c);
    c->del.done = del_done;
    chunk_store_del(store, &c->del);
}

static void stat_done(struct store_stat *request)
{
    waiter_wake(&vs_container_of(request, struct store_call, stat)->waiter);
}

void store_call_stat(struct store_call *c, struct chunk_store *store)
{
    begin(c);
    c->stat.done = stat_done;
    chunk_store_stat(store, &c->stat);
}

static void list_done(struct store_list *request)
{
    waiter_wake(&vs_container_of(request, struct store_call, list)->waiter);
}

void store_call_list(struct store_call *c, struct chunk_store *store)
{
    begin(c);
    c->list.done = list_done;
    chunk_store_list(store, &c->list);
}

void store_call_wait(struct store_call *c)
{
    if (c->is_started)
        waiter_wait(&c->waiter);
    c->is_started = false;
}
