/* redundancy_rules: the settings of a store that decide which form its chunks get
 * (meta/model/redundancy.h), by name and as text.
 *
 * Happy path: the metadata keep the settings that differ from the defaults as one text, such as
 * "hot_above=200 hot=replicate:4". Failure modes: a name that is none, or a value out of its range,
 * is refused with a sentence.
 *
 * Pure. */
#ifndef VS_META_MODEL_REDUNDANCY_RULES_H
#define VS_META_MODEL_REDUNDANCY_RULES_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include "meta/model/redundancy.h"

/* The extended attribute of the root folder that has the text. */
#define REDUNDANCY_RULES_XATTR "user.vstack.rules"

#define REDUNDANCY_RULES       9
#define REDUNDANCY_VALUE_BYTES 24

extern const char *const redundancy_rules_names[REDUNDANCY_RULES];

/* Write the value of a setting as text. */
void redundancy_rules_get(const struct redundancy_rules *r, const char *name,
                          char value[REDUNDANCY_VALUE_BYTES]);
/* Change a setting. -EINVAL: `why` is a sentence that says which values there are. */
int redundancy_rules_set(struct redundancy_rules *r, const char *name, const char *value,
                         char why[VS_WHY_BYTES]);

/* Check whether the settings fit each other, and the forms that differ from `old` the stores.
 * -EINVAL: `why` is a sentence. */
int redundancy_rules_check(const struct redundancy_rules *r, const struct redundancy_rules *old,
                           const struct redundancy_domains *domains, char why[VS_WHY_BYTES]);

bool redundancy_rules_same(const struct redundancy_rules *a, const struct redundancy_rules *b);

/* Append the settings that differ from the defaults. -ENOMEM. */
int redundancy_rules_print(const struct redundancy_rules *r, struct vs_buf *ret);
/* Read such a text. Settings that this version does not know keep their defaults. */
void redundancy_rules_parse(struct redundancy_rules *ret, const void *text, size_t len);

#endif
