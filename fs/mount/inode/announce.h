/* announce: causes inotify events for changes that were not made by a system call on this mount:
 * films that the inbox publishes, and changes by other mounts of the cluster.
 *
 * The kernel makes inotify events only from system calls on the mount itself. So each change is
 * queued, and a child process (fs/mount/inode/announce_child.h) makes the system call that would
 * have caused it: the event is that of an ordinary copy, mkdir or rm. Happy path: announce_name()
 * -> a thread looks the name up in the metadata -> the child makes the call ->
 * fs/mount/fuse/announce.c answers it -> the kernel sends the event. A change in a directory that
 * the kernel does not know is dropped: nobody can be watching that directory. A change of a file
 * that the kernel has forgotten is dropped, too, because this mount does not know its name.
 *
 * Failure: a full queue drops new events and logs that once; without a child there are no events.
 *
 * Threads: any; no call waits, except announce_close(). Every function allows NULL and then does
 * nothing. */
#ifndef VS_FS_MOUNT_INODE_ANNOUNCE_H
#define VS_FS_MOUNT_INODE_ANNOUNCE_H

#include "fs/mount/inode/announce_child.h"
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define ANNOUNCE_QUEUE_MAX 1024

struct vsfs;
struct announce;

/* `program` is the path of the program that is executed with --announcer (/proc/self/exe). */
int announce_new(struct announce **ret, struct vsfs *fs, const char *program);
/* Start the child once the file system is mounted. */
void announce_start(struct announce *a);
/* Announce nothing from now on, and wait until the current system call of the child has ended. FUSE
 * requests must be answered until this returns. */
void announce_close(struct announce *a);
void announce_free(struct announce *a);

/* A name was created (`is_there`) or removed. */
void announce_name(struct announce *a, uint64_t dir, const char *name, size_t len, bool is_there);
/* The content of a file was changed (`is_content`), or its attributes. */
void announce_inode(struct announce *a, uint64_t ino, bool is_content);
/* A program has made this directory with a mkdir on this mount, so the kernel has sent the
 * event. */
void announce_dir_made(struct announce *a, uint64_t dir, const char *name, size_t len);

/* ---- functions for fs/mount/fuse/announce.c ---- */

/* Say whether the child has made this request. */
bool announce_is_child(struct announce *a, pid_t pid);
/* Say whether the child of an earlier worker has made this request. */
bool announce_is_former_child(struct announce *a, pid_t pid);
/* Return the change of this name that the child is announcing now, as enum announce_kind; 0 when
 * there is none. */
unsigned announce_kind_of(struct announce *a, uint64_t dir, const char *name, size_t len);

#endif
