/* parts: the functions that the files of fs/inbox call in each other. Functions marked "(waits)"
 * block, so only ops threads may call them. */
#ifndef VS_FS_INBOX_PARTS_H
#define VS_FS_INBOX_PARTS_H

#include "fs/inbox/state.h"

/* ---- functions of fs/inbox/overwrite.c (they wait) ---- */
/* Call this before a handle with an inbox node truncates, extends or zeroes its file. The handle
 * may continue with a new upload that has the first `keep_bytes` bytes. */
int inbox_protect(struct vsfs *fs, struct file *f, uint64_t keep_bytes);
/* A user moves this file out of the inbox, or links it. Its present writers keep it. */
void inbox_relinked(struct vsfs *fs, struct inode *i);
/* This is fs->check_overwrite. */
int inbox_check_overwrite(struct vsfs *fs, struct inode *i);

/* ---- functions of fs/inbox/files.c ---- */
/* End the writing of `i` by this handle: commit the file, and with `settle` publish it. (waits) */
int inbox_leave(struct vsfs *fs, const struct file *f, struct inode *i, bool settle);

/* ---- functions of fs/inbox/inbox.c ---- */
/* close() of this file has stored it. From now on a lookup at its place in the tree waits until it
 * is published. */
void inbox_flushed(struct vsfs *fs, struct inode *i);
/* This file will not be published soon, because it is written again or its commit failed. Lookups
 * stop waiting for it. */
void inbox_unexpect(struct vsfs *fs, uint64_t ino);
/* The file with this name in the inbox was removed. Lookups stop waiting for it. */
void inbox_unexpect_name(struct vsfs *fs, uint64_t parent, const char *name, size_t len);
/* Run the inbox's timer at this time or earlier. The caller holds b->lock. */
void inbox_tick_by(struct inbox *b, int64_t due_ns);
/* Run `fn` on fs->ops; the stop of the inbox waits for it. The caller owns the job, and `fn` must
 * end with inbox_job_end(). False: the inbox is stopping, and `fn` will not run. */
bool inbox_job_start(struct inbox *b, struct vs_job *job, vs_job_fn *fn);
void inbox_job_end(struct inbox *b);
/* Call fn(fs) on fs->ops soon. Without memory this is skipped, and the next start does the work. */
void inbox_call_soon(struct vsfs *fs, void (*fn)(struct vsfs *fs));
/* Like inbox_flushed(), for the file with this name in the inbox. */
void inbox_expect(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name, size_t len);
/* The inbox is in use. Emptied directories are removed INBOX_DIR_WAIT_S after the last call. */
void inbox_touch(struct inbox *b);
/* Call inbox_settle() for this file at w->due_ns. `b` owns `w` from now on, and an earlier wait of
 * the file is replaced. -ENOBUFS: too many files wait, so the next start publishes this one. */
int inbox_waiting_add(struct inbox *b, struct inbox_waiting *w);
/* Return the wait of a file. False: it has none. */
bool inbox_waiting_find(struct inbox *b, uint64_t ino, struct inbox_waiting *ret);
/* Return the waiting playlist in this directory, which belongs to a recording in progress. False:
 * there is none. */
bool inbox_waiting_playlist(struct inbox *b, uint64_t dir, struct inbox_waiting *ret);
/* Call inbox_settle() now for the files that wait for this playlist or video. */
void inbox_waiting_release(struct inbox *b, uint64_t dir, const char *name, size_t len);

/* ---- functions of fs/inbox/dirs.c ---- */
void inbox_dir_moved(struct inbox *b, uint64_t dir, uint64_t parent, const char *name, size_t len);
void inbox_dir_gone(struct inbox *b, uint64_t dir);
/* Return a directory of the inbox, or NULL. The caller holds b->lock. */
struct inbox_dir *inbox_dir_find(struct inbox *b, uint64_t ino);
/* A name was made in a directory of the inbox: list that directory, and those above it, again. */
void inbox_dir_used(struct inbox *b, uint64_t dir, const char *name, size_t len);
/* A name was removed from a directory of the inbox: hide the directory if it is empty now.
 * (waits) */
void inbox_dir_left(struct vsfs *fs, uint64_t dir);
/* Say whether this directory has provisional files; for the inbox itself also directories below it
 * count. */
bool inbox_dir_busy(struct vsfs *fs, uint64_t dir);
/* Return the directory of the tree in which the files of this one are published; 0 when unknown. */
uint64_t inbox_dir_mirror(struct inbox *b, uint64_t dir);
void inbox_dirs_close(struct inbox *b);
/* Write the path of a name relative to the inbox, such as "a/b.mkv". */
void inbox_path(struct inbox *b, uint64_t dir, const char *name, size_t len,
                char ret[INBOX_PATH_MAX]);
/* Set the result of inbox_dir_mirror(). */
void inbox_dir_set_mirror(struct inbox *b, uint64_t dir, uint64_t mirror);
/* Return the inode numbers of all directories of the inbox, on the heap. */
int inbox_dirs_all(struct inbox *b, uint64_t **ret, size_t *ret_count);
/* Remove all directories without files below `dir`. (waits) */
int inbox_dirs_sweep(struct vsfs *fs, uint64_t dir, unsigned depth);

