/* A walk over the log visits the wanted records, and transfers little else. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/client/trash_read.h"
#include "meta/model/record.h"
#include "meta/names/read.h"

#include <string.h>

#define RECORDS 6000

static struct replica {
    struct meta_client client;
    struct kv *kv;
    size_t requests, bytes;
} replica;

struct walk {
    uint64_t step; /* its multiples are wanted */
    uint64_t count, sum;
};

static void replica_submit(struct meta_client *c, struct meta_req *r)
{
    (void)c;
    r->status = ns_read(replica.kv, r);
    replica.requests++;
    replica.bytes += r->bytes.len;
    r->done(r);
}

static int setup(void **state)
{
    static const struct meta_client_ops ops = { .submit = replica_submit };

    (void)state;
    replica = (struct replica){ .client.ops = &ops };
    return kv_mem_new(&replica.kv);
}

static int teardown(void **state)
{
    (void)state;
    kv_close(replica.kv);
    return 0;
}

static void log_write(uint64_t first, uint64_t last, size_t value_len)
{
    static const uint8_t value[NS_XATTR_VALUE_BYTES_MAX];
    struct trash_record t = { .kind = TRASH_XATTR, .value = value, .value_len = value_len };
    struct vs_buf bytes = { 0 };
    struct kv_batch *batch;

    assert_int_equal(kv_batch_new(&batch), 0);
    for (t.seq = first; t.seq <= last; t.seq++) {
        const struct ns_key key = ns_key_u64(NS_T_TRASH_LOG, t.seq);

        bytes.len = 0;
        assert_int_equal(ns_record_encode(NS_T_TRASH_LOG, &t, &bytes), 0);
        kv_batch_put(batch, key.b, key.len, bytes.data, bytes.len);
    }
    assert_int_equal(kv_write(replica.kv, batch, false), 0);
    kv_batch_free(batch);
    vs_buf_close(&bytes);
}

static uint64_t next_multiple(const struct trash_scan *s, uint64_t seq)
{
    const struct walk *w = s->arg;

    seq += (w->step - seq % w->step) % w->step;
    return seq < s->to ? seq : s->to;
}

static int visit(struct trash_scan *s, const struct trash_record *t)
{
    struct walk *w = s->arg;

    w->count++;
    w->sum += t->seq;
    return 0;
}

/* The log has the records from `first` to `last`. */
static void check_walk(uint64_t step, uint64_t first, uint64_t last)
{
    struct walk seen = { .step = step }, expected = seen;
    struct trash_scan s = { .to = RECORDS + 1, .arg = &seen, .next_wanted = next_multiple };

    replica.requests = replica.bytes = 0;
    assert_int_equal(trash_log_scan(&replica.client, &s, visit), 0);
    for (uint64_t seq = first; seq <= last; seq++) {
        expected.count += seq % step == 0;
        expected.sum += seq % step == 0 ? seq : 0;
    }
    assert_int_equal(seen.count, expected.count);
    assert_int_equal(seen.sum, expected.sum);
}

static void few_records_are_looked_up_and_many_are_scanned(void **state)
{
    size_t all_bytes;

    (void)state;
    log_write(1, RECORDS, 0);
    check_walk(1, 1, RECORDS);
    assert_in_range(replica.requests, 1, replica.bytes / TRASH_PAGE_BYTES + 2);
    all_bytes = replica.bytes;
    check_walk(20, 1, RECORDS);
    assert_int_equal(replica.bytes, all_bytes / 20);
    assert_in_range(replica.requests, 1, 5);
}

static void missing_records_are_skipped(void **state)
{
    (void)state;
    log_write(2000, 4000, 0);
    for (uint64_t step = 1; step < RECORDS; step = 2 * step + 1)
        check_walk(step, 2000, 4000);
}

static void records_that_do_not_fit_a_page_are_requested_again(void **state)
{
    (void)state;
    log_write(1, 100, NS_XATTR_VALUE_BYTES_MAX);
    check_walk(10, 1, 100);
}

static void one_record_is_read_alone_and_a_missing_one_is_stale(void **state)
{
    struct vs_buf texts = { 0 };
    struct trash_record t;

    (void)state;
    log_write(5, 100, 0);
    assert_int_equal(trash_record_read(&replica.client, 7, &texts, &t), 0);
    assert_int_equal(t.seq, 7);
    assert_int_equal(replica.bytes, sizeof(uint32_t) + texts.len);
    assert_int_equal(trash_record_read(&replica.client, 4, &texts, &t), -ESTALE);
    assert_int_equal(trash_record_read(&replica.client, 101, &texts, &t), -ESTALE);
    vs_buf_close(&texts);
}

static void a_malformed_list_of_records_is_refused(void **state)
{
    static const char *const names[] = { "records.", "records.1+", "records.+1", "records.1x",
                                         "records.18446744073709551615+1" };

    (void)state;
    for (size_t n = 0; n < sizeof(names) / sizeof(names[0]); n++) {
        struct meta_req q = {
            .op = META_GETXATTR, .ino = NS_INO_TRASH, .name = names[n], .name_len = strlen(names[n])
        };

        assert_int_equal(meta_call(&replica.client, &q), -EINVAL);
        vs_buf_close(&q.bytes);
    }
}

#define LOG_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        LOG_TEST(few_records_are_looked_up_and_many_are_scanned),
        LOG_TEST(missing_records_are_skipped),
        LOG_TEST(records_that_do_not_fit_a_page_are_requested_again),
        LOG_TEST(one_record_is_read_alone_and_a_missing_one_is_stale),
        LOG_TEST(a_malformed_list_of_records_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
