/* card: publishes the folder of a camera card or disc, such as AVCHD or VIDEO_TS, as one unit. Its
 * index files refer to the clips by name, so the folder gets the number, and no file in it does.
 *
 * Threads: only ops threads may call functions marked "(waits)". */
#ifndef VS_FS_MOUNT_INBOX_CARD_H
#define VS_FS_MOUNT_INBOX_CARD_H

#include "fs/mount/inbox/state.h"

/* Return the outermost card that is or contains `dir`, or NULL. The caller holds b->lock. */
struct inbox_dir *inbox_card_find(struct inbox *b, uint64_t dir);
bool inbox_is_in_card(struct inbox *b, uint64_t dir);

/* This file could be published. Its card is published once all of it is ready. */
int inbox_card_file_ready(struct vsfs *fs, const struct inbox_settle *s);
/* Publish this file with its card, because of a command, or because the next card needs its name.
 * The caller holds its inode->names. 0: the file has left the inbox. (waits) */
int inbox_card_publish_now(struct vsfs *fs, const struct inbox_settle *s);

#endif
