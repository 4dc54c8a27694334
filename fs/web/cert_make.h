/* cert_make: a certificate for the web page that no authority has signed (common/http/site_cert.h).
 *
 * Threads: one at a time for one folder. */
#ifndef VS_FS_WEB_CERT_MAKE_H
#define VS_FS_WEB_CERT_MAKE_H

#include "common/base/err.h"
#include "common/http/site_cert.h"

/* Make a key and a certificate for these host names and addresses in `folder`, which may exist, and
 * replace what is there. Without names it is for this machine. On error `why` is a sentence. */
int web_cert_make(const char *folder, const char *const names[], unsigned count,
                  char why[VS_WHY_BYTES]);

#endif
