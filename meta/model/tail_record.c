/* tail_record: encodes and decodes journal entries that are kept on stores.
 *
 * Happy path: the fields are followed by the entries and a CRC-32C of everything before. Failure
 * modes: incomplete bytes, a newer format, slots that differ from the head. */
#include "meta/model/tail_record.h"
#include "common/base/clock.h"
#include "meta/model/entry.h"
#include "meta/model/fields.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include "meta/model/trash.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define FORMAT_PLAIN   1
#define FORMAT_EFFECTS 2
#define FORMAT_RUN     3
#define FORMAT_AT      4 /* offset of the format in a record */
#define KIND_AT        1 /* offset of the kind in an encoded entry */

static const char tail_magic[4] = { 'V', 'S', 'T', 'L' };

/* ---- entries ---- */

int tail_entry_encode(uint64_t slot, const void *bytes, size_t len, struct vs_buf *ret)
{
    size_t start = ret->len;
    struct vs_wr w = vs_wr_init(ret, start + TAIL_ENTRY_BYTES_MAX);

    vs_wr_u64(&w, slot);
    vs_wr_blob(&w, bytes, len);
    if (w.err < 0)
        ret->len = start;
    return w.err;
}

int tail_entry_next(struct vs_rd *rd, struct tail_entry *ret)
{
    struct tail_entry t;

    if (vs_rd_left(rd) == 0)
        return rd->err;
    t.slot = vs_rd_u64(rd);
    t.bytes = vs_rd_blob(rd, NS_ENTRY_BYTES_MAX, &t.len);
    if (rd->err < 0)
        return rd->err;
    *ret = t;
    return 1;
}

/* Say whether the entry only concerns the copy of the metadata on the stores, or the progress of
 * the repair. */
static bool is_internal(const struct tail_entry *t)
{
    struct ns_entry e;
    void *ids = NULL;
    bool internal =
        ns_entry_decode(t->bytes, t->len, &e, &ids) == 0 &&
        (e.ino == NS_INO_COPY || (e.ino == NS_INO_ROOT && e.name_len == strlen(NS_REPAIR_XATTR) &&
                                  memcmp(e.name, NS_REPAIR_XATTR, e.name_len) == 0));

    free(ids);
    return internal;
}

bool tail_is_dispensable(const struct tail_entry *t)
{
    if (t->len <= KIND_AT)
        return true;
    switch (t->bytes[KIND_AT]) {
    case NS_E_NOP:
    case NS_E_RESERVE:
    case NS_E_SESSION_OPEN:
    case NS_E_SESSION_EXTEND:
    case NS_E_SESSION_ABORT:
    case NS_E_SESSION_TOUCH:
    case NS_E_COLLECTED:
    case NS_E_MOUNT:
    case NS_E_MOUNT_END:
    case NS_E_FENCE:
    case NS_E_RUN:
    case NS_E_LOCK:
    case NS_E_VIEWS: /* A view must not wake the disks of the log. */
        return true;
    case NS_E_SWAP:
    case NS_E_SETXATTR:
        return is_internal(t);
    default:
        return false;
    }
}

uint64_t tail_skip_dispensable(const void *entries, size_t len, uint64_t after)
{
    struct vs_rd rd = vs_rd_init(entries, len);
    struct tail_entry e;

    while (tail_entry_next(&rd, &e) > 0 && e.slot == after + 1 && tail_is_dispensable(&e))
        after = e.slot;
    return after;
}

bool tail_changes_keys(const struct tail_entry *t)
{
    struct ns_entry e;
    void *ids = NULL;
    bool changes;

    if (t->len <= KIND_AT || t->bytes[KIND_AT] != NS_E_SETXATTR ||
        ns_entry_decode(t->bytes, t->len, &e, &ids) < 0)
        return false;
    changes = e.ino == NS_INO_ROOT && e.name_len == strlen(NS_KEYS_XATTR) &&
              memcmp(e.name, NS_KEYS_XATTR, e.name_len) == 0;
    free(ids);
    return changes;
}

bool tail_has_needed_entry(const void *entries, size_t len)
{
    struct vs_rd rd = vs_rd_init(entries, len);
    struct tail_entry e = { 0 };

    while (tail_entry_next(&rd, &e) > 0)
        if (!tail_is_dispensable(&e))
            return true;
    return false;
}

uint64_t tail_last_keys_slot(const void *entries, size_t len)
{
    struct vs_rd rd = vs_rd_init(entries, len);
    struct tail_entry e = { 0 };
    uint64_t slot = 0;

    while (tail_entry_next(&rd, &e) > 0)
        if (tail_changes_keys(&e))
            slot = e.slot;
    return slot;
}

bool tail_entry_is_noop(const struct tail_entry *t)
{
    return t->len <= KIND_AT || t->bytes[KIND_AT] == NS_E_NOP;
}

