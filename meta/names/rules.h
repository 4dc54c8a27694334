/* rules: the effect of each kind of journal entry, one function per kind, and the functions that
 * they share.
 *
 * A rule gets the namespace as it will be after the entry (meta/names/tx.h), checks the entry,
 * changes records, fills in the answer, and returns 0. If it returns an errno instead, the entry is
 * refused and all its changes are dropped. The order of checks is that of the man page of the
 * system call. */
#ifndef VS_META_NAMES_RULES_H
#define VS_META_NAMES_RULES_H

#include "meta/names/old_log.h"
#include "meta/names/tx.h"

typedef int ns_rule_fn(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a);

/* functions of meta/names/rule_name.c */
ns_rule_fn ns_rule_create, ns_rule_link, ns_rule_unlink, ns_rule_rmdir;
/* function of meta/names/rule_rename.c */
ns_rule_fn ns_rule_rename;
/* functions of meta/names/rule_attr.c */
ns_rule_fn ns_rule_setattr, ns_rule_setxattr, ns_rule_removexattr;
/* functions of meta/names/rule_content.c */
ns_rule_fn ns_rule_swap, ns_rule_media, ns_rule_forget;
/* function of meta/names/rule_publish.c */
ns_rule_fn ns_rule_publish;
/* functions of meta/names/rule_session.c */
ns_rule_fn ns_rule_reserve, ns_rule_session_open, ns_rule_session_extend, ns_rule_session_abort,
    ns_rule_session_touch;
ns_rule_fn ns_rule_collected;
/* functions of meta/names/rule_mount.c */
ns_rule_fn ns_rule_mount, ns_rule_mount_end;
/* The inode lost its last name: note that every live mount may have it open. */
void ns_holders_put(struct ns_tx *tx, uint64_t ino);
/* The inode has a name again. */
void ns_holders_drop(struct ns_tx *tx, uint64_t ino);
/* Note that `mount` does not have the inode open; with 0 nothing is noted. Returns 1 if another
 * live mount may have it open, otherwise 0. */
int ns_holders_left(struct ns_tx *tx, uint64_t ino, uint64_t mount);
/* Note which mount is to publish this file of the inbox. 0 removes the note. */
void ns_writer_put(struct ns_tx *tx, uint64_t ino, uint64_t mount);
/* Returns 1 if there is a live mount, otherwise 0. */
int ns_mounts_live(struct ns_tx *tx);
/* function of meta/names/rule_trash.c */
ns_rule_fn ns_rule_trash;
/* function of meta/names/rule_fence.c */
ns_rule_fn ns_rule_fence;
/* function of meta/names/runs.c */
ns_rule_fn ns_rule_run;
/* function of meta/names/rule_views.c */
ns_rule_fn ns_rule_views;
/* functions of meta/names/rule_cluster.c */
ns_rule_fn ns_rule_cluster, ns_rule_node_put, ns_rule_members, ns_rule_brake;
/* Checks whether a NODE_PUT fits the existing nodes. Set `new`, compare it with each of them, then
 * call ns_node_judge(). So a proposer can check this before it makes an entry. */
struct ns_node_search {
    const struct ns_node *new;
    bool has_old_limit; /* only NS_NODES_FORMAT_3_MAX nodes are allowed */
    /* result: the record with the same number, or with the same uuid if `new` has no number */
    struct ns_node same;
    /* results: whether `same` is set; whether another node has the name or the store of `new` */
    bool found, taken;
    uint32_t last;  /* result: highest number that any node got */
    unsigned count; /* result: number of nodes that were not removed */
};
void ns_node_compare(struct ns_node_search *s, const struct ns_node *n);
/* -EEXIST: another node has its name or its store; -ESTALE: the node was removed. For a node that
 * registers itself also -EINVAL: a field is missing; -ENOBUFS: there are too many nodes. */
int ns_node_judge(const struct ns_node_search *s);

/* ---- content: functions of meta/names/rule_content.c ---- */

/* Check that `c` is valid for an inode of this mode. *ret_chunks is its number of data chunks.
 * -EINVAL; for a symlink -ENOENT: its target is empty; -ENAMETOOLONG. */
int ns_content_check(struct ns_tx *tx, const struct ns_new_content *c, uint32_t mode,
                     uint64_t *ret_chunks);
/* Store new content: close its upload session (-ECANCELED: that is not open), queue the released
 * ids, and write the content. Changes content, sizes, version and flags of `i`; the caller stores
 * `i` and updates the statistics. */
