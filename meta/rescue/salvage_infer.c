/* Finds out what the listed fragments are, and reads as few of their headers as possible.
 *
 * A segment gives the length of each of its chunks, so the length of a fragment gives k. That
 * decides which bytes a reader gets, and is never a guess. The index does not have m:
 *
 *   - A chunk that was never moved or converted has the scheme in its segment.
 *   - The other chunks of a segment were changed together. Those with the same k and generation
 *     take the scheme from one header, the *sample*. If they differ from it after all, it is only
 *     in the number of parity fragments that the repair aims at.
 *
 * Failure: all headers of a chunk are read if no segment lists it, if its fragments disagree or fit
 * several schemes, or if they contradict their sample. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/rescue/salvage_impl.h"
#include <string.h>

/* A fragment whose header is to be read. */
struct wanted {
    struct sb_scan_frag *frag;
    unsigned store;
};

struct wanted_list {
    struct disk_array items;
    uint64_t count;
    struct sb_scan_header *headers; /* one for each item */
    _Atomic unsigned failed_store;
};

/* The listed fragments of one chunk. */
struct listed {
    struct wanted at[VS_EC_N_MAX]; /* by their number; `frag` is NULL for a missing one */
    unsigned count;                /* one more than the highest number */
    unsigned newest;               /* number of a fragment with the highest generation */
    unsigned k;
};

/* The samples of one segment. */
struct samples {
    struct {
        unsigned k;
        uint32_t generation;
        struct wanted sample;
    } at[MF_SEGMENT_CHUNKS];
    unsigned count;
};

/* ---- reading headers ---- */

static int wanted_add(struct salvage *s, struct wanted_list *l, struct wanted w)
{
    const int r = salvage_scratch_reserve(s, &l->items, l->count + 1, sizeof(w));

    if (r == 0)
        ((struct wanted *)l->items.items)[l->count++] = w;
    return r;
}

static int wanted_read_one(struct salvage *s, void *arg, uint64_t index)
{
    struct wanted_list *l = arg;
    const struct wanted *w = (const struct wanted *)l->items.items + index;
    const int r = sb_scan_read_header(&s->stores[w->store].scan, w->frag, &l->headers[index]);

    s->records_read++;
    if (r < 0)
        l->failed_store = w->store;
    return r;
}

/* Read the headers into `memory`, and close the list. `r` is the status so far. */
static int wanted_read(struct salvage *s, struct wanted_list *l, struct disk_array *memory, int r)
{
    const struct salvage_work work = {
        .phase = "reading fragment headers", .count = l->count, .run = wanted_read_one, .arg = l
    };

    if (r == 0)
        r = salvage_scratch_reserve(s, memory, l->count, sizeof(*l->headers));
    l->headers = memory->items;
    if (r == 0 && (r = salvage_parallel(s, &work)) < 0)
        r = salvage_store_fail(s, l->failed_store, r);
    for (uint64_t i = 0; r == 0 && i < l->count; i++)
        s->result->damaged += ((struct wanted *)l->items.items)[i].frag->state == SB_SCAN_DAMAGED;
    disk_array_close(&l->items);
    return r;
}

/* ---- one chunk ---- */

/* Return the only k that cuts the chunk into fragments of this length, or 0. */
static unsigned k_of(uint32_t chunk_bytes, uint32_t payload_bytes)
{
    const unsigned k = payload_bytes > 0 ? (chunk_bytes + payload_bytes - 1) / payload_bytes : 0;

    if (k == 0 || k > VS_EC_K_MAX || vs_ec_fragment_bytes(chunk_bytes, k) != payload_bytes)
        return 0;
    return vs_ec_fragment_bytes(chunk_bytes, k + 1) != payload_bytes ? k : 0;
}

/* False unless the chunk has fragments, all of one length and with different numbers, and that
 * length has one k. */
static bool listed_find(struct salvage *s, const struct mf_chunk *chunk, struct listed *ret)
{
    const struct sb_scan_frag *newest = NULL;

    *ret = (struct listed){ .count = 0 };
    for (unsigned n = 0; n < s->store_count; n++) {
        struct salvage_store *st = &s->stores[n];
        uint64_t count;
        struct sb_scan_frag *f = sb_scan_find(&st->scan, &chunk->id, &st->cursor, &count);

        for (uint64_t i = 0; i < count; i++) {
            const unsigned number = f[i].key.fragment;

            if (f[i].state == SB_SCAN_DAMAGED)
                continue;
            if (number >= VS_EC_N_MAX || ret->at[number].frag != NULL ||
                (newest != NULL && f[i].payload_bytes != newest->payload_bytes))
                return false;
            ret->at[number] = (struct wanted){ &f[i], n };
            ret->count = number < ret->count ? ret->count : number + 1;
            if (newest == NULL || f[i].key.generation > newest->key.generation)
                newest = &f[i];
        }
    }
    if (newest == NULL)
        return false;
    ret->newest = newest->key.fragment;
    ret->k = k_of(salvage_stored_bytes(chunk), newest->payload_bytes);
    return ret->k != 0;
}

