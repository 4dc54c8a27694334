/* release_name: see the header. */
#include "meta/retention/release_name.h"

#define YEAR_DIGITS 4

struct text {
    const unsigned char *bytes;
    size_t len;
};

/* <ctype.h> would depend on the locale. */
static int fold_case(int c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

static bool is_digit(int c)
{
    return c >= '0' && c <= '9';
}

static bool has_char(struct text t, size_t at, int lower_case)
{
    return at < t.len && fold_case(t.bytes[at]) == lower_case;
}

/* Return the end of a character and the digits after it, or 0 if they are not at this place. */
static size_t skip_number(struct text t, size_t at, int prefix)
{
    size_t end = at + 1;

    if (!has_char(t, at, prefix))
        return 0;
    while (end < t.len && is_digit(t.bytes[end]))
        end++;
    return end > at + 1 ? end : 0;
}

/* Return the length of the part that identifies the episode or movie, or 0. */
static size_t identifying_bytes(struct text t)
{
    size_t year_end = 0;

    for (size_t at = 0; at < t.len; at++) {
        const size_t season_end = skip_number(t, at, 's');
        const size_t episode_end = season_end > 0 ? skip_number(t, season_end, 'e') : 0;
        const size_t number_end = skip_number(t, at, '(');

        if (episode_end > 0)
            return episode_end;
        if (number_end == at + 1 + YEAR_DIGITS && has_char(t, number_end, ')'))
            year_end = number_end;
    }
    return year_end;
}

/* Return the next letter or digit in lower case, or 0 at the end. Bytes above ASCII count too. */
static int next_letter(struct text t, size_t *at)
{
    while (*at < t.len) {
        const int c = fold_case(t.bytes[(*at)++]);
        const bool is_letter = c >= 0x80 || (c >= 'a' && c <= 'z');

        if (is_letter || is_digit(c))
            return c;
    }
    return 0;
}

bool retention_is_same_release(const char *a, size_t a_len, const char *b, size_t b_len)
{
    struct text first = { (const unsigned char *)a, a_len };
    struct text second = { (const unsigned char *)b, b_len };
    size_t first_at = 0, second_at = 0;
    int letter;

    first.len = identifying_bytes(first);
    if (first.len == 0)
        return false;
    second.len = identifying_bytes(second);
    do {
        letter = next_letter(first, &first_at);
        if (letter != next_letter(second, &second_at))
            return false;
    } while (letter != 0);
    return true;
}
