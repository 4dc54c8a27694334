/* found: keeps a name of the inbox for a tar process that has just found it.
 *
 * tar creates a file with O_EXCL. If the name exists, it unlinks it and tries again, but gives up
 * if the unlink fails. The file may be published between these calls, without an alias on this
 * mount, and the kernel would fail the unlink by itself after its lookup. So the name that a
 * process has found last stays valid for it, until it is unlinked or opened.
 *
 * Failure: if more than INBOX_FOUND_MAX processes look up names in between, the oldest is lost.
 * Threads: any; no function waits for the metadata. */
#ifndef VS_FS_MOUNT_INBOX_FOUND_H
#define VS_FS_MOUNT_INBOX_FOUND_H

#include "fs/mount/inode/inbox_state.h"

#define INBOX_PROGRAM_BYTES 32

/* A lookup by the process `pid` has found this name, in any directory. */
void inbox_found_note(struct inbox *b, pid_t pid, struct inbox_name at, const struct ns_attr *attr);
/* Say whether this process must still find the name, which has left the inbox since. */
bool inbox_found_recall(struct inbox *b, pid_t pid, struct inbox_name at, struct ns_attr *ret);
/* The name is unlinked or opened. */
void inbox_found_drop(struct inbox *b, struct inbox_name at);
/* Write the name of a process; "" if it is unknown. */
void inbox_process_name(pid_t pid, char ret[INBOX_PROGRAM_BYTES]);

#endif
