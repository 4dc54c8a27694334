/* store: keeps the registers, slots and identity of an acceptor on a disk.
 *
 * Happy path: registers are loaded, changed and stored, and slots are stored, all in one batch. The
 * commit is one synced write, which also has the number of synced batches. Failure: a record that
 * cannot be decoded is reported as corrupt; a failed write ends the process. */
#include "meta/acceptor/store.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/rand.h"
#include "meta/acceptor/incarnation.h"
#include "meta/acceptor/store_impl.h"
#include "meta/acceptor/sums.h"
#include "meta/consensus/fence.h"
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* End the process. The state in memory is newer than what is known to be on the disk, so no request
 * may be answered any more. */
static void acceptor_halt(const char *what, int err)
{
    if (err == -ENOSPC) { /* A running replica waits for space, so it is starting or stopping. */
        vs_error("metadata (acceptor): its disk is full -> exiting; nothing that was acknowledged "
                 "is lost; free some space there, then restart");
        _exit(EXIT_FAILURE);
    }
    vs_error("metadata (acceptor): %s failed: %s -> stopping, to keep its promises; check the "
             "disk, then mount again",
             what, vs_err_text(err));
    abort();
}

int acceptor_put_record(struct acceptor_store *s, const void *key, size_t key_len,
                        vs_fields_fn *fields, const void *record)
{
    int r = acceptor_encode(fields, record, &s->scratch);

    if (r < 0)
        return r;
    kv_batch_put(s->batch, key, key_len, s->scratch.data, s->scratch.len);
    s->batch_bytes += key_len + s->scratch.len;
    return 0;
}

/* Put a record whose kind exists only once. */
static int put_single(struct acceptor_store *s, const char *key, vs_fields_fn *fields,
                      const void *record)
{
    return acceptor_put_record(s, key, ACCEPTOR_KEY_BYTES, fields, record);
}

int acceptor_put_identity(struct acceptor_store *s)
{
    int r = acceptor_encode_as(s->ranges_batch != 0 ? ACCEPTOR_FORMAT_RANGES : ACCEPTOR_FORMAT,
                               acceptor_identity_fields, &s->id, &s->scratch);

    if (r == 0)
        kv_batch_put(s->batch, ACCEPTOR_KEY_IDENTITY, ACCEPTOR_KEY_BYTES, s->scratch.data,
                     s->scratch.len);
    return r;
}

static int load_single(struct acceptor_store *s, const char *key, vs_fields_fn *fields, void *ret)
{
    int r = kv_get(s->kv, key, ACCEPTOR_KEY_BYTES, &s->scratch);

    return r < 0 ? r : acceptor_decode(s->scratch.data, s->scratch.len, fields, ret);
}

/* Write the batch, and begin an empty one. On an error the batch is kept. */
static int batch_apply(struct acceptor_store *s, bool sync)
{
    int r = kv_write(s->kv, s->batch, sync);

    if (r < 0)
        return r;
    kv_batch_clear(s->batch);
    s->batch_bytes = 0;
    s->is_unsynced = !sync;
    return 0;
}

/* Write the batch with a sync, and count it. */
static int batch_write(struct acceptor_store *s)
{
    uint64_t count = s->synced + 1;
    int r = put_single(s, ACCEPTOR_KEY_COUNT, acceptor_count_fields, &count);

    if (r == 0 && s->sums != NULL)
        r = acceptor_sums_put(s->sums, s->batch, count);
    if (r == 0)
        r = batch_apply(s, true);
    if (r < 0)
        return r;
    s->synced++;
    acceptor_changes_durable(&s->changes);
    acceptor_reclaimed_synced(s);
    return 0;
}

static int acceptor_store_new(struct acceptor_store **ret, struct kv *kv)
{
    struct acceptor_store *s = calloc(1, sizeof(*s));
    int r;

    if (s == NULL)
        return -ENOMEM;
    s->kv = kv;
    acceptor_changes_init(&s->changes, 0);
    r = kv_batch_new(&s->batch);
    if (r < 0) {
        acceptor_changes_close(&s->changes);
        free(s);
        return r;
    }
    pthread_mutex_init(&s->queued_lock, NULL); /* This cannot fail on Linux. */
    *ret = s;
    return 0;
}

static void acceptor_store_free(struct acceptor_store *s)
{
    synced_count_close(&s->recorded);
    acceptor_sums_free(s->sums);
    kv_batch_free(s->batch);
    vs_buf_close(&s->scratch);
    pthread_mutex_destroy(&s->queued_lock);
    acceptor_changes_close(&s->changes);
    free(s);
}

