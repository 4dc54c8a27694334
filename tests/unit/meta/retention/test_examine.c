/* examine: the three kinds of content, and the holds for damage and archives. */
#include "meta/retention/examine.h"
#include "tests/unit/meta/retention/samples.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define VIDEO  RETENTION_FORMAT_VIDEO
#define PHOTO  RETENTION_FORMAT_PHOTO
#define OPAQUE RETENTION_FORMAT_OPAQUE
#define YEAR   (365 * DAY)

static struct retention_verdict examine_at(struct retention_record r, struct retention_facts facts,
                                           int64_t now_s)
{
    const struct retention_ledger ledger = { 0 };

    return retention_examine(&r, &facts, &ledger, now_s);
}

static struct retention_verdict deleted(struct retention_record r)
{
    return examine_at(r, (struct retention_facts){ 0 }, T0 + HOUR);
}

static struct retention_verdict replaced_at(struct retention_record r,
                                            struct retention_candidate by, int64_t now_s)
{
    struct retention_verdict v =
        examine_at(r, (struct retention_facts){ .candidates = &by, .candidate_count = 1 }, now_s);

    v.successor = NULL;
    return v;
}

static struct retention_verdict replaced(struct retention_record r, struct retention_candidate by)
{
    return replaced_at(r, by, T0 + HOUR);
}

static struct retention_verdict twinned(struct retention_record r, struct retention_twin twin)
{
    return examine_at(r, (struct retention_facts){ .twin = &twin }, T0 + HOUR);
}

static struct retention_candidate short_video(void)
{
    struct retention_candidate c = sample_arrival("a.mkv", VIDEO);

    c.file.duration_ms = 1000;
    return c;
}

