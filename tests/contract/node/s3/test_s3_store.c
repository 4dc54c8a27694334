/* An object store and what may go wrong with it. The server is a real process that fails when it is
 * told to. */
#include "tests/support/s3_fixture.h"

/* ---- answers that do not come, or ask for patience ---- */

static void a_put_without_an_answer_that_was_stored_is_a_success(void **state)
{
    struct fixture *f = *state;
    struct store_costs costs;

    assert_int_equal(put(f, 0), 0); /* It is sent twice, to probe for conditional PUT. */
    s3_rig_faults(&f->s3, "{\"lose\":1}");
    assert_int_equal(put(f, 1), 0);
    assert_int_equal(check(f, 1), 0);
    assert_int_equal(s3_rig_count(&f->s3, "PUT"), 5); /* the identity, and each one twice */
    assert_true(chunk_store_costs(f->ss.s, &costs));
    /* On a kept connection the HTTP client itself has sent it again. */
    assert_in_range(costs.of[STORE_COST_PUT].requests, 3, 4);
    assert_int_equal(costs.of[STORE_COST_PUT].sent_bytes,
                     costs.of[STORE_COST_PUT].requests * BYTES);
}

static void errors_and_slow_down_cost_patience_and_no_request(void **state)
{
    struct fixture *f = *state;
    struct store_costs costs;

    fixture_open_with(f, PATIENT_MS, RARELY_MS, &vs_clock_system); /* its pauses must end */
    await_settled(f);
    s3_rig_faults(&f->s3, "{\"slow_down\":3}");
    assert_int_equal(put(f, 1), 0);
    s3_rig_faults(&f->s3, "{\"error\":3}");
    assert_int_equal(check(f, 1), 0);
    assert_true(chunk_store_costs(f->ss.s, &costs));
    assert_int_equal(costs.slow_down, 3);
    assert_true(costs.repeated > 3);
}

struct pending_stat {
    struct store_stat stat;
    _Atomic bool is_done;
};

static void stat_done(struct store_stat *st)
{
    vs_container_of(st, struct pending_stat, stat)->is_done = true;
}

static void a_server_that_never_answers_is_asked_again(void **state)
{
    struct fixture *f = *state;
    struct frag_key key = sync_key(1);
    struct pending_stat pending = { .stat = { .key = key, .done = stat_done } };
    struct store_stat st;

    assert_int_equal(put(f, 1), 0);
    fixture_open(f, 1500); /* an exchange is repeated after 500 ms, until the clock is advanced */
    await_settled(f);
    s3_rig_faults(&f->s3, "{\"hang\":1}");
    assert_int_equal(sync_stat(&f->ss, &key, &st), 0);
    s3_rig_faults(&f->s3, "{\"hang\":true}");
    chunk_store_stat(f->ss.s, &pending.stat);
    f->clock.now_ns += 1500 * VS_NS_PER_MS;
    await_true(pending.is_done);
    assert_int_equal(pending.stat.status, -VS_EDOWN);
    await_true(is_down_or_ages(f));
    assert_non_null(strstr(health(f).why, "cannot be reached"));
    s3_rig_faults(&f->s3, "{}");
    wait_for(f, STORE_UP, "");
    assert_int_equal(check(f, 1), 0);
}

static void a_connection_that_was_closed_while_idle_is_no_failure(void **state)
{
    struct fixture *f = *state;

    s3_rig_faults(&f->s3, "{\"drop_idle\":true}");
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(put(f, i), 0);
        assert_int_equal(check(f, i), 0);
    }
}

static void what_was_acknowledged_survives_a_kill_of_the_server(void **state)
{
    struct fixture *f = *state;

    for (unsigned i = 0; i < 10; i++)
        assert_int_equal(put(f, i), 0);
    s3_rig_restart(&f->s3);
    assert_int_equal(put(f, 10), 0);
    for (unsigned i = 0; i <= 10; i++)
        assert_int_equal(check(f, i), 0);
}

