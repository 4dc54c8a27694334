/* trash_keeper: expires the trash, makes it yield to new data, and has replacements of videos
 * judged. Every mount that may write runs one; the journal makes their work consistent.
 *
 * Happy path: when the nodes get low on space, the oldest trash is purged in the background. An
 * upload waits only if it has outrun that. Failure: what fails is tried again in the next round,
 * and an upload waits only as long as the rounds free space.
 *
 * Threads: its own; any may call the functions, all of which allow NULL. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_KEEPER_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_KEEPER_H

#include "fs/mount/inode/vsfs.h"

#define TRASH_KEEPER_INTERVAL_S 60

struct trash_keeper;

int trash_keeper_start(struct trash_keeper **ret, struct vsfs *fs);
/* End the thread. The other functions may be called until trash_keeper_free(). */
void trash_keeper_stop(struct trash_keeper *k);
void trash_keeper_free(struct trash_keeper *k);

/* Turn the trash on if the library has never been used, for VSTACK_TRASH_DAYS of the environment or
 * TRASH_DAYS_DEFAULT. This blocks. */
void trash_keeper_init_library(struct vsfs *fs);

/* The settings or the holds have changed. */
void trash_keeper_wake(struct trash_keeper *k);
/* A file was replaced or described. */
void trash_keeper_note_replaced(struct trash_keeper *k);
/* Another mount may have asked which files are being written
 * (fs/mount/trash/keeper/open_writers.h). */
void trash_keeper_note_query(struct trash_keeper *k);
/* See upload_env_config.awaits_space; `fs` is the struct vsfs. */
bool trash_keeper_awaits_space(void *fs, bool is_refused, uint64_t *ticket);
/* Say whether a file of this size can be stored without making the trash yield. This blocks. */
bool trash_keeper_has_room(struct vsfs *fs, uint64_t bytes);

/* Return the name of a node on which the trash has yielded in vain, and for which it therefore no
 * longer yields; or NULL. This does not wait. */
const char *trash_keeper_node_keeping_space(struct trash_keeper *k);

/* See trash_expiry_running_s(). This blocks. */
int64_t trash_keeper_running_s(struct trash_keeper *k);
/* Correct the times of the log if the clock has returned from the future, or if the user has
 * confirmed it. This blocks, and needs no keeper. */
int trash_keeper_redate(struct vsfs *fs, bool is_confirmed);

#endif
