/* Strict JSON grammar, by recursive descent; the depth limit bounds the stack.
 *
 * Happy path: each function consumes its part of the text and returns true.
 * Failure modes: false, and the whole text is refused; the first fault found is reported with its
 * position. */
#include "common/base/json_check.h"

#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/base/utf8.h"

#include <stdint.h>
#include <string.h>

struct check {
    const uint8_t *pos, *end;
    unsigned depth_left;
    const char *why; /* what is wrong at `bad`; NULL while no fault is found */
    const uint8_t *bad;
};

static bool check_value(struct check *c);

static size_t left(const struct check *c)
{
    return (size_t)(c->end - c->pos);
}

static bool set_fault(struct check *c, const uint8_t *at, const char *why)
{
    if (c->why == NULL) {
        c->why = at < c->end ? why : "unexpected end of input: a value or a bracket is missing";
        c->bad = at;
    }
    return false;
}

static void skip_blanks(struct check *c)
{
    while (left(c) > 0 && (*c->pos == ' ' || *c->pos == '\t' || *c->pos == '\n' || *c->pos == '\r'))
        c->pos++;
}

static bool take(struct check *c, char wanted)
{
    if (left(c) == 0 || *c->pos != (uint8_t)wanted)
        return false;
    c->pos++;
    return true;
}

static bool take_word(struct check *c, const char *word)
{
    size_t len = strlen(word);

    if (left(c) < len || memcmp(c->pos, word, len) != 0)
        return false;
    c->pos += len;
    return true;
}

/* Consume one or more digits. */
static bool take_digits(struct check *c)
{
    const uint8_t *first = c->pos;

    while (left(c) > 0 && *c->pos >= '0' && *c->pos <= '9')
        c->pos++;
    return c->pos > first;
}

static bool take_number(struct check *c)
{
    take(c, '-');
    if (!take(c, '0') && !take_digits(c))
        return false;
    if (take(c, '.') && !take_digits(c))
        return false;
    if (take(c, 'e') || take(c, 'E')) {
        if (!take(c, '+'))
            take(c, '-');
        return take_digits(c);
    }
    return true;
}

static bool check_number(struct check *c)
{
    const uint8_t *first = c->pos;

    if (!take_number(c))
        return set_fault(c, first,
                         c->pos == first
                             ? "a value is missing: a string, a number, true, false, null, [...] "
                               "or {...}"
                             : "this is not a number");
    return c->pos - first <= VS_JSON_NUMBER_BYTES_MAX ||
           set_fault(c, first, "a number has too many digits");
}

/* Consume four hex digits and return their value. */
static bool take_hex4(struct check *c, uint32_t *ret)
{
    uint8_t v[2];

    if (left(c) < 4 || vs_hex_bytes((const char *)c->pos, v, sizeof(v)) < 0)
        return false;
    *ret = (uint32_t)v[0] << 8 | v[1];
    c->pos += 4;
    return true;
}

/* Check the rest of an escape sequence, after its backslash. */
static bool check_escape(struct check *c)
{
    uint32_t high, low;
    uint8_t kind;

    if (left(c) == 0)
        return false;
    kind = *c->pos++;
    if (kind != 'u')
        return kind != '\0' && strchr("\"\\/bfnrt", kind) != NULL;
    if (!take_hex4(c, &high) || high == 0)
        return false;
    if (high < 0xd800 || high > 0xdfff)
        return true;
    return high < 0xdc00 && take_word(c, "\\u") && take_hex4(c, &low) && low >= 0xdc00 &&
           low <= 0xdfff;
}

static bool check_string(struct check *c)
{
    const uint8_t *first = c->pos;

    if (!take(c, '"'))
        return set_fault(c, first, "a name in double quotes is missing");
    while (!take(c, '"')) {
        const uint8_t *at = c->pos;
        uint32_t code;
        size_t n;

        if (left(c) == 0 || *at == '\n')
            return set_fault(c, first, "a string has no closing quote");
        if (take(c, '\\')) {
            if (!check_escape(c))
                return set_fault(c, at,
                                 "a backslash begins an unknown escape sequence; write it twice "
                                 "for a plain backslash");
            continue;
        }
        n = vs_utf8_char(c->pos, left(c), &code);
        if (n == 0 || code < 0x20)
            return set_fault(c, at, "a string contains invalid UTF-8 or a control character");
        c->pos += n;
    }
    return true;
}

/* Check one member of an object, or one element of an array. */
static bool check_member(struct check *c, bool object)
{
    if (object) {
        skip_blanks(c);
        if (!check_string(c))
            return false;
        skip_blanks(c);
        if (!take(c, ':'))
            return set_fault(c, c->pos, "a colon is missing after a name");
    }
    return check_value(c);
}

/* Check the members after '{' or '[', and the closing bracket. */
static bool check_members(struct check *c, bool object)
{
    char close = object ? '}' : ']';
    const uint8_t *comma;

    skip_blanks(c);
    if (take(c, close))
        return true;
    do {
        if (!check_member(c, object))
            return false;
        comma = c->pos;
        if (!take(c, ','))
            return take(c, close) || set_fault(c, comma,
                                               object ? "a comma or } is missing before this"
                                                      : "a comma or ] is missing before this");
        skip_blanks(c);
    } while (left(c) == 0 || *c->pos != (uint8_t)close);
    return set_fault(c, comma, "there is a comma after the last member; remove it");
}

/* Check a value and the blanks around it. */
static bool check_value(struct check *c)
{
    bool ok, object;

    skip_blanks(c);
    if (left(c) == 0)
        return set_fault(c, c->pos, "");
    switch (*c->pos) {
    case '{':
    case '[':
        if (c->depth_left == 0)
            return set_fault(c, c->pos, "nesting is too deep");
        c->depth_left--;
        object = take(c, '{');
        ok = (object || take(c, '[')) && check_members(c, object);
        c->depth_left++;
        break;
    case '"':
        ok = check_string(c);
        break;
    default:
        ok = take_word(c, "true") || take_word(c, "false") || take_word(c, "null") ||
             check_number(c);
        break;
    }
    skip_blanks(c);
    return ok;
}

int vs_json_check(const char *text, size_t len, unsigned depth_max, struct vs_json_fault *ret_fault)
{
    /* A body without bytes may have no memory. */
    const uint8_t *begin = len > 0 ? (const uint8_t *)text : (const uint8_t *)"";
    struct check c = { .pos = begin, .end = begin + len, .depth_left = depth_max };

    if (check_value(&c) &&
        (left(&c) == 0 || set_fault(&c, c.pos, "there is more text after the end of the value")))
        return 0;
    if (ret_fault != NULL)
        *ret_fault = (struct vs_json_fault){ (size_t)(c.bad - begin), c.why };
    return -VS_ECORRUPT;
}