#define assert_verdict(verdict, class_, hold_, is_alarm_)                                          \
    do {                                                                                           \
        const struct retention_verdict v_ = (verdict);                                             \
        assert_int_equal(v_.item.class, RETENTION_##class_);                                       \
        assert_int_equal(v_.item.hold, RETENTION_HOLD_##hold_);                                    \
        assert_int_equal(v_.is_alarm, is_alarm_);                                                  \
    } while (0)

static void without_evidence_content_is_a_last_copy(void **state)
{
    (void)state;
    assert_verdict(deleted(sample_loss("a.mkv", VIDEO, YEAR)), LAST_COPY, NONE, false);
    assert_verdict(deleted(sample_loss("a.mkv.part", OPAQUE, DAY)), LAST_COPY, NONE, false);
}

static void a_record_waits_an_hour_unless_it_needs_no_facts(void **state)
{
    struct retention_record r = sample_loss("a.mkv", VIDEO, YEAR);
    const struct retention_facts none = { 0 };

    (void)state;
    assert_verdict(examine_at(r, none, T0 + HOUR - 1), UNEXAMINED, NONE, false);
    assert_int_equal(examine_at(r, none, T0).retry_s, T0 + HOUR);
    r.policy = RETENTION_POLICY_NO_HOLD;
    assert_verdict(examine_at(r, none, T0), ROUTINE, NONE, false);
}

static void empty_files_housekeeping_and_caches_are_routine(void **state)
{
    struct retention_record empty = sample_loss("a.mkv", OPAQUE, YEAR), own = empty, cached = empty;

    (void)state;
    empty.file.size = 0;
    own.is_housekeeping = true;
    cached.policy = RETENTION_POLICY_CACHE;
    assert_verdict(deleted(empty), ROUTINE, NONE, false);
    assert_verdict(deleted(own), ROUTINE, NONE, false);
    assert_verdict(deleted(cached), ROUTINE, NONE, false);
}

static void a_draft_is_new_by_both_of_its_times(void **state)
{
    struct retention_record draft = sample_loss("a.odt", OPAQUE, HOUR), copied = draft,
                            touched = draft;

    (void)state;
    copied.file.mtime_s = INT64_MIN;
    touched.file.written_s--;
    touched.file.mtime_s = INT64_MAX;
    assert_verdict(deleted(draft), ROUTINE, NONE, false);
    assert_verdict(deleted(copied), LAST_COPY, NONE, false);
    assert_verdict(deleted(touched), LAST_COPY, NONE, false);
}

static void a_video_or_photo_is_a_draft_only_if_an_intact_one_replaces_it(void **state)
{
    const struct retention_record fresh = sample_loss("a.mkv", VIDEO, 60);

    (void)state;
    assert_verdict(deleted(fresh), LAST_COPY, NONE, false);
    assert_verdict(deleted(sample_loss("a.jpg", OPAQUE, 60)), LAST_COPY, NONE, false);
    assert_verdict(deleted(sample_loss("a.CR3", OPAQUE, 60)), LAST_COPY, NONE, false);
    assert_verdict(replaced(fresh, sample_arrival("a.mkv", VIDEO)), ROUTINE, NONE, false);
    assert_verdict(replaced(sample_loss("a.mkv", RETENTION_FORMAT_PENDING, 60),
                            sample_arrival("a.mkv", OPAQUE)),
                   LAST_COPY, NONE, false);
    assert_verdict(replaced(fresh, short_video()), LAST_COPY, NONE, false);
    assert_verdict(replaced(fresh, sample_arrival("a.mkv", OPAQUE)), LAST_COPY, UNREADABLE, true);
}

static void a_duplicate_needs_a_twin_whose_loss_would_be_a_last_copy(void **state)
{
    const struct retention_record r = sample_loss("a.mkv", VIDEO, YEAR);
    struct retention_twin twin = { .file = sample_file("b.mkv", VIDEO, T0) };
    struct retention_twin declared = twin, recorded = twin, fresh = twin, poster = twin;

    (void)state;
    declared.policy = RETENTION_POLICY_NO_HOLD;
    recorded.is_in_recorder = true;
    fresh.file.written_s++;
    poster.is_housekeeping = true;
    assert_int_equal(twinned(r, twin).reason, RETENTION_REASON_DUPLICATE);
    assert_verdict(twinned(r, twin), REPLACED, NONE, false);
    assert_verdict(twinned(r, declared), LAST_COPY, NONE, false);
    assert_verdict(twinned(r, recorded), LAST_COPY, NONE, false);
    assert_verdict(twinned(r, poster), LAST_COPY, NONE, false);
    assert_verdict(twinned(r, fresh), UNEXAMINED, NONE, false);
}

static void only_an_equivalent_successor_makes_content_replaced(void **state)
{
    const struct retention_verdict tagged =
        replaced(sample_loss("a.jpg", PHOTO, YEAR), sample_arrival("a.jpg", PHOTO));

    (void)state;
    assert_verdict(replaced(sample_loss("a.mkv", VIDEO, YEAR), sample_arrival("a.mp4", VIDEO)),
                   REPLACED, NONE, false);
    assert_verdict(replaced(sample_loss("a.odt", OPAQUE, YEAR), sample_arrival("a.odt", OPAQUE)),
                   LAST_COPY, NONE, false);
    assert_verdict(tagged, LAST_COPY, NONE, false);
    assert_false(tagged.item.is_in_stock);
}

static void a_damaged_successor_is_an_alarm(void **state)
{
    const struct retention_record r = sample_loss("a.mkv", VIDEO, YEAR);

    (void)state;
    assert_verdict(replaced(r, short_video()), LAST_COPY, SHORTER, true);
    assert_verdict(replaced(r, sample_arrival("a.mkv", RETENTION_FORMAT_AUDIO)), LAST_COPY,
                   NO_VIDEO, true);
    assert_verdict(replaced(r, sample_arrival("a.mkv.locked", OPAQUE)), LAST_COPY, UNREADABLE,
                   true);
    assert_verdict(replaced(sample_loss("a.jpg", PHOTO, YEAR), sample_arrival("a.jpg", OPAQUE)),
                   LAST_COPY, UNREADABLE, true);
}

static void a_ring_may_get_a_short_segment_but_no_garbage(void **state)
{
    struct retention_record r = sample_loss("a.mkv", VIDEO, 2 * DAY);

    (void)state;
    r.replacements = 3;
    assert_verdict(replaced(r, short_video()), LAST_COPY, NONE, false);
    assert_verdict(replaced(r, sample_arrival("a.mkv", OPAQUE)), LAST_COPY, UNREADABLE, true);
}

static void a_successor_is_awaited_for_twelve_hours(void **state)
{
    const struct retention_record r = sample_loss("a.mkv", VIDEO, YEAR);
    const struct retention_candidate open = sample_arrival("a.mkv", RETENTION_FORMAT_PENDING);
    struct retention_candidate growing = short_video();

    (void)state;
    growing.arrived_s += HOUR;
    assert_verdict(replaced(r, growing), UNEXAMINED, NONE, false);
    assert_verdict(replaced_at(r, open, T0 + 12 * HOUR - 1), UNEXAMINED, NONE, false);
    assert_verdict(replaced_at(r, open, T0 + 12 * HOUR), LAST_COPY, NONE, false);
}

static void pruning_is_turnover_and_damage_never_is(void **state)
{
    const struct retention_record r = sample_loss("a.mkv", VIDEO, 3 * DAY);
    const struct retention_candidate cipher = sample_arrival("a.mkv.locked", OPAQUE);
    struct retention_flow flow = { 0 };
    const struct retention_recorder recorder = { .flow = &flow, .oldest_written_s = T0 - 3 * DAY };
    struct retention_facts facts = { .candidates = &cipher, .recorder = &recorder };

    (void)state;
    for (int hour = 1; hour <= 72; hour++) {
        const struct retention_file clip = sample_file("c.mp4", VIDEO, T0 - hour * HOUR);

        retention_flow_receive(&flow, &clip);
    }
    assert_verdict(examine_at(r, facts, T0 + HOUR), ROUTINE, NONE, false);
    assert_verdict(examine_at(r, facts, T0), UNEXAMINED, NONE, false);
    facts.is_space_missing = true;
    assert_verdict(examine_at(r, facts, T0), ROUTINE, NONE, false);
    facts.candidate_count = 1;
    assert_verdict(examine_at(r, facts, T0), UNEXAMINED, NONE, false);
    assert_verdict(examine_at(r, facts, T0 + HOUR), LAST_COPY, UNREADABLE, true);
}

static void an_archive_holds_what_leaves_it_and_routine_content_silently(void **state)
{
    struct retention_record r = sample_loss("a.mkv", VIDEO, YEAR);
    struct retention_twin twin = { .file = sample_file("a.mkv", VIDEO, T0) };

    (void)state;
    r.policy = RETENTION_POLICY_HOLD;
    assert_verdict(deleted(r), LAST_COPY, POLICY, true);
    assert_verdict(replaced(r, sample_arrival("a.mkv", VIDEO)), REPLACED, POLICY, true);
    assert_verdict(twinned(r, twin), REPLACED, POLICY, false);
    twin.policy = RETENTION_POLICY_HOLD;
    twin.file.written_s += HOUR;
    assert_verdict(twinned(r, twin), REPLACED, NONE, false);
}

static void only_old_last_copies_count_for_a_mass_change(void **state)
{
    (void)state;
    assert_true(deleted(sample_loss("a.mkv", VIDEO, 31 * DAY)).item.is_media);
    assert_true(deleted(sample_loss("a.odt", OPAQUE, 31 * DAY)).item.is_in_stock);
    assert_false(deleted(sample_loss("a.odt", OPAQUE, 31 * DAY)).item.is_media);
    assert_false(deleted(sample_loss("a.mkv", VIDEO, 29 * DAY)).item.is_in_stock);
    assert_false(replaced(sample_loss("a.mkv", VIDEO, YEAR), short_video()).item.is_in_stock);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_evidence_content_is_a_last_copy),
        cmocka_unit_test(a_record_waits_an_hour_unless_it_needs_no_facts),
        cmocka_unit_test(empty_files_housekeeping_and_caches_are_routine),
        cmocka_unit_test(a_draft_is_new_by_both_of_its_times),
        cmocka_unit_test(a_video_or_photo_is_a_draft_only_if_an_intact_one_replaces_it),
        cmocka_unit_test(a_duplicate_needs_a_twin_whose_loss_would_be_a_last_copy),
        cmocka_unit_test(only_an_equivalent_successor_makes_content_replaced),
        cmocka_unit_test(a_damaged_successor_is_an_alarm),
        cmocka_unit_test(a_ring_may_get_a_short_segment_but_no_garbage),
        cmocka_unit_test(a_successor_is_awaited_for_twelve_hours),
        cmocka_unit_test(pruning_is_turnover_and_damage_never_is),
        cmocka_unit_test(an_archive_holds_what_leaves_it_and_routine_content_silently),
        cmocka_unit_test(only_old_last_copies_count_for_a_mass_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
