/* charset: a few lines of dialogue are enough to recognize their encoding. */
#include "common/text/charset.h"
#include <errno.h>
#include <iconv.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void assert_recognized(const char *encoding, const char *dialogue)
{
    char text[512], encoded[1024], *from = text, *to = encoded;
    size_t left =
        (size_t)snprintf(text, sizeof(text), "1\n00:00:01,000 --> 00:00:02,000\n%s", dialogue);
    size_t space = sizeof(encoded);
    iconv_t c = iconv_open(encoding, "UTF-8");
    struct vs_buf b = { 0 };

    assert_int_equal(iconv(c, &from, &left, &to, &space), 0);
    iconv_close(c);
    assert_int_equal(charset_to_utf8((uint8_t *)encoded, sizeof(encoded) - space, &b, 1024), 0);
    assert_int_equal(vs_buf_append(&b, "", 1, 1025), 0);
    assert_string_equal((const char *)b.data, text);
    vs_buf_close(&b);
}

static void the_text_decides(void **state)
{
    static const char *const cases[][2] = {
        { "UTF-8", "Grüße, 世界" },
        { "UTF-16", "Grüße, 世界" },
        { "CP1252", "Café" },
        { "CP1252", "Où est-il allé ? Ça, c’est sûr, à côté." },
        { "CP1252", "Schöne Grüße aus München." },
        { "CP1252", "¿Qué pasó mañana? ¡Sí!" },
        { "CP1250", "Nie wiem, co się stało. Może już pójdę." },
        { "CP1250", "Příliš pozdě, už nemůžeme čekat." },
        { "CP1250", "Először a tűz, és később ők." },
        { "ISO-8859-2", "Właśnie się śmieję, proszę usiąść. Zażółć gęślą jaźń." },
        { "CP1254", "Bugün işe gitmedim, çünkü yağmur yağıyor." },
        { "CP1251", "Привет, как твои дела? Я не знаю, что сказать." },
        { "KOI8-R", "Привет, как твои дела? Я не знаю, что сказать." },
        { "CP1253", "Δεν ξέρω τι να πω. Είναι πολύ αργά τώρα." },
        { "CP1255", "אני לא יודע מה לומר לך על הבית הזה" },
        { "CP1256", "لا أعرف ماذا أقول لك عن هذا البيت" },
        { "CP932", "何を言っているのか、わからない。もう帰るんだ。" },
        { "GB18030", "我不知道你在说什么。我们是好朋友，不是吗？" },
        { "BIG5", "我不知道你在說什麼。我們是好朋友，不是嗎？" },
        { "CP949", "나는 네가 무슨 말을 하는지 모르겠어요. 이제 가야 해." },
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        assert_recognized(cases[i][0], cases[i][1]);
}

static void damage_costs_only_its_own_bytes(void **state)
{
    enum { COPIES = 20000 };
    struct vs_buf text = { 0 }, b = { 0 };

    (void)state;
    assert_int_equal(vs_buf_append(&text, "\xef\xbb\xbf", 3, SIZE_MAX), 0);
    for (unsigned i = 0; i < COPIES; i++)
        assert_int_equal(vs_buf_append(&text, "\xc3\xa9\xff.", 4, SIZE_MAX), 0);
    assert_int_equal(vs_buf_append(&text, "\xc3", 1, SIZE_MAX), 0);
    assert_int_equal(charset_to_utf8(text.data, text.len, &b, SIZE_MAX), 0);
    assert_int_equal(b.len, 3 + 3 * COPIES);
    assert_memory_equal(b.data + b.len - 3, "\xc3\xa9.", 3);
    vs_buf_close(&text);
    vs_buf_close(&b);
}

static void the_output_is_bounded(void **state)
{
    struct vs_buf b = { 0 };

    (void)state;
    assert_int_equal(charset_to_utf8((const uint8_t *)"cafes", 5, &b, 4), -EMSGSIZE);
    assert_int_equal(charset_to_utf8((const uint8_t *)"", 0, &b, 4), 0);
    vs_buf_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_text_decides),
        cmocka_unit_test(damage_costs_only_its_own_bytes),
        cmocka_unit_test(the_output_is_bounded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
