/* trash: the records of the trash, and its decisions (TRASH.md; docs/FORMAT.md has the bytes).
 *
 * The trash is a log of changes to the library. A record of a deletion keeps the inode, without a
 * name. A record of a rewrite keeps the old content in a nameless inode of its own, the "version".
 *
 *   a            struct trash_state
 *   b seq        struct trash_record: the log
 *   c ino        struct trash_inode: what the log keeps of this inode
 *   d ino seq    the rewrite `seq` keeps a version of this inode
 *   e ino id     retired id: the file has dropped it, and a version may have it -> seq
 *   f ino        this file has replaced a video, and is not judged yet or was found damaged
 *
 * Versions share chunks with each other and with the file. A retired id belongs to the newest
 * version that may have it. When that is purged, the id passes to the next older one, or is
 * released if it was reserved after that one was made.
 *
 * Clients read it as extended attributes (meta/model/trash_xattrs.h).
 * Pure. */
#ifndef VS_META_MODEL_TRASH_H
#define VS_META_MODEL_TRASH_H

#include "meta/model/fields.h"
#include "meta/model/manifest.h"
#include "meta/model/trash_standing.h"
#include "meta/model/trash_xattrs.h"
#include "meta/model/types.h"

#define TRASH_DAYS_DEFAULT   365
#define TRASH_DAYS_SHORT     7 /* the default with a bucket, and that of earlier releases */
#define TRASH_DAYS_MAX       3650
#define TRASH_DAY_S          86400
#define TRASH_PATH_BYTES_MAX 4095
#define TRASH_SCAN_MAX       4096 /* records that one entry examines */
#define TRASH_PURGE_MAX      128  /* records that one entry purges */

enum trash_kind {
    TRASH_ADDED = 1,     /* a name was made */
    TRASH_REMOVED = 2,   /* a name was removed or replaced */
    TRASH_RENAMED = 3,   /* `place` became `new_place` */
    TRASH_REWRITTEN = 4, /* `place` may be unknown */
    TRASH_ATTR = 5,      /* mode, owner or times were set; no `place` */
    TRASH_XATTR = 6,     /* an extended attribute, named by place.name, was set or removed */
    TRASH_SEALED = 7,    /* no change, but the cut of a snapshot `now`; `ino` is NS_INO_TRASH */
};

enum trash_flags {
    TRASH_F_KEPT = 1,     /* the record keeps an inode or a version */
    TRASH_F_RESTORED = 2, /* it was restored or exported, and is not counted as trash */
    TRASH_F_PURGED = 4,   /* its content has yielded to new data */
    TRASH_F_PENDING = 8,  /* a video whose replacement is not judged yet; it does not yield */
    /* REWRITTEN: an ATTR record before it has the old mtime; ATTR: mtime was set */
    TRASH_F_MTIME_SET = 16,
    TRASH_F_ABSENT = 32,   /* XATTR: there was no such attribute */
    TRASH_F_APPENDED = 32, /* REWRITTEN: the change has only added bytes */
    TRASH_F_MASS = 64,     /* held after a mass change in its subtree */
    TRASH_F_POLICY = 128,  /* held by the policy of its directory */
};

/* Why a record is held. */
enum trash_hold {
    TRASH_HOLD_NONE = 0,
    TRASH_HOLD_UNREADABLE = 1,
    TRASH_HOLD_NO_VIDEO = 2,
    TRASH_HOLD_SHORTER = 3,
    TRASH_HOLD_MASS = 4, /* these two are never in the field `hold` of a record */
    TRASH_HOLD_POLICY = 5,
};

/* The texts have no NUL at their end. After decoding they point into the input. */
struct trash_place {
    uint64_t dir; /* 0: unknown */
    const char *name;
    /* the path at that time, from the root and without a leading slash; "": unknown or too long */
    const char *path;
    size_t name_len, path_len;
    struct ns_time dir_mtime; /* before the change */
};

struct trash_record {
    uint64_t seq;
    struct ns_time time;
    uint8_t kind, flags, hold;
    uint64_t ino;
    uint32_t mode, uid, gid; /* these and the next line: before the change */
    struct ns_time atime, mtime;
    uint64_t size;
    uint64_t bytes;       /* of data in chunks that purging frees; for a version an estimate */
    uint64_t duration_ms; /* of a video that was replaced */
    /* REWRITTEN: the inode of the version; next_seq of ids when it was made; its retired chunks */
    uint64_t version_ino, id_limit, retired;
    struct trash_place place, new_place;
    const void *value; /* XATTR: the old one */
    size_t value_len;
    uint64_t cookie; /* of a temporary name that is lost after a seal; SEALED: the next one */
    struct trash_standing standing;
};

