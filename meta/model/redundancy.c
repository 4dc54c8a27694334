/* redundancy: decides by the heat of a file and the setting of its owner. */
#include "meta/model/redundancy.h"
#include "meta/model/placement.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define DAY_S 86400

const struct redundancy_rules redundancy_rules_default = { .hot_above = 1000,
                                                           .cold_at = 500,
                                                           .cold_days = 7,
                                                           .hot.red = { VS_RED_REPLICATE, 1, 2 },
                                                           .day_bytes = UINT64_C(1) << 40,
                                                           .drain_failing = true };

enum redundancy_heat redundancy_heat(const struct redundancy_rules *rules, const struct views *v,
                                     int64_t now_s)
{
    const struct views limit = { .heat = rules->cold_at * VIEWS_HEAT_ONE };
    uint64_t heat = views_heat(v, now_s);

    if (heat > rules->hot_above * VIEWS_HEAT_ONE)
        return REDUNDANCY_HOT;
    return heat > views_heat(&limit, (int64_t)rules->cold_days * DAY_S) ? REDUNDANCY_BETWEEN
                                                                        : REDUNDANCY_COLD;
}

struct vs_redundancy redundancy_usual(const struct redundancy_domains *domains)
{
    const struct vs_redundancy asked = { VS_RED_RS, 3, 2 };
    unsigned count = domains->of[VS_PLACE_ANY];

    if (domains->is_narrow && count > PLACEMENT_NARROW_WIDTH)
        count = PLACEMENT_NARROW_WIDTH;
    return placement_form(&asked, count, count);
}

/* Return the form of a chunk for which nothing is set, or nothing possible. */
static struct vs_form default_form(const struct vs_form *has,
                                   const struct redundancy_domains *domains)
{
    bool is_either =
        has->red.kind == VS_RED_RS && has->red.m == 2 && has->red.k >= 2 && has->red.k <= 3;
    bool stays =
        is_either && domains->may_be_narrow && domains->of[VS_PLACE_ANY] > PLACEMENT_NARROW_WIDTH;
    const struct vs_redundancy usual = redundancy_usual(domains);
    const unsigned known = domains->of[VS_PLACE_ANY];
    const struct vs_redundancy fitting = placement_form(&usual, known - domains->full, known);

    if (stays)
        return (struct vs_form){ .red = has->red };
    if (domains->full == 0 || vs_redundancy_same(&fitting, &usual))
        return (struct vs_form){ .red = usual };
    if (fitting.m < usual.m)
        return (struct vs_form){ .red = has->red.m >= usual.m ? has->red : usual };
    return (struct vs_form){ .red = has->red.m == usual.m && has->red.k >= fitting.k ? has->red
                                                                                     : fitting };
}

struct vs_form redundancy_form(const struct redundancy_rules *rules,
                               const struct redundancy_wish *wish, const struct vs_form *has,
                               const struct redundancy_domains *domains)
{
    static const unsigned no_machines[VS_EC_M_MAX + 1];
    const struct vs_form usual = default_form(has, domains);
    const struct vs_form *want = &rules->cold;
    struct vs_form fitted;

    if (wish->set.red.kind != VS_RED_NONE)
        want = &wish->set;
    else if ((wish->heat == REDUNDANCY_HOT ||
              (wish->heat == REDUNDANCY_BETWEEN && vs_form_is_met(&rules->hot, has))) &&
             redundancy_allows(rules, &rules->hot, domains) == 0)
        want = &rules->hot;
    fitted = *want;
    /* The usual form takes up to twice the space, which a library that lost a disk does not have.
     */
    if (fitted.place != VS_PLACE_BUCKET)
        fitted.red = placement_narrow(&want->red, domains->of[fitted.place],
                                      domains->of[fitted.place], no_machines);
    return fitted.red.kind != VS_RED_NONE && redundancy_allows(rules, &fitted, domains) == 0
               ? fitted
               : usual;
}

int redundancy_set_parse(const char *text, size_t len, struct vs_form *ret)
{
    char word[VS_FORM_BYTES];

    if (len >= sizeof(word) || memchr(text, '\0', len) != NULL)
        return -EINVAL;
    snprintf(word, sizeof(word), "%.*s", (int)len, text);
    if (strcmp(word, "auto") != 0)
        return vs_form_from_text(word, ret);
    *ret = (struct vs_form){ .place = VS_PLACE_ANY };
    return 0;
}

int redundancy_set_check(const struct vs_form *set, const struct redundancy_domains *domains)
{
    const struct vs_redundancy usual = redundancy_usual(domains);

    if (set->red.kind == VS_RED_NONE)
        return 0;
    if ((unsigned)set->red.k + set->red.m > domains->of[set->place])
        return -ENOSPC;
    return set->red.m >= usual.m || set->place == VS_PLACE_BUCKET ? 0 : -EPERM;
}

int redundancy_allows(const struct redundancy_rules *rules, const struct vs_form *set,
                      const struct redundancy_domains *domains)
{
    int r = redundancy_set_check(set, domains);

    return r == -EPERM && rules->single_parity && redundancy_is_single_parity(&set->red) ? 0 : r;
}

bool redundancy_day_allows(struct redundancy_day *d, const struct redundancy_rules *rules,
                           int64_t now_s)
{
    if (now_s / DAY_S > d->day) /* If the clock was set back, the current day goes on. */
        *d = (struct redundancy_day){ .day = now_s / DAY_S };
    return d->bytes < rules->day_bytes;
}