static int acceptor_create(struct kv *kv, const struct vs_id *cluster, uint32_t pid,
                           const struct acceptor_journal *journal, struct acceptor_store **ret)
{
    struct acceptor_store *s = NULL;
    int r = acceptor_store_new(&s, kv);

    if (r < 0)
        return r;
    r = kv_get(kv, ACCEPTOR_KEY_IDENTITY, ACCEPTOR_KEY_BYTES, &s->scratch);
    if (r != -ENOENT) {
        acceptor_store_free(s);
        return r == 0 ? -EEXIST : r;
    }
    s->id = (struct acceptor_identity){ .cluster = *cluster, .pid = pid };
    s->journal = *journal;
    *ret = s;
    return 0;
}

static int acceptor_create_end(struct acceptor_store *s, int r)
{
    if (r == 0)
        r = acceptor_put_identity(s);
    if (r == 0)
        r = put_single(s, ACCEPTOR_KEY_JOURNAL, acceptor_journal_fields, &s->journal);
    if (r == 0)
        r = batch_write(s);
    acceptor_store_free(s);
    return r;
}

int acceptor_store_create(struct kv *kv, const struct vs_id *cluster, uint32_t pid,
                          const void *entry, size_t entry_len)
{
    struct acceptor_journal journal = { .promised = { .round = 1, .pid = pid }, .first = 1 };
    struct acceptor_store *s = NULL;
    int r = acceptor_create(kv, cluster, pid, &journal, &s);

    return r < 0 ? r
                 : acceptor_create_end(
                       s, acceptor_slot_put(s, 1, &journal.promised, entry, entry_len));
}

int acceptor_store_create_joining(struct kv *kv, const struct vs_id *cluster, uint32_t pid,
                                  const struct member_set *set)
{
    struct acceptor_members members = { .state = ACCEPTOR_JOINING, .set = *set };
    struct acceptor_journal journal = { .first = 1 };
    struct acceptor_store *s = NULL;
    int r = acceptor_create(kv, cluster, pid, &journal, &s);

    return r < 0 ? r : acceptor_create_end(s, acceptor_members_put(s, &members));
}

/* Load the identity, the journal state and the number of synced batches. */
static int acceptor_load(struct acceptor_store *s)
{
    uint64_t count = 0;
    int r = load_single(s, ACCEPTOR_KEY_IDENTITY, acceptor_identity_fields, &s->id);

    if (r < 0)
        return r;
    r = load_single(s, ACCEPTOR_KEY_JOURNAL, acceptor_journal_fields, &s->journal);
    if (r == 0)
        r = load_single(s, ACCEPTOR_KEY_COUNT, acceptor_count_fields, &count);
    if (r < 0)
        return r == -ENOENT ? -VS_ECORRUPT : r;
    s->synced = s->changes.batches = count;
    s->first = s->journal.first;
    r = load_single(s, ACCEPTOR_KEY_MEMBERS, acceptor_members_fields, &s->members);
    s->has_members = r == 0;
    return r == -ENOENT ? 0 : r;
}

static int acceptor_check_count(struct acceptor_store *s, struct vs_io *io)
{
    int r = synced_count_open(&s->recorded, io, &s->id.cluster);

    if (r < 0)
        return r;
    s->has_recorded = true;
    return paxos_may_vote(s->recorded.recorded, s->synced) ? 0 : -VS_EFORGOT;
}

/* Store the next incarnation before anything else, so that no ballot of an earlier start is used
 * again. */
static int acceptor_raise(struct acceptor_store *s)
{
    uint32_t chance;
    int r;

    if (s->id.inc == UINT32_MAX)
        return -EOVERFLOW;
    vs_rand_system(&chance, sizeof(chance));
    s->id.inc = incarnation_next(s->id.inc, chance);
    r = acceptor_put_identity(s);
    return r < 0 ? r : batch_write(s);
}

int acceptor_store_open(struct acceptor_store **ret, struct kv *kv, struct vs_io *io)
{
    struct acceptor_store *s = NULL;
    int r = acceptor_store_new(&s, kv);

    if (r < 0)
        return r;
    r = acceptor_load(s);
    if (r == 0)
        r = acceptor_reclaimed_load(s);
    if (r == 0 && io != NULL)
        r = acceptor_check_count(s, io);
    if (r == 0)
        r = acceptor_sums_open(&s->sums, kv, s->batch, s->synced);
    if (r == 0)
        r = acceptor_raise(s);
    if (r < 0) {
        acceptor_store_free(s);
        return r;
    }
    acceptor_record_count(s);
    *ret = s;
    return 0;
}

void acceptor_store_close(struct acceptor_store *s)
{
    if (s == NULL)
        return;
    acceptor_record_count(s);
    acceptor_store_free(s);
}

const struct acceptor_identity *acceptor_identity(const struct acceptor_store *s)
{
    return &s->id;
}

uint64_t acceptor_first_slot(const struct acceptor_store *s)
{
    return s->first;
}

