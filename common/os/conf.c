/* conf: see the header. The first invalid word ends the parsing, with a message that says what was
 * given and what is allowed. */
#include "common/os/conf.h"

#include "common/base/assert.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "common/base/id.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SIZE_MAX_BYTES   (UINT64_C(1) << 63)
#define TYPO_WORD_MAX    32
#define refuse(why, ...) vs_explain(-EINVAL, why, __VA_ARGS__)

int vs_conf_size(const char *text, uint64_t *ret)
{
    static const char units[] = "KMGT";
    const char *pos = text, *unit;
    unsigned shift = 0;
    uint64_t v;
    int r = vs_decimal(&pos, SIZE_MAX_BYTES, &v);

    if (r < 0)
        return r;
    if (*pos != '\0') {
        unit = strchr(units, *pos);
        if (unit == NULL || pos[1] != '\0')
            return -EINVAL;
        shift = 10 * (unsigned)(unit - units + 1);
    }
    if (v > SIZE_MAX_BYTES >> shift)
        return -ERANGE;
    *ret = v << shift;
    return 0;
}

int vs_conf_number(const char *text, uint64_t min, uint64_t max, uint64_t *ret)
{
    const char *pos = text;
    uint64_t v;
    int r = vs_decimal(&pos, max, &v);

    if (r < 0)
        return r;
    if (*pos != '\0')
        return -EINVAL;
    if (v < min)
        return -ERANGE;
    *ret = v;
    return 0;
}

int vs_conf_seconds(const char *text, int64_t max_s, int64_t *ret)
{
    const char *pos = text;
    int64_t unit_s;
    uint64_t v;
    int r = vs_decimal(&pos, (uint64_t)max_s, &v);

    if (r < 0)
        return r;
    switch (pos[0]) {
    case 's':
        unit_s = 1;
        break;
    case 'm':
        unit_s = 60;
        break;
    case 'h':
        unit_s = 3600;
        break;
    case 'd':
        unit_s = 86400;
        break;
    default:
        return -EINVAL;
    }
    if (pos[1] != '\0')
        return -EINVAL;
    if (v == 0 || (int64_t)v > max_s / unit_s)
        return -ERANGE;
    *ret = (int64_t)v * unit_s;
    return 0;
}

/* ---- values of options ---- */

/* Write a size in the form that users type, such as "64M". */
static void size_text(uint64_t v, char ret[24])
{
    static const char units[] = "KMGT";
    unsigned unit = 0;

    while (unit < 4 && v != 0 && v % 1024 == 0) {
        v /= 1024;
        unit++;
    }
    snprintf(ret, 24, "%" PRIu64 "%.1s", v, unit > 0 ? units + unit - 1 : "");
}

static int store_number(const struct conf_value *v, uint64_t n)
{
    if (v->option->bytes == sizeof(uint8_t))
        *(uint8_t *)v->field = (uint8_t)n;
    else if (v->option->bytes == sizeof(uint32_t))
        *(uint32_t *)v->field = (uint32_t)n;
    else if (v->option->bytes == sizeof(uint16_t))
        *(uint16_t *)v->field = (uint16_t)n;
    else
        *(uint64_t *)v->field = n;
    return 0;
}

int conf_switch(const struct conf_value *v)
{
    *(bool *)v->field = true;
    return 0;
}

int conf_text(const struct conf_value *v)
{
    *(const char **)v->field = v->text;
    return 0;
}

int conf_uuid(const struct conf_value *v)
{
    struct vs_id id;

    if (vs_id_from_text(v->text, &id) < 0 || vs_id_is_zero(&id))
        return refuse(v->why, "%s must be 32 hex digits, not '%.60s'", v->option->syntax, v->text);
    return conf_text(v);
}

