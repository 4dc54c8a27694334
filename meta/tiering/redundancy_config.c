/* redundancy_config: keeps the settings of the store in an extended attribute of the root folder,
 * and those of a file or folder in one of its own. */
#include "meta/tiering/redundancy_config.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/client/root_attr.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

int redundancy_config_read(struct meta_client *meta, struct redundancy_rules *ret)
{
    struct vs_buf text = { 0 };
    int r = root_attr_read(meta, REDUNDANCY_RULES_XATTR, &text);

    if (r == 0)
        redundancy_rules_parse(ret, text.data, text.len);
    vs_buf_close(&text);
    return r;
}

static int rules_write(struct meta_client *meta, const struct vs_clock *clock,
                       const struct redundancy_rules *rules)
{
    struct vs_buf text = { 0 };
    int r = redundancy_rules_print(rules, &text);

    if (r == 0)
        r = root_attr_write(meta, clock, REDUNDANCY_RULES_XATTR, text.data, text.len, 0);
    vs_buf_close(&text);
    return r;
}

int redundancy_day_read(struct meta_client *meta, struct redundancy_day *ret)
{
    struct vs_buf text = { 0 };
    struct vs_json *j = NULL;
    uint64_t day = 0, bytes = 0;
    int r = root_attr_read(meta, REDUNDANCY_DAY_XATTR, &text);

    if (r == 0 && text.len > 0 && vs_json_parse((const char *)text.data, text.len, &j) == 0) {
        (void)vs_json_get_u64(j, "day", &day);
        (void)vs_json_get_u64(j, "bytes", &bytes);
    }
    vs_json_free(j);
    vs_buf_close(&text);
    if (r == 0)
        *ret = (struct redundancy_day){ .day = (int64_t)day, .bytes = bytes };
    return r;
}

int redundancy_day_write(struct meta_client *meta, const struct vs_clock *clock,
                         const struct redundancy_day *day)
{
    struct vs_json *j = vs_json_object();
    VS_AUTO_FREE char *text = NULL;

    vs_json_set_u64(j, "day", (uint64_t)day->day);
    vs_json_set_u64(j, "bytes", day->bytes);
    text = vs_json_print(j, false);
    vs_json_free(j);
    if (text == NULL)
        return -ENOMEM;
    return root_attr_write(meta, clock, REDUNDANCY_DAY_XATTR, text, strlen(text), 0);
}

int redundancy_setting_read(struct meta_client *meta, uint64_t ino, struct vs_form *ret)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = ino,
                          .name = REDUNDANCY_XATTR,
                          .name_len = strlen(REDUNDANCY_XATTR),
                          .stale_if_down = true };
    int r = meta_call(meta, &q);

    *ret = (struct vs_form){ .place = VS_PLACE_ANY };
    if (r == 0)
        r = redundancy_set_parse((const char *)q.bytes.data, q.bytes.len, ret);
    vs_buf_close(&q.bytes);
    return r == -ENODATA ? 0 : r;
}

int redundancy_setting_above(struct meta_client *meta, uint64_t dir, struct vs_form *ret)
{
    int r = redundancy_setting_read(meta, dir, ret);

    while (r == 0 && ret->red.kind == VS_RED_NONE && dir != NS_INO_ROOT) {
        struct meta_req q = { .op = META_GETATTR, .ino = dir, .stale_if_down = true };

        r = meta_call(meta, &q);
        if (r == 0 && q.attr.parent == 0) /* The folder was removed, or is none. */
            return 0;
        dir = q.attr.parent;
        if (r == 0)
            r = redundancy_setting_read(meta, dir, ret);
    }
    return r;
}

int redundancy_config_allows(struct meta_client *meta, const struct vs_form *set,
                             const struct redundancy_domains *domains)
{
    struct redundancy_rules rules = redundancy_rules_default;
    int r = redundancy_is_single_parity(&set->red) ? redundancy_config_read(meta, &rules) : 0;

    return r < 0 ? r : redundancy_allows(&rules, set, domains);
}

