/* sim_read_check: what readers are promised, judged by what was asked of the stores and when it was
 * answered. */
#include "tests/sim/sim_read.h"
#include <math.h>

#define TURNS_MIN      16
#define EVEN_BYTES_MIN (1000u << 20)
#define DEVIATION_MAX  0.05

/* Since when READ_K of the chunk's fragments could have been read; UINT64_MAX: they cannot be. */
static uint64_t reachable_since(const struct read_sim *s, const struct read_fetch *f)
{
    uint64_t since[READ_N];
    unsigned count = 0;

    for (unsigned i = 0; i < READ_N; i++) {
        uint64_t t = s->store[read_store_of(s, f->chunk, i)].good_since;
        unsigned n = count;

        if ((f->failed >> i & 1) != 0 || t == UINT64_MAX)
            continue;
        for (; n > 0 && since[n - 1] > t; n--)
            since[n] = since[n - 1];
        since[n] = t;
        count++;
    }
    return count >= READ_K ? since[READ_K - 1] : UINT64_MAX;
}

/* No read begins with a store that has been silent for long while enough others respond. */
void read_check_first_requests(struct read_sim *s, const struct read_fetch *f, uint32_t parts)
{
    unsigned responsive = 0;

    for (unsigned i = 0; i < READ_N; i++)
        responsive += !read_store_is_silent(s, read_store_of(s, f->chunk, i));
    for (unsigned i = 0; i < READ_N && responsive >= READ_K; i++) {
        unsigned store = read_store_of(s, f->chunk, i);

        if ((parts >> i & 1) != 0 && read_store_silent_us(s, store) > NODE_SILENT_NS_MAX / 1000)
            world_violation(s->w, "a read begins with store %u, which is silent", store);
    }
}

/* A read is answered soon after its deadline if enough stores can be reached. Each of the other
 * stores may be tried first and given its usual latency, which long outages raise to seconds. */
void read_check_running(struct read_sim *s, const struct read_fetch *f)
{
    uint64_t due = reachable_since(s, f), now = world_now(s->w);
    uint64_t max_us = (READ_N - READ_K) * f->usual_us_max + FETCH_RETRY_NS / 1000;

    if (max_us < READ_ANSWER_US)
        max_us = READ_ANSWER_US;
    if (due < f->began)
        due = f->began;
    if (due < f->deadline)
        due = f->deadline;
    if (due < now && now - due > max_us)
        world_violation(s->w, "a read waits for %.0f ms although %u stores can be reached",
                        (double)(now - due) / 1000, READ_K);
}

/* Was one of the chunk's stores in trouble during the fetch or shortly before, or so slow that it
 * counted as silent? Then the other fragments are read whatever it costs. */
static bool has_excuse(const struct read_sim *s, const struct read_fetch *f)
{
    for (unsigned i = 0; i < READ_N; i++) {
        unsigned n = read_store_of(s, f->chunk, i);
        const struct read_store *store = &s->store[n];

        if (store->good_since == UINT64_MAX || store->trouble_to > f->began ||
            read_store_is_silent(s, n))
            return true;
    }
    return world_now(s->w) - f->began >= NODE_SILENT_NS_MIN / 1000;
}

static void check_bytes(struct read_sim *s, const struct read_fetch *f)
{
    uint64_t needed = (uint64_t)f->bytes * __builtin_popcount(f->wanted);
    double max;

    s->delivered_bytes += needed;
    if (f->asked_bytes - f->refused_bytes > UINT64_C(2) * READ_N * f->bytes)
        world_violation(s->w, "every fragment was asked for more than twice");
    if (f->asked_bytes > needed && !has_excuse(s, f))
        s->extra_bytes += f->asked_bytes - needed;
    /* Exact: all other extra bytes come from the allowance, which is a token bucket. */
    max = FETCH_EXTRA_BYTES + (double)s->delivered_bytes / FETCH_EXTRA_DIVISOR;
    if ((double)s->extra_bytes > max)
        world_violation(s->w, "%.1f MB more than needed were asked for, for %.1f MB",
                        (double)s->extra_bytes / 1e6, (double)s->delivered_bytes / 1e6);
}

/* Long after the faults: does every store get the reads that want its fragments? */
static void count_turns(struct read_sim *s, const struct read_fetch *f)
{
    if (!world_healed(s->w) || f->began < s->healed_at + READ_RECOVERY_US)
        return;
    for (unsigned i = 0; i < READ_N; i++) {
        struct read_store *store = &s->store[read_store_of(s, f->chunk, i)];

        store->turns += f->wanted >> i & 1;
        store->gets += (f->wanted >> i & 1) != 0 && f->state[i] != FETCH_UNREAD;
    }
}

void read_check_fetched(struct read_sim *s, const struct read_fetch *f, bool is_lost)
{
    unsigned good = 0;

    read_check_running(s, f);
    count_turns(s, f);
    for (unsigned i = 0; i < READ_N; i++)
        good += s->store[read_store_of(s, f->chunk, i)].good_since <= f->began;
    if (is_lost && good >= READ_K)
        world_violation(s->w, "a read failed although %u stores were good", good);
    if (!is_lost)
        check_bytes(s, f);
}

/* A store that has recovered gets its reads again, after some probes. */
static void check_used_again(struct read_sim *s)
{
    for (unsigned i = 0; s->is_equal && i < s->stores; i++) {
        const struct read_store *store = &s->store[i];

        if (store->turns >= TURNS_MIN && store->gets < store->turns / 8)
            world_violation(s->w, "store %u has recovered, and gets %u of %u reads", i, store->gets,
                            store->turns);
    }
}

/* Without faults, equal stores get equal loads and few extra bytes are read. Both bounds are
 * statistical. A burst of reads queues at some stores, which then measure slow or silent and are
 * avoided until a probe corrects that. A schedule can be shorter than this correction takes. */
void read_check_end(struct read_sim *s)
{
    double sum = 0, squares = 0, mean, deviation;

    check_used_again(s);
    if (!s->is_calm || !s->is_equal || s->delivered_bytes < EVEN_BYTES_MIN)
        return;
    for (unsigned i = 0; i < s->stores; i++) {
        double bytes = (double)s->store[i].bytes;

        sum += bytes;
        squares += bytes * bytes;
    }
    mean = sum / s->stores;
    deviation = sqrt(squares / s->stores - mean * mean) / mean;
    if (deviation > DEVIATION_MAX)
        world_outlier(s->w, "the load of equal stores deviates by %.1f %%", 100 * deviation);
    if (sum > FETCH_EXTRA_BYTES + 1.05 * (double)s->delivered_bytes)
        world_outlier(s->w, "without any fault %.1f MB were read for %.1f MB", sum / 1e6,
                      (double)s->delivered_bytes / 1e6);
}
