/* tolerance_report: writes and reads the fault tolerance as JSON. */
#include "meta/report/tolerance_report.h"
#include <limits.h>

struct vs_json *tolerance_json(const struct tolerance *t)
{
    struct vs_json *j = vs_json_object();
    char scheme[VS_FORM_BYTES];

    vs_json_set_u64(j, "disks", t->disks);
    vs_json_set_u64(j, "of_disks", t->of_disks);
    if (!t->has_machines)
        return j;
    vs_json_set_u64(j, "machines", t->machines);
    vs_json_set_u64(j, "of_machines", t->of_machines);
    if (t->machines > 0 || t->scheme.kind == VS_RED_NONE)
        return j;
    vs_redundancy_to_text(&t->scheme, scheme);
    vs_json_set_u64(j, "chunks_to_spread", t->to_spread);
    vs_json_set_u64(j, "chunks_to_recode", t->to_recode);
    vs_json_set_text(j, "scheme", scheme);
    vs_json_set_u64(j, "extra_bytes", t->extra_bytes);
    return j;
}

static bool read_count(const struct vs_json *j, const char *key, unsigned *ret)
{
    uint64_t count;

    if (vs_json_get_u64(j, key, &count) < 0 || count > UINT_MAX)
        return false;
    *ret = (unsigned)count;
    return true;
}

struct tolerance tolerance_read(const struct vs_json *j)
{
    struct tolerance t = { .is_known = true };
    const char *scheme = vs_json_get_text(j, "scheme");
    struct vs_form form;

    if (!read_count(j, "disks", &t.disks) || !read_count(j, "of_disks", &t.of_disks))
        return (struct tolerance){ .is_known = false };
    t.has_machines =
        read_count(j, "machines", &t.machines) && read_count(j, "of_machines", &t.of_machines);
    (void)vs_json_get_u64(j, "chunks_to_spread", &t.to_spread);
    (void)vs_json_get_u64(j, "chunks_to_recode", &t.to_recode);
    (void)vs_json_get_u64(j, "extra_bytes", &t.extra_bytes);
    if (scheme != NULL && vs_form_from_text(scheme, &form) == 0)
        t.scheme = form.red;
    return t;
}
