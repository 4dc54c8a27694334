/* report: what readers found wrong, for people and for repair.
 *
 * Happy path: nothing is reported. Failure: a scan over a broken store would log one line for each
 * read, so there is at most one per store and second; the list for repair has them all. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "sched/fetch/impl.h"
#include <stdio.h>

#define LOG_EVERY_NS VS_NS_PER_S

static bool may_log(_Atomic int64_t *last_ns)
{
    int64_t now = vs_now_ns(&vs_clock_system), last = atomic_load(last_ns);

    return (last == 0 || now - last >= LOG_EVERY_NS) &&
           atomic_compare_exchange_strong(last_ns, &last, now);
}

void fetch_log_fragment(struct chunk_fetch_env *env, unsigned entry, const struct frag_key *key,
                        uint64_t ino, int status)
{
    char chunk[VS_ID_TEXT_BYTES], path[STORE_SET_PATH_BYTES];

    if (!may_log(&env->log_ns[entry]))
        return;
    vs_id_to_text(&key->chunk, chunk);
    vs_warn("node %s: fragment %u of chunk %s (inode %llu): %s -> rebuilt from the others",
            store_set_path(env->stores, entry, path), key->fragment, chunk, (unsigned long long)ino,
            vs_err_text(status));
}

void fetch_report_part(const struct fetch_part *p, int status)
{
    const struct bad_frag bad = { .key = p->get.key, .node = p->node, .status = status };

    if (status == -VS_ECORRUPT || status == -ENOENT)
        bad_frags_add(&p->env->stores->bad_frags, &bad);
    if (status != -ENOENT || p->is_place_checked)
        fetch_log_fragment(p->env, p->entry, &p->get.key, p->ino, status);
}

/* Is one of the chunk's fragments on this store, and was it asked for in vain? */
static bool has_failed(const struct chunk_fetch *f, unsigned entry)
{
    for (unsigned n = 0; n < f->group_count; n++)
        for (unsigned i = 0; i < VS_EC_N_MAX; i++) {
            const struct fetch_part *p = f->group[n].part[i];

            if (p != NULL && p->state == FETCH_FAILED && !p->is_stopped &&
                fetch_entry(f, i) == entry)
                return true;
        }
    return false;
}

void fetch_report_lost(struct chunk_fetch *f)
{
    const struct store_set *set = f->env->stores;
    char chunk[VS_ID_TEXT_BYTES], path[STORE_SET_PATH_BYTES], where[1024] = "";
    size_t len = 0;

    if (!may_log(&f->env->lost_log_ns))
        return;
    for (unsigned i = 0; i < set->count; i++)
        if (has_failed(f, i) && len < sizeof(where))
            len += (size_t)snprintf(where + len, sizeof(where) - len, " %s",
                                    store_set_path(set, i, path));
    vs_id_to_text(&f->chunk.id, chunk);
    vs_error("chunk %s of inode %llu: too few fragments can be read, missing or corrupt on%s -> "
             "EIO for this range; bring one of these nodes back",
             chunk, (unsigned long long)f->ino, where);
}
