/* note_decrypt: opens the segment copy of an encrypted library (meta/model/segment_note.h).
 * Threads: any. */
#ifndef VS_META_RESCUE_NOTE_DECRYPT_H
#define VS_META_RESCUE_NOTE_DECRYPT_H

#include "common/base/buf.h"
#include "common/crypt/blocks.h"

/* Replace the payload of the segment `id` by the note in it. Without a key it stays as it is.
 * -VS_ECORRUPT, -ENOMEM. */
int note_decrypt(const struct crypt_key *key, const struct vs_id *id, struct vs_buf *payload);

#endif
