/* The index finds what a scan of the log does: before, during and after its upgrade, and while the
 * log expires. nsf_check() compares its keys with the records. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/array.h"
#include "common/base/err.h"
#include "common/base/mix.h"
#include "meta/client/trash_index.h"
#include "meta/model/entry.h"
#include "meta/model/record.h"
#include "meta/model/trash_op.h"
#include "meta/names/read.h"
#include "tests/support/ns_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define START_S INT64_C(1800000000)
#define DIRS    3
#define NAMES   7
#define SAMPLES 12

static struct library {
    struct meta_client client;
    struct nsf *f;
    uint64_t dirs[DIRS];
    uint64_t random;
    size_t requests;
    size_t expiring_request; /* The log expires just before this one; 0: never. */
} library;

static uint64_t random_below(uint64_t limit)
{
    return vs_mix64(++library.random) % limit;
}

static void apply(struct ns_entry e)
{
    do
        assert_int_equal(nsf_do(library.f, &e), 0);
    while (e.flags != TRASH_OP_CONFIG && trash_has_more(&library.f->answer));
}

static void library_submit(struct meta_client *c, struct meta_req *r)
{
    (void)c;
    if (++library.requests == library.expiring_request)
        apply(trash_op_empty(UINT64_MAX));
    r->status = ns_read(library.f->kv, r);
    r->done(r);
}

static struct trash_state state_now(void)
{
    struct trash_state s;

    assert_int_equal(trash_state_read(&library.client, &s), 0);
    return s;
}

static struct nsf *start(void **state, unsigned format)
{
    static const struct meta_client_ops ops = { .submit = library_submit };
    struct nsf *f = *state;

    library = (struct library){ .client.ops = &ops, .f = f };
    f->now.s = START_S;
    f->format = format;
    apply(trash_op_init(TRASH_DAYS_SHORT));
    apply(trash_op_upgrade(0));
    for (unsigned n = 0; n < DIRS; n++)
        library.dirs[n] = (uint64_t)nsf_mkdir(f, NS_INO_ROOT, (char[]){ (char)('a' + n), '\0' });
    assert_int_equal(nsf_setxattr(f, library.dirs[0], TRASH_POLICY_XATTR, "no-hold", 0), 0);
    return f;
}

/* The clocks of the writers differ by some seconds. Many changes are refused. */
static void log_records(uint64_t count)
{
    struct nsf *f = library.f;

    for (const uint64_t end = state_now().next_seq + count; state_now().next_seq < end;) {
        const uint64_t dir = library.dirs[random_below(DIRS)],
                       to = library.dirs[random_below(DIRS)];
        const char name[] = { (char)('a' + random_below(NAMES)), '\0' };
        const char other[] = { (char)('a' + random_below(NAMES)), '\0' };
        const uint64_t ino = nsf_ino(f, dir, name), choice = random_below(4);

        f->now.s += (int64_t)random_below(9) - 4;
        if (ino == 0)
            assert_true(nsf_file(f, dir, name, "") > 0);
        else if (choice == 0)
            (void)nsf_link(f, ino, to, other);
        else if (choice == 1)
            (void)nsf_rename(f, dir, name, to, other, 0);
        else if (choice == 2)
            assert_int_equal(nsf_setxattr(f, ino, "user.a", other, 0), 0);
        else
            assert_int_equal(nsf_unlink(f, dir, name), 0);
    }
}

/* ---- the oracle ---- */

struct logged {
    struct trash_event event;
    struct ns_time time;
};

struct whole_log {
    struct trash_index *index;
    struct logged *v;
    size_t count, cap;
};

static int take_record(struct trash_scan *scan, const struct trash_record *t)
{
    struct whole_log *log = scan->arg;
    struct trash_event events[2];

    for (size_t n = 0, count = trash_index_events(log->index, t, events); n < count; n++) {
        assert_int_equal(vs_array_room(log->v, log->count, log->cap), 0);
        log->v[log->count++] = (struct logged){ events[n], t->time };
    }
    return 0;
}

static void check_cut(const struct whole_log *log, const struct trash_window *w,
                      struct ns_time time)
{
    uint64_t cut;
    size_t n = 0;

    while (n < log->count && ns_time_before(log->v[n].time, time))
        n++;
    assert_int_equal(trash_index_cut(log->index, w, time, &cut), 0);
    assert_int_equal(cut, n < log->count ? log->v[n].event.seq : w->state.next_seq);
}

