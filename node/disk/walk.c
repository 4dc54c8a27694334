/* Walks the records of one superblock file.
 *
 * Happy path: a good header says how long its record is; the next header follows.
 * Failure modes: blocks without a valid header are skipped, 4 KiB at a time, until a header with a
 * higher sequence number is found; the skipped part is reported as a gap. A broken payload is
 * reported with its record. Bytes that the disk cannot read count as broken, not as the end of the
 * file. */
#include "node/disk/walk.h"

#include "common/base/crc.h"
#include "common/base/err.h"
#include "node/store/frag_digest.h"

#include <stdlib.h>
#include <string.h>

#define WINDOW_BYTES (1u << 20)

/* Return the bytes [offset, offset + len) of the file; both numbers are multiples of 4 KiB, and
 * `len` is at most WINDOW_BYTES. The bytes are valid until the next call. -VS_ECORRUPT: the range
 * is beyond the end of the file; I/O errors. */
static int walk_bytes(struct sb_walk *w, uint64_t offset, size_t len, const uint8_t **ret)
{
    size_t want = w->check == SB_WALK_HEADERS ? len : WINDOW_BYTES, kept;
    uint64_t window_end = w->window_at + w->window_bytes;
    int64_t n;

    if (offset >= w->to)
        return -VS_ECORRUPT;
    if (offset < w->window_at || offset + len > window_end) {
        /* A torn or damaged file may end inside a block, which direct I/O cannot ask for. */
        if (want > w->to - offset)
            want = w->to - w->to % SB_BLOCK_BYTES - offset;
        if (want < len)
            return -VS_ECORRUPT;
        /* Bytes that were read already are kept, so that the disk never has to go back. */
        kept = offset >= w->window_at && offset < window_end ? window_end - offset : 0;
        if (kept % SB_BLOCK_BYTES != 0)
            kept = 0;
        if (kept > 0)
            memmove(w->window, w->window + (offset - w->window_at), kept);
        w->window_bytes = 0;
        n = vs_file_pread(w->f, w->window + kept, want - kept, offset + kept);
        /* A sector cannot be read. Another try reads only the bytes that are needed. */
        if (n < 0 && want > len)
            n = vs_file_pread(w->f, w->window + kept, len - kept, offset + kept);
        if (n < 0)
            return (int)n;
        w->window_at = offset;
        w->window_bytes = kept + (size_t)n;
        if (w->window_bytes < len)
            return -VS_ECORRUPT;
    }
    *ret = w->window + (offset - w->window_at);
    return 0;
}

struct walk_sums {
    struct frag_digest digest;
    bool good, zero;
};

/* Add one 64 KiB block of a payload to the checksums; the last block may be shorter. `bytes`
 * includes the padding. */
static void sum_block(struct walk_sums *sums, const struct sb_walk *w, const struct sb_record *rec,
                      unsigned i, const uint8_t *bytes)
{
    size_t len = frag_block_bytes(rec->payload_bytes, i);

    if (vs_crc32c(0, bytes, len) != rec->crc[i])
        sums->good = false;
    if (sums->zero && !sb_all_zero(bytes, sb_padded(len)))
        sums->zero = false;
    if (w->check != SB_WALK_ALL)
        return;
    frag_digest_update(&sums->digest, bytes, len);
    if (!sb_all_zero(bytes + len, sb_padded(len) - len))
        sums->good = false;
}

/* Read and check a DATA payload. Returns 0 also when the payload is broken, or -ENOMEM. */
static int walk_payload(struct sb_walk *w, const struct sb_record *rec, struct walk_sums *sums)
{
    uint64_t at = rec->offset + SB_BLOCK_BYTES;
    uint8_t digest[FRAG_SHA256_BYTES];

    *sums = (struct walk_sums){ .good = true, .zero = true };
    if (w->check == SB_WALK_ALL &&
        frag_digest_init(&sums->digest, frag_digest_is_crc64(rec->sha256)) < 0)
        return -ENOMEM;
    for (unsigned i = 0; i < frag_blocks(rec->payload_bytes); i++) {
        size_t len = sb_padded(frag_block_bytes(rec->payload_bytes, i));
        const uint8_t *bytes;

        if (walk_bytes(w, at, len, &bytes) < 0) {
            sums->good = sums->zero = false;
            break;
        }
        sum_block(sums, w, rec, i, bytes);
        at += len;
    }
    if (w->check == SB_WALK_ALL) {
        frag_digest_final(&sums->digest, digest);
        frag_digest_close(&sums->digest);
        if (memcmp(digest, rec->sha256, sizeof(digest)) != 0)
            sums->good = false;
    }
    return 0;
}