/* ---- functions of fs/inbox/alias.c ---- */
/* Fill in a key, and return its length. */
unsigned inbox_key_init(struct inbox_key *key, uint64_t parent, const char *name, size_t len);
/* Return the present place of the film of an alias; waits for a publish in progress. -ENOENT: the
 * film was renamed or removed. (waits) */
int inbox_alias_place(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                      uint64_t *ret_dir, char ret_name[NS_NAME_BYTES_MAX], size_t *ret_len);
/* A film was renamed by its alias, which gets the new name and the new place of the film.
 * `new_parent` is 0 if the new name is outside the inbox, and then the alias is removed. */
void inbox_alias_moved(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                       uint64_t new_parent, const char *new_name, size_t new_len, uint64_t dir,
                       const char *dir_name, size_t dir_name_len);
/* Add the alias of a file that is about to be published. -ENOBUFS: there are too many. */
int inbox_alias_add(struct vsfs *fs, uint64_t parent, const char *name, size_t len, uint64_t film);
/* The publish has ended, and `film` is at (dir, dir_name) of the tree. */
void inbox_alias_set(struct vsfs *fs, uint64_t parent, const char *name, size_t len, uint64_t film,
                     uint64_t dir, const char *dir_name, size_t dir_name_len);
/* Remove expired aliases. Returns the time at which the next one expires, or INT64_MAX. */
int64_t inbox_aliases_expire(struct inbox *b, int64_t now_ns);

/* ---- functions of fs/inbox/sidecar.c ---- */
/* A file with this name is arriving (`number` is 0), or was published with this number. Only videos
 * are noted. */
void inbox_video_note(struct inbox *b, uint64_t dir, const char *name, size_t len, unsigned number);
void inbox_videos_clear(struct inbox *b);
/* Write the name with which this file is published to `ret`, and return its length. */
size_t inbox_sidecar_name(struct inbox *b, uint64_t dir, const char *name, size_t len,
                          char ret[NS_NAME_BYTES_MAX]);
/* Say whether this is a sidecar file whose video may be still to come. (waits) */
bool inbox_sidecar_waits(struct vsfs *fs, uint64_t dir, const char *name, size_t len);

/* ---- functions of fs/inbox/publish.c ---- */
/* The last writer has closed this file, and it is committed: publish it if it is settled.
 * (waits) */
void inbox_released(struct vsfs *fs, struct inode *i);
/* A complete file got this name by rename, link, symlink or mknod: publish it soon, unless the name
 * is temporary. */
void inbox_named(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name, size_t len);
/* A user is about to give this stored file a name by rename or link, and thereby declares it
 * complete. `from` is its present name; NULL for a link. (waits) */
int inbox_declare_complete(struct vsfs *fs, const struct ns_attr *attr, const char *from,
                           size_t len, uint64_t new_parent, const char *new_name, size_t new_len);

/* Another upload is about to replace the file of this name in the inbox. If that file is complete,
 * publish it first, because its close() has promised this. The caller holds inode->names. 1: the
 * file has left the inbox; 0: it may be replaced; or an error. (waits) */
int inbox_publish_first(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name,
                        size_t len);
/* Add an upload that could not be stored to the results of `inbox ls`. Files outside the inbox are
 * ignored. */
void inbox_not_stored(struct vsfs *fs, struct inode *i, int err);
/* A file of the inbox that inbox_settle() publishes, leaves, or lets wait, by the result of
 * inbox_decide(). */
struct inbox_settle {
    uint64_t ino, parent;
    const char *name;
    size_t len;
    uint64_t due_version; /* the version whose wait has ended, which is published unchanged */
    bool recover;         /* set at the start of the mount, when not much may be read */
    /* set by a command: publish whatever the name or state is; -EBUSY while the file is written */
    bool at_once;
};
int inbox_settle(struct vsfs *fs, const struct inbox_settle *s);
/* Call inbox_settle() on an ops thread soon. */
void inbox_settle_soon(struct vsfs *fs, const struct inbox_settle *s);

/* ---- functions of fs/inbox/look.c ---- */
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
};
/* Read this version of the file; 0 means the newest one that this mount knows. The caller holds no
 * lock. -EAGAIN: s->recover is set, and there is much to read; -ECANCELED: the mount ends.
 * (waits) */
int inbox_look(struct vsfs *fs, const struct inbox_settle *s, struct inode *i, uint64_t version,
               struct inbox_look *ret);
/* Say whether this file is the playlist or a part of a recording in progress. Then a new file of
 * that name replaces it before it is published. (waits) */
bool inbox_is_recording(struct vsfs *fs, uint64_t ino, const char *name, size_t len);
/* Say whether bytes are missing from this stored video. (waits) */
bool inbox_is_unfinished(struct vsfs *fs, struct inode *i, const struct ns_attr *attr);
/* Set only ret->heal and ret->name_is_taken. (waits) */
void inbox_look_at_target(struct vsfs *fs, const struct inbox_settle *s, struct inbox_look *ret);

#endif
