/* Loads the newest copy of the metadata that the stores have, or makes an empty namespace.
 *
 * Happy path: the copy is read twice: first to check it, then to fill the namespace. Failure: if
 * the copy is damaged, the previous one is used if the stores still have it, and otherwise a
 * fallback (salvage_fallback.c). */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/kv/dump_kv.h"
#include "meta/model/schema.h"
#include "meta/names/read.h"
#include "meta/names/runs.h"
#include "meta/rescue/salvage_impl.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- the copy of the metadata ---- */

struct base_reading {
    struct salvage *s;
    struct dump_in in;
    struct dump_kv_in kv; /* `kv.kv` is NULL if the copy is only checked */
};

static int base_pair(void *arg, uint8_t section, const uint8_t *key, size_t key_len,
                     const uint8_t *value, size_t value_len)
{
    struct base_reading *b = arg;

    if (section != DUMP_NAMESPACE || b->kv.kv == NULL)
        return 0;
    return dump_kv_in_pair(&b->kv, key, key_len, value, value_len);
}

static int base_feed(struct base_reading *b, const struct mf_head *head)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    VS_AUTO_FREE uint8_t *bytes = malloc(MF_CHUNK_BYTES_MAX);
    size_t count;
    int r = salvage_head_chunks(b->s, head, &chunks, &count);

    if (bytes == NULL)
        return -ENOMEM;
    for (size_t i = 0; r == 0 && i < count; i++) {
        if (vs_id_is_zero(&chunks[i].id))
            return -VS_ECORRUPT;
        salvage_progress(b->s, "reading the metadata snapshot", i, count);
        r = salvage_chunk_read(b->s, &chunks[i], bytes);
        if (r == 0)
            r = dump_in_feed(&b->in, bytes, (size_t)chunks[i].bytes, base_pair, b);
    }
    return r < 0 ? r : dump_in_done(&b->in);
}

/* Read a copy, and write it into `kv` unless that is NULL. */
static int base_read(struct salvage *s, const struct file_about *about, struct kv *kv)
{
    struct base_reading b = { .s = s };
    struct mf_head head;
    int r = mf_head_decode(about->head, about->head_len, &head);

    if (r < 0)
        return r;
    r = dump_in_init(&b.in);
    if (r == 0 && kv != NULL)
        r = dump_kv_in_begin(&b.kv, kv);
    if (r == 0)
        r = base_feed(&b, &head);
    if (r == 0 &&
        (b.in.head.kind != DUMP_BACKUP || vs_id_cmp(&b.in.head.cluster, &s->cluster) != 0))
        r = -VS_ECORRUPT;
    if (r == 0 && kv != NULL)
        r = dump_kv_in_end(&b.kv);
    if (r == 0 && kv != NULL) {
        s->result->copy_slot = b.in.head.slot;
        s->result->copy_ns = b.in.head.made_ns;
    }
    dump_kv_in_close(&b.kv);
    dump_in_close(&b.in);
    mf_head_close(&head);
    return r;
}

/* Make an empty namespace by applying the first entry of a cluster. */
static int base_empty(struct salvage *s)
{
    struct ns_entry e = { .kind = NS_E_CLUSTER,
                          .cluster = s->cluster,
                          .attr = { .mode = S_IFDIR | 0755, .uid = getuid(), .gid = getgid() } };
    struct ns_apply *apply;
    struct ns_answer answer;
    int r = ns_apply_new(&apply, s->rebuild.ns);

    if (r < 0)
        return r;
    r = ns_apply_entry(apply, 1, &e, &answer);
    ns_apply_free(apply);
    return r < 0 ? r : answer.status;
}

static int snapshot_has_fragments(struct salvage *s, const struct file_about *about)
{
    struct mf_head head;
    int r = mf_head_decode(about->head, about->head_len, &head);

    if (r < 0)
        return r;
    r = salvage_head_whole(s, &head);
    mf_head_close(&head);
    return r;
}

