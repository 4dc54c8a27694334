/* codec: encodes and decodes the records of the database acceptor/: identity, number of synced
 * batches, journal state, registers, slots.
 *
 * In all versions, a record begins with its format version and ends with the CRC-32C of all bytes
 * before. Decoders accept any bytes, and a decoded record points into the input. docs/FORMAT.md has
 * every byte.
 *
 * Pure. Encoders replace the contents of `ret`: -ENOMEM, -EMSGSIZE. Decoders: -VS_ECORRUPT,
 * -VS_ENEWER. */
#ifndef VS_META_ACCEPTOR_CODEC_H
#define VS_META_ACCEPTOR_CODEC_H

#include "common/base/codec.h"
#include "common/cluster/member_set.h"
#include "meta/consensus/paxos.h"
#include "meta/consensus/reclaim.h"

#define ACCEPTOR_FORMAT           1
/* The identity of an acceptor with ranges of final ids has this format. Older versions refuse it,
 * because they would take those registers for unused. */
#define ACCEPTOR_FORMAT_RANGES    2
#define ACCEPTOR_RECORD_BYTES_MAX (8u << 20)

#define ACCEPTOR_KEY_IDENTITY "i"
#define ACCEPTOR_KEY_COUNT    "n"
#define ACCEPTOR_KEY_JOURNAL  "j"
#define ACCEPTOR_KEY_MEMBERS  "c"
#define ACCEPTOR_KEY_SWEEP    "p"
#define ACCEPTOR_KEY_BYTES    1 /* length of each of the five keys above */

/* first bytes of the keys of meta/acceptor/reclaimed.h */
#define ACCEPTOR_TABLE_RANGES 'd'
#define ACCEPTOR_TABLE_QUEUE  'q'

#define ACCEPTOR_REG_KEY_BYTES  (1 + VS_ID_BYTES)
#define ACCEPTOR_SLOT_KEY_BYTES (1 + 8)

struct acceptor_identity {
    struct vs_id cluster; /* uuid of the cluster */
    uint32_t pid;         /* id of this replica as a proposer */
    uint32_t inc;         /* incarnation: it grows with each start of the replica */
};

struct acceptor_journal {
    struct paxos_ballot promised; /* the promise, which holds for all slots */
    uint64_t first;               /* lowest slot that is kept */
};

struct acceptor_slot {
    struct paxos_ballot ballot; /* ballot with which the entry was accepted */
    const uint8_t *entry;       /* not owned */
    size_t entry_len;           /* 0 for a no-op */
};

/* The state of this acceptor during a change of membership (meta/consensus/fence.h). */
enum acceptor_state {
    ACCEPTOR_VOTES = 1, /* The acceptor votes in set.epoch. */
    /* The acceptor has left the epoch before set.epoch, and does not vote in set.epoch yet. */
    ACCEPTOR_LEFT = 2,
    /* The acceptor is new and has not copied all records yet, so its records do not count. */
    ACCEPTOR_JOINING = 3,
};

struct acceptor_members {
    enum acceptor_state state;
    /* for ACCEPTOR_LEFT: whether it voted in the epoch before, so that it has all records of that
     * epoch */
    bool whole;
    /* For ACCEPTOR_VOTES: bit i is set if member i may vote with the records that it has. These are
     * the members that fenced the old epoch, and the new one; in epoch 1 all members. */
    uint32_t begin;
    struct member_set set;
};

/* The position of the sweep, which queues the deleted registers that the acceptor has. */
struct acceptor_sweep {
    bool is_running;
    struct vs_id after; /* last register that was read */
    uint64_t base;      /* ns_store_base() of the namespace when the sweep began */
};

/* Keys of registers are 'r' and the id, keys of slots 's' and the slot. Numbers are big-endian, so
 * that keys sort like ids and slots. */
void acceptor_reg_key(const struct vs_id *id, uint8_t key[ACCEPTOR_REG_KEY_BYTES]);
void acceptor_slot_key(uint64_t slot, uint8_t key[ACCEPTOR_SLOT_KEY_BYTES]);
/* Return the id in a key. -VS_ECORRUPT: this is no key of a register. */
int acceptor_reg_key_decode(const uint8_t *key, size_t len, struct vs_id *ret);
int acceptor_slot_key_decode(const uint8_t *key, size_t len, uint64_t *ret);

/* The fields of each kind of record. */
vs_fields_fn acceptor_identity_fields; /* for struct acceptor_identity */
vs_fields_fn acceptor_count_fields;    /* for a uint64_t, the number of synced batches */
vs_fields_fn acceptor_journal_fields;  /* for struct acceptor_journal */
vs_fields_fn acceptor_members_fields;  /* for struct acceptor_members */
vs_fields_fn acceptor_reg_fields;      /* for struct paxos_reg */
vs_fields_fn acceptor_slot_fields;     /* for struct acceptor_slot */
vs_fields_fn acceptor_range_fields;    /* for struct reclaim_range */
vs_fields_fn acceptor_sweep_fields;    /* for struct acceptor_sweep */

int acceptor_encode(vs_fields_fn *fields, const void *record, struct vs_buf *ret);
int acceptor_encode_as(uint8_t format, vs_fields_fn *fields, const void *record,
                       struct vs_buf *ret);
/* Decode a record. After an error `ret` must not be used. */
int acceptor_decode(const void *bytes, size_t len, vs_fields_fn *fields, void *ret);

#endif