uint64_t acceptor_synced(const struct acceptor_store *s)
{
    return s->synced;
}

struct acceptor_sums *acceptor_sums(const struct acceptor_store *s)
{
    return s->sums;
}

static int reg_decode(struct paxos_reg *ret, const struct vs_buf *storage)
{
    return acceptor_decode(storage->data, storage->len, acceptor_reg_fields, ret);
}

int acceptor_reg_load(struct acceptor_store *s, const struct vs_id *id, struct paxos_reg *ret,
                      struct vs_buf *storage)
{
    uint8_t key[ACCEPTOR_REG_KEY_BYTES];
    const uint8_t *bytes;
    size_t len;
    int r;

    acceptor_reg_key(id, key);
    if (kv_batch_find(s->batch, key, sizeof(key), &bytes, &len) <= 0)
        return acceptor_reg_read(s, id, ret, storage);
    /* The value was copied, because the memory of the batch moves when it grows. */
    storage->len = 0;
    r = vs_buf_append(storage, bytes, len, ACCEPTOR_RECORD_BYTES_MAX);
    return r < 0 ? r : reg_decode(ret, storage);
}

int acceptor_reg_read(struct acceptor_store *s, const struct vs_id *id, struct paxos_reg *ret,
                      struct vs_buf *storage)
{
    uint8_t key[ACCEPTOR_REG_KEY_BYTES];
    int r;

    acceptor_reg_key(id, key);
    r = kv_get(s->kv, key, sizeof(key), storage);
    if (r == -ENOENT)
        return acceptor_reg_absent(s, id, ret);
    return r < 0 ? r : reg_decode(ret, storage);
}

const struct acceptor_members *acceptor_members(const struct acceptor_store *s)
{
    return s->has_members ? &s->members : NULL;
}

int acceptor_members_put(struct acceptor_store *s, const struct acceptor_members *m)
{
    int r = put_single(s, ACCEPTOR_KEY_MEMBERS, acceptor_members_fields, m);

    if (r < 0)
        return r;
    s->has_members = true;
    s->members = *m;
    return 0;
}

int acceptor_members_commit(struct acceptor_store *s, const struct acceptor_members *m)
{
    int r = acceptor_members_put(s, m);

    if (r == 0)
        acceptor_commit(s);
    return r;
}

struct reg_list {
    struct vs_id *ids;
    uint32_t count, max;
};

static int reg_list_add(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct reg_list *l = arg;
    int r;

    (void)value;
    (void)value_len;
    if (l->count == l->max)
        return 1;
    r = acceptor_reg_key_decode(key, key_len, &l->ids[l->count]);
    if (r == 0)
        l->count++;
    return r;
}

int acceptor_reg_list(struct acceptor_store *s, const struct vs_id *after, struct vs_id *ids,
                      uint32_t max)
{
    /* The key of `after` and one more zero byte, so that the scan begins after it. */
    uint8_t from[ACCEPTOR_REG_KEY_BYTES + 1] = { 0 };
    struct reg_list l = { .ids = ids, .max = max };
    int r;

    acceptor_reg_key(after, from);
    r = kv_scan(s->kv, from, sizeof(from), "s", 1, reg_list_add, &l);
    return r < 0 ? r : (int)l.count;
}

uint64_t acceptor_mark(struct acceptor_store *s)
{
    return acceptor_changes_mark(&s->changes);
}

void acceptor_mark_drop(struct acceptor_store *s)
{
    acceptor_changes_drop(&s->changes);
}

int acceptor_reg_list_above(struct acceptor_store *s, uint64_t mark, const struct vs_id *after,
                            struct vs_id *ids, uint32_t max)
{
    int n = mark == 0 ? -ENODATA : acceptor_changes_list(&s->changes, mark, after, ids, max);

    return n == -ENODATA ? acceptor_reg_list(s, after, ids, max) : n;
}

int acceptor_reg_store(struct acceptor_store *s, const struct vs_id *id,
                       const struct paxos_reg *reg)
{
    uint8_t key[ACCEPTOR_REG_KEY_BYTES];
    int r;

    /* invariant I3 of docs/CHUNKPAXOS.md */
    VS_ASSERT(paxos_ballot_cmp(&reg->ballot, &reg->promised) <= 0);
    acceptor_reg_key(id, key);
    r = acceptor_encode(acceptor_reg_fields, reg, &s->scratch);
    if (r < 0)
        return r;
    acceptor_sums_change(s->sums, s->batch, id, reg);
    kv_batch_put(s->batch, key, sizeof(key), s->scratch.data, s->scratch.len);
    s->batch_bytes += sizeof(key) + s->scratch.len;
    acceptor_changes_put(&s->changes, id);
    acceptor_reclaimed_stored(s, id, reg);
    return 0;
}

