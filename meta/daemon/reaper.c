/* reaper: aborts uploads whose mount has ended. The sessions of the last pass are kept in the order
 * of the list, so that a pass is one merge. */
#include "meta/daemon/reaper.h"

#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"

#include <stdlib.h>

struct seen {
    uint64_t session, keepalives;
    int64_t since_ns; /* monotonic time since which the number of keep-alives has not changed */
};

struct meta_reaper {
    struct meta_reaper_config config;
    /* sessions of the last pass and of this one; room for META_REAPER_SESSIONS_MAX each */
    struct seen *seen, *next;
    size_t seen_count;
    struct vs_worker turn;
};

/* ---- one pass ---- */

static int abort_session(struct meta_reaper *r, const struct seen *s)
{
    struct ns_entry e = { .kind = NS_E_SESSION_ABORT,
                          .session = s->session,
                          .keepalives = s->keepalives };
    int err = meta_change(r->config.meta, r->config.clock, &e, NULL);

    if (err == -EBUSY || err == -ESTALE) /* A keep-alive came, or the session has ended. */
        return 0;
    if (err == 0)
        vs_warn("upload session %llu: no keep-alive for %llu s -> aborted, its space is freed",
                (unsigned long long)s->session, (unsigned long long)r->config.idle_s);
    return err < 0 ? err : 1;
}

/* Check one session of the list. *at is the position of the merge among the sessions of the last
 * pass. */
static int check_session(struct meta_reaper *r, struct seen *now, size_t *at)
{
    while (*at < r->seen_count && r->seen[*at].session < now->session)
        ++*at;
    if (*at < r->seen_count && r->seen[*at].session == now->session &&
        r->seen[*at].keepalives == now->keepalives)
        now->since_ns = r->seen[*at].since_ns;
    /* A session with 0 keep-alives is never aborted. It is no upload, or was opened by a version
     * that did not count keep-alives. */
    if (now->keepalives == 0 ||
        vs_now_ns(r->config.clock) - now->since_ns < (int64_t)r->config.idle_s * VS_NS_PER_S)
        return 0;
    return abort_session(r, now);
}

int meta_reaper_pass(struct meta_reaper *r)
{
    struct vs_id ids[META_LIST_MAX], after = meta_pair(0, 0);
    size_t at = 0, count = 0;
    struct seen *swap;
    int given_up = 0, n, err = 0;

    if (r->config.leads != NULL && !r->config.leads(r->config.arg)) {
        r->seen_count = 0; /* These times are useless when this replica becomes the leader again. */
        return 0;
    }
    do {
        n = meta_scan_ids(r->config.meta, META_SCAN_SESSION_KEEPALIVES, &after, ids, META_LIST_MAX);
        for (int i = 0; i < n && count < META_REAPER_SESSIONS_MAX; i++) {
            struct seen *s = &r->next[count++];

            meta_pair_get(&ids[i], &s->session, &s->keepalives);
            s->since_ns = vs_now_ns(r->config.clock);
            err = check_session(r, s, &at);
            if (err < 0)
                return err;
            given_up += err;
            after = ids[i];
        }
    } while (n == META_LIST_MAX && count < META_REAPER_SESSIONS_MAX);
    if (n < 0)
        return n;
    swap = r->seen;
    r->seen = r->next;
    r->next = swap;
    r->seen_count = count;
    return given_up;
}

/* ---- start and stop ---- */

static int64_t pause_ns(const struct meta_reaper *r)
{
    uint64_t s = r->config.idle_s / 4;

    s = s < 1 ? 1 : s > META_REAPER_PASS_S_MAX ? META_REAPER_PASS_S_MAX : s;
    return (int64_t)s * VS_NS_PER_S;
}

static void reaper_turn(struct vs_worker *p)
{
    /* After an error, such as no majority, the next pass tries again. */
    (void)meta_reaper_pass(vs_container_of(p, struct meta_reaper, turn));
}

int meta_reaper_start(struct meta_reaper **ret, const struct meta_reaper_config *config,
                      bool started)
{
    struct meta_reaper *r = calloc(1, sizeof(*r));
    int err = 0;

    if (r == NULL)
        return -ENOMEM;
    r->config = *config;
    if (r->config.idle_s == 0)
        r->config.idle_s = META_REAPER_IDLE_S;
    r->seen = calloc(META_REAPER_SESSIONS_MAX, sizeof(*r->seen));
    r->next = calloc(META_REAPER_SESSIONS_MAX, sizeof(*r->next));
    if (r->seen == NULL || r->next == NULL)
        err = -ENOMEM;
    if (err < 0) {
        meta_reaper_stop(r);
        return err;
    }
    *ret = r;
    if (started)
        vs_worker_start(&r->turn, "vs-reaper", pause_ns(r), pause_ns(r), reaper_turn);
    return 0;
}

void meta_reaper_stop(struct meta_reaper *r)
{
    if (r == NULL)
        return;
    vs_worker_stop(&r->turn);
    free(r->seen);
    free(r->next);
    free(r);
}