static void a_silent_server_may_return_for_as_long_as_a_put_is_sent_again(void **state)
{
    struct fixture *f = *state;

    assert_false(health(f).may_return);
    s3_rig_faults(&f->s3, "{\"error\":true}");
    await_true(is_down_or_ages(f));
    assert_true(health(f).may_return);
    s3_rig_faults(&f->s3, "{\"revoked\":true}");
    wait_for(f, STORE_DOWN, "refuses the keys");
    assert_false(health(f).may_return); /* Waiting would not help. */
    s3_rig_faults(&f->s3, "{\"error\":true}");
    fixture_open_with(f, 100, RARELY_MS, &vs_clock_system);
    assert_int_equal(put(f, 1), -VS_EDOWN);
    assert_false(health(f).may_return);
}

/* ---- what is known without a listing ---- */

static uint32_t count_from_memory(struct fixture *f)
{
    struct frag_key keys[8];
    struct store_list list = { .keys = keys, .keys_max = 8, .from_memory = true };

    assert_int_equal(sync_list_of(&f->ss, &list), 0);
    return list.keys_count;
}

/* Wait until the store has been listed, and reports so many fragments. */
static void wait_for_count(struct fixture *f, uint32_t count)
{
    await_true(!health(f).is_unlisted && count_from_memory(f) == count &&
               health(f).fragments == count);
}

/* Remove an object as somebody else would, of whom the store knows nothing. */
static void remove_elsewhere(struct fixture *f, uint64_t n)
{
    const struct s3_store_config config = { .place = f->s3.place, .clock = &f->clock.clock };
    struct sync_store other = { 0 };
    struct frag_key key = sync_key(n);
    char why[VS_WHY_BYTES];

    assert_int_equal(s3_store_open(&other.s, &config, why), 0);
    assert_int_equal(sync_del(&other, &key), 0);
    chunk_store_stop(other.s);
}

static void one_listing_is_enough_to_know_the_objects(void **state)
{
    struct fixture *f = *state;
    struct frag_key key = sync_key(0);
    unsigned listings;

    assert_int_equal(put(f, 0), 0);
    fixture_open(f, PATIENT_MS);
    wait_for_count(f, 1);
    listings = s3_rig_count(&f->s3, "LIST");
    assert_int_equal(put(f, 1), 0);
    assert_int_equal(put(f, 1), 0);
    assert_int_equal(count_from_memory(f), 2);
    assert_int_equal(health(f).payload_bytes, 2 * BYTES);
    remove_elsewhere(f, 1);
    f->clock.now_ns += VS_NS_PER_S; /* a miss counts only if it is clearly newer than the put */
    assert_int_equal(check(f, 1), -ENOENT);
    assert_int_equal(count_from_memory(f), 1);
    assert_int_equal(sync_del(&f->ss, &key), 0);
    assert_int_equal(health(f).fragments, 0);
    assert_int_equal(s3_rig_count(&f->s3, "LIST"), listings);
    /* A put that has failed may have stored something: the store must not look empty. */
    s3_rig_faults(&f->s3, "{\"revoked\":true}");
    assert_int_equal(put(f, 2), -VS_EDOWN);
    assert_int_equal(health(f).fragments, 1);
}

static void own_objects_are_listed_from_memory_until_a_put_ends_in_doubt(void **state)
{
    struct fixture *f = *state;
    struct frag_key keys[8];
    struct store_list list = { .keys = keys, .keys_max = 8, .is_own_enough = true };
    unsigned listings;

    wait_for_count(f, 0);
    assert_int_equal(put(f, 1), 0);
    listings = s3_rig_count(&f->s3, "LIST");
    assert_int_equal(sync_list_of(&f->ss, &list), 0);
    assert_int_equal(list.keys_count, 1);
    assert_int_equal(s3_rig_count(&f->s3, "LIST"), listings);
    s3_rig_faults(&f->s3, "{\"full\":true}");
    assert_int_equal(put(f, 2), -ENOSPC);
    assert_int_equal(sync_list_of(&f->ss, &list), 0);
    assert_true(s3_rig_count(&f->s3, "LIST") > listings);
}

