/* tail_effects: the *effect* of a journal entry, which is what it has changed in the tables of
 * names, inodes and contents. The metadata log carries the effects, so that a reader of the nodes
 * can follow the names without the rules of the namespace (docs/FORMAT.md, "Effects").
 *
 * Pure. Encoders append: -ENOMEM, -EMSGSIZE. */
#ifndef VS_META_MODEL_TAIL_EFFECTS_H
#define VS_META_MODEL_TAIL_EFFECTS_H

#include "meta/model/tail_record.h"

/* Append the change of one key to an effect, if its table is one of those three. `value` is NULL
 * for a deletion. */
int tail_effect_add(struct vs_buf *effect, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len);

/* Say whether one of these entries is of a cluster format whose readers all know effects. */
bool tail_allows_effects(const void *entries, size_t len);

#endif
