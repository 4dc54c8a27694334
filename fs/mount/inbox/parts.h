/* parts: the functions that the files of fs/mount/inbox call in each other. Functions marked
 * "(waits)" block, so only ops threads may call them. */
#ifndef VS_FS_MOUNT_INBOX_PARTS_H
#define VS_FS_MOUNT_INBOX_PARTS_H

#include "fs/mount/inbox/remove.h"
#include "fs/mount/inbox/route.h"
#include "fs/mount/inbox/state.h"

/* ---- functions of fs/mount/inbox/overwrite.c (they wait) ---- */
/* Call this before a handle with an inbox node truncates, extends or zeroes its file. The handle
 * may continue with a new upload that has the first `keep_bytes` bytes. */
int inbox_protect(struct vsfs *fs, struct file *f, uint64_t keep_bytes);
/* A user moves this file out of the inbox, or links it. Its present writers keep it. */
void inbox_relinked(struct vsfs *fs, struct inode *i);

/* ---- functions of fs/mount/inbox/files.c ---- */
/* End the writing of `i` by this handle: commit the file, and with `settle` publish it. (waits) */
int inbox_leave(struct vsfs *fs, const struct file *f, struct inode *i, bool settle);

/* ---- functions of fs/mount/inbox/names.c ---- */
bool inbox_name_equal(const struct inbox_name *a, const struct inbox_name *b);
/* Return "NAME (2).EXT" for 2, and the name itself for 1. */
struct inbox_name inbox_name_numbered(struct inbox_name at, unsigned number);
/* Say whether a file is not published while it has this name. */
bool inbox_name_stays(struct inbox_name at);
/* Make a RENAME entry that replaces nothing, without any rule of the inbox. (waits) */
int inbox_rename_stored(struct vsfs *fs, struct inbox_name at, struct inbox_name to);
/* Finish an unlink with the result `r`, and return the final one. (waits) */
int inbox_unlinked(struct vsfs *fs, struct inbox_name at, int r);
/* inbox_cancel() of this name. (waits) */
int inbox_discard(struct vsfs *fs, struct inbox_name at);

/* ---- functions of fs/mount/inbox/inbox.c ---- */
/* close() of this file has stored it. From now on a lookup at its place in the tree waits until it
 * is published. */
void inbox_flushed(struct vsfs *fs, struct inode *i);
/* Like inbox_flushed(), for the file with this name in the inbox. */
void inbox_expect(struct vsfs *fs, uint64_t ino, struct inbox_name at);
/* This file will not be published soon, because it is written again or its commit failed. Lookups
 * stop waiting for it. */
void inbox_unexpect(struct vsfs *fs, uint64_t ino);
/* The file with this name in the inbox was removed. Lookups stop waiting for it. */
void inbox_unexpect_name(struct vsfs *fs, struct inbox_name at);

/* ---- functions of fs/mount/inbox/list.c ---- */
/* Returns 1 if another mount with a valid lease has written this file last. (waits) */
int inbox_is_theirs(struct vsfs *fs, uint64_t ino);
/* Call inbox_settle() for the files below the directory s->ino that have no task. (waits) */
int inbox_settle_below(struct vsfs *fs, const struct inbox_settle *s);
int inbox_settle_below_later(struct vsfs *fs, uint64_t dir, enum inbox_why why, int64_t wait_s);

/* ---- functions of fs/mount/inbox/task.c ---- */
/* Run a copy of `task` after the delay. A waiting task replaces those of the same file or name. If
 * this fails (-ENOBUFS: too many wait) or the inbox is stopping, the next start does the work. */
int inbox_task_start(struct inbox *b, const struct inbox_task *task, int64_t delay_ns);
/* End the wait of a task, which then runs at once or not at all. The caller holds b->lock. */
void inbox_task_end_wait(struct inbox_task *t, bool run);
/* Return a copy of the waiting task of a file. False: it has none. */
bool inbox_waiting_find(struct inbox *b, uint64_t ino, struct inbox_task *ret);
/* Write the names of up to `max` waiting playlists in this directory, and return their number. */
size_t inbox_waiting_playlists(struct inbox *b, uint64_t dir, struct inbox_name *ret, size_t max);
/* End the waits of the files that wait for this playlist or video. */
void inbox_waiting_release(struct inbox *b, struct inbox_name at);
/* This name has left the library. Shorten the waits of the copies whose original it may be. */
void inbox_waiting_name_gone(struct inbox *b, struct inbox_name gone);

