/* Errors of real object stores and proxies: which are retried, and which the health reports. */
#include "tests/support/s3_fixture.h"

/* Reopen the store on the real clock, so that it repeats failed requests by itself. */
static void open_impatient(struct fixture *f)
{
    fixture_open_with(f, PATIENT_MS, 50, &vs_clock_system);
    await_settled(f);
}

static bool is_failing_with(struct fixture *f, const char *text)
{
    struct store_health h = health(f);

    return h.is_failing && strstr(h.why, text) != NULL;
}

static bool is_healthy(struct fixture *f)
{
    struct store_health h = health(f);

    return h.state == STORE_UP && !h.is_failing && h.why[0] == '\0' && h.free_bytes > 0;
}

static int list_all(struct fixture *f, uint32_t *ret_count)
{
    struct frag_key keys[8];
    struct store_list list = { .keys = keys, .keys_max = 8 };
    int r = sync_list_of(&f->ss, &list);

    *ret_count = list.keys_count;
    return r;
}

static void a_transient_error_fails_no_request(void **state)
{
    static const char *const faults[] = {
        "{\"bare\":2,\"bare_status\":404}",
        "{\"bare\":1,\"bare_status\":520}",
        "{\"expired\":1}",
    };
    struct fixture *f = *state;

    for (uint64_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        s3_rig_faults(&f->s3, faults[i]);
        assert_int_equal(put(f, i), 0);
        s3_rig_faults(&f->s3, faults[i]);
        assert_int_equal(check(f, i), 0);
    }
}

static void a_bare_404_is_an_outage_and_no_deletion(void **state)
{
    struct fixture *f = *state;

    s3_rig_faults(&f->s3, "{\"bare\":true,\"bare_status\":404}");
    await_true(is_down_or_ages(f));
    assert_non_null(strstr(health(f).why, "HTTP 404"));
    assert_null(strstr(health(f).why, "replace"));
    assert_true(health(f).may_return);
}

static void a_request_is_repeated_with_the_new_token(void **state)
{
    struct fixture *f = *state;

    s3_rig_keys(&f->s3, "testkey", "testsecret", "new");
    s3_rig_faults(&f->s3, "{\"token\":\"new\"}");
    assert_int_equal(put(f, 1), 0);
    assert_true(is_healthy(f));
}

static void a_listing_continues_after_empty_pages(void **state)
{
    struct fixture *f = *state;
    struct frag_key keys[8];
    struct store_list rest = { .keys = keys, .keys_max = 8 };
    uint32_t count;

    for (uint64_t n = 1; n <= 3; n++)
        assert_int_equal(put(f, n), 0);
    s3_rig_faults(&f->s3, "{\"empty_pages\":3}");
    assert_int_equal(list_all(f, &count), 0);
    assert_int_equal(count, 3);
    assert_int_equal(sync_list_of(&f->ss, &rest), 0);
    rest.after = keys[0];
    assert_int_equal(sync_list_of(&f->ss, &rest), 0);
    assert_int_equal(rest.keys_count, 2);
}

static void a_server_that_ignores_conditions_cannot_overwrite(void **state)
{
    struct fixture *f = *state;
    uint8_t *data = sync_bytes(1, BYTES);
    struct frag_key key = sync_key(1);

    s3_rig_faults(&f->s3, "{\"ignore_conditions\":true}");
    assert_int_equal(put(f, 1), 0);
    assert_int_equal(sync_put(&f->ss, &key, NULL, data, BYTES - 1), -VS_EEXISTS_OTHER);
    fixture_open(f, PATIENT_MS); /* before the probe, too */
    assert_int_equal(sync_put(&f->ss, &key, NULL, data, BYTES - 1), -VS_EEXISTS_OTHER);
    assert_int_equal(check(f, 1), 0);
    free(data);
}

static void with_conditions_a_put_is_one_request(void **state)
{
    struct fixture *f = *state;
    unsigned before;

    assert_int_equal(put(f, 1), 0);
    before = s3_rig_count(&f->s3, "PUT") + s3_rig_count(&f->s3, "GET");
    assert_int_equal(put(f, 2), 0);
    assert_int_equal(s3_rig_count(&f->s3, "PUT") + s3_rig_count(&f->s3, "GET"), before + 1);
}

static void a_refused_write_is_reported_until_it_would_succeed(void **state)
{
    static const struct {
        const char *fault, *why;
        int status;
    } rows[] = {
        { "{\"full\":true}", "is full (QuotaExceeded)", -ENOSPC },
        { "{\"quota\":1000}", "is full (XMinioAdminBucketQuotaExceeded)", -ENOSPC },
        { "{\"refuse_put\":[403,\"AccessDenied\",\"Forbidden: Bucket size quota is reached\"]}",
          "is full (AccessDenied)", -ENOSPC },
        { "{\"forbid_put\":true}", "may not write", -EROFS },
        { "{\"refuse_put\":[400,\"SomethingNew\"]}", "400 SomethingNew", -VS_EDOWN },
    };
    struct fixture *f = *state;

    open_impatient(f);
    assert_int_equal(put(f, 1), 0);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        unsigned puts;

        s3_rig_faults(&f->s3, rows[i].fault);
        assert_int_equal(put(f, 2), rows[i].status);
        puts = s3_rig_count(&f->s3, "PUT");
        await_true(s3_rig_count(&f->s3, "PUT") >= puts + 2); /* Time alone clears nothing. */
        await_true(is_failing_with(f, rows[i].why));
        assert_int_equal(health(f).free_bytes == 0, rows[i].status == -ENOSPC);
        await_true(health(f).state == (rows[i].status == -EROFS ? STORE_READONLY : STORE_UP));
        assert_int_equal(check(f, 1), 0);
        s3_rig_faults(&f->s3, "{}");
        await_true(is_healthy(f));
    }
}