static void what_others_remove_is_found_in_the_background(void **state)
{
    struct fixture *f = *state;

    fixture_open_with(f, PATIENT_MS, 200, &vs_clock_system);
    assert_int_equal(put(f, 1), 0);
    assert_int_equal(put(f, 2), 0);
    wait_for_count(f, 2);
    remove_elsewhere(f, 1);
    wait_for_count(f, 1);
}

/* ---- servers that can less ---- */

static void without_conditional_puts_other_content_is_refused_too(void **state)
{
    struct fixture *f = *state;
    struct frag_key key = sync_key(1);
    uint8_t *data = sync_bytes(1, BYTES);

    s3_rig_faults(&f->s3, "{\"no_conditions\":true}");
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(sync_put(&f->ss, &key, NULL, data, BYTES), 0);
        assert_int_equal(sync_put(&f->ss, &key, NULL, data, BYTES - 1), -VS_EEXISTS_OTHER);
    }
    assert_int_equal(check(f, 1), 0);
    free(data);
}

/* ---- what people must mend ---- */

static void the_sentence_says_what_is_wrong(void **state)
{
    static const char *const rows[][2] = {
        { "{\"no_bucket\":true}", "There is no bucket films" },
        { "{\"clock_s\":1800}", "30 minutes behind" },
        { "{\"clock_s\":-1800}", "30 minutes ahead" },
        { "{\"revoked\":true}", "refuses the keys (InvalidAccessKeyId)" },
    };
    struct fixture *f = *state;

    assert_int_equal(put(f, 1), 0);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        s3_rig_faults(&f->s3, rows[i][0]);
        assert_int_equal(check(f, 1), -VS_EDOWN); /* and never -ENOENT: it is not lost */
        wait_for(f, STORE_DOWN, rows[i][1]);
        s3_rig_faults(&f->s3, "{}");
        wait_for(f, STORE_UP, "");
        assert_int_equal(check(f, 1), 0);
    }
}

static void a_local_error_is_reported_as_local_and_not_retried(void **state)
{
    struct fixture *f = *state;
    struct store_costs costs;

    /* libcurl rejects the port. */
    snprintf(f->s3.place, sizeof(f->s3.place), "s3+http://127.0.0.1:99999/films?keys=%s",
             f->s3.keys);
    fixture_open(f, PATIENT_MS);
    assert_int_equal(put(f, 1), -VS_EDOWN);
    wait_for(f, STORE_DOWN, "Local error");
    assert_true(chunk_store_costs(f->ss.s, &costs));
    assert_int_equal(costs.repeated, 0);
}

static void a_prefix_with_dots_and_tildes_is_signed_and_listed(void **state)
{
    struct fixture *f = *state;
    char why[VS_WHY_BYTES];

    snprintf(strchr(f->s3.place, '?'), sizeof(f->s3.place) - strcspn(f->s3.place, "?"),
             "-/.../..a/b../~c_?keys=%s", f->s3.keys);
    assert_int_equal(s3_store_format(f->s3.place, &cluster, &node, why), 0);
    fixture_open(f, PATIENT_MS);
    assert_int_equal(put(f, 1), 0);
    fixture_open(f, PATIENT_MS);
    wait_for_count(f, 1);
    assert_int_equal(check(f, 1), 0);
}

static void new_keys_are_found_by_themselves(void **state)
{
    struct fixture *f = *state;
    char why[VS_WHY_BYTES];
    struct vs_id a, b;

    s3_rig_keys(&f->s3, "testkey", "wrong", NULL);
    fixture_open(f, PATIENT_MS);
    wait_for(f, STORE_DOWN, "refuses the keys (SignatureDoesNotMatch)");
    assert_int_equal(s3_store_identify(f->s3.place, &a, &b, why), -VS_EDOWN);
    assert_non_null(strstr(why, f->s3.keys));
    assert_null(strstr(why, "wrong"));
    s3_rig_keys(&f->s3, "testkey", "testsecret", NULL);
    wait_for(f, STORE_UP, "");
    assert_int_equal(put(f, 1), 0);
}