/* Read the payload of a TOMB or SEAL; *payload is NULL if it is broken. Returns 0 or -ENOMEM. */
static int walk_list(struct sb_walk *w, const struct sb_record *rec, struct vs_buf *payload)
{
    int r = sb_file_read_payload(w->f, rec, payload);

    if (r == 0 && !sb_all_zero(payload->data + rec->payload_bytes,
                               sb_padded(rec->payload_bytes) - rec->payload_bytes))
        vs_buf_close(payload);
    return r == -ENOMEM ? r : 0;
}

/* Handle a record with a valid header: check its payload, call the callback, and move past it. */
static int walk_record(struct sb_walk *w, const struct sb_record *rec, uint32_t hdr_crc)
{
    struct sb_walk_record wr = { .rec = rec, .hdr_crc = hdr_crc, .good = true };
    struct vs_buf payload = { 0 };
    int r = 0;

    if (rec->type != SB_DATA) {
        r = walk_list(w, rec, &payload);
        wr.good = payload.data != NULL;
        wr.payload = payload.data;
    } else if (w->check != SB_WALK_HEADERS) {
        struct walk_sums sums;

        r = walk_payload(w, rec, &sums);
        wr.good = sums.good;
        wr.zero = sums.zero;
    }
    if (r == 0)
        r = w->record(w->arg, &wr);
    vs_buf_close(&payload);
    return r;
}

/* Say whether a valid header with a higher sequence number than the last one begins at `offset`: 1,
 * 0 or -VS_ENEWER. *ret_zero: the whole block is zero. */
static int walk_header(struct sb_walk *w, uint64_t offset, struct sb_record *rec, uint32_t *hdr_crc,
                       bool *ret_zero)
{
    const uint8_t *block;
    int r;

    *ret_zero = false;
    if (walk_bytes(w, offset, SB_BLOCK_BYTES, &block) < 0)
        return 0;
    r = sb_record_check_at(block, w->id, w->salt, offset, rec);
    if (r == -VS_ENEWER)
        return r;
    if (r < 0) {
        *ret_zero = sb_all_zero(block, SB_BLOCK_BYTES);
        return 0;
    }
    *hdr_crc = sb_block_crc(block);
    return rec->seq > w->last_seq || (rec->type == SB_SEAL && rec->seq == w->last_seq);
}

static int walk_all(struct sb_walk *w)
{
    struct sb_record rec;
    uint64_t at = w->from, size;
    bool zero;
    int r;

    while (at + SB_BLOCK_BYTES <= w->to) {
        uint32_t hdr_crc;

        r = walk_header(w, at, &rec, &hdr_crc, &zero);
        if (r < 0)
            return r;
        if (r == 0) {
            at += SB_BLOCK_BYTES;
            if (!zero)
                w->nonzero_end = at;
            continue;
        }
        if (at > w->end && w->gap != NULL) {
            r = w->gap(w->arg, w->end, at, w->last_seq);
            if (r != 0)
                return r;
        }
        size = (uint64_t)rec.total_blocks * SB_BLOCK_BYTES;
        w->last_seq = rec.seq;
        r = walk_record(w, &rec, hdr_crc);
        if (r != 0)
            return r;
        at = size < w->to - at ? at + size : w->to;
        w->end = w->nonzero_end = at;
    }
    if (w->nonzero_end > w->end && w->gap != NULL)
        return w->gap(w->arg, w->end, w->nonzero_end, w->last_seq);
    return 0;
}

int sb_walk_run(struct sb_walk *w)
{
    /* No single read is longer than this. */
    uint64_t bytes = w->to > w->from ? w->to - w->from : 1;
    int r = -ENOMEM;

    bytes = bytes < WINDOW_BYTES ? sb_padded(bytes) : WINDOW_BYTES;
    w->window = aligned_alloc(SB_BLOCK_BYTES, bytes);
    w->window_at = w->window_bytes = 0;
    w->end = w->nonzero_end = w->from;
    if (w->window != NULL)
        r = walk_all(w);
    free(w->window);
    w->window = NULL;
    return r;
}
