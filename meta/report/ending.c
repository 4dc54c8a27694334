/* ending: lists certificates that end soon. */
#include "meta/report/ending.h"
#include <stdio.h>
#include <string.h>

#define KEY "certificates"

void ending_to_json(const struct ending *e, struct vs_json *report)
{
    struct vs_json *list = vs_json_array();

    for (unsigned i = 0; i < e->count; i++) {
        struct vs_json *j = vs_json_object();

        vs_json_set_text(j, "member", e->member[i].name);
        vs_json_set_u64(j, "ends_s", (uint64_t)e->member[i].ends_s);
        vs_json_add(list, j);
    }
    vs_json_set(report, KEY, list);
}

void ending_from_json(const struct vs_json *report, struct ending *ret)
{
    const struct vs_json *j = vs_json_first(vs_json_get(report, KEY));

    ret->count = 0;
    for (; j != NULL && ret->count < ENDING_MAX; j = vs_json_next(j)) {
        const char *name = vs_json_get_text(j, "member");
        struct http_member *m = &ret->member[ret->count];
        uint64_t ends_s;

        if (name == NULL || http_member_parse(name, m) < 0 ||
            vs_json_get_u64(j, "ends_s", &ends_s) < 0 || ends_s > INT64_MAX)
            continue;
        m->ends_s = (int64_t)ends_s;
        ret->count++;
    }
}

void ending_add(struct ending *all, const struct ending *e)
{
    for (unsigned i = 0; i < e->count; i++) {
        unsigned at = 0;

        while (at < all->count && strcmp(all->member[at].name, e->member[i].name) != 0)
            at++;
        if (at == all->count && at < ENDING_MAX)
            all->member[all->count++] = e->member[i];
    }
}
