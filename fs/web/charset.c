/* Guesses the encoding of a text, and converts it with iconv(3). */
#include "fs/web/charset.h"
#include "common/base/utf8.h"
#include <ctype.h>
#include <errno.h>
#include <iconv.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define SAMPLE_BYTES (64u << 10)
#define REPLACEMENT  "\xef\xbf\xbd"

enum script { LATIN, ALPHABET, IDEOGRAPHS };

/* Of two with the same score, the first wins. */
static const struct encoding {
    const char *name;
    enum script script;
    const char *languages, *frequent;
} encodings[] = {
    { "CP1252", LATIN,
      " en eng fr fra fre de deu ger es spa it ita pt por nl nld dut sv swe da dan no nor fi fin "
      "is isl ice ",
      "éèêàâçîôùìòüöäßñáíóúãåæøÉÀÄÖÜ¿¡’…“”" },
    { "CP1250", LATIN,
      " pl pol cs ces cze sk slk slo hu hun ro ron rum hr hrv sl slv sr srp bs bos ",
      "ěščřžýáíéůúłąęśćżźńóőűöüăşţâîđČŠŽŁŚ…“”" },
    { "CP1254", LATIN, " tr tur ", "ışğçöüâİŞÇÖÜ’…“”" },
    { "CP1257", LATIN, " lt lit lv lav et est ", "" },
    { "CP1251", ALPHABET, " ru rus uk ukr bg bul sr srp mk mkd mac be bel ", "оеаинтсрвлкмдпуяі" },
    { "KOI8-R", ALPHABET, " ru rus ", "оеаинтсрвлкмдпуя" },
    { "CP1253", ALPHABET, " el ell gre ", "αοιετνσςηυρπκμάέίό" },
    { "CP1255", ALPHABET, " he heb ", "יוהלארתמבשנםע" },
    { "CP1256", ALPHABET, " ar ara fa fas per ", "اليمونهرتبكأعد" },
    { "CP874", ALPHABET, " th tha ", "านรอกเ่้งมยัวี" },
    { "CP932", IDEOGRAPHS, " ja jpn ", "のいなたてしはにだっかでとんるすうれ、。" },
    { "GB18030", IDEOGRAPHS, " zh zho chi chs ", "的我你是了不们这一他么在有个好来人说吗，。" },
    { "BIG5", IDEOGRAPHS, " zh zho chi cht ", "的我你是了不們這一他麼在有個好來人說嗎，。" },
    { "CP949", IDEOGRAPHS, " ko kor ", "이다는가요어고지하에그아나을니해" },
};
#define ENCODINGS (sizeof(encodings) / sizeof(encodings[0]))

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
        r = vs_buf_append(out, block, sizeof(block) - space, bytes_max);
        if (r == 0 && is_invalid && len > 0) {
            r = vs_buf_append(out, REPLACEMENT, 3, bytes_max);
            from++;
            len--;
        }
    }
    iconv_close(c);
    return r;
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

/* In Latin scripts, most letters outside ASCII have an ASCII letter on at least one side. In the
 * double-byte encodings many second bytes are ASCII letters too, but few follow one another. */
static bool looks_latin(const uint8_t *text, size_t len)
{
    size_t high = 0, in_words = 0;

    for (size_t i = 0; i < len; i++) {
        if (text[i] < 0x80)
            continue;
        high++;
        in_words +=
            (i >= 2 && text[i - 1] < 0x80 && text[i - 2] < 0x80 && isalpha(text[i - 1])) ||
            (i + 2 < len && text[i + 1] < 0x80 && text[i + 2] < 0x80 && isalpha(text[i + 1]));
    }
    return 3 * in_words > high;
}

/* The share of frequent characters among those outside ASCII; negative without a converter. */
static double score(const struct encoding *e, const uint8_t *text, size_t len)
{
    struct vs_buf b = { 0 };
    size_t all = 1, frequent = 0;
    int r = convert(e->name, text, len, &b, (size_t)4 * SAMPLE_BYTES);
    uint32_t code;

    for (size_t at = 0, n; at<b.len; at += n> 0 ? n : 1) {
        n = vs_utf8_char(b.data + at, b.len - at, &code);
        all += n > 1;
        frequent += n > 1 && memmem(e->frequent, strlen(e->frequent), b.data + at, n) != NULL;
    }
    vs_buf_close(&b);
    /* Twenty characters cover far less of a text in ideographs than of one in an alphabet. */
    return r < 0 ? -1 : (double)frequent / (double)all * (e->script == IDEOGRAPHS ? 2.5 : 1);
}

static const char *guess_legacy(const uint8_t *text, size_t len, const char *language)
{
    const struct encoding *best = &encodings[0];
    bool is_known = false, is_latin = looks_latin(text, len);
    double best_score = -1;
    char word[8];

    snprintf(word, sizeof(word), " %.*s ", (int)strcspn(language, "-"), language);
    for (size_t i = 0; i < ENCODINGS; i++)
        is_known = is_known || strcasestr(encodings[i].languages, word) != NULL;
    for (const struct encoding *e = encodings; e < encodings + ENCODINGS; e++) {
        bool fits =
            is_known ? strcasestr(e->languages, word) != NULL : e->script == LATIN || !is_latin;
        double s = fits ? score(e, text, len) : -1;

        if (!is_known && !is_latin && e->script == LATIN)
            s /= 2;
        if (s > best_score) {
            best = e;
            best_score = s;
        }
    }
    return best->name;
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
        name = guess_legacy(text, len < SAMPLE_BYTES ? len : SAMPLE_BYTES, language);
    return convert(name, text, len, out, bytes_max);
}
