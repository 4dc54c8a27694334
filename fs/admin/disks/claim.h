/* claim: a whole disk that is open exclusively, and read past the page cache.
 *
 * Names such as /dev/sdb move between disks. The kernel's sequence number never returns before the
 * next boot, so a claim is for a number, and everything from the check to the last write uses its
 * descriptor. O_EXCL keeps out mount, mkfs, LVM, MD and ZFS; the lock keeps out udev.
 *
 * Failure: `why` is a clause about the disk, such as "in use". Threads: one for each claim. */
#ifndef VS_FS_ADMIN_DISKS_CLAIM_H
#define VS_FS_ADMIN_DISKS_CLAIM_H

#include "common/base/err.h"
#include "fs/admin/disks/image.h"

struct disk_claim {
    int fd;
    uint64_t sequence;
    uint64_t bytes; /* at least DISK_BYTES_MIN, and not always a multiple of DISK_BLOCK_BYTES */
    unsigned sector_bytes;
    uint8_t *buffer; /* DISK_MIB, aligned; NULL unless the claim is open */
};

/* -EBUSY: it is in use; -ESTALE: another disk has this name now. On error `c` is closed. */
int disk_claim_open(struct disk_claim *c, const char *device, uint64_t sequence, bool is_writable,
                    char why[VS_WHY_BYTES]);
void disk_claim_close(struct disk_claim *c); /* A zeroed or closed claim is allowed. */

/* -ESTALE: the medium was changed, which a card reader or dock can do under an open descriptor. */
int disk_claim_check_identity(const struct disk_claim *c, char why[VS_WHY_BYTES]);

/* Read into c->buffer. `offset` and `len` are multiples of DISK_BLOCK_BYTES, and `len` is at most
 * DISK_MIB. Returns the number of bytes, which is less than `len` only at the end of the disk. */
int disk_claim_read(struct disk_claim *c, uint64_t offset, uint64_t len, char why[VS_WHY_BYTES]);

#endif
