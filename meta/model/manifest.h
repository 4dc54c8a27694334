/* Manifest: the list of chunks that a file consists of. The content of the inode is a head, which
 * names segments of up to 256 chunks. Each segment is the value of a register and is written once.
 * A media description is added at or soon after the commit. So opening a file of 100 GB reads only
 * one small head.
 *
 * Every encoding has a format version; a newer one is refused (-VS_ENEWER). Decoders accept any
 * bytes and return a valid object or -VS_ECORRUPT.
 *
 * Decoded arrays are on the heap, so every decoded object must be closed. Threads: none.
 * docs/FORMAT.md has every byte.
 * Pure. */
#ifndef VS_META_MODEL_MANIFEST_H
#define VS_META_MODEL_MANIFEST_H

#include "common/base/buf.h"
#include "common/base/ec.h"
#include "common/base/id.h"
#include "common/base/sha.h"

#define MF_SEGMENT_CHUNKS  256
#define MF_SEGMENTS_MAX    65536 /* 256 * 65536 chunks, which is 64 TiB with chunks of 4 MiB */
/* limit for a data chunk: 8 MiB, and what encryption adds when they are stored; a hole may have any
 * length */
#define MF_CHUNK_BYTES_MAX ((8u << 20) + 65536u)
#define MF_STREAMS_MAX     64
#define MF_RANGES_MAX      1024
#define MF_TEXT_BYTES_MAX  32
/* limit of the encoded description, which must fit into a journal entry */
#define MF_MEDIA_BYTES_MAX ((4u << 20) - 4096)

/* The reason why a chunk ends where it does. */
enum mf_cut {
    /* The end of the file, a flush, or a hole follows, so this is no interior cut. */
    MF_CUT_END = 0,
    MF_CUT_KEYFRAME = 1, /* The chunk ends at a keyframe. */
    /* The chunk has the maximum size: no keyframe of the video was known in time. */
    MF_CUT_SIZE = 2,
    /* The chunk has the maximum size, which is correct: the file is no video, or its
     * index is at the end. */
    MF_CUT_EXEMPT = 3,
};

struct mf_chunk {
    /* id of type VS_ID_CHUNK; all zero for a hole, for which nothing is stored (`crc` and `red` are
     * zero) */
    struct vs_id id;
    uint64_t offset; /* offset in the file */
    uint64_t bytes;
    uint32_t crc;      /* CRC-32C of the chunk's bytes */
    uint8_t cut;       /* enum mf_cut */
    bool encrypted;    /* stores have it as blocks of common/crypt/blocks.h, which are longer */
    bool is_crc_keyed; /* `crc` is masked (common/crypt/blocks.h); only if `encrypted` */
    /* redundancy when the chunk was written; its register has the current one */
    struct vs_redundancy red;
};

struct mf_segment_ref {
    struct vs_id id;
    uint64_t offset; /* offset in the file of its first chunk */
    uint32_t count;  /* number of its chunks, 1 .. MF_SEGMENT_CHUNKS */
};

struct mf_head {
    uint64_t size;        /* size of the file in bytes */
    uint64_t chunk_count; /* number of chunks, holes included */
    uint64_t hole_count;  /* number of chunks that are holes */
    /* whether `sha256` of the whole file is known, because it was written in one pass */
    bool has_sha;
    bool is_sha_keyed; /* `sha256` is encrypted (common/crypt/blocks.h) */
    uint8_t sha256[VS_SHA256_BYTES];
    /* result of mf_root_add() for all chunks, which is always known */
    uint8_t root[VS_SHA256_BYTES];
    /* numbers of chunks by `cut`: MF_CUT_KEYFRAME to MF_CUT_EXEMPT; MF_CUT_KEYFRAME alone; the
     * other two */
    uint32_t cuts_interior, cuts_at_keyframe, cuts_by_size;
    /* owned by this struct and sorted by offset */
    struct mf_segment_ref *segments;
    uint32_t segment_count;
};

struct mf_range {
    uint64_t offset, bytes;
};

struct mf_stream {
    uint8_t type; /* 'v' video, 'a' audio, 's' subtitles, 'd' other */
    char codec[MF_TEXT_BYTES_MAX];
    uint32_t width, height;         /* only for video */
    uint32_t sample_rate, channels; /* only for audio */
    char language[8];
};

/* A chunk that repeats ranges of a film side by side, so that one request gets all that is read to
 * open the film. The film is whole without it. */
