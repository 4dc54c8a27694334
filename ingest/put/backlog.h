/* backlog: the bytes of files that the uploads have taken, and that are not placed yet.
 *
 * Threads: any. */
#ifndef VS_INGEST_PUT_BACKLOG_H
#define VS_INGEST_PUT_BACKLOG_H

#include "ingest/put/upload.h"

struct upload_backlog {
    uint64_t uncut_bytes;     /* wait for more bytes, or for a flush */
    uint64_t in_flight_bytes; /* are on their way to the stores */
};
struct upload_backlog upload_env_backlog(struct upload_env *env);

#endif
