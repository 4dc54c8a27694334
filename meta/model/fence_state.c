/* fence_state: the record of the fence, and its decisions. Pure. */
#include "meta/model/fence_state.h"
#include "meta/model/trash.h"

#include "common/base/assert.h"
#include "meta/model/fields.h"
#include "meta/model/redundancy.h"
#include "meta/model/trash_op.h"

#include <stdio.h>
#include <string.h>

#define RECORD_NAME      "user.vstack.fence"
#define RECORD_FORMAT    1
#define RECORD_BYTES_MAX 256

#define SEQ_FIRST 1 /* `next_seq` of a journal that has reserved nothing */

/* ---- the record ---- */

struct ns_key fence_state_key(void)
{
    return ns_key_named(NS_T_XATTR, NS_INO_TAIL, RECORD_NAME, strlen(RECORD_NAME));
}

static void state_fields(struct vs_fields *f, void *state)
{
    struct fence_state *s = state;

    vs_field_u8(f, &s->mode);
    vs_field_u64(f, &s->known_seq);
    vs_field_u64(f, &s->rebuilt_seq);
    vs_field_u64(f, &s->next_seq);
    vs_field_bytes(f, s->node, sizeof(s->node));
}

int fence_state_encode(const struct fence_state *s, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, ret->len + RECORD_BYTES_MAX);

    VS_ASSERT(s->mode <= FENCE_REJECTED);
    vs_wr_u8(&w, RECORD_FORMAT);
    return vs_fields_write(&w, state_fields, s);
}

int fence_state_decode(const void *bytes, size_t len, struct fence_state *ret)
{
    struct vs_rd rd = vs_rd_init(bytes, len);
    struct fence_state s = { 0 };
    int r = format_read(&rd, RECORD_FORMAT);

    if (r < 0)
        return r;
    (void)vs_fields_read(&rd, state_fields, &s);
    if (vs_rd_done(&rd) < 0 || s.mode > FENCE_REJECTED)
        return -VS_ECORRUPT;
    if (memchr(s.node, '\0', sizeof(s.node)) == NULL)
        return -VS_ECORRUPT;
    *ret = s;
    return 0;
}

/* ---- the reason of a deletion hold ---- */

/* These texts are part of the format. The name of a node follows. */
#define REASON_OLDER_BACKUP  "the metadata was restored from a backup, and lacks changes on node "
#define REASON_OTHER_HISTORY "the metadata lacks changes on node "

enum hold_cause hold_cause_of(const char *reason)
{
    if (strncmp(reason, REASON_OLDER_BACKUP, strlen(REASON_OLDER_BACKUP)) == 0)
        return HOLD_OLDER_BACKUP;
    if (strncmp(reason, HOLD_REASON_DEFERRED, strlen(HOLD_REASON_DEFERRED)) == 0)
        return HOLD_OLDER_BACKUP;
    if (strncmp(reason, REASON_OTHER_HISTORY, strlen(REASON_OTHER_HISTORY)) == 0)
        return HOLD_OTHER_HISTORY;
    return reason[0] != '\0' ? HOLD_PRECAUTION : HOLD_NONE;
}

void hold_reason_make(enum hold_cause cause, const char *node, char ret[NS_BRAKE_BYTES_MAX + 1])
{
    VS_ASSERT(cause == HOLD_OLDER_BACKUP || cause == HOLD_OTHER_HISTORY);
    snprintf(ret, NS_BRAKE_BYTES_MAX + 1, "%s%s",
             cause == HOLD_OLDER_BACKUP ? REASON_OLDER_BACKUP : REASON_OTHER_HISTORY, node);
}

/* ---- comparing the metadata with a node ---- */

bool fence_is_rebuilt(const struct fence_state *s)
{
    return s->mode == FENCE_RESTORED || s->mode == FENCE_SALVAGED;
}

bool fence_is_deferred(const struct fence_state *s)
{
    return fence_is_rebuilt(s) && s->next_seq == s->rebuilt_seq;
}

uint64_t fence_limit(const struct fence_state *s)
{
    if (fence_is_deferred(s))
        return s->known_seq;
    return s->next_seq;
}

bool fence_id_is_well_formed(const struct vs_id *id)
{
    const uint8_t type = vs_id_type(id);
    const bool has_type = type == VS_ID_CHUNK || type == VS_ID_SEGMENT;
    const bool has_padding = id->b[VS_ID_BYTES - 1] == 0;

    return has_type && has_padding && vs_id_seq(id) < FENCE_SEQ_END;
}

/* Version 1.0 left ids on the nodes in every drill, so ids that are ahead prove nothing about its
 * metadata, unless that is empty, or the ids are from a later version. */
