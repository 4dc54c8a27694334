/* What meta_tail.c and meta_tail_state.c share. For these files only. */
#ifndef VS_FS_MOUNT_METADATA_LOG_META_TAIL_IMPL_H
#define VS_FS_MOUNT_METADATA_LOG_META_TAIL_IMPL_H

#include "fs/mount/metadata_log/meta_tail.h"
#include "fs/mount/metadata_log/tail_resume.h"

struct meta_tail {
    struct vsfs *fs;
    uint64_t owner; /* number of this mount in upload sessions */
    pthread_t thread;
    pthread_mutex_t writing; /* held while a record is written or a session begins */
    pthread_mutex_t lock;
    pthread_cond_t woken;
    bool stop; /* `lock` guards this field and the ones below, except where it is said otherwise */
    struct meta_tail_state state;
    uint64_t seen;         /* slot of the journal up to which entries were read */
    struct vs_buf pending; /* entries after `durable`, up to `seen` */
    bool is_awaited;       /* Somebody waits for the next record. */
    unsigned failures;     /* number of failed writes in a row */
    /* `writing` guards the fields from here on. */
    /* NULL if this mount does not keep the tail, or has resumed it and written nothing yet */
    struct upload_session *session;
    /* number of `session`, or of the session that was resumed; 0 while there is no record */
    uint64_t number;
    unsigned records; /* attempts to write a record in `session` */
    /* the session that was begun for a snapshot that is not complete yet, or 0 */
    uint64_t copy_session;
    uint64_t continues;
    struct stamp last;        /* the last slot that was written, and its run; run 0: unknown */
    uint64_t copy_slot;       /* the newest copy has at least this slot */
    uint64_t plain_slot;      /* the last one that was written without its effect */
    uint64_t nodes;           /* tail_resume_nodes() of the newest copy */
    struct tail_resume point; /* as it was last stored */
    /* Only the thread uses the fields from here on. */
    int64_t owner_ns;       /* time of the last request by owner_check() */
    int64_t progress_ns;    /* time at which the progress was last reported */
    bool has_new_progress;  /* whether there was progress since that report */
    uint64_t progress_slot; /* the slot that this report had at least */
};

/* Notify the garbage collector of the slot up to which the nodes have every change. This blocks. */
void meta_tail_notify_collector(struct meta_tail *t);
/* Let further changes join the next record, unless somebody waits for it. */
void meta_tail_gather_until(struct meta_tail *t, int64_t until_ns);

#endif
