/* ns_entry codec: encodes and decodes journal entries. Decoding accepts any bytes and refuses
 * invalid ones.
 * Pure. */
#ifndef VS_META_MODEL_ENTRY_H
#define VS_META_MODEL_ENTRY_H

#include "common/base/buf.h"
#include "meta/model/types.h"

/* Append the encoded entry to `ret`. -EMSGSIZE: it exceeds NS_ENTRY_BYTES_MAX; -EINVAL: a field is
 * out of its limits. */
int ns_entry_encode(const struct ns_entry *e, struct vs_buf *ret);

/* Decode an entry, which points into `bytes`. *ret_ids is further memory of the entry, which the
 * caller frees; at present it is always NULL. -VS_ECORRUPT, -VS_ENEWER, -ENOMEM. */
int ns_entry_decode(const void *bytes, size_t len, struct ns_entry *ret, void **ret_ids);

#endif