int conf_number(const struct conf_value *v)
{
    const struct conf_option *o = v->option;
    uint64_t n;

    if (vs_conf_number(v->text, o->min, o->max, &n) == 0)
        return store_number(v, n);
    return refuse(v->why, "%s must be %" PRIu64 " to %" PRIu64 ", not '%.60s'", o->syntax, o->min,
                  o->max, v->text);
}

int conf_size(const struct conf_value *v)
{
    const struct conf_option *o = v->option;
    char min[24], max[24];
    uint64_t n;

    if (vs_conf_size(v->text, &n) == 0 && n >= o->min && n <= o->max)
        return store_number(v, n);
    size_text(o->min, min);
    size_text(o->max, max);
    return refuse(v->why, "%s must be %s to %s, not '%.60s'", o->syntax, min, max, v->text);
}

/* Return the syntax from the option's name on. That of a short option includes its dash. */
static const char *option_name(const struct conf_option *o)
{
    if (strncmp(o->syntax, "-o ", 3) == 0 && o->syntax[3] >= 'a')
        return o->syntax + 3;
    return o->syntax[1] == '-' ? o->syntax + 2 : o->syntax;
}

/* Return the blank or '=' before the name of the value, or "" for a switch. */
static const char *option_value(const struct conf_option *o)
{
    return option_name(o) + strcspn(option_name(o), " =");
}

void vs_conf_word(const struct conf_option *o, char *ret, size_t bytes)
{
    const char *name = option_name(o);

    snprintf(ret, bytes, "%s%.*s", name[0] == '-' ? "" : "--", (int)(option_value(o) - name), name);
}

int conf_choice(const struct conf_value *v)
{
    const char *word = option_value(v->option);

    for (unsigned i = 0; *word++ != '\0'; i++, word += strcspn(word, "|"))
        if (strlen(v->text) == strcspn(word, "|") && strncmp(word, v->text, strlen(v->text)) == 0)
            return store_number(v, i);
    return refuse(v->why, "invalid value '%.60s'; use %s", v->text, v->option->syntax);
}

/* ---- command lines ---- */

/* The optimal string alignment distance: an insertion, a deletion, a substitution and a swap of
 * neighbours count 1 each. */
unsigned vs_conf_typos(const char *typed, const char *known)
{
    size_t n = strcspn(typed, " ="), m = strcspn(known, " =");
    unsigned d[TYPO_WORD_MAX + 1][TYPO_WORD_MAX + 1];

    if (n > TYPO_WORD_MAX || m > TYPO_WORD_MAX)
        return CONF_TYPOS_FAR;
    for (size_t i = 0; i <= n; i++)
        for (size_t j = 0; j <= m; j++) {
            d[i][j] = i * j == 0 ? i + j : d[i - 1][j - 1] + (typed[i - 1] != known[j - 1]);
            if (i > 0 && d[i - 1][j] < d[i][j])
                d[i][j] = d[i - 1][j] + 1;
            if (j > 0 && d[i][j - 1] < d[i][j])
                d[i][j] = d[i][j - 1] + 1;
            if (i > 1 && j > 1 && typed[i - 1] == known[j - 2] && typed[i - 2] == known[j - 1] &&
                d[i - 2][j - 2] < d[i][j])
                d[i][j] = d[i - 2][j - 2] + 1;
        }
    return d[n][m] <= n / 3 && d[n][m] < CONF_TYPOS_FAR ? d[n][m] : CONF_TYPOS_FAR;
}

bool vs_conf_is(const struct conf_option *o, const char *word)
{
    return vs_conf_typos(word + (strncmp(word, "--", 2) == 0 ? 2 : 0), option_name(o)) == 0;
}

