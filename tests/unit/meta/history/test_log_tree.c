/* Simulates the decisions about histories (lineage.h, log_tree.h) with restarts, rollbacks, absent
 * disks and random clocks. The oracle knows the true parent of every change. */
#include "meta/history/log_tree.h"
#include "meta/model/entry.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SEEDS  3000
#define STEPS  60
#define DISKS  4
#define FILES  4
#define COPIES 3
#define MAX    (4 * STEPS) /* of changes, of slots and of records */

/* A change is its own number, from 1. It overwrites one file. */
struct change {
    unsigned parent, file;
    struct stamp stamp;
    bool is_logged;
};

/* What a system disk has. A copy of the struct is a snapshot of that disk. */
struct metadata {
    struct slot {
        enum ns_entry_kind kind;
        uint64_t run;
        unsigned change;
    } journal[MAX];
    uint64_t slot, logged, next_seq, run;
    uint32_t inc;
    unsigned head;
    struct vs_id ids[MAX]; /* that it has reserved */
    unsigned id_count;
};

struct record {
    struct vs_id id;
    unsigned disks, head;
    struct vs_buf entries;
    struct tail_record rec;
};

struct world {
    unsigned short dice[3];
    struct change changes[MAX];
    struct record records[MAX];
    unsigned change_count, record_count, up;
    struct metadata now, copies[COPIES];
    unsigned forks_found, conflicts;
};

static unsigned roll(struct world *w, unsigned sides)
{
    return (unsigned)nrand48(w->dice) % sides;
}

static bool descends(const struct world *w, unsigned change, unsigned ancestor)
{
    while (change > ancestor)
        change = w->changes[change].parent;
    return change == ancestor;
}

/* ---- the machine ---- */

static void append(struct metadata *m, enum ns_entry_kind kind, unsigned change)
{
    assert_true(m->slot + 1 < MAX);
    m->journal[++m->slot] = (struct slot){ kind, m->run, change };
}

static void restart(struct world *w)
{
    append(&w->now, NS_E_NOP, 0);
    w->now.inc += 1 + roll(w, 1u << 20);
    w->now.run = run_id_make((uint64_t)nrand48(w->dice) << 32 | roll(w, 1u << 30));
    append(&w->now, NS_E_RUN, 0);
}

static void change_file(struct world *w)
{
    struct metadata *m = &w->now;
    const unsigned number = ++w->change_count;

    append(m, NS_E_RESERVE, number);
    w->changes[number] =
        (struct change){ .parent = m->head, .file = roll(w, FILES), .stamp = { m->run, m->slot } };
    m->head = number;
}

/* After a crash the log continues at an earlier point, so records may overlap. */
static void write_record(struct world *w)
{
    struct metadata *m = &w->now;
    struct record *r = &w->records[w->record_count++];
    const uint64_t after = m->logged - (m->logged > 0 && roll(w, 4) == 0);

    for (uint64_t slot = after + 1; slot <= m->slot; slot++) {
        const struct slot *s = &m->journal[slot];
        const struct ns_entry e = { .kind = s->kind,
                                    .now = { .s = roll(w, 1u << 31) },
                                    .count = s->kind == NS_E_RUN ? s->run : s->change };
        struct vs_buf bytes = { 0 };

        if (s->kind != NS_E_NOP)
            assert_int_equal(ns_entry_encode(&e, &bytes), 0);
        assert_int_equal(tail_entry_encode(slot, bytes.data, bytes.len, &r->entries), 0);
        vs_buf_close(&bytes);
        w->changes[s->change].is_logged = true;
    }
    r->rec = (struct tail_record){ .after = after,
                                   .upto = m->slot,
                                   .has_run = true,
                                   .run = m->journal[after].run,
                                   .entries = r->entries.data,
                                   .entries_len = r->entries.len };
    r->id = m->ids[m->id_count++] = vs_id_make(1, m->inc, m->next_seq++, VS_ID_CHUNK);
    r->disks = w->up;
    r->head = m->head;
    m->logged = m->slot;
}