struct mf_probe_chunk {
    struct mf_chunk chunk;
    uint8_t root[VS_SHA256_BYTES]; /* mf_head.root of the content that the bytes are from */
    struct mf_range *ranges;       /* of the file, ascending; owned by this struct */
    uint32_t range_count;          /* 0: the film has no such chunk */
};

/* The description of a video by libavformat. Players and media scanners get it from here. */
struct mf_media {
    char container[MF_TEXT_BYTES_MAX]; /* short name in libavformat; "" when the file is no video */
    uint64_t duration_ms;
    uint64_t bitrate_bps;
    struct mf_stream *streams; /* owned by this struct */
    uint32_t stream_count;
    /* ranges of the container's index (moov, Cues, sidx), owned by this struct */
    struct mf_range *index_ranges;
    uint32_t index_range_count;
    /* ranges that players read when they open the file, owned by this struct */
    struct mf_range *probe_pack;
    uint32_t probe_pack_count;
    /* Start time of each chunk in the order of the file; UINT32_MAX when unknown. A chunk ends
     * where the next one begins. Owned by this struct. */
    uint32_t *chunk_start_ms;
    uint32_t chunk_start_count; /* 0 or the number of chunks */
    struct mf_probe_chunk probe_chunk;
};

struct vs_fields;
/* Read or write all fields of a struct mf_chunk but its offset, and say whether they are valid. */
void mf_chunk_fields(struct vs_fields *f, void *chunk);
bool mf_chunk_ok(const struct mf_chunk *c);

/* Add a chunk to the root hash, which is the SHA-256 over (offset u64, bytes u64, crc u32, id) of
 * all chunks in order, little-endian. The crc of a hole counts as 0. */
void mf_root_add(struct vs_sha *root, const struct mf_chunk *chunk);

/* Append the encoded head to `ret`. Segments must be of type VS_ID_SEGMENT, begin at offset 0,
 * ascend, and hold `chunk_count` chunks together; a file of size 0 has none. -EINVAL, -ENOMEM. */
int mf_head_encode(const struct mf_head *head, struct vs_buf *ret);
/* Decode a head. `ret` is written only on success. -VS_ECORRUPT, -VS_ENEWER, -ENOMEM. */
int mf_head_decode(const void *bytes, size_t len, struct mf_head *ret);
void mf_head_close(struct mf_head *head);
/* Return the index of the segment that holds the file offset `offset`. -ENOENT: the offset is not
 * below the end. */
int mf_head_find(const struct mf_head *head, uint64_t offset);

/* Append the value of a segment's register to `ret`. It begins with the state byte PLACE_SEGMENT of
 * meta/model/place_value.h. There must be 1 .. MF_SEGMENT_CHUNKS chunks without gaps between them.
 * -EINVAL, -ENOMEM. */
int mf_segment_encode(const struct mf_chunk *chunks, uint32_t count, struct vs_buf *ret);
/* Decode the value of a segment's register into `chunks`, which has room for MF_SEGMENT_CHUNKS.
 * Returns the number of chunks. -ENOENT: the segment was deleted (a TOMB); -VS_ECORRUPT,
 * -VS_ENEWER. */
int mf_segment_decode(const void *bytes, size_t len, struct mf_chunk *chunks);
/* Return the index of the chunk that holds `offset`, or -ENOENT. */
int mf_segment_find(const struct mf_chunk *chunks, uint32_t count, uint64_t offset);
/* Say whether the chunks match segment `index` of the head in number, first offset and end. */
bool mf_segment_fits(const struct mf_head *h, uint32_t index, const struct mf_chunk *chunks,
                     uint32_t count);

/* Append the encoded description to `ret`. -EINVAL; -EMSGSIZE: it exceeds MF_MEDIA_BYTES_MAX and
 * may fit without `chunk_start_ms`; -ENOMEM. */
int mf_media_encode(const struct mf_media *media, struct vs_buf *ret);
/* Decode a description. `ret` is written only on success. -VS_ECORRUPT, -VS_ENEWER, -ENOMEM. */
int mf_media_decode(const void *bytes, size_t len, struct mf_media *ret);
void mf_media_close(struct mf_media *media);
/* Find the id of the probe chunk in an encoded description. 1: found; 0: it has none, or is no
 * description; -ENOMEM. */
int mf_media_probe_chunk(const void *bytes, size_t len, struct vs_id *ret);

#endif
