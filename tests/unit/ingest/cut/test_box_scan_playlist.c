/* Rules of ingest/cut/box_scan_playlist.h: a playlist without an end says that more comes, and
 * what. */
#include "ingest/cut/box_scan_playlist.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define LIVE                                                                                       \
    "#EXTM3U\n#EXT-X-VERSION:7\n#EXT-X-TARGETDURATION:2\n#EXT-X-MAP:URI=\"init.mp4\"\n"            \
    "#EXTINF:2.0,\r\nlive9.m4s\r\n#EXTINF:2.0,\nhttp://x/y/live10.m4s\n"

static void only_a_playlist_of_parts_without_an_end_goes_on(void **state)
{
    static const char *const ended[] = {
        LIVE "#EXT-X-ENDLIST\n",
        LIVE "#EXT-X-ENDLIST",
        "#EXTM3U\n#EXTINF:123,A song\nsong.mp3\n",
        "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\nlive.m3u8\n",
        "#EXT-X-TARGETDURATION:2\n",
        "",
    };

    (void)state;
    assert_true(box_scan_playlist_goes_on(LIVE, strlen(LIVE)));
    for (unsigned n = 0; n < sizeof(ended) / sizeof(ended[0]); n++)
        assert_false(box_scan_playlist_goes_on(ended[n], strlen(ended[n])));
}

static bool names(const char *name)
{
    return box_scan_playlist_names(LIVE, strlen(LIVE), name, strlen(name));
}

static void it_names_its_parts_whatever_their_numbers(void **state)
{
    (void)state;
    assert_true(names("live9.m4s"));
    assert_true(names("live10.m4s"));
    assert_true(names("live0.m4s"));    /* has left the list */
    assert_true(names("live1234.m4s")); /* is not in it yet */
    assert_true(names("init.mp4"));
    assert_false(names("live.m4s"));
    assert_false(names("live9.ts"));
    assert_false(names("olive9.m4s"));
    assert_false(names("film.mkv"));
    assert_false(names("#EXTM3U"));
    assert_false(names(""));
}

static void a_numbered_file_of_a_recorder_may_be_a_part(void **state)
{
    static const char *const yes[] = { "live0.ts", "2026-12-21.ts", "a1.m4s" };
    static const char *const no[] = { "film.ts", "film2.mkv", "1", ".ts", "1.tsx" };

    (void)state;
    for (unsigned n = 0; n < sizeof(yes) / sizeof(yes[0]); n++)
        assert_true(box_scan_playlist_may_name(yes[n], strlen(yes[n])));
    for (unsigned n = 0; n < sizeof(no) / sizeof(no[0]); n++)
        assert_false(box_scan_playlist_may_name(no[n], strlen(no[n])));
}

static void a_dynamic_manifest_names_the_files_of_its_templates(void **state)
{
    static const char live[] =
        "<?xml version=\"1.0\"?>\n<MPD profiles=\"x\"\n\ttype=\"dynamic\">\n"
        "<SegmentTemplate initialization='init-$RepresentationID$.mp4' "
        "media=\"dir/$RepresentationID$-$Number%05d$.mp4\"/><SegmentURL media=\"part7.webm\"/>";
    static const char ended[] = "<MPD type=\"static\"><Other type=\"dynamic\"/>";
    static const char *const yes[] = { "init-audio.mp4", "video-00012.mp4", "part8.webm" };
    static const char *const no[] = { "init-.mp4", "my-wedding.mp4", "0001.mp4", "a-1.mp4x" };

    (void)state;
    assert_true(box_scan_playlist_goes_on(live, strlen(live)));
    assert_false(box_scan_playlist_goes_on(ended, strlen(ended)));
    for (unsigned n = 0; n < sizeof(yes) / sizeof(yes[0]); n++)
        assert_true(box_scan_playlist_names(live, strlen(live), yes[n], strlen(yes[n])));
    for (size_t len = 0; len < sizeof(live); len++) /* also of a truncated manifest */
        for (unsigned n = 0; n < sizeof(no) / sizeof(no[0]); n++)
            assert_false(box_scan_playlist_names(live, len, no[n], strlen(no[n])));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_playlist_of_parts_without_an_end_goes_on),
        cmocka_unit_test(it_names_its_parts_whatever_their_numbers),
        cmocka_unit_test(a_numbered_file_of_a_recorder_may_be_a_part),
        cmocka_unit_test(a_dynamic_manifest_names_the_files_of_its_templates),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
