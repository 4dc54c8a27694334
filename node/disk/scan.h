/* scan: finds all fragments in the files of a store without changing them, to rebuild a library
 * whose metadata is lost, or to read a disk on another machine.
 *
 * sb_scan_open() walks every superblock file from header to header, which takes one seek for each
 * fragment. As at a start of the store, of each key the record with the highest birth counts, and a
 * TOMB deletes lower ones. sb_scan_store() only lists a store, and leaves it to the caller which
 * headers are read. Payloads are read and checked only by sb_scan_read(). A store that is in use
 * must not be scanned, because records that it writes meanwhile are missed.
 *
 * The fragments and their headers are kept in temporary files. Sorting them after a walk takes
 * memory, so one scan sorts at a time.
 *
 * Threads: one at a time per object; after the scan, any number may read. */
#ifndef VS_NODE_DISK_SCAN_H
#define VS_NODE_DISK_SCAN_H

#include "common/base/sha.h"
#include "common/os/disk_array.h"
#include "common/os/file_io.h"
#include "node/store/chunk_store.h"

/* What only the header of a fragment says. */
struct sb_scan_header {
    uint32_t table_crc;
    uint8_t sha256[VS_SHA256_BYTES];
    uint64_t session, inode;
    uint64_t birth;
    uint64_t sb, offset; /* place of its record */
    uint64_t salt;       /* salt of the file `sb` */
};

enum sb_scan_state {
    SB_SCAN_READ,    /* Its header was read. */
    SB_SCAN_LISTED,  /* Only `key` and `payload_bytes` are known, and the rest is zero. */
    SB_SCAN_DAMAGED, /* the same, and its header cannot be read */
    /* The user of the scan has filled it in from another source. `header` is that of another
     * fragment of the same upload, so the checksums and the place in it do not apply. */
    SB_SCAN_INFERRED,
};

struct sb_scan_frag {
    struct frag_key key;
    struct vs_redundancy red;
    uint8_t state;        /* enum sb_scan_state */
    uint32_t chunk_bytes; /* length of the whole chunk in bytes */
    uint32_t payload_bytes;
    bool is_marked;                /* false after the scan; free for its user */
    struct sb_scan_header *header; /* NULL unless it is read or inferred */
};

struct sb_scan {
    struct vs_io *io; /* directory of the store, owned by the scan; NULL if `store` is scanned */
    struct chunk_store *store; /* owned by the scan */
    struct vs_id cluster, node;
    struct sb_scan_frag *frags; /* live fragments, ascending by key */
    uint64_t count;
    struct disk_array list;    /* holds `frags` */
    struct disk_array headers; /* those that the scan itself has read */
    const char *scratch;       /* directory for temporary files; not owned */
    uint64_t damaged;          /* number of records and files that could not be read */
    uint64_t bytes;            /* sum of the payloads of the live fragments */
};

/* How far a scan has come. It starts zeroed, and any thread may read it. */
struct sb_scan_progress {
    _Atomic uint64_t done_bytes, total_bytes;
    _Atomic bool has_total; /* `total_bytes` is final; for a bucket only at the end */
};

/* Scan the directory `io`, which the scan owns from now on, also on failure. -ENOENT: there is no
 * store; -VS_ENEWER; -VS_ECORRUPT; -ENOMEM; -ENOSPC: `scratch` is full; I/O errors of the
 * directories. */
int sb_scan_open(struct sb_scan *ret, struct vs_io *io, const char *scratch,
                 struct sb_scan_progress *progress);
/* The same through the interface of an open store, which the scan owns from now on. Headers are
 * read, SB_SCAN_ASKED at a time, if `reads_headers` is set or the store lists no sizes. `ret` has
 * the cluster, the node and `scratch` already. */
#define SB_SCAN_ASKED 32
int sb_scan_store(struct sb_scan *ret, struct chunk_store *store, bool reads_headers,
                  struct sb_scan_progress *progress);
/* Read the header of a fragment that sb_scan_store() has listed into `memory`, and update `f`.
 * Returns 0 also if it is damaged. An error means that the store does not answer. */
int sb_scan_read_header(const struct sb_scan *s, struct sb_scan_frag *f,
                        struct sb_scan_header *memory);
void sb_scan_close(struct sb_scan *s); /* A zeroed or closed struct is allowed. */

/* Find all fragments of a chunk. Returns the first one, and in *ret_count their number. `cursor`
 * may be NULL. It starts at 0 and keeps the position, so that a nearby chunk is found faster. */
struct sb_scan_frag *sb_scan_find(const struct sb_scan *s, const struct vs_id *chunk,
                                  uint64_t *cursor, uint64_t *ret_count);

/* Read `payload_bytes` bytes of a fragment into `dst` and check them against its record.
 * -VS_ECORRUPT, I/O errors. */
int sb_scan_read(const struct sb_scan *s, const struct sb_scan_frag *f, void *dst);

#endif
