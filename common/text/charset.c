/* Detects the encoding of a text with uchardet, and converts it with iconv(3). */
#include "common/text/charset.h"
#include "common/base/utf8.h"
#include <errno.h>
#include <iconv.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <uchardet/uchardet.h>

#define SAMPLE_BYTES (64u << 10)
#define FALLBACK     "WINDOWS-1252"
#define REPLACEMENT  "\xef\xbf\xbd"

/* The encodings that a language is written in, by uchardet's names; the most common one first. */
static const struct {
    const char *languages, *encodings[6];
} usual[] = {
    { " en eng fr fra fre de deu ger es spa it ita pt por nl nld dut sv swe da dan no nor fi fin "
      "is isl ice ",
      { "WINDOWS-1252", "ISO-8859-15" } },
    { " pl pol cs ces cze sk slk slo hu hun ro ron rum hr hrv sl slv bs bos ",
      { "WINDOWS-1250", "ISO-8859-2", "ISO-8859-16", "IBM852" } },
    { " tr tur ", { "WINDOWS-1254" } },
    { " lt lit lv lav et est ", { "WINDOWS-1257", "ISO-8859-13", "ISO-8859-4" } },
    { " ru rus uk ukr bg bul mk mkd mac be bel ",
      { "WINDOWS-1251", "KOI8-R", "ISO-8859-5", "IBM866" } },
    { " el ell gre ", { "WINDOWS-1253", "ISO-8859-7" } },
    { " he heb ", { "WINDOWS-1255" } },
    { " ar ara fa fas per ", { "WINDOWS-1256", "ISO-8859-6" } },
};

/* Windows' supersets of what uchardet reports. */
static const char *const supersets[][2] = {
    { "ISO-8859-1", "WINDOWS-1252" },
    { "ISO-8859-9", "WINDOWS-1254" },
    { "TIS-620", "CP874" },
    { "SHIFT_JIS", "CP932" },
    { "EUC-KR", "CP949" },
};

void charset_load_converters(void)
{
    /* What uchardet 0.0.8 reports, and what the tables above put in its place. */
    static const char *const names[] = { "BIG5",
                                         "CP737",
                                         "CP874",
                                         "CP932",
                                         "CP949",
                                         "EUC-JP",
                                         "EUC-TW",
                                         "GB18030",
                                         "IBM852",
                                         "IBM855",
                                         "IBM862",
                                         "IBM865",
                                         "IBM866",
                                         "ISO-2022-CN",
                                         "ISO-2022-JP",
                                         "ISO-2022-KR",
                                         "JOHAB",
                                         "KOI8-R",
                                         "MAC-CENTRALEUROPE",
                                         "MAC-CYRILLIC",
                                         "UHC",
                                         "UTF-16",
                                         "UTF-16BE",
                                         "UTF-16LE",
                                         "UTF-32",
                                         "VISCII",
                                         "ISO-8859-2",
                                         "ISO-8859-3",
                                         "ISO-8859-4",
                                         "ISO-8859-5",
                                         "ISO-8859-6",
                                         "ISO-8859-7",
                                         "ISO-8859-8",
                                         "ISO-8859-10",
                                         "ISO-8859-11",
                                         "ISO-8859-13",
                                         "ISO-8859-15",
                                         "ISO-8859-16",
                                         "WINDOWS-1250",
                                         "WINDOWS-1251",
                                         "WINDOWS-1252",
                                         "WINDOWS-1253",
                                         "WINDOWS-1254",
                                         "WINDOWS-1255",
                                         "WINDOWS-1256",
                                         "WINDOWS-1257",
                                         "WINDOWS-1258" };
    /* A module stays loaded while a converter uses it. */
    static volatile iconv_t converters[sizeof(names) / sizeof(names[0])];

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (converters[i] == NULL)
            converters[i] = iconv_open("UTF-8", names[i]);
}

