/* stall: tells a disk that spins up or pauses from one that hangs, or whose file system is frozen.
 *
 * The write check is an empty write to store.id. It needs no disk, so it waits only if the file
 * system is frozen, or if other I/O on store.id holds the lock of that inode. */
#ifndef VS_NODE_DISK_STALL_H
#define VS_NODE_DISK_STALL_H

#include <stdint.h>

struct sb_store;
struct store_health;

/* The store's `lock` guards it. */
struct sb_stall {
    bool is_checking;     /* whether the write check is in progress */
    unsigned ident_users; /* threads that read or write store.id */
    int64_t changed_ns;   /* when one of these last changed */
};

/* Report the start and the end of the write check, and of other I/O on store.id. The caller does
 * not hold s->lock. */
void sb_stall_note_check(struct sb_store *s, bool is_start);
void sb_stall_note_ident_io(struct sb_store *s, bool is_start);

/* Say whether the disk is idle, spins up, pauses or hangs. Needs s->lock. */
void sb_stall_health(const struct sb_store *s, struct store_health *ret);

#endif
