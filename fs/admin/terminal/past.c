/* past: a short list; an element that came later counts from the first report that has it. */
#include "fs/admin/terminal/past.h"
#include <string.h>

void past_add(struct past *p, struct vs_json *report, int64_t at_ns)
{
    if (p->count == PAST_MAX) {
        vs_json_free(p->of[0].report);
        memmove(&p->of[0], &p->of[1], (PAST_MAX - 1) * sizeof(p->of[0]));
        p->count--;
    }
    p->of[p->count].report = report;
    p->of[p->count++].at_ns = at_ns;
}

void past_close(struct past *p)
{
    while (p->count > 0)
        vs_json_free(p->of[--p->count].report);
}

const struct vs_json *past_now(const struct past *p)
{
    return p->count > 0 ? p->of[p->count - 1].report : NULL;
}

static const struct vs_json *find(const struct vs_json *report, const char *list,
                                  const char *id_key, const char *id)
{
    const struct vs_json *e;

    if (id_key == NULL)
        return list != NULL ? vs_json_get(report, list) : report;
    e = vs_json_first(vs_json_get(report, list));
    while (e != NULL && strcmp(past_text(e, id_key), id) != 0)
        e = vs_json_next(e);
    return e;
}

double past_rate(const struct past *p, const char *list, const char *id_key, const char *id,
                 const char *key)
{
    uint64_t now, then;

    if (p->count < 2 || vs_json_get_u64(find(past_now(p), list, id_key, id), key, &now) < 0)
        return -1;
    for (unsigned i = 0; i + 1 < p->count; i++) {
        int64_t ns = p->of[p->count - 1].at_ns - p->of[i].at_ns;

        if (vs_json_get_u64(find(p->of[i].report, list, id_key, id), key, &then) == 0 && ns > 0)
            return now >= then ? (double)(now - then) * 1e9 / (double)ns : -1;
    }
    return -1;
}

uint64_t past_number(const struct vs_json *j, const char *key)
{
    uint64_t v = 0;

    (void)vs_json_get_u64(j, key, &v);
    return v;
}

const char *past_text(const struct vs_json *j, const char *key)
{
    const char *text = vs_json_get_text(j, key);

    return text != NULL ? text : "-";
}
