/* successor: finds the file that has taken the place of a lost one, and says whether it is sound.
 *
 * The first of these that exists is the successor:
 *
 *   1. a file that has had its name since; of several, the least damaged
 *   2. a video of the same stem and duration: a.mp4 for a.mkv
 *   3. a damaged file of the same stem (a.mp4, a.mkv.locked), or an opaque one of the same size
 *   4. a video of the same duration that is named as the same episode or movie (release_name.h)
 *
 * The duration alone is no evidence: all episodes of a series have about the same.
 *
 * Pure. */
#ifndef VS_META_RETENTION_SUCCESSOR_H
#define VS_META_RETENTION_SUCCESSOR_H

#include "meta/retention/record.h"

/* A file in the directory of the lost one, or a later version of its name that the trash keeps. */
struct retention_candidate {
    struct retention_file file;
    int64_t arrived_s; /* when it got its present name or content, whichever was later */
    bool is_taken;     /* It is the successor of another record. */
};

enum retention_succession {
    RETENTION_SUCCESSOR_NONE,
    RETENTION_SUCCESSOR_PENDING,    /* It has not been parsed. */
    RETENTION_SUCCESSOR_EQUIVALENT, /* a video or sound of the same duration */
    RETENTION_SUCCESSOR_DIFFERENT,  /* It has the same format, but may show anything. */
    RETENTION_SUCCESSOR_UNCHECKED,  /* The lost file has no format that could be checked. */
    RETENTION_SUCCESSOR_SHORTER,
    RETENTION_SUCCESSOR_NO_VIDEO,
    RETENTION_SUCCESSOR_UNREADABLE,
};

struct retention_successor {
    enum retention_succession succession;
    const struct retention_candidate *candidate; /* NULL if there is none */
    bool has_same_name;
};

/* Say by names, sizes and times alone whether a file of another name could be the successor, so
 * that only such files need to be parsed. */
bool retention_may_succeed(const struct retention_record *lost,
                           const struct retention_candidate *c);
/* `candidates` should include the files whose names begin with the lost one's stem, and those that
 * arrived within an hour of its loss. Others do no harm. */
struct retention_successor retention_find_successor(const struct retention_record *lost,
                                                    const struct retention_candidate *candidates,
                                                    size_t count);

#endif