void acceptor_reg_delete(struct acceptor_store *s, const struct vs_id *id)
{
    uint8_t key[ACCEPTOR_REG_KEY_BYTES];

    acceptor_reg_key(id, key);
    acceptor_sums_change(s->sums, s->batch, id, NULL);
    kv_batch_del(s->batch, key, sizeof(key));
}

int acceptor_slot_put(struct acceptor_store *s, uint64_t slot, const struct paxos_ballot *ballot,
                      const void *entry, size_t entry_len)
{
    const struct acceptor_slot record = { *ballot, entry, entry_len };
    uint8_t key[ACCEPTOR_SLOT_KEY_BYTES];

    acceptor_slot_key(slot, key);
    return acceptor_put_record(s, key, sizeof(key), acceptor_slot_fields, &record);
}

/* Delete the slots below `first`. The caller has made sure that they are applied and durable in the
 * namespace. */
static int slots_drop(struct acceptor_store *s, uint64_t first)
{
    uint64_t old = s->journal.first;
    uint8_t key[ACCEPTOR_SLOT_KEY_BYTES];
    int r;

    VS_ASSERT(first >= old);
    s->journal.first = first;
    r = put_single(s, ACCEPTOR_KEY_JOURNAL, acceptor_journal_fields, &s->journal);
    if (r < 0) {
        s->journal.first = old;
        return r;
    }
    /* After a snapshot `first` may increase by much, but at most so many slots can have a
     * record. */
    for (uint64_t slot = old; slot < first && slot - old < ACCEPTOR_SLOTS_MAX; slot++) {
        acceptor_slot_key(slot, key);
        kv_batch_del(s->batch, key, sizeof(key));
    }
    s->first = first;
    return 0;
}

int acceptor_head_put(struct acceptor_store *s, const struct paxos_ballot *promised, uint64_t first)
{
    struct paxos_ballot old = s->journal.promised;
    int r;

    VS_ASSERT(paxos_ballot_cmp(promised, &old) >= 0); /* invariant I3 of docs/CHUNKPAXOS.md */
    s->journal.promised = *promised;
    r = slots_drop(s, first);
    if (r < 0)
        s->journal.promised = old;
    return r;
}

struct paxos_ballot acceptor_promised(const struct acceptor_store *s)
{
    return s->journal.promised;
}

size_t acceptor_batch_bytes(const struct acceptor_store *s)
{
    return s->batch_bytes;
}

bool acceptor_batch_empty(const struct acceptor_store *s)
{
    return kv_batch_is_empty(s->batch) && !s->is_unsynced;
}

void acceptor_commit(struct acceptor_store *s)
{
    int r = batch_write(s);

    if (r < 0)
        acceptor_halt("a synced write", r);
}

void acceptor_write_unsynced(struct acceptor_store *s)
{
    int r = acceptor_sums_put(s->sums, s->batch, s->synced);

    if (r == 0)
        r = batch_apply(s, false);
    if (r < 0)
        acceptor_halt("a write", r);
}

struct records_scan {
    acceptor_record_fn *fn;
    void *arg;
};

static int records_scan_one(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                            size_t value_len)
{
    struct records_scan *scan = arg;
    struct acceptor_slot record;
    uint64_t slot;
    int r = acceptor_slot_key_decode(key, key_len, &slot);

    if (r == 0)
        r = acceptor_decode(value, value_len, acceptor_slot_fields, &record);
    return r < 0 ? r : scan->fn(scan->arg, slot, &record.ballot, record.entry, record.entry_len);
}

int acceptor_records_scan(struct acceptor_store *s, uint64_t from, acceptor_record_fn *fn,
                          void *arg)
{
    uint8_t key[ACCEPTOR_SLOT_KEY_BYTES];
    struct records_scan scan = { fn, arg };

    acceptor_slot_key(from, key);
    return kv_scan(s->kv, key, sizeof(key), "t", 1, records_scan_one, &scan);
}

static int slots_clear_one(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                           size_t value_len)
{
    struct acceptor_store *s = arg;

    (void)value;
    (void)value_len;
    kv_batch_del(s->batch, key, key_len);
    return 0;
}

int acceptor_slots_clear(struct acceptor_store *s)
{
    uint8_t key[ACCEPTOR_SLOT_KEY_BYTES];

    acceptor_slot_key(0, key);
    return kv_scan(s->kv, key, sizeof(key), "t", 1, slots_clear_one, s);
}

void acceptor_record_count(struct acceptor_store *s)
{
    uint64_t count = s->synced;
    int r;

    if (!s->has_recorded || s->recorded.recorded == count)
        return;
    r = synced_count_record(&s->recorded, count);
    /* The file is only a lower bound, and a copy-on-write file system needs space to overwrite. */
    if (r < 0 && r != -ENOSPC && r != -EDQUOT)
        acceptor_halt("recording the count of synced batches", r);
}
