/* Range headers. Happy path: "bytes=", two numbers, one of which may be missing. Several ranges in
 * one answer are not supported: RFC 9110, 14.2 lets a server send the whole body instead. Failure
 * modes: a malformed range is -ERANGE, because its client must not get other bytes than it wants.
 */
#include "common/http/range.h"

#include "common/base/decimal.h"
#include "common/base/err.h"

#include <string.h>
#include <strings.h>

/* Read digits at *pos; a number over 64 bits becomes UINT64_MAX. False when there are none. */
static bool number(const char **pos, uint64_t *ret)
{
    int r = vs_decimal(pos, UINT64_MAX, ret);

    if (r == -ERANGE)
        *ret = UINT64_MAX;
    return r != -EINVAL;
}

/* Read one FIRST-LAST, FIRST- or -COUNT at *pos. 1: the bytes that it means; 0: the body has none
 * of them; -ERANGE: malformed. */
static int one_range(const char **pos, uint64_t total, uint64_t *ret_first, uint64_t *ret_bytes)
{
    uint64_t first, last = UINT64_MAX;

    if (**pos == '-') { /* "-COUNT" means the last COUNT bytes */
        (*pos)++;
        if (!number(pos, &last))
            return -ERANGE;
        if (last == 0)
            return 0;
        *ret_bytes = last < total ? last : total;
        *ret_first = total - *ret_bytes;
        return 1;
    }
    if (!number(pos, &first) || **pos != '-')
        return -ERANGE;
    (*pos)++;
    if (**pos >= '0' && **pos <= '9' && (!number(pos, &last) || last < first))
        return -ERANGE;
    if (first >= total)
        return 0;
    *ret_first = first;
    *ret_bytes = (last < total ? last : total - 1) - first + 1;
    return 1;
}

int http_range_parse(const char *text, uint64_t total, uint64_t *ret_first, uint64_t *ret_bytes)
{
    const char *pos = text;
    uint64_t first = 0, bytes = 0;
    unsigned found = 0;

    if (strncasecmp(pos, "bytes=", 6) != 0)
        return strchr(text, '=') != NULL && text[0] != '=' ? 0 : -ERANGE;
    pos += 6;
    for (;;) {
        int r = one_range(&pos, total, &first, &bytes);

        if (r < 0)
            return r;
        found += (unsigned)r;
        pos += strspn(pos, " \t");
        if (*pos == '\0')
            break;
        if (*pos != ',')
            return -ERANGE;
        pos += strspn(pos, ", \t"); /* RFC 9110, 5.6.1: empty elements of a list are ignored */
        if (*pos == '\0')
            break;
    }
    if (found == 0)
        return -ERANGE;
    if (found > 1 || bytes == 0)
        return 0;
    *ret_first = first;
    *ret_bytes = bytes;
    return 1;
}
