/* Lists the records of the metadata log on the nodes (meta/model/tail_record.h), for all histories.
 *
 * Happy path: each record is read once, to learn its slots and runs. Failure: one that cannot be
 * read is listed as incomplete. Changes that no history could apply are reported as lost. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/rescue/salvage_impl.h"

static int record_id_cmp(const void *a, const void *b)
{
    return vs_id_cmp(&((const struct salvage_record *)a)->id,
                     &((const struct salvage_record *)b)->id);
}

static bool is_log_fragment(const struct sb_scan_frag *f)
{
    return f->state == SB_SCAN_READ && f->header->inode == NS_INO_TAIL &&
           vs_id_type(&f->key.chunk) == VS_ID_CHUNK;
}

int salvage_log_read(struct salvage *s, const struct salvage_record *record, uint8_t *bytes,
                     struct tail_record *ret)
{
    struct salvage_chunk found;
    int r = salvage_chunk_find(s, &record->id, &found);
    const int64_t len = r == 0 ? salvage_chunk_bytes(s, &record->id, &found, bytes) : r;

    r = len < 0 ? (int)len : tail_record_decode(bytes, (size_t)len, ret);
    if (r == 0 && vs_id_cmp(&ret->cluster, &s->cluster) != 0)
        r = -VS_ECORRUPT;
    return r;
}

static int records_find(struct salvage *s)
{
    struct salvage_log *log = &s->log;
    size_t cap = 0, kept = 0;

    for (unsigned i = 0; i < s->store_count; i++)
        for (uint64_t k = 0; k < s->stores[i].scan.count; k++) {
            const struct sb_scan_frag *f = &s->stores[i].scan.frags[k];

            if (!is_log_fragment(f))
                continue;
            if (vs_array_room(log->records, log->count, cap) < 0)
                return -ENOMEM;
            log->records[log->count++] =
                (struct salvage_record){ .id = f->key.chunk, .session = f->header->session };
        }
    if (log->count > 0)
        qsort(log->records, log->count, sizeof(*log->records), record_id_cmp);
    for (size_t i = 0; i < log->count; i++)
        if (i == 0 || vs_id_cmp(&log->records[i].id, &log->records[kept - 1].id) != 0)
            log->records[kept++] = log->records[i];
    log->count = kept;
    return 0;
}

int salvage_log_list(struct salvage *s)
{
    VS_AUTO_FREE uint8_t *bytes = malloc(MF_CHUNK_BYTES_MAX);
    struct salvage_log *log = &s->log;
    int r = bytes != NULL ? records_find(s) : -ENOMEM;

    for (size_t i = 0; r == 0 && i < log->count; i++) {
        struct salvage_record *record = &log->records[i];
        struct tail_record rec;
        const int status = salvage_log_read(s, record, bytes, &rec);

        salvage_progress(s, "reading the metadata log", i, log->count);
        if (status == -ENOMEM)
            return status;
        if (status < 0)
            continue;
        record->is_whole = true;
        record->has_run = rec.has_run;
        record->continues = rec.continues;
        record->after = rec.after;
        record->upto = rec.upto;
        r = log_spans_split(&log->spans, &rec, vs_id_seq(&record->id), i);
    }
    log_spans_sort(&log->spans);
    return r;
}

/* Return whether the result has the changes of this span, or their loss has been reported. */
static bool is_accounted_for(const struct salvage *s, const struct log_span *span)
{
    const struct salvage_record *record = &s->log.records[span->record];

    if (span->last_change == 0 || record->is_used)
        return true;
    /* Slots before the first run have no stamp. The id of their record proves nothing if it is the
     * newest one, because it was reserved after the last of its slots. */
    if (!record->has_run || span->run == 0)
        return record->is_applied || lineage_knows_id(&s->known, &record->id);
    return lineage_covers(&s->known, (struct stamp){ span->run, span->last_change });
}

bool salvage_log_has_news(const struct salvage *s, uint64_t block)
{
    for (size_t i = 0; i < s->log.spans.count; i++) {
        const struct log_span *span = &s->log.spans.at[i];

        if (salvage_block(s->log.records[span->record].session) == block &&
            !is_accounted_for(s, span))
            return true;
    }
    return false;
}

void salvage_log_report_gap(struct salvage *s, uint64_t slot, uint64_t next)
{
    salvage_say(
        s, SALVAGE_LOST,
        "the journal's slots %llu to %llu are on none of these nodes: small files, folders, "
        "renames and removals after slot %llu are missing; give all available nodes",
        (unsigned long long)slot + 1, (unsigned long long)next - 1, (unsigned long long)slot);
}

void salvage_log_report_unused(struct salvage *s)
{
    for (size_t i = 0; i < s->log.spans.count; i++) {
        const struct log_span *span = &s->log.spans.at[i];
        const struct salvage_record *record = &s->log.records[span->record];
        const uint64_t block = salvage_block(record->session);
        /* An earlier salvage has read the record, and reported it. */
        const bool is_known = lineage_knows_id(&s->known, &record->id);

        if (!record->has_run || is_known || is_accounted_for(s, span))
            continue;
        if (salvage_block_is_given_up(s, block))
            continue;
        if (block == s->history.block && span->first > s->result->tail_slot + 1)
            salvage_log_report_gap(s, s->result->tail_slot, span->first);
        else
            salvage_say(s, SALVAGE_LOST,
                        "another history of the metadata is incomplete on these nodes: its small "
                        "files, folders and renames are missing; give all available nodes");
        return;
    }
}

int salvage_log_add_used(const struct salvage *s, struct lineage *l)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < s->log.count; i++)
        if (s->log.records[i].is_applied)
            r = lineage_add_id(l, &s->log.records[i].id);
    return r;
}
