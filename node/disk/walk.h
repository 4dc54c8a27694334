/* walk: visits the records of one superblock file, from header to header, past damaged parts, to
 * its end. Recovery, sealing, removal and scrub are walks.
 *
 * Reads are 1 MiB at a time and aligned, so that the file may be open with VS_IO_DIRECT. */
#ifndef VS_NODE_DISK_WALK_H
#define VS_NODE_DISK_WALK_H

#include "node/disk/file.h"

enum sb_walk_check {
    SB_WALK_HEADERS, /* read all headers, and the payloads of TOMB and SEAL records */
    SB_WALK_CRC,     /* read everything and compare the CRC-32C of the payloads */
    /* like SB_WALK_CRC; also compare the digest and check that the padding is zero */
    SB_WALK_ALL,
};

/* A record with a valid header. */
struct sb_walk_record {
    const struct sb_record *rec;
    uint32_t hdr_crc;
    bool good; /* whether the payload passed the checks of enum sb_walk_check */
    /* whether the whole payload is zero, because it may have been punched; not set by
     * SB_WALK_HEADERS */
    bool zero;
    /* payload of an intact TOMB or SEAL, valid until the callback returns */
    const uint8_t *payload;
};

struct sb_walk {
    struct vs_file *f;
    uint64_t id, salt;
    uint64_t from, to; /* first and last offset of the walk; `to` is at most the size of the file */
    /* last sequence number before `from`; records have higher ones, but a SEAL may have an equal
     * one */
    uint64_t last_seq;
    enum sb_walk_check check;
    void *arg;
    int (*record)(void *arg, const struct sb_walk_record *r);
    /* Called for a range [from, to) that is not empty and has no valid header. `seq` is the
     * sequence number of the last record before it. */
    int (*gap)(void *arg, uint64_t from, uint64_t to, uint64_t seq);
    /* The walk sets the fields from here on. */
    /* offset after the last record with a valid header; `from` when there is none */
    uint64_t end;
    uint64_t nonzero_end; /* offset after the last block that is not all zero, at least `end` */
    /* private to walk.c from here on */
    uint8_t *window;
    uint64_t window_at;
    size_t window_bytes;
};

/* Walk the file. If a callback returns a value other than 0, the walk ends with it. -ENOMEM,
 * -VS_ENEWER, I/O errors. Afterwards `last_seq` is that of the last record that was found. */
int sb_walk_run(struct sb_walk *w);

#endif
