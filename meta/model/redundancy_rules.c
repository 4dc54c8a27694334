/* redundancy_rules: reads, checks and writes the settings of adaptive redundancy. */
#include "meta/model/redundancy_rules.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/os/conf.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TEXT_BYTES_MAX 1024
#define HEAT_MAX       1000000000
#define DAYS_MAX       3650

const char *const redundancy_rules_names[REDUNDANCY_RULES] = {
    "hot_above",     "cold_at",       "cold_days",        "hot", "cold", "day_bytes",
    "single_parity", "drain_failing", "redundant_storage"
};

/* The field of a setting: one of the pointers is not NULL. */
struct field {
    uint32_t *number;
    uint64_t max; /* of the number */
    struct vs_form *form;
    uint64_t *size;
    bool *flag;
};

static bool field_of(struct redundancy_rules *r, const char *name, struct field *ret)
{
    const struct field fields[REDUNDANCY_RULES] = {
        { .number = &r->hot_above, .max = HEAT_MAX },
        { .number = &r->cold_at, .max = HEAT_MAX },
        { .number = &r->cold_days, .max = DAYS_MAX },
        { .form = &r->hot },
        { .form = &r->cold },
        { .size = &r->day_bytes },
        { .flag = &r->single_parity },
        { .flag = &r->drain_failing },
        { .flag = &r->redundant_storage },
    };

    for (unsigned i = 0; i < REDUNDANCY_RULES; i++) {
        if (strcmp(name, redundancy_rules_names[i]) != 0)
            continue;
        *ret = fields[i];
        return true;
    }
    return false;
}

void redundancy_rules_get(const struct redundancy_rules *r, const char *name,
                          char value[REDUNDANCY_VALUE_BYTES])
{
    struct redundancy_rules copy = *r;
    struct field f;

    VS_ASSERT(field_of(&copy, name, &f));
    if (f.form != NULL && f.form->red.kind == VS_RED_NONE)
        snprintf(value, REDUNDANCY_VALUE_BYTES, "auto");
    else if (f.form != NULL)
        vs_form_to_text(f.form, value);
    else if (f.flag != NULL)
        snprintf(value, REDUNDANCY_VALUE_BYTES, "%s", *f.flag ? "yes" : "no");
    else
        snprintf(value, REDUNDANCY_VALUE_BYTES, "%" PRIu64,
                 f.size != NULL ? *f.size : (uint64_t)*f.number);
}

int redundancy_rules_set(struct redundancy_rules *r, const char *name, const char *value,
                         char why[VS_WHY_BYTES])
{
    struct field f;
    uint64_t n;

    if (!field_of(r, name, &f)) {
        vs_why_printf(why,
                      "%.40s is not a setting; use hot_above, cold_at, cold_days, hot, cold, "
                      "day_bytes, single_parity, drain_failing or redundant_storage",
                      name);
        return -EINVAL;
    }
    if (f.form != NULL && redundancy_set_parse(value, strlen(value), f.form) < 0) {
        vs_why_printf(
            why,
            "%s=%.40s: invalid redundancy scheme; use replicate:3 (full copies, up to 5) or "
            "rs:3+2 (data + parity, up to 12+4), optionally followed by @disk or @bucket; "
            "cold also accepts auto",
            name, value);
        return -EINVAL;
    }
    if (f.size != NULL && vs_conf_size(value, f.size) < 0) {
        vs_why_printf(
            why,
            "%s=%.40s: invalid size; give a number of bytes, optionally with K, M, G or T, "
            "such as 500G",
            name, value);
        return -EINVAL;
    }
    if (f.flag != NULL && strcmp(value, "yes") != 0 && strcmp(value, "no") != 0) {
        vs_why_printf(why, "%s=%.40s: must be yes or no", name, value);
        return -EINVAL;
    }
    if (f.flag != NULL)
        *f.flag = strcmp(value, "yes") == 0;
    if (f.number == NULL)
        return 0;
    if (vs_conf_number(value, 0, f.max, &n) < 0) {
        vs_why_printf(why, "%s=%.40s: must be a number from 0 to %" PRIu64, name, value, f.max);
        return -EINVAL;
    }
    *f.number = (uint32_t)n;
    return 0;
}