/* Give the scheme to the listed fragments, unless it contradicts one of the fragments. */
static void listed_describe(const struct listed *l, const struct salvage_note *n,
                            const struct mf_chunk *chunk, struct vs_redundancy red)
{
    const uint32_t chunk_bytes = salvage_stored_bytes(chunk);

    if (red.k != l->k || l->count > (unsigned)red.k + red.m)
        return;
    for (unsigned i = 0; i < l->count; i++) {
        const struct sb_scan_frag *f = l->at[i].frag;

        if (f != NULL && f->state == SB_SCAN_READ &&
            (f->chunk_bytes != chunk_bytes || memcmp(&f->red, &red, sizeof(red)) != 0))
            return;
    }
    for (unsigned i = 0; i < l->count; i++) {
        struct sb_scan_frag *f = l->at[i].frag;

        if (f == NULL || f->state != SB_SCAN_LISTED)
            continue;
        f->state = SB_SCAN_INFERRED;
        f->red = red;
        f->chunk_bytes = chunk_bytes;
        f->header = n->header;
    }
}

/* Return the sample of the chunk. It is one of its own fragments if it is the first of its kind. */
static struct wanted sample_of(struct samples *of_segment, const struct listed *l)
{
    const uint32_t generation = l->at[l->newest].frag->key.generation;
    unsigned i = 0;

    while (i < of_segment->count &&
           (of_segment->at[i].k != l->k || of_segment->at[i].generation != generation))
        i++;
    if (i == of_segment->count) {
        VS_ASSERT(i < MF_SEGMENT_CHUNKS);
        of_segment->at[i].k = l->k;
        of_segment->at[i].generation = generation;
        of_segment->at[i].sample = l->at[l->newest];
        of_segment->count++;
    }
    return of_segment->at[i].sample;
}

/* ---- all segments ---- */

/* Describe the chunks that need no sample, or whose sample has been read. The missing samples are
 * added to `wanted`, unless that is NULL. */
static int segment_infer(struct salvage *s, const struct salvage_note *n,
                         struct wanted_list *wanted)
{
    struct mf_chunk chunks[MF_SEGMENT_CHUNKS];
    const int count = mf_segment_decode(n->note.segment, n->note.segment_len, chunks);
    struct samples samples;
    int r = 0;

    samples.count = 0;
    for (int i = 0; r == 0 && i < count; i++) {
        struct wanted sample;
        struct listed l;

        if (vs_id_is_zero(&chunks[i].id) || !listed_find(s, &chunks[i], &l))
            continue;
        if (l.at[l.newest].frag->key.generation == 1 && l.k == chunks[i].red.k) {
            listed_describe(&l, n, &chunks[i], chunks[i].red);
            continue;
        }
        sample = sample_of(&samples, &l);
        if (sample.frag->state != SB_SCAN_LISTED) {
            listed_describe(&l, n, &chunks[i], sample.frag->red);
        } else if (wanted != NULL && !sample.frag->is_marked) {
            sample.frag->is_marked = true; /* Two versions of a file may list it. */
            r = wanted_add(s, wanted, sample);
        }
    }
    return r;
}

static int segments_infer(struct salvage *s, struct wanted_list *wanted)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < s->note_count; i++) {
        salvage_progress(s, "matching fragments to files", i, s->note_count);
        r = segment_infer(s, &s->notes[i], wanted);
    }
    return r;
}

static int others_find(struct salvage *s, struct wanted_list *ret)
{
    int r = 0;

    for (unsigned n = 0; n < s->store_count; n++)
        for (uint64_t i = 0; r == 0 && i < s->stores[n].scan.count; i++) {
            struct sb_scan_frag *f = &s->stores[n].scan.frags[i];

            if (f->state == SB_SCAN_LISTED && vs_id_type(&f->key.chunk) != VS_ID_SEGMENT)
                r = wanted_add(s, ret, (struct wanted){ f, n });
        }
    return r;
}

int salvage_fragments_describe(struct salvage *s)
{
    struct wanted_list samples = { .count = 0 }, others = { .count = 0 };
    int r;

    if (s->config->is_full)
        return 0;
    r = wanted_read(s, &samples, &s->sample_headers, segments_infer(s, &samples));
    if (r == 0 && samples.count > 0)
        r = segments_infer(s, NULL);
    return r < 0 ? r : wanted_read(s, &others, &s->other_headers, others_find(s, &others));
}
