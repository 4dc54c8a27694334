/* form_sums: adds up the chunks of each redundancy. */
#include "meta/model/form_sums.h"
#include "meta/model/redundancy.h"

void form_sums_add(struct form_sums *s, const struct chunk_set *set)
{
    struct form_sum *to[2] = { &s->all, s->of };

    if (set->key.red.kind == VS_RED_NONE || (set->chunks == 0 && set->bytes == 0))
        return;
    while (to[1] < s->of + s->count && !vs_redundancy_same(&to[1]->red, &set->key.red))
        to[1]++;
    if (to[1] == s->of + s->count)
        s->of[s->count++] = (struct form_sum){ .red = set->key.red };
    for (unsigned i = 0; i < 2; i++) {
        to[i]->chunks += set->chunks;
        to[i]->bytes += set->bytes;
        to[i]->stored_bytes += set->stored_bytes;
    }
}

void form_sum_json(const struct form_sum *sum, struct vs_json *to)
{
    vs_json_set_u64(to, "chunks", sum->chunks);
    vs_json_set_u64(to, "bytes", sum->bytes);
    vs_json_set_u64(to, "stored_bytes", sum->stored_bytes);
    vs_json_set_double(to, "overhead",
                       sum->bytes > 0 ? (double)sum->stored_bytes / (double)sum->bytes : 1);
}

struct vs_json *form_sums_json(const struct form_sums *s)
{
    struct vs_json *forms = vs_json_array();

    for (unsigned i = 0; i < s->count; i++) {
        struct vs_json *form = vs_json_object();
        char text[24];

        vs_redundancy_to_text(&s->of[i].red, text);
        vs_json_set_text(form, "redundancy", text);
        form_sum_json(&s->of[i], form);
        vs_json_add(forms, form);
    }
    return forms;
}