static int check_form(const struct redundancy_rules *rules, const char *name,
                      const struct vs_form *form, const struct redundancy_domains *domains,
                      char why[VS_WHY_BYTES])
{
    bool is_bucket = form->place == VS_PLACE_BUCKET;
    const char *add = is_bucket ? "s3://BUCKET --endpoint URL" : "DIR";
    int r = redundancy_allows(rules, form, domains);
    char text[VS_FORM_BYTES];

    if (r == 0)
        return 0;
    vs_form_to_text(form, text);
    if (r == -ENOSPC && domains->of[form->place] == 0)
        vs_why_printf(why, "%s=%s: there is no %s; vstackfs node add %s adds one", name, text,
                      vs_place_name((enum vs_place)form->place), add);
    else if (r == -ENOSPC)
        vs_why_printf(
            why,
            "%s=%s: needs %d %s that fail independently, and there are %u; vstackfs node add "
            "%s adds one",
            name, text, form->red.k + form->red.m, is_bucket ? "buckets" : "disks or machines",
            domains->of[form->place], add);
    else if (redundancy_is_single_parity(&form->red))
        vs_why_printf(
            why,
            "%s=%s: survives the loss of only one disk, and the default scheme that of %u; "
            "to accept this, set single_parity=yes with it",
            name, text, redundancy_usual(domains).m);
    else
        vs_why_printf(why,
                      "%s=%s: would survive the loss of %u disks, and files survive that of %u now",
                      name, text, form->red.m, redundancy_usual(domains).m);
    return -EINVAL;
}

int redundancy_rules_check(const struct redundancy_rules *r, const struct redundancy_rules *old,
                           const struct redundancy_domains *domains, char why[VS_WHY_BYTES])
{
    const bool is_revoked = old->single_parity && !r->single_parity;
    int e = 0;

    if (r->cold_at > r->hot_above) {
        vs_why_printf(why,
                      "cold_at is %" PRIu32 " and hot_above %" PRIu32
                      "; cold_at must not be higher, or a "
                      "video would be both hot and cold",
                      r->cold_at, r->hot_above);
        return -EINVAL;
    }
    if (r->hot.red.kind == VS_RED_NONE) {
        vs_why_printf(
            why, "hot=auto: hot videos need a redundancy scheme, such as replicate:3; to treat "
                 "them like all others, give hot the scheme of cold");
        return -EINVAL;
    }
    if (!vs_form_same(&r->hot, &old->hot) ||
        (is_revoked && redundancy_is_single_parity(&r->hot.red)))
        e = check_form(r, "hot", &r->hot, domains, why);
    if (e == 0 && (!vs_form_same(&r->cold, &old->cold) ||
                   (is_revoked && redundancy_is_single_parity(&r->cold.red))))
        e = check_form(r, "cold", &r->cold, domains, why);
    return e;
}

bool redundancy_rules_same(const struct redundancy_rules *a, const struct redundancy_rules *b)
{
    return a->hot_above == b->hot_above && a->cold_at == b->cold_at &&
           a->cold_days == b->cold_days && a->day_bytes == b->day_bytes &&
           a->single_parity == b->single_parity && a->drain_failing == b->drain_failing &&
           a->redundant_storage == b->redundant_storage && vs_form_same(&a->hot, &b->hot) &&
           vs_form_same(&a->cold, &b->cold);
}

int redundancy_rules_print(const struct redundancy_rules *r, struct vs_buf *ret)
{
    int e = 0;

    for (unsigned i = 0; e == 0 && i < REDUNDANCY_RULES; i++) {
        char value[REDUNDANCY_VALUE_BYTES], usual[REDUNDANCY_VALUE_BYTES], text[64];
        int len;

        redundancy_rules_get(r, redundancy_rules_names[i], value);
        redundancy_rules_get(&redundancy_rules_default, redundancy_rules_names[i], usual);
        if (strcmp(value, usual) == 0)
            continue;
        len = snprintf(text, sizeof(text), "%s%s=%s", ret->len > 0 ? " " : "",
                       redundancy_rules_names[i], value);
        e = vs_buf_append(ret, text, (size_t)len, TEXT_BYTES_MAX);
    }
    return e;
}

void redundancy_rules_parse(struct redundancy_rules *ret, const void *text, size_t len)
{
    char copy[TEXT_BYTES_MAX + 1], why[VS_WHY_BYTES], *word = copy;

    *ret = redundancy_rules_default;
    len = len < TEXT_BYTES_MAX ? len : TEXT_BYTES_MAX;
    if (len > 0)
        memcpy(copy, text, len);
    copy[len] = '\0';
    while (*word != '\0') {
        char *end = word + strcspn(word, " "), *value = word + strcspn(word, "= ");
        char *next = *end != '\0' ? end + 1 : end;

        *end = '\0';
        if (value < end) {
            *value = '\0';
            (void)redundancy_rules_set(ret, word, value + 1, why);
        }
        word = next;
    }
}
