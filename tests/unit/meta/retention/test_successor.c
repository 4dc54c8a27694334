/* successor: which file has taken a lost one's place. */
#include "tests/unit/meta/retention/samples.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static enum retention_succession succession(struct retention_candidate candidate)
{
    const struct retention_record lost = sample_loss("a.mkv", RETENTION_FORMAT_VIDEO, WEEK);

    return retention_find_successor(&lost, &candidate, 1).succession;
}

static struct retention_candidate video(const char *name, uint64_t percent)
{
    struct retention_candidate c = sample_arrival(name, RETENTION_FORMAT_VIDEO);

    c.file.duration_ms = FILM_MS / 100 * percent;
    return c;
}

static struct retention_candidate opaque(const char *name, uint64_t size)
{
    struct retention_candidate c = sample_arrival(name, RETENTION_FORMAT_OPAQUE);

    c.file.size = size;
    return c;
}

static void the_duration_decides_under_the_same_name(void **state)
{
    (void)state;
    assert_int_equal(succession(video("a.mkv", 98)), RETENTION_SUCCESSOR_EQUIVALENT);
    assert_int_equal(succession(video("a.mkv", 102)), RETENTION_SUCCESSOR_EQUIVALENT);
    assert_int_equal(succession(video("a.mkv", 103)), RETENTION_SUCCESSOR_DIFFERENT);
    assert_int_equal(succession(video("a.mkv", 75)), RETENTION_SUCCESSOR_DIFFERENT);
    assert_int_equal(succession(video("a.mkv", 74)), RETENTION_SUCCESSOR_SHORTER);
    assert_int_equal(succession(video("a.mkv", 0)), RETENTION_SUCCESSOR_DIFFERENT);
}

static void another_extension_keeps_the_stem(void **state)
{
    (void)state;
    assert_int_equal(succession(video("a.mp4", 100)), RETENTION_SUCCESSOR_EQUIVALENT);
    assert_int_equal(succession(video("a.mp4", 1)), RETENTION_SUCCESSOR_SHORTER);
    assert_int_equal(succession(opaque("a.mp4", 0)), RETENTION_SUCCESSOR_UNREADABLE);
    assert_int_equal(succession(sample_arrival("a.mp4", RETENTION_FORMAT_AUDIO)),
                     RETENTION_SUCCESSOR_NO_VIDEO);
}

static void ciphertext_is_found_by_its_stem_or_its_size(void **state)
{
    struct retention_candidate taken = opaque("x7f.enc", GIB), late = taken;

    (void)state;
    assert_int_equal(succession(opaque("a.mkv.locked", GIB / 3 * 4)),
                     RETENTION_SUCCESSOR_UNREADABLE);
    assert_int_equal(succession(opaque("x7f.enc", GIB + 512)), RETENTION_SUCCESSOR_UNREADABLE);
    assert_int_equal(succession(opaque("x7f.enc", GIB - 1)), RETENTION_SUCCESSOR_NONE);
    taken.is_taken = true;
    late.arrived_s += 2 * HOUR;
    assert_int_equal(succession(taken), RETENTION_SUCCESSOR_NONE);
    assert_int_equal(succession(late), RETENTION_SUCCESSOR_NONE);
}

static void sidecars_and_old_neighbours_are_no_successors(void **state)
{
    struct retention_candidate old = video("a.mp4", 100);

    (void)state;
    old.arrived_s -= 31 * DAY;
    assert_int_equal(succession(old), RETENTION_SUCCESSOR_NONE);
    assert_int_equal(succession(opaque("a.srt", 6000)), RETENTION_SUCCESSOR_NONE);
    assert_int_equal(succession(opaque("a.mkv.sha256", 70)), RETENTION_SUCCESSOR_NONE);
    assert_int_equal(succession(video("a.trailer.mp4", 2)), RETENTION_SUCCESSOR_NONE);
    assert_int_equal(succession(sample_arrival("a.heic", RETENTION_FORMAT_PHOTO)),
                     RETENTION_SUCCESSOR_NONE);
}

static void a_sidecar_of_the_size_of_a_thumbnail_is_no_ciphertext(void **state)
{
    struct retention_record lost = sample_loss("a.jpg", RETENTION_FORMAT_PHOTO, WEEK);
    const struct retention_candidate new[] = { opaque("a.nfo", 9000), opaque("a.jpg.enc", 9000) };

    (void)state;
    lost.file.size = 8000;
    assert_null(retention_find_successor(&lost, new, 1).candidate);
    assert_ptr_equal(retention_find_successor(&lost, new, 2).candidate, &new[1]);
}

static void an_upgrade_is_a_successor_and_the_next_episode_is_not(void **state)
{
    const struct retention_record lost =
        sample_loss("X S01E02 720p.mkv", RETENTION_FORMAT_VIDEO, WEEK);
    const struct retention_candidate new[] = { video("X S01E03 720p.mkv", 100),
                                               video("X S01E02 1080p.mkv", 101) };

    (void)state;
    assert_null(retention_find_successor(&lost, new, 1).candidate);
    assert_ptr_equal(retention_find_successor(&lost, new, 2).candidate, &new[1]);
}

static void damage_under_the_name_outweighs_a_conversion_but_not_a_version(void **state)
{
    const struct retention_record lost = sample_loss("a.mkv", RETENTION_FORMAT_VIDEO, WEEK);
    const struct retention_candidate new[] = { video("a.mp4", 100), opaque("a.mkv", GIB),
                                               video("a.mkv", 100) };

    (void)state;
    assert_ptr_equal(retention_find_successor(&lost, new, 2).candidate, &new[1]);
    assert_ptr_equal(retention_find_successor(&lost, new, 3).candidate, &new[2]);
}

static void an_intact_version_outweighs_damaged_ones(void **state)
{
    const struct retention_record lost = sample_loss("a.mkv", RETENTION_FORMAT_VIDEO, WEEK);
    const struct retention_candidate new[] = { video("a.mkv", 10), video("a.mkv", 150),
                                               video("a.mkv", 20) };

    (void)state;
    assert_ptr_equal(retention_find_successor(&lost, new, 3).candidate, &new[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_duration_decides_under_the_same_name),
        cmocka_unit_test(another_extension_keeps_the_stem),
        cmocka_unit_test(ciphertext_is_found_by_its_stem_or_its_size),
        cmocka_unit_test(sidecars_and_old_neighbours_are_no_successors),
        cmocka_unit_test(a_sidecar_of_the_size_of_a_thumbnail_is_no_ciphertext),
        cmocka_unit_test(an_upgrade_is_a_successor_and_the_next_episode_is_not),
        cmocka_unit_test(damage_under_the_name_outweighs_a_conversion_but_not_a_version),
        cmocka_unit_test(an_intact_version_outweighs_damaged_ones),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