static void check_find(const struct whole_log *log, enum trash_key_kind kind, uint64_t ino,
                       uint64_t from, bool wants_first)
{
    const uint32_t name = trash_index_name(log->index, "b", 1);
    struct trash_events found = { .wants_first = wants_first };
    size_t count = 0;

    assert_int_equal(trash_index_find(log->index, kind, ino, "b", from, &found), 0);
    for (size_t n = 0; n < log->count && !(wants_first && count == 1); n++) {
        const struct trash_event *e = &log->v[n].event;

        if (e->seq < from || (kind == TRASH_BY_INODE ? e->ino : e->dir) != ino)
            continue;
        if (kind == TRASH_BY_NAME && e->name != name)
            continue;
        assert_true(count < found.count);
        assert_int_equal(found.v[count].seq, e->seq);
        assert_int_equal(found.v[count++].links, e->links);
    }
    assert_int_equal(found.count, count);
    free(found.v);
}

static void check_index(void)
{
    struct whole_log log = { .index = trash_index_new(&library.client) };
    struct trash_scan scan = { .to = UINT64_MAX, .arg = &log };
    struct trash_window w;
    uint64_t complete_from;

    nsf_check(library.f);
    assert_int_equal(trash_index_update(log.index, &w), 0);
    assert_int_equal(trash_log_scan(&library.client, &scan, take_record), 0);
    complete_from = w.state.next_seq;
    for (size_t n = log.count; n-- > 0 && log.v[n].event.seq + 1 >= complete_from;)
        complete_from = log.v[n].event.seq;
    if (complete_from < w.state.expire_from)
        complete_from = w.state.expire_from;
    if (complete_from < w.state.classes.trim_from)
        complete_from = w.state.classes.trim_from;
    assert_int_equal(w.complete_from, complete_from);
    check_cut(&log, &w, (struct ns_time){ .s = -1 });
    check_cut(&log, &w, (struct ns_time){ .s = INT64_MAX });
    for (unsigned n = 0; n < SAMPLES && log.count > 0; n++) {
        const struct logged *sample = &log.v[random_below(log.count)];
        const uint64_t from = sample->event.seq >= complete_from ? sample->event.seq : 0;

        check_cut(&log, &w, sample->time);
        check_cut(&log, &w, sample->time); /* It is remembered. */
        check_cut(&log, &w, (struct ns_time){ sample->time.s, sample->time.ns + 1 });
        check_find(&log, TRASH_BY_INODE, sample->event.ino, n % 2 * from, n % 3 == 0);
        check_find(&log, TRASH_BY_DIR, library.dirs[n % DIRS], from, n % 2 == 0);
        check_find(&log, TRASH_BY_NAME, library.dirs[n % DIRS], from, false);
    }
    trash_index_free(log.index);
    free(log.v);
}

/* ---- the upgrade ---- */

/* The process is killed after each step, and other entries come in between. */
static unsigned upgrade_in_steps(void)
{
    struct nsf *f = library.f;
    unsigned steps = 0;

    for (; state_now().indexed.end != state_now().next_seq; steps++) {
        check_index();
        apply(trash_op_index());
        ns_apply_free(f->apply);
        assert_int_equal(ns_apply_new(&f->apply, f->kv), 0);
        log_records(20);
    }
    check_index();
    return steps;
}

/* As another replica does, or a salvage. */
static void check_replay(const struct nsf *f)
{
    struct vs_rd rd = vs_rd_init(f->log.data, f->log.len);
    uint8_t ours[VS_SHA256_BYTES], theirs[VS_SHA256_BYTES];
    struct nsf replica;

    nsf_init(&replica);
    while (vs_rd_left(&rd) > 0) {
        struct ns_entry e;
        void *ids;
        size_t len;
        const uint8_t *bytes = vs_rd_blob(&rd, f->log.len, &len);

        assert_int_equal(ns_entry_decode(bytes, len, &e, &ids), 0);
        assert_int_equal(ns_apply_entry(replica.apply, ++replica.slot, &e, &replica.answer), 0);
        free(ids);
    }
    nsf_digest(f->kv, ours);
    nsf_digest(replica.kv, theirs);
    assert_memory_equal(ours, theirs, sizeof(ours));
    nsf_close(&replica);
}