void inbox_dir_gone(struct inbox *b, uint64_t dir);
/* A name was made in a directory of the inbox: list that directory, and those above it, again. */
void inbox_dir_used(struct inbox *b, struct inbox_name made);
/* A name was removed from a directory of the inbox: hide the directory if it is empty now.
 * (waits) */
void inbox_dir_left(struct vsfs *fs, uint64_t dir);
/* Say whether this directory has provisional files; for the inbox itself also directories below it
 * count. */
bool inbox_dir_busy(struct vsfs *fs, uint64_t dir);
/* Return the directory that contains this one; 0 if that is not in the inbox. */
uint64_t inbox_dir_parent(struct inbox *b, uint64_t dir);
/* Return the directory of the tree in which the files of this one are published; 0 when unknown. */
uint64_t inbox_dir_mirror(struct inbox *b, uint64_t dir);
void inbox_dir_set_mirror(struct inbox *b, uint64_t dir, uint64_t mirror);
/* Return the same name in the mirror of its directory. */
struct inbox_name inbox_target(struct inbox *b, struct inbox_name at);
/* Remove all directories without files below `dir`. (waits) */
int inbox_dirs_sweep(struct vsfs *fs, uint64_t dir, unsigned depth);
void inbox_dirs_sweep_later(struct vsfs *fs); /* once the inbox is idle */

/* ---- functions of fs/mount/inbox/alias.c ---- */
/* Add the alias of a file that is about to be published. -ENOBUFS: there are too many. */
int inbox_alias_add(struct inbox *b, struct inbox_name at, uint64_t ino);
/* The publish has ended, and the file `ino` is at `place` in the tree. */
void inbox_alias_set(struct inbox *b, struct inbox_name at, uint64_t ino, struct inbox_name place);
/* Return the place of the file of an alias; waits for a publish in progress. -ENOENT: the file was
 * renamed or removed. (waits) */
int inbox_alias_place(struct vsfs *fs, struct inbox_name at, struct inbox_name *ret);
/* Say whether the alias leads to the file that the library had before. */
bool inbox_alias_is_duplicate(struct inbox *b, struct inbox_name at);
/* Restore the aliases of the previous worker, and set their records to NULL. */
void inbox_aliases_restore(struct inbox *b, struct handover_record **records, size_t count);
/* Free the oldest aliases, as far as they have expired. The caller holds b->lock. */
void inbox_aliases_expire(struct inbox *b, int64_t now_ns);

/* ---- functions of fs/mount/inbox/sidecar.c ---- */
/* A file with this name is arriving (`number` is 0), or was published with this number. Videos are
 * noted, and the number of any file for its "._NAME". */
void inbox_video_note(struct inbox *b, struct inbox_name at, unsigned number);
void inbox_videos_clear(struct inbox *b);
/* Return the name with which this file is published. */
struct inbox_name inbox_sidecar_name(struct inbox *b, struct inbox_name at);
/* Say whether this is a sidecar file whose video may be still to come. (waits) */
bool inbox_sidecar_waits(struct vsfs *fs, struct inbox_name at);

/* ---- functions of fs/mount/inbox/stem.c ---- */
/* Say whether this file waits for others of its stem. (waits) */
bool inbox_stem_waits(struct vsfs *fs, struct inbox_name at);
/* Return the name with which this file is published. (waits) */
struct inbox_name inbox_stem_name(struct vsfs *fs, struct inbox_name at);
void inbox_stem_published(struct inbox *b, struct inbox_name at, unsigned number);
void inbox_stems_clear(struct inbox *b);

/* ---- functions of fs/mount/inbox/publish.c ---- */
struct inbox_look;
/* Publish a file of a card through s->card_dir. The caller holds inode->names. (waits) */
int inbox_publish_card_file(struct vsfs *fs, const struct inbox_settle *s,
                            const struct inbox_look *look);
/* Return how long a file waits that is empty, or has a reason in `look`. */
int64_t inbox_whole_wait_s(const struct ns_attr *attr, const struct inbox_look *look);
/* A complete file got this name by rename, link, symlink or mknod: publish it soon, unless the name
 * is temporary. */
