/* wal_check: walks the fragments of a log. A log consists of 32 KiB blocks. A record is one or more
 * fragments, none of which crosses a block: masked CRC-32C u32, length u16, type u8, payload. */
#include "meta/kv/wal_check.h"
#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "common/base/crc.h"
#include "common/os/text_file.h"
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLOCK_BYTES    32768u
#define HEADER_BYTES   7u
#define TYPE_FULL      1 /* a whole record */
#define TYPE_FIRST     2 /* the first fragment of a record */
#define TYPE_LAST      4
#define CRC_MASK_DELTA 0xa282ead8u
#define SECTOR_BYTES   512u
/* A batch of the acceptor ends with a CRC, so it never ends in this many zeros. */
#define TORN_ZEROS_MIN 8u
#define LOG_BYTES_MAX  (256u << 20) /* a memtable and the largest batch, with a wide margin */

#define BATCH_SEQUENCE_LIMIT (UINT64_C(1) << 40)
#define BATCH_COUNT_LIMIT    (1u << 24)

struct fragment {
    size_t end;         /* by its header, but within its block; may be past the end of the log */
    bool is_valid;      /* whether it is complete and its CRC matches */
    bool begins_record; /* whether it is valid and the first of a record */
    uint64_t sequence;  /* of the batch that it begins; UINT64_MAX if that is in the next block */
};

static struct fragment fragment_at(const uint8_t *log, size_t len, size_t at)
{
    struct vs_rd r = vs_rd_init(log + at, len - at);
    uint32_t masked = vs_rd_u32(&r), crc;
    size_t bytes = vs_rd_u16(&r), block_end = (at / BLOCK_BYTES + 1) * BLOCK_BYTES;
    uint8_t type = vs_rd_u8(&r);
    struct fragment f = { .end = at + HEADER_BYTES + bytes };

    if (f.end > block_end) {
        f.end = block_end;
    } else if (f.end <= len) {
        crc = vs_crc32c(0, log + at + HEADER_BYTES - 1, bytes + 1);
        f.is_valid = masked == ((crc >> 15) | (crc << 17)) + CRC_MASK_DELTA;
        f.begins_record = f.is_valid && (type == TYPE_FULL || type == TYPE_FIRST);
        f.sequence = bytes >= sizeof(f.sequence) ? vs_rd_u64(&r) : UINT64_MAX;
    }
    return f;
}

/* Say whether a record begins anywhere after `bad`, whose length cannot be trusted. Older sequence
 * numbers are ignored: they are copies of a log that a user has stored as a small file. */
static bool has_later_record(const uint8_t *log, size_t len, size_t bad, uint64_t sequence)
{
    for (size_t at = bad + 1; at + HEADER_BYTES <= len; at++) {
        uint8_t type = log[at + HEADER_BYTES - 1];
        struct fragment f;

        if (type != TYPE_FULL && type != TYPE_FIRST)
            continue;
        f = fragment_at(log, len, at);
        if (f.begins_record && f.sequence > sequence)
            return true;
    }
    return false;
}

static bool is_zero(const uint8_t *bytes, size_t len)
{
    return len == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, len - 1) == 0);
}

/* Say whether the fragment [from, to) ends in zeros, or its part of some sector is all zeros. */
static bool has_unwritten_part(const uint8_t *log, size_t len, size_t from, size_t to)
{
    if (to - from >= TORN_ZEROS_MIN && is_zero(log + to - TORN_ZEROS_MIN, TORN_ZEROS_MIN))
        return true;
    while (from < to) {
        size_t end = (from / SECTOR_BYTES + 1) * SECTOR_BYTES;

        if (is_zero(log + from, (end < len ? end : len) - from))
            return true;
        from = end;
    }
    return false;
}

/* A batch begins with its sequence number u64 and its count u32, whose high bytes are zero. */
static bool begins_with_batch(const uint8_t *log, size_t len)
{
    struct vs_rd r = vs_rd_init(log, len);
    uint64_t sequence;
    uint32_t count;
    uint8_t type;

    (void)vs_rd_u32(&r);
    (void)vs_rd_u16(&r);
    type = vs_rd_u8(&r);
    sequence = vs_rd_u64(&r);
    count = vs_rd_u32(&r);
    if (type != TYPE_FULL && type != TYPE_FIRST)
        return false;
    return sequence > 0 && sequence < BATCH_SEQUENCE_LIMIT && count < BATCH_COUNT_LIMIT;
}

bool wal_is_recognizable(const uint8_t *log, size_t len)
{
    if (begins_with_batch(log, len))
        return true;
    for (size_t at = 0; at + HEADER_BYTES <= len; at++) {
        const uint8_t type = log[at + HEADER_BYTES - 1];

        if (type >= TYPE_FULL && type <= TYPE_LAST && fragment_at(log, len, at).is_valid)
            return true;
    }
    return false;
}

enum wal_state wal_check(const uint8_t *log, size_t len)
{
    uint64_t sequence = 0;

    for (size_t at = 0; at + HEADER_BYTES <= len;) {
        size_t block_rest = BLOCK_BYTES - at % BLOCK_BYTES;
        struct fragment f;

        if (block_rest < HEADER_BYTES) { /* padding */
            at += block_rest;
            continue;
        }
        f = fragment_at(log, len, at);
        if (!f.is_valid && has_later_record(log, len, at, sequence))
            return WAL_DAMAGED;
        if (f.end > len)
            break;
        if (!f.is_valid)
            return has_unwritten_part(log, len, at, f.end) ? WAL_TORN : WAL_DAMAGED;
        if (f.begins_record && f.sequence != UINT64_MAX)
            sequence = f.sequence;
        at = f.end;
    }
    return WAL_INTACT;
}

static int is_log(const struct dirent *e)
{
    size_t digits = strspn(e->d_name, "0123456789");

    return digits > 0 && strcmp(e->d_name + digits, ".log") == 0;
}

/* Check one log, given the state of the older ones. */
static int check_next(const char *dir, const char *name, int older)
{
    VS_AUTO_FREE char *log = NULL;
    char path[PATH_MAX];
    size_t len;
    int r;

    if (snprintf(path, sizeof(path), "%s/%s", dir, name) >= (int)sizeof(path))
        return -ENAMETOOLONG;
    r = text_file_load(path, LOG_BYTES_MAX, &log, &len);
    if (r < 0 || len == 0)
        return r < 0 ? r : older;
    r = (int)wal_check((const uint8_t *)log, len);
    return r == WAL_TORN && older == WAL_TORN ? WAL_DAMAGED : r;
}

int wal_check_dir(const char *dir)
{
    struct dirent **logs;
    int count = scandir(dir, &logs, is_log, versionsort), state = WAL_INTACT;

    if (count < 0)
        return errno == ENOENT ? WAL_INTACT : -errno;
    /* A torn log before an intact one is either obsolete, because a recovery has dropped its
     * record, or damaged. RocksDB knows which, and refuses the damaged one. */
    for (int i = 0; i < count; i++) {
        if (state == WAL_INTACT || state == WAL_TORN)
            state = check_next(dir, logs[i]->d_name, state);
        free(logs[i]);
    }
    free(logs);
    return state;
}