static void an_upgrade_is_resumed_and_the_same_on_each_replica(void **state)
{
    struct nsf *f = start(state, 12);

    log_records(TRASH_SCAN_MAX / 2);
    apply(trash_op_trim(TRASH_SCAN_MAX / 4, f->now.s));
    log_records(UINT64_C(2) * TRASH_SCAN_MAX);
    assert_int_equal(state_now().indexed.end, 0);
    f->format = 0;
    assert_int_equal(upgrade_in_steps(), 3);
    check_replay(f);
}

static void records_may_leave_the_log_during_an_upgrade(void **state)
{
    struct nsf *f = start(state, 12);

    log_records(TRASH_SCAN_MAX + 500);
    f->format = 0;
    apply(trash_op_upgrade(0));
    apply(trash_op_trim(200, f->now.s));
    assert_int_equal(upgrade_in_steps(), 1);
}

static void a_log_that_has_expired_is_indexed_in_one_step(void **state)
{
    struct nsf *f = start(state, 12);

    log_records(100);
    apply(trash_op_empty(UINT64_MAX));
    f->format = 0;
    assert_int_equal(upgrade_in_steps(), 1);
}

/* ---- later changes of the log ---- */

static void keys_follow_holds_and_leave_with_their_records(void **state)
{
    struct nsf *f = start(state, 0);
    struct trash_marks held = { .count = 0 };

    assert_int_equal(nsf_setxattr(f, library.dirs[1], TRASH_POLICY_XATTR, "hold", 0), 0);
    log_records(TRASH_MARKS_MAX);
    assert_true(state_now().held_files > 0);
    for (uint64_t seq = 1; seq <= TRASH_MARKS_MAX; seq++)
        trash_marks_add(&held, (struct trash_mark){ .seq = seq });
    check_index();
    apply(trash_op_trim(TRASH_MARKS_MAX / 2, f->now.s));
    check_index();
    assert_int_equal(nsf_do(f, (struct ns_entry[]){ trash_op_mark(TRASH_OP_END_HOLD, &held) }), 0);
    check_index();
    log_records(500);
    apply(trash_op_empty(400));
    check_index();
}

static void times_are_found_after_a_clock_was_ahead(void **state)
{
    struct nsf *f = start(state, 0);
    int64_t right_s;

    log_records(300);
    right_s = f->now.s;
    f->now.s += INT64_C(400) * TRASH_DAY_S;
    log_records(300);
    f->now.s = right_s + 100;
    log_records(300);
    check_index();
    apply(trash_op_redate(false));
    assert_int_equal(upgrade_in_steps(), 1);
    assert_in_range(state_now().indexed.latest.s, right_s, f->now.s + 100);
}

#define FEW_RECORDS  30
#define MANY_RECORDS 100

/* A snapshot must not take a record that has just expired for a change that was never made. */
static void an_expiry_during_a_search_is_an_error(void **state)
{
    /* A few records take one request; more take one for the index, and one for the records. */
    static const struct {
        unsigned records, request;
    } cases[] = { { FEW_RECORDS, 1 }, { MANY_RECORDS, 1 }, { MANY_RECORDS, 2 } };

    (void)start(state, 0);
    for (size_t n = 0; n < sizeof(cases) / sizeof(cases[0]); n++) {
        struct trash_index *index = trash_index_new(&library.client);
        const uint64_t from = state_now().next_seq;
        struct trash_events found = { 0 };
        struct trash_window w;

        log_records(cases[n].records);
        assert_int_equal(trash_index_update(index, &w), 0);
        library.expiring_request = library.requests + cases[n].request;
        assert_int_equal(trash_index_find(index, TRASH_BY_DIR, library.dirs[0], NULL, from, &found),
                         -ESTALE);
        trash_index_free(index);
        free(found.v);
    }
}

static size_t count_events(struct trash_index *index, uint64_t from, int status)
{
    struct trash_events found = { .wants_first = true };

    assert_int_equal(trash_index_find(index, TRASH_BY_DIR, library.dirs[0], NULL, from, &found),
                     status);
    free(found.v);
    return found.count;
}

static void a_search_is_repeated_only_after_the_log_has_changed(void **state)
{
    struct trash_index *index;
    struct trash_window w;
    uint64_t from;

    (void)start(state, 0);
    index = trash_index_new(&library.client);
    from = state_now().next_seq;
    assert_int_equal(trash_index_update(index, &w), 0);
    assert_int_equal(count_events(index, from, 0), 0);
    for (unsigned round = 0; round < 4; round++) {
        if (round % 2 == 0)
            log_records(round == 0 ? FEW_RECORDS : MANY_RECORDS);
        assert_int_equal(trash_index_update(index, &w), 0);
        library.requests = 0;
        assert_int_equal(count_events(index, from, 0), 1);
        assert_int_equal(library.requests == 0, round % 2 == 1);
    }
    apply(trash_op_empty(UINT64_MAX));
    assert_int_equal(trash_index_update(index, &w), 0);
    (void)count_events(index, from, -ESTALE);
    trash_index_free(index);
}

