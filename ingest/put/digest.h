/* digest: decides whether new fragments get a CRC-64 or a SHA-256 (node/store/frag_digest.h). */
#ifndef VS_INGEST_PUT_DIGEST_H
#define VS_INGEST_PUT_DIGEST_H

#include "ingest/put/decide.h"

struct upload_env;

/* Read the cluster format, unless it is known to allow a CRC-64. This waits for the metadata.
 * Uploads use SHA-256 until a call has found such a format. Threads: any. */
void upload_env_check_format(struct upload_env *env);

/* Say whether the fragments of this placement get a CRC-64. */
bool up_uses_crc64(struct upload_env *env, const struct up_placement *place);

#endif