/* A program beside the mount writes new ones to the file before the old ones end. */
static void temporary_keys_are_renewed_while_the_store_is_used(void **state)
{
    struct fixture *f = *state;

    for (uint64_t n = 1; n <= 3; n++) {
        char faults[64], token[16];

        snprintf(token, sizeof(token), "Zm9v/+%u==", (unsigned)n);
        snprintf(faults, sizeof(faults), "{\"token\":\"%s\"}", token);
        s3_rig_faults(&f->s3, faults);
        wait_for(f, STORE_DOWN, "refuses the keys (InvalidToken)");
        s3_rig_keys(&f->s3, "testkey", "testsecret", token);
        wait_for(f, STORE_UP, "");
        assert_int_equal(put(f, n), 0);
        assert_int_equal(check(f, 1), 0);
    }
}

static void two_clusters_cannot_share_a_prefix(void **state)
{
    const struct vs_id other = { { 3 } };
    struct fixture *f = *state;
    struct frag_key key = sync_key(1);
    char why[VS_WHY_BYTES];
    struct vs_id a, b;

    assert_int_equal(s3_store_format(f->s3.place, &other, &node, why), -ENOTEMPTY);
    assert_non_null(strstr(why, "another prefix"));
    assert_int_equal(s3_store_identify(f->s3.place, &a, &b, why), 0);
    assert_int_equal(vs_id_cmp(&a, &cluster), 0);
    assert_int_equal(vs_id_cmp(&b, &node), 0);
    assert_int_equal(s3_store_unformat(f->s3.place, &other, why), -ESTALE);
    assert_int_equal(put(f, 1), 0);
    assert_int_equal(s3_store_unformat(f->s3.place, &cluster, why), -ENOTEMPTY);
    assert_int_equal(sync_del(&f->ss, &key), 0);
    assert_int_equal(s3_store_unformat(f->s3.place, &cluster, why), 0);
    assert_int_equal(s3_store_identify(f->s3.place, &a, &b, why), -ENOENT);
    wait_for(f, STORE_DOWN, "it was deleted");
    assert_int_equal(s3_store_format(f->s3.place, &other, &node, why), 0);
    wait_for(f, STORE_DOWN, "another cluster");
}

/* ---- bytes that rot ---- */

static void a_damaged_object_is_found_and_replaced_by_the_next_put(void **state)
{
    struct fixture *f = *state;
    struct frag_key key = sync_key(1), keys[2];
    struct store_list list = { .keys = keys, .keys_max = 2, .damaged_only = true };

    assert_int_equal(put(f, 1), 0);
    assert_int_equal(put(f, 2), 0);
    assert_int_equal(sync_verify(&f->ss, &key), 0);
    s3_rig_faults(&f->s3, "{\"rot\":true}");
    assert_int_equal(check(f, 1), -VS_ECORRUPT);
    assert_int_equal(sync_verify(&f->ss, &key), -VS_ECORRUPT);
    s3_rig_faults(&f->s3, "{}");
    assert_int_equal(sync_list_of(&f->ss, &list), 0);
    assert_int_equal(list.keys_count, 1);
    assert_int_equal(frag_key_cmp(&keys[0], &key), 0);
    list = (struct store_list){ .keys = keys, .keys_max = 2, .intact_only = true };
    assert_int_equal(sync_list_of(&f->ss, &list), 0);
    assert_int_equal(list.keys_count, 1);
    assert_int_equal(put(f, 1), 0);
    assert_int_equal(s3_rig_count(&f->s3, "PUT"), 5);
    list = (struct store_list){ .keys = keys, .keys_max = 2, .damaged_only = true };
    assert_int_equal(sync_list_of(&f->ss, &list), 0);
    assert_int_equal(list.keys_count, 0);
}

/* ---- many at once ---- */

struct many {
    sem_t done;
    unsigned failed;
};

static struct many many;

static void deleted(struct store_del *d)
{
    if (d->status != 0)
        __atomic_add_fetch(&many.failed, 1, __ATOMIC_SEQ_CST);
    sem_post(&many.done);
}