int salvage_base_check(struct salvage *s, struct salvage_snapshot *snapshot, bool reads_it)
{
    const struct file_about *about = &snapshot->note->note.about;
    int r;

    if (snapshot->is_checked)
        return 0;
    r = reads_it ? base_read(s, about, NULL) : snapshot_has_fragments(s, about);
    if (r == -ENOMEM)
        return r;
    snapshot->is_checked = true;
    snapshot->is_incomplete = r < 0;
    return 0;
}

int salvage_base_load_snapshot(struct salvage *s, struct salvage_snapshot *snapshot)
{
    const struct file_about *about = &snapshot->note->note.about;

    VS_ASSERT(snapshot->is_checked && !snapshot->is_incomplete);
    snapshot->is_loaded = true;
    s->history.snapshot = snapshot;
    s->history.block = salvage_block(about->session);
    s->result->has_copy = true;
    s->result->base = SALVAGE_BASE_SNAPSHOT;
    return base_read(s, about, s->rebuild.ns);
}

int salvage_base_load(struct salvage *s)
{
    int r = s->config->present != NULL ? salvage_present_load(s) : 0;

    if (r != 0)
        return r < 0 ? r : 0;
    for (size_t i = 0; i < s->snapshot_count; i++) {
        r = salvage_base_check(s, &s->snapshots[i], true);
        if (r < 0)
            return r;
        if (!s->snapshots[i].is_incomplete)
            return salvage_base_load_snapshot(s, &s->snapshots[i]);
    }
    r = salvage_fallback_load(s);
    if (r != 0)
        return r < 0 ? r : 0;
    salvage_say(s, SALVAGE_LOST,
                "no metadata snapshot is on these nodes: folders, small files, renames, "
                "attributes and settings are unknown; give all available nodes");
    return base_empty(s);
}

/* ---- preparing the namespace for further entries ---- */

/* Remove the ranges of inode numbers that earlier mounts have reserved. If `last` is not 0, reserve
 * all numbers up to it, so that files can be created with their former numbers. */
static int numbers_set(struct salvage *s, uint64_t last)
{
    struct ns_key ranges = ns_key(NS_T_NUMBERS), range = ns_key_u64(NS_T_NUMBERS, last);
    uint64_t first = NS_INO_FIRST;
    int r = meta_rebuild_drop(s->rebuild.ns, &ranges);

    return r == 0 && last >= first ? ns_write_record(s->rebuild.ns, &range, &first) : r;
}