struct trash_inode {
    uint64_t removed_seq; /* the record that keeps the deleted inode, or 0 */
    uint64_t versions;    /* their number */
    /* it has been renamed from an ordinary name to a temporary one, or into the inbox */
    bool was_ordinary;
};

/* Table `f`: the record of the video that a file has replaced. */
struct trash_watch {
    uint64_t seq;
    bool is_judged;
};

/* Values of trash_state.hold_from above every seq: only records with a flag are held. */
#define TRASH_FROM_MASS   UINT64_MAX
#define TRASH_FROM_POLICY (UINT64_MAX - 1) /* none of them after a mass change */
#define TRASH_LOSS_SLOT_S 600
#define TRASH_LOSS_SLOTS  7  /* they cover the last 60 to 70 minutes */
#define TRASH_MADE_SLOTS  28 /* hours */

/* Only old logs fill this (meta/names/old_log.h): older files that were deleted or rewritten in one
 * period of TRASH_LOSS_SLOT_S. */
struct trash_loss {
    uint64_t period, first_seq, files, bytes;
    uint64_t library_bytes; /* before the first of them */
};

/* How far the log has its index (meta/trash_index/trash_key.h). */
struct trash_indexed {
    uint64_t end;           /* All records before this seq have their keys; 0: there is no index. */
    uint64_t complete_from; /* The log has every record from this seq up to `end`. */
    struct ns_time latest;  /* No record before `end` has a later time. */
};

struct trash_state {
    uint32_t days; /* 0: off */
    uint64_t next_seq;
    struct ns_time complete_since; /* the log has all changes from this time on */
    uint64_t files, bytes;         /* of the records for which trash_is_item() is true */
    uint64_t held_files, held_bytes;
    /* After a mass change all records from this one on are held; 0: there is no such hold. */
    uint64_t hold_from;       /* only before `classes` are on */
    struct ns_time hold_time; /* of the earliest change that is held */
    /* Records below these are held or cannot be purged that way, so no scan passes them twice. */
    uint64_t expire_from, yield_from;
    struct trash_loss losses[TRASH_LOSS_SLOTS]; /* this and the next two: the rule of format 3 */
    uint64_t made_hour;                         /* the newest hour in `made` */
    uint32_t made[TRASH_MADE_SLOTS];            /* new files, by hour modulo TRASH_MADE_SLOTS */
    struct trash_seal seal;
    struct trash_classes classes;
    struct trash_indexed indexed;
};

vs_fields_fn trash_record_fields, trash_inode_fields, trash_watch_fields, trash_state_fields;
vs_fields_fn trash_record_cookie_fields, trash_state_seal_fields; /* of their second format */
vs_fields_fn trash_state_index_fields;                            /* of its fifth format */
void trash_losses_fields(struct vs_fields *f, struct trash_loss losses[TRASH_LOSS_SLOTS]);

/* Return the seq from which no record is known to have left the log. Only the records themselves
 * show a gap from `indexed.end` on. */
uint64_t trash_complete_from(const struct trash_state *s);

/* Say whether the record keeps a file or a version that users see in the trash. */
bool trash_is_item(const struct trash_record *t);
/* Say whether such a file or version is a small one that has no chunks. */
static inline bool trash_is_in_metadata(const struct trash_record *t)
{
    return t->size <= NS_INLINE_BYTES_MAX && t->bytes == 0;
}
uint8_t trash_hold_of(const struct trash_state *s, const struct trash_record *t); /* trash_hold */
const char *trash_hold_text(uint8_t hold);
/* Add the record to the counters (+1), or take it out (-1). */
void trash_count(struct trash_state *s, const struct trash_record *t, int sign);

/* Say whether programs use this name for a file that they are writing. The list is part of the
 * cluster format. */
bool trash_is_temporary(const char *name, size_t len);

/* Return the duration of a video, at least 1; 0 if the description is of something else. */
uint64_t trash_video_ms(const struct mf_media *m);
/* Judge the replacement of a video. `m` is NULL if it has no description. */
uint8_t trash_judge(uint64_t old_ms, const struct mf_media *m);

bool trash_is_older(struct ns_time now, const struct ns_attr *file); /* than a day */

static inline bool ns_time_before(struct ns_time a, struct ns_time b)
{
    return a.s < b.s || (a.s == b.s && a.ns < b.ns);
}

#endif
