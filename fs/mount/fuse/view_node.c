/* view_node: packs node ids, and keeps the slots of snapshots in a ring. */
#include "fs/mount/fuse/view_node.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "fs/mount/trash/snapshot/names.h"
#include <pthread.h>
#include <string.h>

#define NODE_FIRST  (UINT64_C(1) << 61)
#define KIND_SHIFT  59
#define TAG_SHIFT   SNAPSHOT_INO_BITS
#define TAG_BITS    (KIND_SHIFT - TAG_SHIFT)
#define TAG_MASK    ((UINT32_C(1) << TAG_BITS) - 1)
#define NUMBER_MASK ((UINT64_C(1) << TAG_SHIFT) - 1)

#define SLOTS_MAX       8192u      /* Samba looks at each snapshot of a share in turn. */
#define WORKER_SLOT_GAP (1u << 16) /* between the first slots of two workers */

static struct {
    pthread_mutex_t lock;
    uint32_t next;
    struct slot {
        struct view_past past; /* `point` is 0 if it is unused */
        uint32_t number;
    } v[SLOTS_MAX];
} slots = { .lock = PTHREAD_MUTEX_INITIALIZER };

/* ---- ids ---- */

static uint64_t pack(enum view_kind kind, uint32_t tag, uint64_t number)
{
    VS_ASSERT(tag <= TAG_MASK && view_number_fits(number));
    return NODE_FIRST | (uint64_t)kind << KIND_SHIFT | (uint64_t)tag << TAG_SHIFT | number;
}

bool view_owns(uint64_t node)
{
    return node >= NODE_FIRST && node < 2 * NODE_FIRST;
}

enum view_kind view_node_kind(uint64_t node)
{
    VS_ASSERT(view_owns(node));
    return (enum view_kind)((node - NODE_FIRST) >> KIND_SHIFT);
}

uint32_t view_node_tag(uint64_t node)
{
    return (uint32_t)(node >> TAG_SHIFT) & TAG_MASK;
}

uint64_t view_node_number(uint64_t node)
{
    return node & NUMBER_MASK;
}

bool view_node_is_live(uint64_t node)
{
    return view_owns(node) && view_node_kind(node) <= VIEW_READ;
}

bool view_number_fits(uint64_t number)
{
    return number <= NUMBER_MASK;
}

/* The tag grants nothing. It only keeps apart the dentries of views that overlap. */
uint64_t view_node_top(uint64_t folder, uint32_t uid, bool is_writable)
{
    const uint64_t golden_ratio = UINT64_C(0x9e3779b97f4a7c15); /* Fibonacci hashing */
    const uint64_t hash = (folder ^ (uint64_t)uid << 32) * golden_ratio;

    return pack(is_writable ? VIEW_WRITE : VIEW_READ, (uint32_t)(hash >> (64 - TAG_BITS)), folder);
}

uint64_t view_node_past_top(const struct view_past *past)
{
    return pack(VIEW_PAST, view_slot_of(past), past->folder);
}

uint64_t view_node_frame(enum view_frame frame, uint64_t number)
{
    return pack(VIEW_FRAME, frame, number);
}

uint64_t view_node_beside(uint64_t node, uint64_t ino)
{
    return pack(view_node_kind(node), view_node_tag(node), ino);
}

uint64_t view_node_counted(uint64_t node)
{
    return view_node_is_live(node) ? view_node_number(node) : node;
}

/* ---- slots ---- */

void view_slots_reset(uint32_t worker_number)
{
    VS_LOCK_SCOPE(&slots.lock);
    for (struct slot *s = slots.v; s < slots.v + SLOTS_MAX; s++)
        if (s->past.point != 0) /* Pages that were never used stay untouched. */
            memset(s, 0, sizeof(*s));
    slots.next = worker_number * WORKER_SLOT_GAP;
}

uint32_t view_slot_of(const struct view_past *past)
{
    struct slot *s;

    VS_ASSERT(past->point != 0);
    VS_LOCK_SCOPE(&slots.lock);
    for (s = slots.v; s < slots.v + SLOTS_MAX && s->past.point != 0; s++)
        if (s->past.point == past->point && s->past.folder == past->folder &&
            s->past.uid == past->uid)
            return s->number;
    s = &slots.v[slots.next % SLOTS_MAX];
    *s = (struct slot){ *past, slots.next++ & TAG_MASK };
    return s->number;
}

bool view_slot_find(uint64_t slot, struct view_past *ret)
{
    const struct slot *s = &slots.v[slot % SLOTS_MAX];

    VS_LOCK_SCOPE(&slots.lock);
    *ret = s->past;
    return s->past.point != 0 && s->number == slot;
}