/* iconv(3) would pass sequences beyond U+10FFFF, which are not UTF-8. */
static int repair_utf8(const uint8_t *text, size_t len, struct vs_buf *out, size_t bytes_max)
{
    size_t copied = 0, at = 0;
    uint32_t code;
    int r = 0;

    while (r == 0 && at < len) {
        size_t n = vs_utf8_char(text + at, len - at, &code);

        at += n;
        if (n > 0 && at < len)
            continue;
        r = vs_buf_append(out, text + copied, at - copied, bytes_max);
        if (r == 0 && n == 0)
            r = vs_buf_append(out, REPLACEMENT, 3, bytes_max);
        copied = ++at;
    }
    return r;
}

static int convert(const char *name, const uint8_t *text, size_t len, struct vs_buf *out,
                   size_t bytes_max)
{
    iconv_t c = iconv_open("UTF-8", name);
    char *from = (char *)text, block[4096];
    int r = 0;

    if ((intptr_t)c == -1)
        return -errno;
    for (bool is_flushed = false; r == 0 && !is_flushed;) {
        char *to = block;
        size_t space = sizeof(block);
        bool is_invalid;

        is_flushed = len == 0; /* Some converters hold a character back. */
        is_invalid =
            iconv(c, is_flushed ? NULL : &from, &len, &to, &space) == (size_t)-1 && errno != E2BIG;
        r = repair_utf8((const uint8_t *)block, sizeof(block) - space, out, bytes_max);
        if (r == 0 && is_invalid && len > 0) {
            r = vs_buf_append(out, REPLACEMENT, 3, bytes_max);
            from++;
            len--;
        }
    }
    iconv_close(c);
    return r;
}

/* A few damaged bytes do not make a UTF-8 text a legacy one. */
static bool is_utf8(const uint8_t *text, size_t len)
{
    size_t valid = 0, invalid = 0;
    uint32_t code;

    for (size_t at = 0, n; at<len; at += n> 0 ? n : 1) {
        n = vs_utf8_char(text + at, len - at, &code);
        valid += n > 1;
        invalid += n == 0;
    }
    return invalid <= valid / 8;
}

/* A short text can mislead the detector, so a known language has the last word. */
static const char *plausible(const char *detected, const char *language)
{
    char word[8];

    for (size_t i = 0; i < sizeof(supersets) / sizeof(supersets[0]); i++)
        if (strcmp(detected, supersets[i][0]) == 0)
            detected = supersets[i][1];
    snprintf(word, sizeof(word), " %.*s ", (int)strcspn(language, "-"), language);
    for (size_t i = 0; i < sizeof(usual) / sizeof(usual[0]); i++) {
        if (strcasestr(usual[i].languages, word) == NULL)
            continue;
        for (const char *const *name = usual[i].encodings; *name != NULL; name++)
            if (strcmp(*name, detected) == 0)
                return detected;
        return usual[i].encodings[0];
    }
    return detected[0] != '\0' ? detected : FALLBACK;
}

static int convert_legacy(const uint8_t *text, size_t len, const char *language, struct vs_buf *out,
                          size_t bytes_max)
{
    uchardet_t detector = uchardet_new();
    int r = -ENOMEM;

    if (uchardet_handle_data(detector, (const char *)text,
                             len < SAMPLE_BYTES ? len : SAMPLE_BYTES) == 0) {
        uchardet_data_end(detector);
        r = convert(plausible(uchardet_get_charset(detector), language), text, len, out, bytes_max);
    }
    uchardet_delete(detector);
    return r == -EINVAL ? convert(FALLBACK, text, len, out, bytes_max) : r;
}

int charset_to_utf8(const uint8_t *text, size_t len, const char *language, struct vs_buf *out,
                    size_t bytes_max)
{
    const char *name;

    if (len >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0))
        name = "UTF-16";
    else if (len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0)
        return repair_utf8(text + 3, len - 3, out, bytes_max);
    else if (len >= 4 && (text[0] == 0) != (text[1] == 0)) /* The first character is ASCII. */
        name = text[0] == 0 ? "UTF-16BE" : "UTF-16LE";
    else if (is_utf8(text, len))
        return repair_utf8(text, len, out, bytes_max);
    else
        return convert_legacy(text, len, language, out, bytes_max);
    return convert(name, text, len, out, bytes_max);
}
