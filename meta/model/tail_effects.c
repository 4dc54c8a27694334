/* tail_effects: encodes effects. A list of effects has the framing of a list of entries. */
#include "meta/model/tail_effects.h"
#include "meta/model/schema.h"

#define RULES_EFFECTS 7 /* cluster format 8, the first that version 1.0 refuses */

int tail_effect_add(struct vs_buf *effect, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len)
{
    struct vs_wr w = vs_wr_init(effect, NS_ENTRY_BYTES_MAX);

    if (key[0] != NS_T_NAME && key[0] != NS_T_INODE && key[0] != NS_T_CONTENT)
        return 0;
    vs_wr_blob(&w, key, key_len);
    vs_wr_blob(&w, value, value != NULL ? value_len : 0); /* No value in these tables is empty. */
    return w.err;
}

bool tail_allows_effects(const void *entries, size_t len)
{
    struct vs_rd rd = vs_rd_init(entries, len);
    struct tail_entry e;

    while (tail_entry_next(&rd, &e) > 0)
        if (e.len > 0 && e.bytes[0] >> 4 >= RULES_EFFECTS)
            return true;
    return false;
}
