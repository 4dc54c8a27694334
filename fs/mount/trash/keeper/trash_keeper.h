/* trash_keeper: has the items of the trash examined, expires them, and makes them yield to new data
 * (docs/internals/RETENTION.md). Every mount that may write runs one; the journal makes their work
 * consistent.
 *
 * Happy path: when the nodes get low on space, what may give way is purged in the background. An
 * upload waits only if it has outrun that. Failure: what fails is tried again in the next round,
 * and an upload waits only as long as the rounds free space.
 *
 * Threads: its own; any may call the functions, all of which allow NULL. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_KEEPER_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_KEEPER_H

#include "fs/mount/inode/vsfs.h"
#include "meta/model/trash.h"

#define TRASH_KEEPER_INTERVAL_S 60

struct trash_keeper;

int trash_keeper_start(struct trash_keeper **ret, struct vsfs *fs);
/* End the thread. The other functions may be called until trash_keeper_free(). */
void trash_keeper_stop(struct trash_keeper *k);
void trash_keeper_free(struct trash_keeper *k);

/* Call trash_setup_library() if the library may be changed. This blocks. */
void trash_keeper_init_library(struct vsfs *fs);

/* Examine all items now, so that those are held which would be within the hour. This blocks. */
int trash_keeper_examine_all(struct trash_keeper *k);
/* This mount sends no alerts, so its `status` is the report (fs/mount/trash/keeper/trash_report.h).
 */
void trash_keeper_note_no_receiver(struct trash_keeper *k);
/* Return the bytes of the trash that `df` counts as free in a directory, or for 0 in the library:
 * all but an archive's, so that a job which deletes until there is space stops. A recorder fills
 * what `df` shows, so it sees only what may give way to it. This blocks, and needs no keeper. */
uint64_t trash_keeper_df_bytes(struct vsfs *fs, const struct trash_state *s, uint64_t dir);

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
/* Run a round after trash_expiry_catch_up(). False: it has not finished within `wait_ns`. */
bool trash_keeper_catch_up(struct trash_keeper *k, int64_t running_s, int64_t wait_ns);

#endif
