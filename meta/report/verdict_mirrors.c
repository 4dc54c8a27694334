/* verdict_mirrors: the mirrors that are overdue or damaged. They are added to any other cause,
 * because the copy matters most when the library has a fault. */
#include "meta/report/verdict_impl.h"

static bool is_overdue(const struct vs_json *mirror)
{
    bool value = false;

    (void)vs_json_get_bool(mirror, "overdue", &value);
    return value;
}

static bool is_damaged(const struct vs_json *mirror)
{
    uint64_t copies = 0;

    (void)vs_json_get_u64(mirror, "damaged", &copies);
    return copies > 0;
}

static void add_mirrors(const struct verdict_facts *f, struct verdict *v,
                        bool (*has_problem)(const struct vs_json *mirror), const char *cause,
                        const char *advice)
{
    const char *first = NULL;
    unsigned count = 0;

    for (const struct vs_json *m = vs_json_first(f->mirrors); m != NULL; m = vs_json_next(m))
        if (has_problem(m) && count++ == 0)
            first = vs_json_get_text(m, "destination");
    if (count == 0)
        return;
    if (v->state == VERDICT_OK)
        verdict_decide(v, VERDICT_DEGRADED, cause);
    else
        advise(v, "; ");
    v->mirror_problems += count;
    advise(v, "the mirror in %.300s", first != NULL ? first : "");
    if (count > 1)
        advise(v, " (and %u more)", count - 1);
    advise(v, " %s", advice);
}

void verdict_add_mirrors(const struct verdict_facts *f, struct verdict *v)
{
    add_mirrors(f, v, is_damaged, "mirror_damaged",
                "has damaged copies; a complete run of `vstackfs mirror` replaces them");
    add_mirrors(f, v, is_overdue, "mirror_overdue",
                "is overdue; update it with `vstackfs mirror`, or retire it with `vstackfs mirror "
                "--forget`");
}
