/* record: a file or version that has left the library, as the rules need to know it.
 *
 * Pure. */
#ifndef VS_META_RETENTION_RECORD_H
#define VS_META_RETENTION_RECORD_H

#include "meta/retention/retention.h"
#include <stddef.h>

/* What a parser has found in the bytes. The name has no part in this. */
enum retention_format {
    RETENTION_FORMAT_PENDING, /* It is open for writing, or has not been parsed. */
    RETENTION_FORMAT_OPAQUE,  /* It is none of the following, or empty, or cut off. */
    RETENTION_FORMAT_VIDEO,
    RETENTION_FORMAT_AUDIO, /* a media file without a video track */
    RETENTION_FORMAT_PHOTO,
};

enum retention_policy {
    RETENTION_POLICY_AUTO,
    RETENTION_POLICY_NO_HOLD, /* also `off`, for a file in the tree */
    RETENTION_POLICY_CACHE,   /* `auto`, below a directory with a valid CACHEDIR.TAG */
    RETENTION_POLICY_HOLD,
};

struct retention_file {
    const char *name; /* lent; it has no slash, and needs no NUL */
    size_t name_len;
    uint64_t size, duration_ms;
    int64_t written_s; /* when its content was written; an edit or `touch` does not renew it */
    int64_t mtime_s;
    enum retention_format format;
};

struct retention_record {
    uint64_t seq;
    uint64_t bytes; /* that purging frees */
    int64_t left_s; /* when it was deleted or overwritten */
    struct retention_file file;
    enum retention_policy policy; /* the strictest of its links, when it left */
    unsigned replacements;        /* see struct trash_age */
    bool is_housekeeping;         /* It has only ever had a name such as .DS_Store. */
};

/* Say whether the file was written here, and not copied in with an older modification time. */
static inline bool retention_is_written_here(const struct retention_file *f)
{
    return f->mtime_s >= f->written_s - RETENTION_HOUR_S;
}

#endif