/* Find the option that `word` names. If there is none, `why` suggests the closest. */
static const struct conf_option *find_option(const struct conf_command *c, const char *word,
                                             char *why)
{
    const struct conf_option *closest = NULL;
    unsigned least = CONF_TYPOS_FAR;

    for (const struct conf_option *o = c->options; o->syntax != NULL; o++) {
        unsigned typos = vs_conf_typos(word + strspn(word, "-"), option_name(o));

        if (vs_conf_is(o, word) && word[strcspn(word, " =")] != ' ')
            return o;
        closest = typos < least ? o : closest;
        least = typos < least ? typos : least;
    }
    if (closest != NULL)
        refuse(why, "unknown option '%.100s'; did you mean '%s'?", word, closest->syntax);
    else
        refuse(why, "unknown option '%.100s'; see %s --help", word, c->name);
    return NULL;
}

static int set_option(const struct conf_option *o, void *values, const char *text, char *why)
{
    if ((text == NULL) != (*option_value(o) == '\0'))
        return refuse(why, text == NULL ? "missing value: %s" : "%s takes no value", o->syntax);
    return o->set(&(struct conf_value){ o, text, values, (char *)values + o->offset, why });
}

int vs_conf_parse_item(const struct conf_command *c, void *values, const char *item,
                       char why[VS_WHY_BYTES])
{
    const struct conf_option *o = find_option(c, item, why);
    const char *equals = strchr(item, '=');

    return o != NULL ? set_option(o, values, equals != NULL ? equals + 1 : NULL, why) : -ENOENT;
}

/* Take the option argv[*i] and its values. */
static int take_option(const struct conf_option *o, void *values, int argc, char **argv, int *i,
                       char *why)
{
    const char *equals = strchr(argv[*i], '='), *text = equals != NULL ? equals + 1 : NULL;
    bool is_list = strstr(o->syntax, "...") != NULL;
    int r;

    if (text == NULL && *option_value(o) != '\0' && *i + 1 < argc &&
        !(is_list && strncmp(argv[*i + 1], "--", 2) == 0))
        text = argv[++*i];
    r = set_option(o, values, text, why);
    while (r == 0 && is_list && *i + 1 < argc && strncmp(argv[*i + 1], "--", 2) != 0)
        r = set_option(o, values, argv[++*i], why);
    return r;
}

/* A lone dash stands for standard input. */
static bool is_operand_with_dash(const struct conf_command *c, const char *word)
{
    if (c->operand == NULL || word[1] == '-')
        return false;
    return word[1] == '\0' || c->passes_short_options;
}

int vs_conf_parse(const struct conf_command *c, void *values, int argc, char **argv,
                  char why[VS_WHY_BYTES])
{
    bool seen[CONF_OPTIONS_MAX] = { false }, takes_options = true;
    const struct conf_option *o;
    int r = 0;

    for (o = c->options; r == 0 && o->syntax != NULL; o++) {
        VS_ASSERT(o - c->options < CONF_OPTIONS_MAX);
        r = o->preset != NULL ? set_option(o, values, o->preset, why) : 0;
    }
    for (int i = 0; r == 0 && i < argc; i++) {
        bool has_dash = takes_options && argv[i][0] == '-';

        o = has_dash ? find_option(c, argv[i], why) : NULL;
        if (o != NULL && c->is_strict && seen[o - c->options]) {
            r = refuse(why, "%s is given twice", o->syntax);
        } else if (o != NULL) {
            seen[o - c->options] = true;
            r = take_option(o, values, argc, argv, &i, why);
        } else if (has_dash && strcmp(argv[i], "--") == 0) {
            takes_options = false;
        } else if (has_dash && !is_operand_with_dash(c, argv[i])) {
            r = -EINVAL;
        } else if (c->operand == NULL) {
            r = refuse(why, "unexpected argument '%.100s'; see %s --help", argv[i], c->name);
        } else {
            r = c->operand(&(struct conf_value){ .text = argv[i], .values = values, .why = why });
        }
    }
    for (o = c->options; r == 0 && o->syntax != NULL; o++)
        if (o->required && !seen[o - c->options])
            r = refuse(why, "%s is required; see %s --help", o->syntax, c->name);
    if (r == 0)
        why[0] = '\0';
    return r;
}
