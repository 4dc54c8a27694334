/* heal_state: see the header. */
#include "meta/repair/heal_state.h"
#include "common/base/cleanup.h"
#include "common/base/json.h"
#include "meta/client/root_attr.h"
#include <errno.h>
#include <string.h>

#define AT(field) offsetof(struct heal_state, field)

static const struct {
    const char *name;
    size_t offset;
} numbers[] = {
    { "layout", AT(layout) },
    { "settings", AT(settings) },
    { "audit_day", AT(audit_day) },
    { "pass_due", AT(pass_due) },
    { "levels", AT(levels) },
    { "total", AT(total) },
    { "left", AT(left) },
    { "waiting", AT(waiting) },
    { "auditing", AT(auditing) },
    { "files", AT(files) },
    { "files_after", AT(files_after) },
    { "to_recode", AT(to_recode) },
    { "to_gather", AT(to_gather) },
    { "found_to_recode", AT(found_to_recode) },
    { "found_to_gather", AT(found_to_gather) },
};

#define NUMBERS (sizeof(numbers) / sizeof(numbers[0]))

static uint64_t *number_of(struct heal_state *s, unsigned i)
{
    return (uint64_t *)(void *)((char *)s + numbers[i].offset);
}

static bool id_parse(const struct vs_json *j, const char *name, struct vs_id *ret)
{
    const char *text = vs_json_get_text(j, name);

    return text != NULL && vs_id_from_text(text, ret) == 0;
}

static bool state_parse(const struct vs_json *j, struct heal_state *ret)
{
    const struct vs_json *gone = vs_json_get(j, "gone");
    uint64_t node;

    if (!vs_json_is_array(gone))
        return false;
    node_set_clear(&ret->gone);
    for (const struct vs_json *e = vs_json_first(gone); e != NULL; e = vs_json_next(e))
        if (vs_json_get_u64(e, "node", &node) == 0 && node >= 1 && node <= NODES_MAX)
            node_set_add(&ret->gone, (unsigned)node - 1);
    for (unsigned i = 0; i < NUMBERS; i++)
        if (vs_json_get_u64(j, numbers[i].name, number_of(ret, i)) < 0)
            return false;
    return id_parse(j, "after", &ret->after) && id_parse(j, "audit_after", &ret->audit_after);
}

int heal_state_read(struct meta_client *meta, struct heal_state *ret)
{
    struct vs_buf text = { 0 };
    struct vs_json *j = NULL;
    int r = root_attr_read(meta, NS_REPAIR_XATTR, &text);

    if (r < 0 || text.len == 0 || vs_json_parse((const char *)text.data, text.len, &j) < 0 ||
        !state_parse(j, ret))
        *ret = (struct heal_state){ .layout = 0 };
    vs_json_free(j);
    vs_buf_close(&text);
    return r;
}

int heal_state_write(struct meta_client *meta, const struct vs_clock *clock,
                     const struct heal_state *state)
{
    struct heal_state s = *state;
    struct vs_json *j = vs_json_object(), *gone = vs_json_array();
    VS_AUTO_FREE char *text = NULL;

    for (unsigned i = 0; i < NUMBERS; i++)
        vs_json_set_u64(j, numbers[i].name, *number_of(&s, i));
    for (unsigned i; (i = node_set_first(&s.gone)) < NODES_MAX; node_set_remove(&s.gone, i)) {
        struct vs_json *e = vs_json_object();

        vs_json_set_u64(e, "node", i + 1);
        vs_json_add(gone, e);
    }
    vs_json_set(j, "gone", gone);
    vs_json_set_id(j, "after", &s.after);
    vs_json_set_id(j, "audit_after", &s.audit_after);
    text = vs_json_print(j, false);
    vs_json_free(j);
    if (text == NULL)
        return -ENOMEM;
    return root_attr_write(meta, clock, NS_REPAIR_XATTR, text, strlen(text), 0);
}
