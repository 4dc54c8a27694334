/* open: checks the directory of a metadata daemon, fills it if it is empty, and opens it. */
#ifndef VS_META_DAEMON_OPEN_H
#define VS_META_DAEMON_OPEN_H

#include "common/base/err.h"
#include "meta/daemon/options.h"
#include "meta/daemon/server.h"

/* Open the metadata, and fill in id, data, meta and peers of `m`. Waits up to 10 s for an earlier
 * process to end. If the result is negative, `why` is a sentence and nothing is open. */
int meta_open(struct meta_server *m, const struct meta_options *o, char why[VS_WHY_BYTES]);
/* Close the metadata. No request may come after this call. */
void meta_close(struct meta_server *m);

#endif
