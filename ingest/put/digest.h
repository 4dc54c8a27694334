/* digest: decides whether new fragments get a CRC-64 or a SHA-256 (node/store/frag_digest.h). */
#ifndef VS_INGEST_PUT_DIGEST_H
#define VS_INGEST_PUT_DIGEST_H

#include "ingest/put/decide.h"

struct upload_env;

/* Say whether the fragments of this placement get a CRC-64. */
bool up_uses_crc64(struct upload_env *env, const struct up_placement *place);

#endif
