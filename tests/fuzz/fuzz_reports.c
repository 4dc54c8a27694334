/* Fuzz target: what other processes report as JSON, and what V-Stack has saved for itself. The
 * first byte says which: the list of storage nodes of a metadata replica, a set of replicas, the
 * status of a mount, settings of adaptive redundancy, keys and names of files on a disk, the number
 * of synced batches, revoked certificates, an invitation. */
#include "common/base/assert.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "common/cluster/invitation.h"
#include "common/cluster/member_file.h"
#include "common/http/revoked.h"
#include "meta/acceptor/codec.h"
#include "meta/kv/synced_count.h"
#include "meta/model/redundancy_rules.h"
#include "meta/report/nodes_report.h"
#include "meta/report/verdict.h"
#include "node/disk/format.h"
#include "tests/support/fault_io.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void judge(const struct vs_json *list, struct repair_report repair)
{
    const struct verdict_facts f = {
        .mountpoint = "/mnt", .metadata_answers = true, .nodes = list, .repair = repair
    };
    struct verdict v;

    verdict_make(&f, NULL, &v);
    VS_ASSERT(v.state != VERDICT_OK); /* The chunks were not counted. */
}

static void nodes(const struct vs_json *page)
{
    struct vs_json *list = vs_json_array();
    uint64_t next;

    if (nodes_report_page(page, 0, list, &next) == 0)
        VS_ASSERT(vs_json_count(list) <= NODES_REPORT_PAGE && next <= NODES_REPORT_PAGE);
    judge(list, (struct repair_report){ .is_known = false });
    vs_json_free(list);
}

static void members(const struct vs_json *j)
{
    struct member_set set, again;
    struct vs_json *out;

    if (member_set_from_json(j, &set) < 0)
        return;
    out = vs_json_object();
    member_set_to_json(&set, out);
    VS_ASSERT(member_set_from_json(out, &again) == 0);
    VS_ASSERT(again.count == set.count && again.epoch == set.epoch);
    vs_json_free(out);
}

static void status(const struct vs_json *j)
{
    struct repair_report repair = repair_report_read(vs_json_get(j, "repair"));
    struct vs_json *list = nodes_report_stores(j), *report = vs_json_object();

    judge(list, repair);
    vs_json_set(report, "nodes", list);
    nodes_report_add_speeds(report, j);
    vs_json_free(report);
}

static void rules(const uint8_t *data, size_t size)
{
    struct redundancy_rules r, again;
    struct vs_buf text = { 0 };

    redundancy_rules_parse(&r, data, size);
    VS_ASSERT(redundancy_rules_print(&r, &text) == 0);
    redundancy_rules_parse(&again, text.data, text.len);
    VS_ASSERT(redundancy_rules_same(&r, &again));
    vs_buf_close(&text);
}

static void keys(const uint8_t *data, size_t size)
{
    char name[64] = "";
    struct vs_id id;
    uint64_t slot;

    (void)acceptor_reg_key_decode(data, size, &id);
    (void)acceptor_slot_key_decode(data, size, &slot);
    memcpy(name, data, size < sizeof(name) ? size : sizeof(name) - 1);
    (void)sb_name_parse(name);
    (void)sb_ckpt_name_parse(name);
}

/* The checksum of the first slot is put right. */
static void count(const uint8_t *data, size_t size)
{
    enum { SLOT = 4 + 2 + VS_ID_BYTES + 8 };
    struct vs_id cluster = { { 7 } };
    struct fault_io *sim = fault_io_new();
    struct vs_io *io = fault_io_boot(sim);
    struct synced_count s;
    struct vs_file *f;
    uint8_t slot[SLOT + 4] = { 0 };
    uint32_t crc;
    int r;

    memcpy(slot, data, size < SLOT ? size : SLOT);
    crc = vs_crc32c(0, slot, SLOT);
    for (unsigned i = 0; i < 4; i++)
        slot[SLOT + i] = (uint8_t)(crc >> 8 * i);
    VS_ASSERT(vs_io_open(io, SYNCED_COUNT_NAME, VS_IO_WRITE | VS_IO_CREATE, &f) == 0);
    VS_ASSERT(vs_file_pwrite(f, slot, sizeof(slot), 0) == 0);
    vs_file_close(f);
    r = synced_count_open(&s, io, &cluster);
    VS_ASSERT(r == 0 || r == -VS_EFORGOT || r == -VS_ENEWER);
    if (r == 0)
        synced_count_close(&s);
    vs_io_free(io);
    fault_io_free(sim);
}

/* Nobody is forgotten when lists are merged. */
static void revoked(const uint8_t *data, size_t size)
{
    char *a = strndup((const char *)data, size / 2);
    char *b = strndup((const char *)data + size / 2, size - size / 2), *both, *again;

    VS_ASSERT(a != NULL && b != NULL);
    both = http_revoked_merge(a, b);
    VS_ASSERT(both != NULL &&
              http_revoked_until(both, "node/n1") >= http_revoked_until(a, "node/n1"));
    VS_ASSERT(http_revoked_until(both, "node/n1") >= http_revoked_until(b, "node/n1"));
    again = http_revoked_merge(both, a);
    VS_ASSERT(again != NULL && strcmp(again, both) == 0);
    free(again);
    free(both);
    free(b);
    free(a);
}

static void invitation(const uint8_t *data, size_t size)
{
    static struct invitation i;
    char why[VS_WHY_BYTES] = "";

    if (invitation_parse(&i, (const char *)data, size, why) == 0)
        invitation_close(&i);
    else
        VS_ASSERT(why[0] != '\0');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    void (*const of_json[])(const struct vs_json *) = { nodes, members, status };
    void (*const of_bytes[])(const uint8_t *, size_t) = { rules, keys, count, revoked, invitation };
    unsigned which;
    struct vs_json *j;

    if (size < 1)
        return 0;
    which = (uint8_t)(data[0] - '0') % 8;
    if (which >= 3)
        of_bytes[which - 3](data + 1, size - 1);
    else if (vs_json_parse((const char *)data + 1, size - 1, &j) == 0) {
        of_json[which](j);
        vs_json_free(j);
    }
    return 0;
}