static void deletes_that_come_together_go_in_few_requests(void **state)
{
    enum { COUNT = 1500 };
    struct store_del *dels = calloc(COUNT, sizeof(*dels));
    struct fixture *f = *state;

    many.failed = 0;
    sem_init(&many.done, 0, 0);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(put(f, i * 700), 0);
    node_proc_freeze(&f->s3.server); /* they come together however slowly they are submitted */
    for (unsigned i = 0; i < COUNT; i++) {
        dels[i] = (struct store_del){ .key = sync_key(i), .done = deleted };
        chunk_store_del(f->ss.s, &dels[i]);
    }
    node_proc_thaw(&f->s3.server);
    for (unsigned i = 0; i < COUNT; i++)
        sem_wait(&many.done);
    assert_int_equal(many.failed, 0);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(check(f, i * 700), -ENOENT);
    assert_true(s3_rig_count(&f->s3, "DELETE") <= 20);
    sem_destroy(&many.done);
    free(dels);
}

static void got(struct store_get *g)
{
    __atomic_add_fetch(&many.failed, g->status == -ECANCELED, __ATOMIC_SEQ_CST);
    sem_post(&many.done);
}

static void a_stop_and_a_cancel_end_what_waits(void **state)
{
    struct fixture *f = *state;
    uint8_t dst[2][FRAG_BLOCK_BYTES];
    struct store_get gets[2];

    for (unsigned round = 0; round < 2; round++) {
        unsigned before;

        fixture_open_with(f, PATIENT_MS, RARELY_MS, &vs_clock_system); /* its pauses must end */
        await_settled(f);
        before = s3_rig_count(&f->s3, "GET");
        /* First the requests are with the server, then they wait to be sent again. */
        s3_rig_faults(&f->s3, round == 0 ? "{\"hang\":true}" : "{\"slow_down\":true}");
        many.failed = 0;
        sem_init(&many.done, 0, 0);
        for (unsigned i = 0; i < 2; i++) {
            gets[i] = (struct store_get){
                .key = sync_key(i), .bytes = FRAG_BLOCK_BYTES, .dst = dst[i], .done = got
            };
            chunk_store_get(f->ss.s, &gets[i]);
        }
        while (s3_rig_count(&f->s3, "GET") < before + 2)
            usleep(1000);
        chunk_store_cancel(f->ss.s, &gets[0]);
        sem_wait(&many.done);
        chunk_store_stop(f->ss.s);
        f->ss.s = NULL;
        sem_wait(&many.done);
        assert_int_equal(many.failed, 2);
        sem_destroy(&many.done);
        s3_rig_faults(&f->s3, "{}");
    }
}

#define RULE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RULE(a_put_without_an_answer_that_was_stored_is_a_success),
        RULE(errors_and_slow_down_cost_patience_and_no_request),
        RULE(a_server_that_never_answers_is_asked_again),
        RULE(a_connection_that_was_closed_while_idle_is_no_failure),
        RULE(what_was_acknowledged_survives_a_kill_of_the_server),
        RULE(a_silent_server_may_return_for_as_long_as_a_put_is_sent_again),
        RULE(one_listing_is_enough_to_know_the_objects),
        RULE(own_objects_are_listed_from_memory_until_a_put_ends_in_doubt),
        RULE(what_others_remove_is_found_in_the_background),
        RULE(without_conditional_puts_other_content_is_refused_too),
        RULE(the_sentence_says_what_is_wrong),
        RULE(a_local_error_is_reported_as_local_and_not_retried),
        RULE(a_prefix_with_dots_and_tildes_is_signed_and_listed),
        RULE(new_keys_are_found_by_themselves),
        RULE(temporary_keys_are_renewed_while_the_store_is_used),
        RULE(two_clusters_cannot_share_a_prefix),
        RULE(a_damaged_object_is_found_and_replaced_by_the_next_put),
        RULE(deletes_that_come_together_go_in_few_requests),
        RULE(a_stop_and_a_cancel_end_what_waits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