uint64_t tail_entry_run(const struct tail_entry *t)
{
    struct ns_entry e;
    void *ids = NULL;

    if (t->len <= KIND_AT || t->bytes[KIND_AT] != NS_E_RUN ||
        ns_entry_decode(t->bytes, t->len, &e, &ids) < 0)
        return 0;
    free(ids);
    return e.count == run_id_make(e.count) ? e.count : 0;
}

int64_t tail_entry_ns(const struct tail_entry *t)
{
    struct ns_entry e = { .now = { 0 } };
    void *ids = NULL;
    int r = t->len > 0 ? ns_entry_decode(t->bytes, t->len, &e, &ids) : -ENODATA;

    free(ids);
    return r < 0 || e.now.s < 0 || e.now.s >= INT64_MAX / VS_NS_PER_S
               ? 0
               : e.now.s * VS_NS_PER_S + e.now.ns;
}

/* ---- effects ---- */

/* The record of a replaced video says whether the replacement was judged damaged. */
static bool is_replaced_video(const uint8_t *key, const uint8_t *value, size_t value_len)
{
    struct trash_record t;

    if (key[0] != NS_T_TRASH_LOG || value == NULL)
        return false;
    return ns_record_decode(NS_T_TRASH_LOG, value, value_len, &t) == 0 && t.duration_ms > 0;
}

int tail_effect_add(struct vs_buf *effect, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len)
{
    struct vs_wr w = vs_wr_init(effect, NS_ENTRY_BYTES_MAX);
    const bool is_of_tree = key[0] == NS_T_NAME || key[0] == NS_T_INODE || key[0] == NS_T_CONTENT;

    if (!is_of_tree && !is_replaced_video(key, value, value_len))
        return 0;
    vs_wr_blob(&w, key, key_len);
    vs_wr_blob(&w, value, value != NULL ? value_len : 0); /* No value in these tables is empty. */
    return w.err;
}

/* ---- records of several entries ---- */

/* Return -VS_ECORRUPT unless there is an entry for every slot after `after` up to `upto`, in
 * order. */
static int entries_check(const struct tail_record *t)
{
    struct vs_rd rd = vs_rd_init(t->entries, t->entries_len);
    uint64_t slot = t->after;
    struct tail_entry e = { 0 };
    int r;

    while ((r = tail_entry_next(&rd, &e)) > 0)
        if (e.slot != ++slot)
            return -VS_ECORRUPT;
    if (r < 0)
        return r;
    return slot == t->upto ? 0 : -VS_ECORRUPT;
}

static void record_fields(struct vs_fields *f, void *record)
{
    struct tail_record *t = record;
    const void *entries = t->entries, *effects = t->effects;

    field_id(f, &t->cluster);
    vs_field_u64(f, &t->continues);
    vs_field_u64(f, &t->after);
    vs_field_u64(f, &t->upto);
    if (t->has_run) {
        vs_field_u64(f, &t->run);
        field_bool(f, &t->has_effects);
    }
    field_blob(f, &entries, &t->entries_len, TAIL_RECORD_BYTES_MAX);
    if (t->has_effects)
        field_blob(f, &effects, &t->effects_len, TAIL_RECORD_BYTES_MAX);
    if (f->w == NULL) {
        t->entries = entries;
        t->effects = effects;
    }
}

int tail_record_encode(const struct tail_record *t, struct vs_buf *ret)
{
    size_t start = ret->len;
    const uint8_t format = t->has_effects ? FORMAT_EFFECTS : FORMAT_PLAIN;
    struct vs_wr w;

    if (t->upto < t->after || entries_check(t) < 0)
        return -EINVAL;
    w = sealed_begin(ret, TAIL_RECORD_BYTES_MAX, tail_magic, t->has_run ? FORMAT_RUN : format);
    (void)vs_fields_write(&w, record_fields, t);
    return sealed_end(&w, start);
}

int tail_record_decode(const void *bytes, size_t len, struct tail_record *ret)
{
    struct tail_record t = { 0 };
    struct vs_rd rd;
    int r = len > TAIL_RECORD_BYTES_MAX ? -VS_ECORRUPT
                                        : sealed_open(bytes, len, tail_magic, FORMAT_RUN, &rd);

    if (r < 0)
        return r;
    t.has_effects = ((const uint8_t *)bytes)[FORMAT_AT] == FORMAT_EFFECTS;
    t.has_run = ((const uint8_t *)bytes)[FORMAT_AT] == FORMAT_RUN;
    (void)vs_fields_read(&rd, record_fields, &t);
    r = vs_rd_done(&rd);
    if (r == 0 && t.upto < t.after)
        r = -VS_ECORRUPT;
    if (r == 0)
        r = entries_check(&t);
    if (r == 0)
        *ret = t;
    return r;
}
