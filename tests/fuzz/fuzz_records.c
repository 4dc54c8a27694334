/* Fuzz target: records of the metadata's databases, sets of replicas, and the lists that a store
 * keeps of its damage. The first byte says which; checksums are made here. Whatever decodes encodes
 * again. */
#include "common/base/assert.h"
#include "common/base/crc.h"
#include "meta/acceptor/codec.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include "meta/model/trash_subtree.h"
#include "meta/model/views.h"
#include "node/disk/format_state.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A record of any kind. */
static union {
    struct acceptor_identity identity;
    struct acceptor_journal journal;
    struct acceptor_members members;
    struct acceptor_slot slot;
    struct paxos_reg reg;
    struct ns_state state;
    struct ns_inode inode;
    struct ns_link link;
    struct ns_item item;
    struct ns_session session;
    struct ns_mount mount;
    struct ns_node node;
    struct ns_retry retry;
    struct reclaim_range range;
    struct acceptor_sweep sweep;
    struct ns_members ns_members;
    struct ns_released released;
    struct views views;
    struct trash_state trash;
    struct trash_record change;
    struct trash_subtree subtree;
    uint64_t number;
} record;

static void acceptor(uint8_t which, const uint8_t *data, size_t size)
{
    vs_fields_fn *const kinds[] = { acceptor_identity_fields, acceptor_count_fields,
                                    acceptor_journal_fields,  acceptor_members_fields,
                                    acceptor_reg_fields,      acceptor_slot_fields,
                                    acceptor_range_fields,    acceptor_sweep_fields };
    vs_fields_fn *fields = kinds[which % (sizeof(kinds) / sizeof(kinds[0]))];
    struct vs_buf whole = { 0 }, again = { 0 };
    struct vs_wr w = vs_wr_init(&whole, ACCEPTOR_RECORD_BYTES_MAX);

    vs_wr_bytes(&w, data, size);
    vs_wr_u32(&w, vs_crc32c(0, data, size));
    if (acceptor_decode(whole.data, whole.len, fields, &record) == 0)
        VS_ASSERT(acceptor_encode(fields, &record, &again) == 0);
    vs_buf_close(&whole);
    vs_buf_close(&again);
}

static void names(uint8_t which, const uint8_t *data, size_t size)
{
    static const uint8_t tables[] = { NS_T_STATE,         NS_T_INODE,         NS_T_NAME,
                                      NS_T_COOKIE,        NS_T_SESSION,       NS_T_MOUNT,
                                      NS_T_NODE,          NS_T_RETRY,         NS_T_MEMBERS,
                                      NS_T_VIEWS,         NS_T_RELEASED,      NS_T_RELEASED_WHOLE,
                                      NS_T_BASE,          NS_T_TRASH,         NS_T_TRASH_LOG,
                                      NS_T_TRASH_INODE,   NS_T_TRASH_PENDING, NS_T_TRASH_LIBRARY,
                                      NS_T_TRASH_SUBTREE, NS_T_TRASH_ORIGIN,  NS_T_TRASH_SUCCESSOR,
                                      NS_T_TRASH_AGE,     NS_T_TRASH_WITNESS };
    uint8_t table = tables[which % sizeof(tables)];
    struct vs_buf again = { 0 };
    uint64_t version;

    if (ns_record_decode(table, data, size, &record) == 0)
        VS_ASSERT(ns_record_encode(table, &record, &again) == 0);
    vs_buf_close(&again);
    VS_ASSERT(ns_versioned_decode(data, size, &version) <= (int64_t)size);
}

static void store_lists(const uint8_t *data, size_t size)
{
    uint8_t block[SB_BLOCK_BYTES] = { 0 };
    struct sb_fault_list faults;
    struct sb_scrub_pos pos;

    memcpy(block, data, size < sizeof(block) ? size : sizeof(block));
    if (sb_fault_list_decode(block, &faults) == 0)
        VS_ASSERT(faults.count <= SB_FAULTS_MAX);
    (void)sb_scrub_pos_decode(block, &pos);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct member_set set;
    struct vs_buf again = { 0 };

    if (size < 2)
        return 0;
    memset(&record, 0xa5, sizeof(record)); /* Decoders do not rely on what was there before. */
    switch (data[0] % 4) {
    case 0:
        acceptor(data[1], data + 2, size - 2);
        break;
    case 1:
        names(data[1], data + 2, size - 2);
        break;
    case 2:
        store_lists(data + 2, size - 2);
        break;
    default:
        if (member_set_decode(data + 2, size - 2, &set) == 0)
            VS_ASSERT(member_set_encode(&set, &again) == 0);
        vs_buf_close(&again);
    }
    return 0;
}
