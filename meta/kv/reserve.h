/* reserve: disk space that a replica sets aside for the time when its disk is full.
 *
 * The reserve is the files reserve.1 .. reserve.N beside the databases. They are allocated and
 * never written. A database that gets ENOSPC deletes one of them and tries again, so another
 * program that keeps filling the disk can take only what is left of that one. They are separate
 * files because btrfs frees nothing when part of an extent is truncated.
 *
 * All state is in the directory. Threads: any. */
#ifndef VS_META_KV_RESERVE_H
#define VS_META_KV_RESERVE_H

#define KV_RESERVE_FILE_BYTES (4u << 20) /* about one memtable, or one write-ahead log */
#define KV_RESERVE_FILES_MAX  8u
#define KV_RESERVE_DISK_PARTS 16u /* The reserve takes at most 1/16 of a small file system. */

/* Allocate the missing files, if KV_RESERVE_FILE_BYTES stay free afterwards. With `verify`, files
 * that exist are allocated again, because a crash or a copy may have left them sparse. Returns
 * false if the disk is full: the reserve is incomplete, or less than KV_RESERVE_FILE_BYTES is free.
 * A file system without fallocate(2) gets no reserve. */
bool kv_reserve_refill(int dir_fd, bool verify);

/* Delete one file of the reserve. False: none is left. */
bool kv_reserve_release(int dir_fd);

#endif
