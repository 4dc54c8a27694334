/* state: the tasks of the inbox, for the files of fs/mount/inbox. Its other state is in
 * fs/mount/inode/inbox_state.h. */
#ifndef VS_FS_MOUNT_INBOX_STATE_H
#define VS_FS_MOUNT_INBOX_STATE_H

#include "fs/mount/inbox/inbox.h"
#include "fs/mount/inbox/rules.h"

#define INBOX_EXPECTED_MAX 4096
#define INBOX_WAITING_MAX  65536

/* A file of the inbox that inbox_settle() publishes, leaves, or lets wait. */
struct inbox_settle {
    uint64_t ino;
    struct inbox_name at;
    uint64_t due_version; /* the version whose wait has ended, which is published unchanged */
    bool recover;         /* set at the start of the mount, when not much may be read */
    /* set by a command: publish whatever the name or state is; -EBUSY while the file is written */
    bool at_once;
    /* for a file of a card: the directory of the inbox from which it is published; otherwise 0 */
    uint64_t card_dir;
    bool omits_alias;
};

/* A call on fs->ops, usually of inbox_settle(). A task with a delay is *waiting*. */
struct inbox_task {
    int (*fn)(struct vsfs *fs, const struct inbox_settle *s);
    struct inbox_settle s;
    enum inbox_why why;   /* INBOX_FOR_NOTHING if the file waits because it is empty */
    uint64_t whole_bytes; /* least size of the complete file, by its header; 0 when unknown */
    /* inbox_task_start() sets the rest. A sidecar file's wait is extended up to `latest_ns`. */
    int64_t due_ns, latest_ns;
    struct inbox *inbox;
    struct vs_list link; /* in b->waiting, or empty */
    struct vs_job job;
};

#endif