/* The fence must notice exactly the records of other histories, however many ids were issued. */
static void check_fence(struct world *w)
{
    const struct metadata *m = &w->now;
    struct lineage l = { .legacy_seq = 1 };

    for (unsigned i = 0; i < m->id_count; i++)
        assert_int_equal(lineage_add_id(&l, &m->ids[i]), 0);
    for (const struct record *r = w->records; r < w->records + w->record_count; r++) {
        bool is_own = false;

        for (unsigned i = 0; i < m->id_count; i++)
            is_own |= vs_id_cmp(&m->ids[i], &r->id) == 0;
        assert_int_equal(lineage_knows_id(&l, &r->id), is_own);
        if (!descends(w, m->head, r->head))
            assert_false(is_own);
        w->forks_found += !is_own && vs_id_seq(&r->id) < m->next_seq;
    }
    lineage_close(&l);
}

/* Only the ids that are ahead refuse metadata, so with the right disks absent it starts. */
static bool is_refused(const struct world *w, const struct metadata *m)
{
    for (const struct record *r = w->records; r < w->records + w->record_count; r++)
        if ((r->disks & w->up) != 0 && vs_id_seq(&r->id) >= m->next_seq)
            return true;
    return false;
}

static void step(struct world *w)
{
    struct metadata *copy = &w->copies[roll(w, COPIES)];
    const unsigned kind = roll(w, 10);

    if (kind < 4) {
        change_file(w);
        if (roll(w, 4) > 0)
            write_record(w);
    } else if (kind < 6) {
        *copy = w->now;
    } else if (kind < 8) {
        w->up = 1u << roll(w, DISKS);
    } else if (kind == 8) {
        restart(w);
    } else if (copy->next_seq > 0 && !is_refused(w, copy)) {
        w->now = *copy;
        restart(w);
    }
    check_fence(w);
}

/* ---- the recovery ---- */

struct history {
    struct lineage lineage;
    unsigned files[FILES];
};

/* A path must consist of the changes of one true history, without a gap. */
static void replay(const struct world *w, const struct log_spans *spans,
                   const struct log_tree *tree, const struct log_branch *tip, struct history *ret)
{
    uint64_t slot = 0;
    unsigned head = 0;

    for (const struct log_span *span = spans->at; span < spans->at + spans->count; span++) {
        const struct tail_record *rec = &w->records[span->record].rec;
        const uint64_t upto = log_tree_advance(tree, tip, span, slot);
        struct vs_rd rd = vs_rd_init(rec->entries, rec->entries_len);
        struct tail_entry te;

        while (slot < upto && tail_entry_next(&rd, &te) > 0) {
            struct ns_entry e;
            void *ids;

            if (te.slot <= slot)
                continue;
            assert_int_equal(te.slot, ++slot);
            if (tail_entry_is_noop(&te) || tail_entry_run(&te) != 0)
                continue;
            assert_int_equal(ns_entry_decode(te.bytes, te.len, &e, &ids), 0);
            assert_int_equal(w->changes[e.count].parent, head);
            head = ret->files[w->changes[e.count].file] = (unsigned)e.count;
            assert_int_equal(lineage_add_run(&ret->lineage, w->changes[head].stamp), 0);
        }
    }
    assert_int_equal(slot, tip->last);
}

static void merge(struct world *w, struct history *ours, const struct history *theirs, bool *kept)
{
    for (unsigned file = 0; file < FILES; file++) {
        const unsigned a = ours->files[file], b = theirs->files[file];
        enum lineage_order order;

        if (b == 0)
            continue;
        order = lineage_compare(&ours->lineage, w->changes[a].stamp, &theirs->lineage,
                                w->changes[b].stamp);
        if (order == LINEAGE_OURS_NEWER)
            continue;
        if (a == 0 || order == LINEAGE_THEIRS_NEWER) {
            assert_true(descends(w, b, a));
            ours->files[file] = b;
        } else {
            assert_false(descends(w, b, a) || descends(w, a, b));
            kept[b] = true;
            w->conflicts++;
        }
    }
    assert_int_equal(lineage_unite(&ours->lineage, &theirs->lineage), 0);
}

