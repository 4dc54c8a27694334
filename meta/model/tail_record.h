/* tail_record: stores keep a copy of the metadata, and beside it the journal entries that are newer
 * than the copy, the "tail" (fs/mount/metadata_log/meta_tail.h). A record has a few of these
 * entries. So the metadata can be restored from the stores alone, up to a moment ago.
 * docs/FORMAT.md, "Metadata snapshot and log", has every byte.
 *
 * A record names its slots, which have no gap. Its fragments belong to an upload session, and the
 * record names the session before that one. After a restore of the metadata the same slot numbers
 * are used again; by the sessions, a record from before the restore is not mistaken for a newer
 * one.
 *
 * Pure. Encoders append: -EINVAL, -ENOMEM, -EMSGSIZE. Decoders accept any bytes, and a decoded
 * record points into the input: -VS_ECORRUPT, -VS_ENEWER. */
#ifndef VS_META_MODEL_TAIL_RECORD_H
#define VS_META_MODEL_TAIL_RECORD_H

#include "common/base/buf.h"
#include "common/base/codec.h"
#include "meta/model/types.h"

#define TAIL_ENTRY_BYTES_MAX  (NS_ENTRY_BYTES_MAX + 12)
/* a record is stored as one chunk */
#define TAIL_RECORD_BYTES_MAX (8u << 20)
/* size of a record without its entries and effects */
#define TAIL_HEAD_BYTES       (4 + 1 + VS_ID_BYTES + 4 * 8 + 1 + 4 + 4 + 4)

/* If the mount number of an upload session has this bit, the session keeps the tail of that mount.
 * It is no upload and stays open as long as the tail is needed. The numbers of mounts themselves
 * never have the bit. */
#define NS_MOUNT_TAIL (UINT64_C(1) << 63)

struct tail_record {
    struct vs_id cluster;
    uint64_t continues; /* the upload session before that of this record; 0 when there is none */
    uint64_t after;     /* the record has the slots from after + 1 ... */
    uint64_t upto;      /* ... up to this one; equal to `after` if it has no entries */
    bool has_run;       /* Then the record has format 3. */
    uint64_t run;       /* of the slot `after` (meta/history/lineage.h); 0 before the first run */
    const uint8_t *entries;
    size_t entries_len;
    bool has_effects; /* Then the record has at least format 2. */
    const uint8_t *effects;
    size_t effects_len;
};

int tail_record_encode(const struct tail_record *t, struct vs_buf *ret);
/* Decode a record. It is checked that every slot is present and in order, but the entries are not
 * decoded. */
int tail_record_decode(const void *bytes, size_t len, struct tail_record *ret);

/* Append the entry of a slot. Records, and answers to META_ENTRIES, hold such entries one after
 * the other. A `len` of 0 is a no-op entry. */
int tail_entry_encode(uint64_t slot, const void *bytes, size_t len, struct vs_buf *ret);

struct tail_entry {
    uint64_t slot;
    const uint8_t *bytes;
    size_t len;
};
/* Read the next entry. `rd` begins as a reader over all entries. 1: *ret is the entry; 0: there are
 * no more; -VS_ECORRUPT. */
int tail_entry_next(struct vs_rd *rd, struct tail_entry *ret);

/* Say whether this entry is only book-keeping of the program, which no user would miss. Such an
 * entry is stored together with the next one that matters. Also true for an entry that cannot be
 * decoded. */
bool tail_is_dispensable(const struct tail_entry *t);
/* Return the last slot up to which the entries follow the slot `after` without a gap, and are all
 * dispensable; `after` if the first one is not. */
uint64_t tail_skip_dispensable(const void *entries, size_t len, uint64_t after);
/* Say whether this entry changes the key slots of the store (NS_KEYS_XATTR). */
bool tail_changes_keys(const struct tail_entry *t);
/* Say whether a user would miss any of these entries. */
bool tail_has_needed_entry(const void *entries, size_t len);
/* Return the slot of the last of these entries that changes the keys of the store; 0: none does. */
uint64_t tail_last_keys_slot(const void *entries, size_t len);
bool tail_entry_is_noop(const struct tail_entry *t);
/* Return the id of the run that this entry begins, or 0. */
uint64_t tail_entry_run(const struct tail_entry *t);
/* Return the time at which the entry was proposed, in nanoseconds since 1970; 0 when unknown. */
int64_t tail_entry_ns(const struct tail_entry *t);

/* The *effect* of an entry is what it has changed in the tables of names, inodes and contents. With
 * the effects, a reader of the nodes needs no rules of the namespace. A list of them has the
 * framing of a list of entries. */

/* Append the change of one key to an effect, if its table is one of those three, or if it is the
 * trash's record of a replaced video. `value` is NULL for a deletion. */
int tail_effect_add(struct vs_buf *effect, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len);

#endif
