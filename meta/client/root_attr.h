/* root_attr: settings of a store, which its metadata keeps as extended attributes of the root
 * folder. Users do not see them: their names begin with user.vstack.
 *
 * Errors are those of the metadata. Threads: any; each call waits for the metadata. */
#ifndef VS_META_CLIENT_ROOT_ATTR_H
#define VS_META_CLIENT_ROOT_ATTR_H

#include "common/base/clock.h"
#include "meta/client/client.h"

/* Read an attribute. One that is not there is empty. The caller closes *ret, also after an error.
 */
int root_attr_read(struct meta_client *meta, const char *name, struct vs_buf *ret);
/* Write an attribute, or remove it if the text is empty. `flags` are those of setxattr(2). */
int root_attr_write(struct meta_client *meta, const struct vs_clock *clock, const char *name,
                    const void *text, size_t len, uint32_t flags);

#endif
