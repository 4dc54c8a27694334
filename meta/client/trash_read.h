/* trash_read: reads the trash (meta/model/trash.h) from the metadata.
 *
 * Threads: any that may block. */
#ifndef VS_META_CLIENT_TRASH_READ_H
#define VS_META_CLIENT_TRASH_READ_H

#include "meta/client/client.h"
#include "meta/model/trash_age.h"
#include "meta/model/trash_guard.h"
#include "meta/model/trash_subtree.h"
#include "meta/model/trash_xattrs.h"

/* The state is zeroed if the library has never had a trash. */
int trash_state_read(struct meta_client *meta, struct trash_state *ret);
/* The result is zeroed before cluster format 5. */
int trash_library_read(struct meta_client *meta, struct trash_library *ret);
/* The next two give zeros and false before cluster format 9. */
int trash_clock_read(struct meta_client *meta, struct trash_clock *ret);
/* Whether the directory is known to be an archive. */
bool trash_is_archive(struct meta_client *meta, uint64_t dir);
/* -ENODATA: no mount has reported its running time in cluster format 10. */
int trash_witness_read(struct meta_client *meta, struct clock_witness *ret);
int trash_age_read(struct meta_client *meta, uint64_t ino, struct trash_age *ret);
/* Read the page of a list (TRASH_READ_*) that begins after this number. It is empty at the end. The
 * caller closes `ret`, also after an error. */
int trash_page_read(struct meta_client *meta, const char *list, uint64_t after, struct vs_buf *ret);
/* Take the next record from a page of the log. False: there is none. */
bool trash_page_next(struct vs_rd *rd, struct trash_record *ret);
/* Read one record, whose texts are copied to `texts`. -ESTALE: it has left the log. */
int trash_record_read(struct meta_client *meta, uint64_t seq, struct vs_buf *texts,
                      struct trash_record *ret);

/* A walk over the records from the seq `from` up to, but without, `to`. */
struct trash_scan {
    uint64_t from, to; /* `from` advances; the callback may raise it to skip records */
    void *arg;
    /* Return the first wanted seq from `seq` on, or `to`. The walk then costs in proportion to the
     * wanted records. NULL: all are wanted. */
    uint64_t (*next_wanted)(const struct trash_scan *s, uint64_t seq);
    const uint8_t *bytes; /* the current record as it is encoded, valid during the callback */
    size_t len;
};
/* Returns 0 to go on, 1 to end the walk, or an error. */
typedef int trash_scan_fn(struct trash_scan *s, const struct trash_record *t);
int trash_log_scan(struct meta_client *meta, struct trash_scan *s, trash_scan_fn *fn);

/* Records of a queue, in its order. Their texts point into `pages`. A zeroed list is empty. */
struct trash_queued {
    struct trash_record *v;
    size_t count, cap;
    struct vs_buf *pages;
    size_t page_count, page_cap;
    int64_t next_s; /* where the next read begins: `since_s` and seq */
    uint64_t next_seq;
    bool has_more;
};

/* Replace the list with the next records, at most `count`. To begin later than at the head of the
 * queue, set `next_s`. */
int trash_queue_read(struct meta_client *meta, unsigned queue, size_t count,
                     struct trash_queued *l);
void trash_queued_close(struct trash_queued *l);

/* From now on, the scans and trash_record_read() of this process give records today's user and
 * group ids. `all` must stay as it is. */
struct renumberings;
void trash_read_translate(const struct renumberings *all);

#endif