int ns_content_put(struct ns_tx *tx, struct ns_inode *i, const struct ns_new_content *c,
                   uint64_t chunks);
/* Append the content record of an inode that has one, without the version at its end. */
int ns_content_load(struct ns_tx *tx, uint64_t ino, struct vs_buf *ret);
/* Delete a nameless inode. With `releases` its segments and their chunks are released. */
int ns_inode_delete(struct ns_tx *tx, uint64_t ino, bool releases);
/* Returns 1 if both inodes certainly have the same bytes, without reading any chunks; otherwise
 * 0. */
int ns_content_same(struct ns_tx *tx, const struct ns_inode *a, const struct ns_inode *b);
/* The same for an inode and content that ns_content_check() has accepted. */
int ns_content_is(struct ns_tx *tx, const struct ns_inode *i, const struct ns_new_content *c);
/* Exchange the chunks of two inodes, each as a new version. Both have CHUNKS with the same
 * bytes. */
int ns_content_exchange(struct ns_tx *tx, struct ns_inode *a, struct ns_inode *b);

/* ---- sessions and ids: functions of meta/names/rule_session.c ---- */

int ns_session_commit(struct ns_tx *tx, uint64_t session); /* -ECANCELED: the session is closed. */
/* Queue ids for the garbage collector, in the table NS_T_RELEASED or NS_T_RELEASED_WHOLE. An id
 * that is queued already is not counted again. For NS_T_RELEASED, `ino` is the inode that had them
 * as content, which live mounts may still be reading (meta/names/hold.h); 0: no mount can be
 * reading them. */
int ns_release(struct ns_tx *tx, enum ns_table table, const struct vs_id *ids, size_t count,
               uint64_t ino);
/* Take one number out of a set of ranges. Their keys have `prefix` and the last number, their
 * values the first number. -ENOENT: the number is in no range. */
int ns_range_take(struct ns_tx *tx, const struct ns_key *prefix, uint64_t n);

/* ---- extended attributes: functions of meta/names/rule_attr.c ---- */

/* Copy all extended attributes of `from` to `to`, which has none. */
int ns_xattr_copy(struct ns_tx *tx, const struct ns_inode *from, struct ns_inode *to);
/* Remove all extended attributes of an inode that is being deleted. */
int ns_xattr_drop(struct ns_tx *tx, uint64_t ino);

/* ---- published directories of the inbox: functions of meta/names/mirror.c ---- */

/* Returns 1 if `dir` is the inbox or below it, otherwise 0. */
int ns_in_inbox(struct ns_tx *tx, uint64_t dir);
/* Say whether files of an inbox directory may be published into this directory of the library. The
 * root is always allowed. Elsewhere the owner of the inbox directory needs write permission; the
 * only group of that user that the journal knows is the group of the inbox directory. */
bool ns_mirror_is_open(struct ns_tx *tx, const struct ns_inode *inbox_dir,
                       const struct ns_inode *dir);
/* Say whether changes of an inbox directory are repeated on its published directory. This requires
 * that both have the same owner, or that root owns the inbox directory. */
bool ns_mirror_follows(const struct ns_tx *tx, const struct ns_inode *inbox_dir,
                       const struct ns_inode *dir);
/* A user changes this inode directly, so it no longer follows a directory of the inbox. */
void ns_mirror_detach(struct ns_inode *dir);
/* Find or make the published directory of an inbox directory, with all directories above it. For
 * the inbox itself it is the root. -ENAMETOOLONG: it would be nested too deeply; -EEXIST: no
 * numbered name is free; -EACCES: `checks` is set and ns_mirror_is_open() forbids it. */
int ns_mirror_make(struct ns_tx *tx, uint64_t inbox_dir, bool checks, uint64_t *ret);
/* Find the published directory, which is in the library and not in the inbox. -ENOENT: there is
 * none. */
int ns_mirror_find(struct ns_tx *tx, const struct ns_inode *inbox_dir, struct ns_inode *ret);
/* A directory was renamed: rename its published directory, too, or forget which one it is. This
 * changes the inode of the renamed directory. */
int ns_mirror_renamed(struct ns_tx *tx, const struct ns_entry *e, uint64_t ino);
/* Put the present place of the published directory into the answer. */
int ns_mirror_answer(struct ns_tx *tx, uint64_t ino, struct ns_answer *a);
/* Set the times of a directory from or into which a file was published: the times that a user has
 * set on the inbox directory `set_on`, otherwise the current time. */
int ns_mirror_keep_times(struct ns_tx *tx, uint64_t dir, const struct ns_inode *set_on);

#endif
