/* file: creates one superblock file and reads its headers and records.
 *
 * Happy path: both copies of the header are equal; a record is read by its place, and its header
 * confirms that place. Failure modes: one bad copy of the header is harmless (and counted); with
 * two bad copies the file is lost, unless a checkpoint has its salt; a damaged record is
 * -VS_ECORRUPT.
 *
 * Threads: any may read. The fields of struct sb_file name their lock. */
#ifndef VS_NODE_DISK_FILE_H
#define VS_NODE_DISK_FILE_H

#include "common/base/list.h"
#include "common/os/file_io.h"
#include "node/disk/format.h"

struct sb_file {
    /* These fields do not change once the file is in the table. */
    uint64_t id, salt, run_seq, prev_sb, prev_seq;
    /* The store's append_lock guards these fields of the active file, maint_lock those of other
     * files. `append` changes only under the store's `lock` as well. */
    uint64_t append;       /* offset of the next record */
    uint64_t allocated_to; /* size of the file, allocated blocks included */
    /* whether the active file grows as a hole, in which each record is allocated separately */
    bool is_sparse;
    uint64_t extents_to; /* if it is sparse: end of the last allocation */
    /* The store's `lock` guards the fields from here on. */
    enum sb_state state;
    bool to_seal; /* whether the file is full and gets its SEAL once `pending` is 0 */
    /* whether unreadable parts may still be needed: the store then never removes the file */
    bool keep;
    uint64_t last_seq;   /* highest sequence number that was reserved in this file */
    uint32_t records;    /* number of records that were reserved in this file */
    uint32_t pending;    /* number of reserved records that are not committed yet */
    uint32_t live;       /* number of DATA records that the index points to */
    uint64_t live_bytes; /* sum of the payloads of these records */
    /* Entries for the SEAL, of the records that this process has committed, in any order. They
     * belong to the holder of maint_lock once the file is to be sealed and `pending` is 0. */
    struct sb_seal_entry *listed;
    uint32_t listed_count, listed_cap;
    struct sb_ckpt_file saved; /* state of the file in the last checkpoint; under maint_lock */
    /* Only the commit thread uses this field. */
    uint64_t dropped_to; /* offset up to which the file was dropped from the page cache */
    /* The lock of struct sb_files guards the fields from here on. */
    struct vs_file *fd; /* NULL while the file is not open */
    unsigned pins;      /* number of users; while it is above 0 the file stays open */
    struct vs_list lru; /* link in the list of open files without users */
};

/* Replace the file `name` by one of `copies` (1 or 2) equal blocks. It is first written as `tmp`,
 * synced and renamed. */
int sb_replace_file(struct vs_io *io, const char *name, const char *tmp,
                    const uint8_t block[SB_BLOCK_BYTES], int copies);

/* Write a new superblock file and sync it and the directory; an existing one is -EEXIST.
 *
 * Errors: after -ENOSPC, -ENOMEM or -EAGAIN (no descriptors) nothing is left behind and the store
 * can go on; any other error is fatal for the store. */
int sb_file_create(struct vs_io *io, const struct sb_super *super, struct vs_file **ret);

/* Open a file for reading around the page cache. Where the file system does not support that
 * (tmpfs), reads go through the page cache. */
int sb_open_direct(struct vs_io *io, const char *name, struct vs_file **ret);

/* Read the header of file `id` from its two copies. *ret_bad is the number of damaged copies.
 * -VS_ECORRUPT: both are damaged; -VS_ENEWER; I/O errors. */
int sb_file_read_super(struct vs_file *f, uint64_t id, struct sb_super *ret, unsigned *ret_bad);

/* Write both copies of the header again and sync, after one was found damaged. Errors are fatal for
 * the store. */
int sb_file_write_super(struct vs_file *f, const struct sb_super *super);

/* Read and check the header of the record at `offset`. -VS_ECORRUPT, -VS_ENEWER, I/O errors. */
int sb_file_read_record(struct vs_file *f, uint64_t id, uint64_t salt, uint64_t offset,
                        struct sb_record *ret);

/* Decode a record's header that was read at `offset` of file `id`, and check that it names both. */
int sb_record_check_at(const uint8_t block[SB_BLOCK_BYTES], uint64_t id, uint64_t salt,
                       uint64_t offset, struct sb_record *ret);

/* Read the whole payload of a record into a new buffer and check it against the record's checksums.
 * The padding follows it in the buffer and is not checked. -VS_ECORRUPT, -ENOMEM, I/O errors. */
int sb_file_read_payload(struct vs_file *f, const struct sb_record *rec, struct vs_buf *ret);

#endif
