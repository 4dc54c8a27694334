/* cut_plan: decides where the chunks of a file end. Pure.
 *
 * Rule: of the keyframes 1 .. 8 MiB after the last cut, the next cut is the one nearest to min(10
 * s, 4 MiB) after it. Without a keyframe the cut is exactly 4 MiB after the last one. The
 * constants are below. The plan waits for the demuxer only until it has 8 MiB of data.
 *
 * Wide schemes have a larger target (cut_target_bytes()); the time grows by the same factor.
 *
 * Bytes are counted from the start of the file. */
#ifndef VS_INGEST_CUT_CUT_PLAN_H
#define VS_INGEST_CUT_CUT_PLAN_H

#include "meta/model/manifest.h"

#define CUT_MIN_BYTES     (1u << 20)
#define CUT_TARGET_BYTES  (4u << 20)
#define CUT_MAX_BYTES     (8u << 20)
#define CUT_TARGET_MS     10000u
#define CUT_KEYFRAMES_MAX 65536 /* reported keyframes after the last cut */
/* offset in a report that has no keyframe and only increases `parsed` */
#define CUT_NO_KEYFRAME   (UINT64_MAX - 1)

struct cut_keyframe {
    uint64_t offset;
    uint32_t time_ms;
};

struct cut_plan {
    uint64_t last_cut; /* offset of the last cut */
    /* CUT_TARGET_BYTES; the owner may raise it up to CUT_MAX_BYTES before the first cut */
    uint32_t target_bytes;
    /* time of the keyframe at the last cut; UINT32_MAX when unknown */
    uint32_t last_time_ms;
    uint64_t parsed; /* no further keyframe below this offset will be reported */
    /* false if the file is to be cut by size, which is no defect (MF_CUT_EXEMPT) */
    bool expects_keyframes;
    bool over;                      /* whether no more keyframes will be reported */
    struct cut_keyframe *keyframes; /* a ring, allocated by cut_plan_init() */
    unsigned head, count;
};

struct cut {
    uint64_t offset;  /* offset at which the chunk ends */
    uint8_t cut;      /* reason of the cut, enum mf_cut */
    uint32_t time_ms; /* time of the keyframe at the cut; UINT32_MAX when unknown */
};

/* Return the target for chunks of `fragments` fragments. It grows with them, so that the nodes
 * index no more fragments per byte than with 3+2, until it reaches CUT_MAX_BYTES at nine. Larger
 * chunks would not be valid in a manifest (MF_CHUNK_BYTES_MAX). */
uint32_t cut_target_bytes(unsigned fragments);

int cut_plan_init(struct cut_plan *p, uint64_t offset, bool expects_keyframes);
void cut_plan_close(struct cut_plan *p);
/* Take a report of the cutter. The offset UINT64_MAX means that no more keyframes will come,
 * CUT_NO_KEYFRAME that only `parsed` has increased. Offsets that do not ascend are ignored. */
void cut_plan_keyframe(struct cut_plan *p, uint64_t offset, uint32_t time_ms, uint64_t parsed);
/* Decide on the next cut, with the bytes up to `end` in memory. 1: *ret is the cut; 0: more bytes
 * or reports are needed. With `must` the caller cannot wait, for lack of memory or because it lags:
 * decide with the known keyframes. With `final` the data ends at `end`, which is the last cut
 * (MF_CUT_END) if no earlier one is due. */
int cut_plan_next(struct cut_plan *p, uint64_t end, bool must, bool final, struct cut *ret);
/* A hole or a flush has ended the chunk at `offset`. */
void cut_plan_reset(struct cut_plan *p, uint64_t offset);

#endif