static uint64_t at_least(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Raise the counters above every number in any record, so that none is used again. */
static void state_raise(const struct salvage *s, struct ns_state *state)
{
    for (size_t i = 0; i < s->note_count; i++) {
        const struct segment_note *n = &s->notes[i].note;

        if (n->has_about) {
            state->next_ino = at_least(state->next_ino, n->about.ino + 1);
            state->next_session = at_least(state->next_session, n->about.session + 1);
        }
    }
    if (s->inode_count > 0)
        state->next_ino = at_least(state->next_ino, s->inodes[s->inode_count - 1] + 1);
    for (unsigned i = 0; i < s->store_count; i++)
        for (uint64_t k = 0; k < s->stores[i].scan.count; k++) {
            const struct sb_scan_frag *f = &s->stores[i].scan.frags[k];

            if (f->header != NULL)
                state->next_session = at_least(state->next_session, f->header->session + 1);
            state->next_seq = at_least(state->next_seq, vs_id_seq(&f->key.chunk) + 1);
        }
    state->next_session += HISTORY_SESSIONS - state->next_session % HISTORY_SESSIONS + 1;
}

static int base_prepare(struct salvage *s)
{
    struct ns_key key = ns_key(NS_T_STATE);
    struct ns_state state;
    int r = ns_read_record(s->rebuild.ns, &key, NULL, &state);

    if (r < 0)
        return r;
    s->base = state;
    if (!s->result->has_copy)
        s->base.slot = s->base.next_session = 0;
    salvage_fallback_report(s);
    state_raise(s, &state);
    r = ns_runs_end(s->rebuild.ns, &state);
    if (r == 0)
        r = numbers_set(s, state.next_ino - 1);
    return r < 0 ? r : ns_write_record(s->rebuild.ns, &key, &state);
}

int salvage_applier_renew(struct salvage *s)
{
    struct ns_apply *apply;
    const int r = ns_apply_new(&apply, s->rebuild.ns);

    if (r < 0)
        return r;
    ns_apply_set_salvaging(apply);
    ns_apply_free(s->apply);
    s->apply = apply;
    return 0;
}

int salvage_base_raise(struct salvage *s, const struct ns_state *other)
{
    const struct ns_key key = ns_key(NS_T_STATE);
    struct ns_state state;
    int r = ns_read_record(s->rebuild.ns, &key, NULL, &state);

    if (r == 0 && other->next_ino > state.next_ino) { /* Their files can keep their numbers. */
        const struct ns_key range = ns_key_u64(NS_T_NUMBERS, other->next_ino - 1);

        r = ns_write_record(s->rebuild.ns, &range, &state.next_ino);
        state.next_ino = other->next_ino;
    }
    if (r < 0)
        return r;
    state.next_seq = at_least(state.next_seq, other->next_seq);
    r = ns_write_record(s->rebuild.ns, &key, &state);
    return r < 0 ? r : salvage_applier_renew(s);
}

int salvage_base_stamp(struct salvage *s, uint64_t ino, struct stamp stamp)
{
    const struct ns_key key = ns_key_u64(NS_T_INODE, ino);
    struct ns_inode i;
    int r;

    if (s->history.state.first_run == 0) /* Without runs, no inode has a stamp. */
        return 0;
    r = ns_read_record(s->rebuild.ns, &key, NULL, &i);
    if (r < 0)
        return r;
    i.stamp = stamp;
    return salvage_write_check(s, ns_write_record(s->rebuild.ns, &key, &i));
}

int salvage_apply(struct salvage *s, struct ns_entry *e, struct ns_answer *ret)
{
    struct ns_answer answer = { 0 };
    int64_t now_ns = s->result->as_of_ns; /* The time is the same for all replicas that are made. */
    int r;

    if (e->now.s == 0 && e->now.ns == 0)
        e->now = (struct ns_time){ now_ns / VS_NS_PER_S, (uint32_t)(now_ns % VS_NS_PER_S) };
    r = ns_apply_entry(s->apply, ns_apply_slot(s->apply) + 1, e, &answer);
    if (ret != NULL)
        *ret = answer;
    if (r == -VS_ECORRUPT && salvage_applier_renew(s) == 0)
        return r;
    return r < 0 ? salvage_write_check(s, r) : answer.status;
}

int salvage_edit(struct salvage *s, salvage_edit_fn *edit, void *arg)
{
    const struct ns_key key = ns_key(NS_T_STATE);
    struct ns_tx tx = { .kv = s->rebuild.ns, .is_salvaging = true };
    int r = kv_batch_new(&tx.batch);

    if (r == 0)
        r = ns_tx_load(&tx, &key, &tx.state);
    if (r == 0)
        r = edit(&tx, arg);
    if (r == 0) {
        ns_tx_store(&tx, &key, &tx.state);
        r = tx.fail < 0 ? tx.fail : salvage_write_check(s, kv_write(tx.kv, tx.batch, false));
    }
    kv_batch_free(tx.batch);
    vs_buf_close(&tx.in);
    vs_buf_close(&tx.out);
    return r < 0 ? r : salvage_applier_renew(s);
}

int salvage_base_ready(struct salvage *s)
{
    int r = base_prepare(s);

    if (r == 0)
        r = salvage_applier_renew(s);
    if (r == 0)
        r = salvage_key_keep(s);
    return r < 0 ? r : salvage_nodes_number(s);
}

int salvage_base_end(struct salvage *s)
{
    return numbers_set(s, 0);
}
