/* charset: gives uchardet's answer to iconv(3). */
#include "common/text/charset.h"
#include <errno.h>
#include <iconv.h>
#include <string.h>
#include <uchardet/uchardet.h>

#define BLOCK_BYTES 4096
#define TO_UTF8     "UTF-8//IGNORE"

void charset_load_converters(void)
{
    /* What uchardet 0.0.8 reports. */
    char names[] =
        "BIG5 CP737 EUC-JP EUC-KR EUC-TW GB18030 IBM852 IBM855 IBM862 IBM865 IBM866 ISO-2022-CN "
        "ISO-2022-JP ISO-2022-KR ISO-8859-1 ISO-8859-2 ISO-8859-3 ISO-8859-4 ISO-8859-5 ISO-8859-6 "
        "ISO-8859-7 ISO-8859-8 ISO-8859-9 ISO-8859-10 ISO-8859-11 ISO-8859-13 ISO-8859-15 "
        "ISO-8859-16 JOHAB KOI8-R MAC-CENTRALEUROPE MAC-CYRILLIC SHIFT_JIS TIS-620 UHC UTF-16 "
        "UTF-32 "
        "VISCII WINDOWS-1250 WINDOWS-1251 WINDOWS-1252 WINDOWS-1253 WINDOWS-1255 WINDOWS-1256 "
        "WINDOWS-1257 WINDOWS-1258";
    /* A module stays loaded while a converter uses it. */
    static volatile iconv_t converters[sizeof(names) / sizeof("UHC")];
    char *rest = names;

    for (size_t i = 0; rest != NULL; i++) {
        const char *name = strsep(&rest, " ");

        if (converters[i] == NULL)
            converters[i] = iconv_open(TO_UTF8, name);
    }
}

static int convert(const char *name, const uint8_t *text, size_t len, struct vs_buf *out,
                   size_t bytes_max)
{
    iconv_t c = iconv_open(TO_UTF8, name);
    char *from = (char *)text, block[BLOCK_BYTES];
    int r = 0;

    if ((intptr_t)c == -1)
        return -errno;
    for (bool is_flushed = false; r == 0 && !is_flushed;) {
        const size_t len_before = len;
        size_t space = sizeof(block);
        char *to = block;

        is_flushed = len == 0; /* Some converters hold a character back. */
        (void)iconv(c, is_flushed ? NULL : &from, &len, &to, &space); /* Progress decides. */
        if (len == len_before) /* The text ends inside a character. */
            len = 0;
        r = vs_buf_append(out, block, sizeof(block) - space, bytes_max);
    }
    iconv_close(c);
    return r;
}

int charset_to_utf8(const uint8_t *text, size_t len, struct vs_buf *out, size_t bytes_max)
{
    uchardet_t detector;
    int r = -ENOMEM;

    if (len == 0)
        return 0;
    detector = uchardet_new();
    if (uchardet_handle_data(detector, (const char *)text, len) == 0) {
        const char *name;

        uchardet_data_end(detector);
        name = uchardet_get_charset(detector);
        r = name[0] != '\0' ? convert(name, text, len, out, bytes_max) : -EINVAL;
    }
    uchardet_delete(detector);
    return r;
}