static void a_few_records_answer_every_search_with_one_request(void **state)
{
    struct trash_events found = { 0 };
    struct trash_index *index;
    struct trash_window w;
    uint64_t from;

    (void)start(state, 0);
    index = trash_index_new(&library.client);
    from = state_now().next_seq;
    log_records(FEW_RECORDS);
    assert_int_equal(trash_index_update(index, &w), 0);
    library.requests = 0;
    for (uint64_t ino = 1; ino < 1000; ino++)
        assert_int_equal(trash_index_find(index, TRASH_BY_INODE, ino, NULL, from, &found), 0);
    assert_int_equal(library.requests, 1);
    trash_index_free(index);
    free(found.v);
}

/* ---- large lookups ---- */

static int count_record(struct trash_scan *scan, const struct trash_record *t)
{
    *(uint64_t *)scan->arg += t->kind == TRASH_XATTR;
    return 0;
}

static void a_lookup_spans_pages_and_requests(void **state)
{
    enum { FILES = 50, BUSY = 30, MANY = TRASH_PAGE_BYTES / sizeof(uint64_t) + 100 };
    struct nsf *f = start(state, 0);
    uint64_t inodes[FILES];

    for (unsigned n = 0; n < FILES; n++) {
        inodes[n] = (uint64_t)nsf_file(f, NS_INO_ROOT, (char[]){ 'f', (char)('0' + n), '\0' }, "");
        for (unsigned k = 0; k < (n == BUSY ? MANY : 1); k++)
            assert_int_equal(nsf_setxattr(f, inodes[n], "user.a", "a", 0), 0);
    }
    /* With so many more prefixes it scans the log, which has the policy of a directory, too. */
    for (unsigned absent = 0; absent <= MANY; absent += MANY) {
        const struct trash_state s = state_now();
        struct trash_lookup l;
        uint64_t count = 0;

        trash_lookup_init(&l, &library.client, &s, 0);
        for (unsigned n = 0; n < FILES + absent; n++)
            assert_int_equal(trash_lookup_add(&l, trash_key_inode(n < FILES ? inodes[n] : 0)), 0);
        assert_int_equal(trash_lookup_visit(&l, count_record, &count), 0);
        assert_int_equal(count, MANY + FILES - 1 + (absent > 0));
        trash_lookup_close(&l);
    }
}

static void malformed_requests_are_refused(void **state)
{
    static const struct {
        const char *bytes;
        size_t len;
    } rows[] = {
        { "index.", 6 },
        { "index.\0\0\0\0\0\0\0\0\0\0\0", 17 },    /* an empty prefix */
        { "index.\0\0\0\0\0\0\0\0\0\0\2h", 18 },   /* a part of one */
        { "index.\0\0\0\0\0\0\0\0\0\0\377h", 18 }, /* one that is too long */
        { "index.\0\0\0\0\0\0\0\0\0\1i\1h", 19 },  /* It resumes with another. */
        { "cut.\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 20 },
    };

    for (size_t n = 0; n < sizeof(rows) / sizeof(rows[0]); n++) {
        struct meta_req q = {
            .op = META_GETXATTR, .ino = NS_INO_TRASH, .name = rows[n].bytes, .name_len = rows[n].len
        };

        assert_int_equal(nsf_read(*state, &q), -EINVAL);
        vs_buf_close(&q.bytes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NSF_TEST(an_upgrade_is_resumed_and_the_same_on_each_replica),
        NSF_TEST(records_may_leave_the_log_during_an_upgrade),
        NSF_TEST(a_log_that_has_expired_is_indexed_in_one_step),
        NSF_TEST(keys_follow_holds_and_leave_with_their_records),
        NSF_TEST(times_are_found_after_a_clock_was_ahead),
        NSF_TEST(an_expiry_during_a_search_is_an_error),
        NSF_TEST(a_search_is_repeated_only_after_the_log_has_changed),
        NSF_TEST(a_few_records_answer_every_search_with_one_request),
        NSF_TEST(a_lookup_spans_pages_and_requests),
        NSF_TEST(malformed_requests_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
