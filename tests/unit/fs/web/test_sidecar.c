/* sidecar: which subtitle files belong to a video, and in which language they are. */
#include "fs/web/sidecar.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void only_known_tags_match_strictly(void **state)
{
    static const struct {
        const char *path;
        bool matches, strictly;
        const char *language;
    } cases[] = {
        { "a.b/Video.srt", true, true, "" },
        { "a.b/Video.en.ASS", true, true, "en" },
        { "a.b/Video.pt-BR.forced.vtt", true, true, "pt-BR" },
        { "a.b/Video.sdh.ssa", true, true, "" },
        { "a.b/Video.default.en.foreign.ass", true, true, "en" },
        { "a.b/Video.en.hi.srt", true, true, "en" },
        { "a.b/Video.hi.srt", true, true, "hi" },
        { "a.b/Video.en.idx", false, false, "en" },
        { "a.c/Video.srt", false, false, "" },
        { "a.b/Video.Extended.srt", true, false, "" },
        { "a.b/Video.2.de.srt", true, false, "de" },
        { "a.b/Video.of.me.srt", true, false, "me" },
        { "a.b/Video..srt", true, false, "" },
        { "a.b/Video.en/x.srt", false, false, "" },
        { "a.b/Video 2.srt", false, false, "" },
        { "a.b/Video.en.txt", false, false, "en" },
        { "a.b/Vid", false, false, "" },
    };
    char language[SIDECAR_LANGUAGE_BYTES];

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(sidecar_matches("a.b/Video.mkv", cases[i].path), cases[i].matches);
        assert_int_equal(sidecar_matches_strictly("a.b/Video.mkv", cases[i].path),
                         cases[i].strictly);
        sidecar_language(cases[i].path, language);
        assert_string_equal(language, cases[i].language);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(only_known_tags_match_strictly) };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