static bool is_overwritten(const struct world *w, unsigned change)
{
    for (unsigned later = change + 1; later <= w->change_count; later++) {
        const struct change *c = &w->changes[later];

        if (c->is_logged && c->file == w->changes[change].file && descends(w, later, change))
            return true;
    }
    return false;
}

static void check_recovery(struct world *w)
{
    struct log_spans spans = { .count = 0 };
    struct log_tree tree = { .count = 0 };
    struct history result = { .files = { 0 } };
    const struct log_branch *tip;
    bool kept[MAX] = { false };

    for (unsigned i = 0; i < w->record_count; i++)
        assert_int_equal(
            log_spans_split(&spans, &w->records[i].rec, vs_id_seq(&w->records[i].id), i), 0);
    log_spans_sort(&spans);
    assert_int_equal(log_tree_build(&tree, &spans, (struct stamp){ 0, 0 }, 0), 0);
    for (size_t rank = 0; (tip = log_tree_tip(&tree, rank)) != NULL; rank++) {
        struct history other = { .files = { 0 } };

        replay(w, &spans, &tree, tip, &other);
        merge(w, &result, &other, kept);
        lineage_close(&other.lineage);
    }
    for (unsigned file = 0; file < FILES; file++)
        kept[result.files[file]] = true;
    for (unsigned change = 1; change <= w->change_count; change++)
        if (w->changes[change].is_logged && !is_overwritten(w, change))
            assert_true(kept[change]);
    lineage_close(&result.lineage);
    free(spans.at);
    free(tree.at);
}

static void no_history_catches_up_and_no_logged_file_is_dropped(void **state)
{
    struct world *w = malloc(sizeof(*w));
    unsigned forks_found = 0, conflicts = 0;

    (void)state;
    for (unsigned short seed = 1; seed <= SEEDS; seed++) {
        *w = (struct world){ .dice = { 1, seed, 7 }, .up = 1, .now = { .next_seq = 1 } };
        restart(w);
        for (unsigned n = 0; n < STEPS; n++)
            step(w);
        check_recovery(w);
        forks_found += w->forks_found > 0;
        conflicts += w->conflicts > 0;
        for (unsigned i = 0; i < w->record_count; i++)
            vs_buf_close(&w->records[i].entries);
    }
    free(w);
    assert_true(forks_found > SEEDS / 10 && conflicts > SEEDS / 10);
}

static void a_record_without_a_run_continues_any_run_up_to_a_gap(void **state)
{
    struct log_span at[] = { { .run = 7, .first = 11, .last = 12, .last_change = 12 },
                             { .run = RUN_ANY, .first = 13, .last = 14, .last_change = 14 },
                             { .run = 8, .first = 15, .last = 15, .last_change = 15 },
                             { .run = 7, .first = 16, .last = 17, .last_change = 17 } };
    const struct log_spans spans = { .at = at, .count = 4 };
    struct log_tree tree = { .count = 0 };

    (void)state;
    assert_int_equal(log_tree_build(&tree, &spans, (struct stamp){ 7, 10 }, 10), 0);
    assert_int_equal(log_tree_tip(&tree, 0)->last, 14);
    assert_null(log_tree_tip(&tree, 1));
    free(tree.at);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_history_catches_up_and_no_logged_file_is_dropped),
        cmocka_unit_test(a_record_without_a_run_continues_any_run_up_to_a_gap),
    };

    return cmocka_run_group_tests_name("histories", tests, NULL, NULL);
}
