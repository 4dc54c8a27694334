/* file_end: decides by its format whether a file has its end. Pure.
 *
 * A file is complete only with evidence: its format states where it ends, and nothing but padding
 * or a known trailer follows. It is cut only with evidence, too: a stated length reaches beyond the
 * file, or a required end mark is missing. Everything else is unknown. The format is recognised by
 * the first bytes, not by the name, and no media are decoded.
 *
 * A cut exactly between two parts that do not announce each other, such as the revisions of a PDF,
 * leaves a valid file, and cannot be detected. Any input gives an answer. */
#ifndef VS_INGEST_CUT_FILE_END_H
#define VS_INGEST_CUT_FILE_END_H

#include "ingest/cut/box_scan_whole.h"

#define FILE_END_READ_BYTES     (16u << 10)           /* limit of a single read */
#define FILE_END_SCAN_BYTES_MAX (UINT64_C(256) << 20) /* a file that needs more is unknown */

enum file_end_state {
    FILE_END_UNKNOWN, /* also after a failed read */
    FILE_END_COMPLETE,
    FILE_END_CUT,
};

struct file_end {
    enum file_end_state state;
    /* COMPLETE: where the padding begins, or else the size. CUT: the least size of the complete
     * file. */
    uint64_t offset;
};

struct file_end file_end_find(uint64_t size, box_scan_read_fn *read, void *arg);

/* Say whether the format explains zeros in [from, to) of a complete file, so that a hole there is
 * the work of a sparse copy, and not a range that a copy has yet to write. */
bool file_end_explains_hole(struct file_end end, uint64_t size, uint64_t from, uint64_t to,
                            box_scan_read_fn *read, void *arg);

#endif
