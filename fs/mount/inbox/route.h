/* route: what the inbox checks before a file enters the library: its path, the spelling of its
 * name, its privacy, and sync tools. For the files of fs/mount/inbox. Functions marked "(waits)"
 * block, so only ops threads may call them. */
#ifndef VS_FS_MOUNT_INBOX_ROUTE_H
#define VS_FS_MOUNT_INBOX_ROUTE_H

#include "fs/mount/inbox/lease.h"

/* ---- functions of fs/mount/inbox/route.c ---- */
struct inbox_route {
    /* The library directory that gets the files; all zero if it is yet to be made. Of the root only
     * `ino` is set. */
    struct ns_attr target;
    struct ns_attr exposed; /* the outermost exposed directory; all zero if there is none */
    bool admits_group;      /* All exposed directories admit the group exposed.gid. */
    /* The first directory below an exposed one that the library lacks, or all zero; its name; and
     * the library directory that would get it. */
    struct ns_attr hidden;
    struct inbox_name hidden_at;
    struct ns_attr hidden_target;
};
/* Directories of the path that have a twin in the library take its spelling. (waits) */
int inbox_route_find(struct vsfs *fs, uint64_t dir, struct inbox_route *ret);

/* ---- functions of fs/mount/inbox/names.c ---- */
/* Like names_make(), for a directory in the inbox. -ESTALE: see inbox_twin_lease_dir(). (waits) */
int inbox_dir_make(struct vsfs *fs, const struct names_caller *who, struct inbox_name at,
                   uint32_t mode, struct ns_attr *ret);

/* ---- functions of fs/mount/inbox/private.c ---- */
/* Find the route of the file s->at through the directory `dir`, and keep the file and its
 * directories as private as they are. 1: it waits instead, which needs `may_wait`. (waits) */
int inbox_private_prepare(struct vsfs *fs, const struct inbox_settle *s, uint64_t dir,
                          bool may_wait, struct inbox_route *ret);
/* 1: a directory with this name must not appear in the library yet. (waits) */
int inbox_private_hides(struct vsfs *fs, struct inbox_name at);
/* Let this directory and those below it appear, as far as they are hidden no more. (waits) */
void inbox_private_show(struct vsfs *fs, uint64_t dir);
/* Say whether a copy program may still open the exposed directory. */
bool inbox_private_is_busy(struct inbox *b, const struct inbox_route *route);
/* The attributes of this inode have changed: publish the files that waited for it. (waits) */
void inbox_private_changed(struct vsfs *fs, uint64_t dir);
/* Say whether files wait for this directory, or for one above it. */
bool inbox_private_waits(struct inbox *b, uint64_t dir);

/* ---- functions of fs/mount/inbox/twin_index.c ---- */
/* Like inbox_stat() in the library. If only a twin exists, *at becomes its name. (waits) */
int inbox_stat_folded(struct vsfs *fs, struct inbox_name *at, struct ns_attr *ret);
/* 0: the library has no twin of this name, or of a number that PUBLISH would try for it. This takes
 * one request. (waits) */
int inbox_index_may_have_twin(struct vsfs *fs, struct inbox_name at);
/* A rename may have made this name. */
void inbox_index_note(struct inbox *b, struct inbox_name at);
/* Note the renames by other mounts that the change feed has not delivered yet. (waits) */
void inbox_indexes_catch_up(struct vsfs *fs);
/* The caller holds b->lock, or is the only thread. */
void inbox_indexes_expire(struct inbox *b, int64_t now_ns);

/* ---- functions of fs/mount/inbox/twin.c ---- */
/* Take the lease for a name that a directory is about to get. -ESTALE: the library has got a twin
 * of it since inbox_respell_new_dir(). (waits) */
int inbox_twin_lease_dir(struct vsfs *fs, struct inbox_name at, struct inbox_lease *lease);
/* Check that a PUBLISH of the file at `at` into `target`, with the enum ns_taken `taken`, makes no
 * twin. 0: it does not; 1: it needs the inbox name *ret, and must replace nothing; -EEXIST: the
 * file is refused. The caller has the lease of the name or card. (waits) */
int inbox_twin_avoid(struct vsfs *fs, struct inbox_name at, uint64_t target, uint8_t taken,
                     struct inbox_name *ret);

/* ---- functions of fs/mount/inbox/synced.c ---- */
/* 1: a two-way sync tool has marked this directory, or one above it. (waits) */
int inbox_is_synced(struct vsfs *fs, uint64_t dir);
/* This name was made or removed. Say whether it is a marker in the inbox. */
bool inbox_marker_note(struct inbox *b, struct inbox_name at);
/* This directory was made. If it is a marker, remove its new counterpart. (waits) */
void inbox_marker_dir_made(struct vsfs *fs, struct inbox_name at, const struct ns_attr *dir);
/* Like inbox_marker_note(); the files are published soon if no marker is left. */
void inbox_marker_changed(struct vsfs *fs, struct inbox_name at);

#endif