static void a_small_write_does_not_clear_a_quota(void **state)
{
    struct fixture *f = *state;
    struct frag_key key = sync_key(2);

    s3_rig_faults(&f->s3, "{\"quota\":1000}");
    assert_int_equal(put(f, 1), -ENOSPC);
    assert_int_equal(sync_put(&f->ss, &key, NULL, "small", 5), 0);
    assert_true(is_failing_with(f, "is full"));
}

static void archived_objects_are_reported_until_they_can_be_read(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(put(f, 1), 0);
    s3_rig_faults(&f->s3, "{\"archived\":true}");
    assert_int_equal(check(f, 1), -VS_EDOWN);
    assert_int_equal(put(f, 2), 0);
    assert_true(is_failing_with(f, "(InvalidObjectState)"));
    /* A listing finds them before any reader does. */
    s3_rig_faults(&f->s3, "{\"archived\":true,\"storage_class\":\"GLACIER\"}");
    open_impatient(f);
    await_true(is_failing_with(f, "(InvalidObjectState)"));
    s3_rig_faults(&f->s3, "{\"storage_class\":\"GLACIER\"}");
    await_true(is_healthy(f));
}

static void a_refused_delete_is_reported_and_repeated(void **state)
{
    struct fixture *f = *state;
    struct frag_key key = sync_key(1);

    open_impatient(f);
    assert_int_equal(put(f, 1), 0);
    s3_rig_faults(&f->s3, "{\"keep\":\"AccessDenied\"}");
    assert_int_equal(sync_del(&f->ss, &key), -VS_EDOWN);
    await_true(is_failing_with(f, "Cannot delete from bucket films"));
    await_true(is_failing_with(f, "(AccessDenied)"));
    s3_rig_faults(&f->s3, "{}");
    await_true(is_healthy(f));
    assert_int_equal(check(f, 1), -ENOENT);
}

static void a_fragment_that_is_stored_again_is_not_deleted_later(void **state)
{
    struct fixture *f = *state;
    struct frag_key key = sync_key(1);

    assert_int_equal(put(f, 1), 0);
    s3_rig_faults(&f->s3, "{\"keep\":\"InternalError\"}");
    assert_int_equal(sync_del(&f->ss, &key), -VS_EDOWN);
    assert_int_equal(put(f, 1), 0);
    assert_true(is_healthy(f)); /* Without a failure, nothing is repeated. */
}

static void a_refused_listing_is_reported_until_one_succeeds(void **state)
{
    struct fixture *f = *state;
    uint32_t count;

    open_impatient(f);
    s3_rig_faults(&f->s3, "{\"forbid_list\":true}");
    assert_int_equal(list_all(f, &count), -VS_EDOWN);
    await_true(is_failing_with(f, "may not list"));
    s3_rig_faults(&f->s3, "{}");
    await_true(is_healthy(f));
}

static void versioning_is_reported_unless_old_versions_expire(void **state)
{
    struct fixture *f = *state;

    assert_false(health(f).keeps_versions);
    s3_rig_faults(&f->s3, "{\"versioned\":true}");
    fixture_open(f, PATIENT_MS);
    await_settled(f);
    assert_true(health(f).keeps_versions);
    assert_true(is_healthy(f));
    s3_rig_faults(&f->s3, "{\"versioned\":true,\"lifecycle\":\"<Rule><Status>Enabled</Status>"
                          "<NoncurrentVersionExpiration></NoncurrentVersionExpiration></Rule>\"}");
    fixture_open(f, PATIENT_MS);
    await_settled(f);
    assert_false(health(f).keeps_versions);
}

#define RULE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RULE(a_transient_error_fails_no_request),
        RULE(a_bare_404_is_an_outage_and_no_deletion),
        RULE(a_request_is_repeated_with_the_new_token),
        RULE(a_listing_continues_after_empty_pages),
        RULE(a_server_that_ignores_conditions_cannot_overwrite),
        RULE(with_conditions_a_put_is_one_request),
        RULE(a_refused_write_is_reported_until_it_would_succeed),
        RULE(a_small_write_does_not_clear_a_quota),
        RULE(archived_objects_are_reported_until_they_can_be_read),
        RULE(a_refused_delete_is_reported_and_repeated),
        RULE(a_fragment_that_is_stored_again_is_not_deleted_later),
        RULE(a_refused_listing_is_reported_until_one_succeeds),
        RULE(versioning_is_reported_unless_old_versions_expire),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