static bool unarmed_is_old(const struct fence_state *s, uint64_t highest_seq)
{
    return s->next_seq == SEQ_FIRST || highest_seq >= FENCE_SEQ_RAISED;
}

/* A node that was absent during the salvage may have a few more ids. Only a raise explains an id
 * that is half a block further, so other metadata has taken the library over. */
static bool salvaged_is_old(const struct fence_state *s, uint64_t highest_seq)
{
    return highest_seq - fence_limit(s) >= FENCE_BLOCK / 2;
}

enum fence_finding fence_judge(const struct fence_state *s, uint64_t highest_seq)
{
    bool is_old = true;

    if (s->mode == FENCE_REJECTED)
        return FENCE_OLD;
    if (highest_seq < fence_limit(s))
        return FENCE_CURRENT;
    if (s->mode == FENCE_UNARMED)
        is_old = unarmed_is_old(s, highest_seq);
    else if (s->mode == FENCE_SALVAGED)
        is_old = salvaged_is_old(s, highest_seq);
    else if (s->mode == FENCE_RESTORED)
        is_old = false;
    return is_old ? FENCE_OLD : FENCE_BEHIND;
}

/* ---- the raise ---- */

uint64_t fence_raise_target(const struct fence_state *s, uint64_t seq_bound)
{
    uint64_t target = s->next_seq;

    /* New metadata keeps its low numbers, so that it still notices any node that has data. */
    if (s->mode == FENCE_UNARMED && s->next_seq == SEQ_FIRST)
        return target;
    if (fence_is_rebuilt(s) && seq_bound + FENCE_BLOCK > target)
        target = seq_bound + FENCE_BLOCK;
    if (target < FENCE_SEQ_RAISED)
        target += FENCE_SEQ_RAISED;
    VS_ASSERT(target >= s->next_seq);
    return target;
}

uint64_t fence_first_number(uint64_t next_seq)
{
    uint64_t seq = next_seq;

    if (seq >= FENCE_SEQ_RAISED)
        seq -= FENCE_SEQ_RAISED;
    return seq - seq % FENCE_BLOCK;
}

/* ---- kinds of change ---- */

static bool name_begins_with(const struct ns_entry *e, const char *prefix)
{
    const size_t len = strlen(prefix);

    return e->name_len >= len && memcmp(e->name, prefix, len) == 0;
}

static bool is_background_xattr(const struct ns_entry *e)
{
    if (e->ino == NS_INO_COPY)
        return true;
    if (e->ino != NS_INO_ROOT)
        return false;
    return name_begins_with(e, NS_REPAIR_XATTR) || name_begins_with(e, REDUNDANCY_DAY_XATTR) ||
           name_begins_with(e, NS_WRITERS_XATTR);
}

/* These delete nothing. */
static bool is_background_trash_op(uint32_t op)
{
    return op == TRASH_OP_SEAL || op == TRASH_OP_UPGRADE || op == TRASH_OP_REPORTED ||
           op == TRASH_OP_CLASSIFY || op == TRASH_OP_HOLD_MASS;
}

enum fence_change fence_change_of(const struct ns_entry *e)
{
    switch (e->kind) {
    case NS_E_NOP:
    case NS_E_CLUSTER:
    case NS_E_MEMBERS:
    case NS_E_FENCE:
    case NS_E_RUN:
    case NS_E_MOUNT:
    case NS_E_MOUNT_END:
    case NS_E_LOCK:
    case NS_E_SESSION_TOUCH:
    case NS_E_VIEWS:
    /* These three only queue ids for the garbage collector, or take them from its queue. */
    case NS_E_SESSION_ABORT:
    case NS_E_FORGET:
    case NS_E_COLLECTED:
        return FENCE_CHANGE_BOOKKEEPING;
    case NS_E_BRAKE:
        return e->value_len > 0 ? FENCE_CHANGE_BOOKKEEPING : FENCE_CHANGE_USER;
    case NS_E_NODE_PUT:
        /* With number 0 a node registers itself. */
        return e->node.node == 0 ? FENCE_CHANGE_BOOKKEEPING : FENCE_CHANGE_NODE;
    case NS_E_MEDIA:
        return FENCE_CHANGE_BACKGROUND;
    case NS_E_SETXATTR:
    case NS_E_REMOVEXATTR:
        return is_background_xattr(e) ? FENCE_CHANGE_BACKGROUND : FENCE_CHANGE_USER;
    case NS_E_TRASH:
        return is_background_trash_op(e->flags) ? FENCE_CHANGE_BACKGROUND : FENCE_CHANGE_USER;
    default:
        return FENCE_CHANGE_USER;
    }
}
