/* lost_in_trash: see the header. */
#include "meta/inventory/lost_in_trash.h"
#include "common/base/cleanup.h"
#include "meta/inventory/census_walk.h"
#include "meta/model/manifest.h"
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

struct search {
    const struct lost_in_trash *q;
    struct trash_state trash;
    struct mf_chunk *chunks; /* of one segment */
    bool *is_seen;           /* for each lost id */
    size_t seen;
    bool is_in_doubt; /* The library has a lost chunk too, or the search is incomplete. */
};

static int compare_ids(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static bool note_chunk(struct search *s, const struct vs_id *id)
{
    const struct vs_id *lost = bsearch(id, s->q->lost, s->q->lost_count, sizeof(*id), compare_ids);

    if (lost == NULL)
        return false;
    s->seen += !s->is_seen[lost - s->q->lost];
    s->is_seen[lost - s->q->lost] = true;
    return true;
}

/* These two return the number of lost chunks, or an error. */
static int note_segment(struct search *s, const struct vs_id *id)
{
    struct meta_reg reg = { .status = 0 };
    int lost = 0, count = meta_regs_read(s->q->meta, id, 1, &reg);

    if (count == 0)
        count = reg.status;
    if (count == 0)
        count = mf_segment_decode(reg.current.data, reg.current.len, s->chunks);
    meta_regs_close(&reg, 1);
    for (int i = 0; i < count; i++)
        lost += note_chunk(s, &s->chunks[i].id);
    return count < 0 ? count : lost;
}

static int note_content(struct search *s, uint64_t ino, struct ns_attr *ret)
{
    struct meta_req q = { .op = META_CONTENT, .ino = ino };
    struct mf_head head = { .size = 0 };
    int lost = 0, r = meta_call(s->q->meta, &q);

    if (r == 0 && q.attr.content == NS_CONTENT_CHUNKS)
        r = mf_head_decode(q.bytes.data, q.bytes.len, &head);
    for (uint32_t i = 0; r >= 0 && i < head.segment_count; i++) {
        r = note_segment(s, &head.segments[i].id);
        lost += r > 0 ? r : 0;
    }
    *ret = q.attr;
    mf_head_close(&head);
    vs_buf_close(&q.bytes);
    return r < 0 ? r : lost;
}

/* A version shares chunks with its file. */
static bool may_affect_library(struct search *s, uint64_t ino)
{
    struct ns_attr file;
    const int lost = note_content(s, ino, &file);

    return lost < 0 || (lost > 0 && file.nlink > 0);
}

static int visit_record(struct trash_scan *scan, const struct trash_record *t)
{
    struct search *s = scan->arg;
    const struct lost_in_trash *q = s->q;
    struct ns_attr kept;
    struct vs_id probe;
    int lost;

    if (q->has_time != NULL && !q->has_time(q->arg))
        return -ETIMEDOUT;
    if ((t->flags & TRASH_F_KEPT) == 0 || !S_ISREG(t->mode) || trash_is_in_metadata(t))
        return 0;
    if (t->kind == TRASH_REMOVED && meta_probe_chunk(q->meta, t->ino, &probe) == 1)
        (void)note_chunk(s, &probe);
    lost = note_content(s, trash_kept_ino(t), &kept);
    s->is_in_doubt |= lost < 0;
    if (lost <= 0)
        return 0;
    s->is_in_doubt |= kept.nlink > 0 || may_affect_library(s, t->ino);
    if (q->found != NULL && trash_is_item(t))
        q->found(q->arg, t, trash_hold_of(&s->trash, t) != TRASH_HOLD_NONE);
    return 0;
}

bool lost_in_trash_search(const struct lost_in_trash *q)
{
    VS_AUTO_FREE struct mf_chunk *chunks = calloc(MF_SEGMENT_CHUNKS, sizeof(*chunks));
    VS_AUTO_FREE bool *is_seen = calloc(q->lost_count + 1, sizeof(*is_seen));
    struct search s = { .q = q, .chunks = chunks, .is_seen = is_seen };
    struct trash_scan scan = { .from = 1, .arg = &s };

    if (chunks == NULL || is_seen == NULL || q->lost_count == 0)
        return false;
    if (trash_state_read(q->meta, &s.trash) < 0 || s.trash.files == 0)
        return false;
    scan.to = s.trash.next_seq;
    if (trash_log_scan(q->meta, &scan, visit_record) < 0)
        return false;
    return !s.is_in_doubt && s.seen == q->lost_count && q->lost_count < CENSUS_LOST_MAX;
}