void inbox_named(struct vsfs *fs, uint64_t ino, struct inbox_name at);
/* A user is about to give this stored file a name by rename or link, and thereby declares it
 * complete. (waits) */
int inbox_declare_complete(struct vsfs *fs, const struct ns_attr *attr, struct inbox_name to);
/* Another upload is about to replace the file of this name in the inbox. If that file is complete,
 * publish it first, because its close() has promised this. The caller holds inode->names. 1: the
 * file has left the inbox; 0: it may be replaced; or an error. (waits) */
int inbox_publish_first(struct vsfs *fs, uint64_t ino, struct inbox_name at);
/* The same, but the file never replaces one of the library. (waits) */
int inbox_publish_beside(struct vsfs *fs, uint64_t ino, struct inbox_name at);
/* Publish a file under a free name, without an alias or an event. ret_place->dir is 0 if it was
 * dropped as a duplicate. The caller holds inode->names. (waits) */
int inbox_publish_for_trash(struct vsfs *fs, uint64_t ino, struct inbox_name at,
                            struct inbox_name *ret_place);
/* Publish a file, leave it, or let it wait, by the result of inbox_decide(). (waits) */
int inbox_settle(struct vsfs *fs, const struct inbox_settle *s);

/* ---- functions of fs/mount/inbox/look.c ---- */
/* The result of inbox_look() about a file, and about the file that has its name in the tree. */
struct inbox_look {
    uint64_t version; /* version of the file that was read; 0 when none was */
    enum inbox_why why;
    uint64_t whole_bytes; /* with INBOX_FOR_BYTES: the least size of the complete file */
    bool heal; /* if the file in the tree has the same content, give it the chunks of this one */
    /* the file in the tree if this one begins with its bytes, otherwise 0; and its version */
    uint64_t part, part_version;
    bool fills_holes;   /* `part` has the same size, and this file has data where it has holes */
    bool name_is_taken; /* in the tree */
    bool is_init_segment;
};
/* Read this version of the file; 0 means the newest one that this mount knows. The caller holds no
 * lock. -EAGAIN: s->recover is set, and there is much to read; -ECANCELED: the mount ends.
 * (waits) */
int inbox_look(struct vsfs *fs, const struct inbox_settle *s, struct inode *i, uint64_t version,
               struct inbox_look *ret);
/* Say whether bytes are missing from this stored file. (waits) */
bool inbox_is_unfinished(struct vsfs *fs, struct inode *i, const struct ns_attr *attr);
/* Examine the file of the same name in the tree. Without `whole`, the content of the file in the
 * inbox, only ret->heal and ret->name_is_taken are set. (waits) */
struct content;
int inbox_look_at_target(struct vsfs *fs, const struct inbox_settle *s, struct content *whole,
                         struct inbox_look *ret);
/* 1 or 0; -ENODATA: one has no SHA-256. */
int inbox_hashes_are_equal(struct vsfs *fs, const struct content *a, const struct content *b);
/* If `target` has the file's content under its name or a number, say so in its PUBLISH. (waits) */
void inbox_name_duplicate(struct vsfs *fs, struct inbox_name at, uint64_t target,
                          struct ns_entry *e);
/* Say whether PUBLISH would find the same content in both files. (waits) */
bool inbox_is_duplicate(struct vsfs *fs, const struct ns_attr *file, const struct ns_attr *there);
/* 1: `there` is a duplicate of `file`, or an interrupted copy that it may replace; *ret is then
 * ready for the publish. 0: it is another file. (waits) */
int inbox_look_at_pair(struct vsfs *fs, const struct ns_attr *file, const struct ns_attr *there,
                       struct inbox_look *ret);
/* Compare two contents by reading them. False if the mount ends meanwhile. (waits) */
bool inbox_has_other_bytes(struct vsfs *fs, struct content *a, struct content *b);

/* ---- functions of fs/mount/inbox/original.c ---- */
/* -EINVAL: files of this directory of the library would be published into it again, if it had the
 * name `to` in the inbox. (waits) */
int inbox_check_dir_move(struct vsfs *fs, uint64_t source, struct inbox_name to);
/* Say whether an upload may have been copied from the library file `there`. (waits) */
bool inbox_is_copy_of(struct vsfs *fs, struct content *upload, const struct ns_attr *there);

#endif
