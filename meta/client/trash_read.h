/* trash_read: reads the trash (meta/model/trash.h) from the metadata.
 *
 * Threads: any that may block. */
#ifndef VS_META_CLIENT_TRASH_READ_H
#define VS_META_CLIENT_TRASH_READ_H

#include "meta/client/client.h"
#include "meta/model/trash.h"

/* The state is zeroed if the library has never had a trash. */
int trash_state_read(struct meta_client *meta, struct trash_state *ret);
/* Read the page of a list (TRASH_READ_*) that begins after this number. It is empty at the end. The
 * caller closes `ret`, also after an error. */
int trash_page_read(struct meta_client *meta, const char *list, uint64_t after, struct vs_buf *ret);

#endif
