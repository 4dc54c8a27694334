/* tolerance_report: writes and reads the fault tolerance as JSON. */
#include "meta/report/tolerance_report.h"
#include "common/base/disk_json.h"
#include <limits.h>

static void add_sharing(struct vs_json *j, const struct tolerance *t)
{
    struct vs_json *nodes = vs_json_array();

    vs_json_add_text(nodes, t->sharing[0]);
    vs_json_add_text(nodes, t->sharing[1]);
    vs_json_set(j, "sharing_nodes", nodes);
    vs_json_set_u64(j, "separate_disks", t->separate_disks);
}

struct vs_json *tolerance_json(const struct tolerance *t)
{
    struct vs_json *j = vs_json_object();
    char scheme[VS_FORM_BYTES];

    vs_json_set_u64(j, "disks", t->disks);
    vs_json_set_u64(j, "of_disks", t->of_disks);
    vs_json_set_u64(j, "of_nodes", t->of_nodes);
    vs_json_set_bool(j, "depends_on_one_disk", t->depends_on_one_disk);
    if (t->is_lowered_by_sharing)
        add_sharing(j, t);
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

static void read_sharing(const struct vs_json *j, struct tolerance *t)
{
    const struct vs_json *first = vs_json_first(vs_json_get(j, "sharing_nodes"));

    t->is_lowered_by_sharing = first != NULL && read_count(j, "separate_disks", &t->separate_disks);
    if (!t->is_lowered_by_sharing)
        return;
    disk_label_copy(t->sharing[0], sizeof(t->sharing[0]), vs_json_text(first));
    disk_label_copy(t->sharing[1], sizeof(t->sharing[1]), vs_json_text(vs_json_next(first)));
}

struct tolerance tolerance_read(const struct vs_json *j)
{
    struct tolerance t = { .is_known = true };
    const char *scheme = vs_json_get_text(j, "scheme");
    struct vs_form form;

    if (!read_count(j, "disks", &t.disks) || !read_count(j, "of_disks", &t.of_disks))
        return (struct tolerance){ .is_known = false };
    (void)read_count(j, "of_nodes", &t.of_nodes);
    (void)vs_json_get_bool(j, "depends_on_one_disk", &t.depends_on_one_disk);
    read_sharing(j, &t);
    (void)read_count(j, "machines", &t.machines);
    (void)read_count(j, "of_machines", &t.of_machines);
    (void)vs_json_get_u64(j, "chunks_to_spread", &t.to_spread);
    (void)vs_json_get_u64(j, "chunks_to_recode", &t.to_recode);
    (void)vs_json_get_u64(j, "extra_bytes", &t.extra_bytes);
    if (scheme != NULL && vs_form_from_text(scheme, &form) == 0)
        t.scheme = form.red;
    return t;
}
