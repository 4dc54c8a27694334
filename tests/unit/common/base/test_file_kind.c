/* Rules of common/base/file_kind.h: the kinds of files, and which belong to a video. */
#include "common/base/file_kind.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void the_name_gives_the_kind(void **state)
{
    static const struct {
        const char *name;
        enum file_kind kind;
    } cases[] = {
        { "a.b.MP4", FILE_KIND_VIDEO },     { "a.rmvb", FILE_KIND_VIDEO },
        { "a.braw", FILE_KIND_VIDEO },      { "a.idx", FILE_KIND_SUBTITLES },
        { "a.mpd", FILE_KIND_PLAYLIST },    { "._a.mkv", FILE_KIND_DESKTOP },
        { ".DS_Store", FILE_KIND_DESKTOP }, { "thumbs.db", FILE_KIND_DESKTOP },
        { "a.mp", FILE_KIND_OTHER },        { ".mp4", FILE_KIND_OTHER },
        { "mp4", FILE_KIND_OTHER },         { "", FILE_KIND_OTHER },
    };

    (void)state;
    for (size_t n = 0; n < sizeof(cases) / sizeof(cases[0]); n++)
        if (file_kind_of(cases[n].name, strlen(cases[n].name)) != cases[n].kind)
            fail_msg("%s has the wrong kind", cases[n].name);
    assert_int_equal(file_video_stem("a.b.MP4", 7), 3);
    assert_int_equal(file_video_stem("a.b.srt", 7), 0);
}

static bool belongs(const char *name)
{
    return file_is_sidecar_of(name, strlen(name), "Film.mkv", strlen("Film.mkv"));
}

static void sidecar_names_of_media_servers_and_cameras_belong_to_the_video(void **state)
{
    static const char *const names[] = {
        "Film.srt",           "Film.default.en.forced.ass",
        "Film.en.hi.SRT",     "Film.eng.smi",
        "Film.idx",           "Film.sub",
        "Film.mks",           "Film.English Commentary.en.mp3",
        "Film.german.ac3",    "Film.forced.en.dts",
        "Film.nfo",           "Film.info.json",
        "Film-poster.webp",   "Film-fanart-2.jpg",
        "Film-fanart2.jpg",   "Film.jpg",
        "Film.cover.jpg",     "Film.mkv.jpg",
        "Film.mkv.cover.jpg", "FilmM01.XML",
    };

    (void)state;
    for (size_t n = 0; n < sizeof(names) / sizeof(names[0]); n++)
        if (!belongs(names[n]))
            fail_msg("%s is no sidecar", names[n]);
}

static void similar_names_do_not_belong_to_the_video(void **state)
{
    static const char *const names[] = {
        "Film2.srt",     "Film2.jpg", "Film-2.srt",     "Film-2024.jpg", "Film-noir.jpg",
        "Film-.jpg",     "Film.mp4",  "Film.srtx",      "Film.txt",      "Film",
        "Film.",         "F.srt",     "Film-1.jpg",     "Film-30.png",   "Film.beach.jpg",
        "Film.0001.png", "Film..jpg", "Film.mkv-1.jpg",
    };

    (void)state;
    for (size_t n = 0; n < sizeof(names) / sizeof(names[0]); n++)
        if (belongs(names[n]))
            fail_msg("%s is a sidecar", names[n]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_name_gives_the_kind),
        cmocka_unit_test(sidecar_names_of_media_servers_and_cameras_belong_to_the_video),
        cmocka_unit_test(similar_names_do_not_belong_to_the_video),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