struct vs_redundancy redundancy_of_new_files(struct meta_client *meta,
                                             const struct redundancy_domains *domains)
{
    const struct vs_form usual = { .red = redundancy_usual(domains) };
    const struct vs_redundancy none = { VS_RED_NONE, 0, 0 };
    struct redundancy_wish wish = { 0 };
    struct redundancy_rules rules;
    struct vs_form form;

    if (redundancy_config_read(meta, &rules) < 0 ||
        redundancy_setting_read(meta, NS_INO_ROOT, &wish.set) < 0)
        return none;
    form = redundancy_form(&rules, &wish, &usual, domains);
    if (form.place == VS_PLACE_BUCKET ||
        (form.place == VS_PLACE_DISK && domains->of[VS_PLACE_BUCKET] > 0))
        return none;
    return vs_redundancy_same(&form.red, &usual.red) ? none : form.red;
}

/* Apply one member of the changes. A setting that is no member stays. */
static int rule_change(struct redundancy_rules *rules, const struct vs_json *changes,
                       const char *name, char why[VS_WHY_BYTES])
{
    const char *text = vs_json_get_text(changes, name);
    char digits[24];
    uint64_t n;
    int r;

    if (text == NULL) {
        r = vs_json_get_u64(changes, name, &n);
        if (r == -ENOENT)
            return 0;
        if (r < 0)
            return vs_explain(r, why, "%s: the value must be a string or an integer", name);
        snprintf(digits, sizeof(digits), "%" PRIu64, n);
        text = digits;
    }
    return redundancy_rules_set(rules, name, text, why);
}

int redundancy_config_change(struct meta_client *meta, const struct vs_clock *clock,
                             const struct vs_json *changes,
                             const struct redundancy_domains *domains, struct redundancy_rules *ret,
                             char why[VS_WHY_BYTES])
{
    const char *unknown = vs_json_unknown_key(changes, redundancy_rules_names, REDUNDANCY_RULES);
    struct redundancy_rules rules, old;
    int r;

    why[0] = '\0';
    r = redundancy_config_read(meta, &old);
    if (r == 0)
        rules = old;
    if (r == 0 && unknown != NULL)
        r = redundancy_rules_set(&rules, unknown, "", why);
    for (unsigned i = 0; r == 0 && i < REDUNDANCY_RULES; i++)
        r = rule_change(&rules, changes, redundancy_rules_names[i], why);
    if (r == 0)
        r = redundancy_rules_check(&rules, &old, domains, why);
    if (r == 0)
        r = rules_write(meta, clock, &rules);
    if (r == 0)
        *ret = rules;
    return r;
}

struct vs_json *redundancy_config_json(const struct redundancy_rules *rules,
                                       const struct redundancy_domains *domains)
{
    const struct redundancy_wish none = { 0 };
    struct vs_form cold = redundancy_form(rules, &none, &rules->cold, domains);
    struct vs_json *j = vs_json_object();
    char text[VS_FORM_BYTES];

    vs_json_set_u64(j, "hot_above", rules->hot_above);
    vs_json_set_u64(j, "cold_at", rules->cold_at);
    vs_json_set_u64(j, "cold_days", rules->cold_days);
    vs_form_to_text(&rules->hot, text);
    vs_json_set_text(j, "hot", text);
    vs_form_to_text(&cold, text);
    vs_json_set_text(j, "cold", text);
    vs_json_set_u64(j, "domains", domains->of[VS_PLACE_ANY]);
    vs_json_set_u64(j, "day_bytes", rules->day_bytes);
    vs_json_set_text(j, "single_parity", rules->single_parity ? "yes" : "no");
    vs_json_set_text(j, "drain_failing", rules->drain_failing ? "yes" : "no");
    vs_json_set_text(j, "redundant_storage", rules->redundant_storage ? "yes" : "no");
    return j;
}
