/* heal_rig: see the header. */
#include "tests/support/heal_rig.h"
#include "meta/model/manifest.h"
#include "meta/repair/heal_state.h"
#include "meta/tiering/redundancy_config.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

static const struct vs_redundancy rs32 = { VS_RED_RS, 3, 2 };

static int64_t monotonic_ns(const struct vs_clock *c)
{
    (void)c;
    return vs_now_ns(&vs_clock_system);
}

static int64_t fixed_real_ns(const struct vs_clock *c)
{
    (void)c;
    return INT64_C(20000) * 86400 * VS_NS_PER_S;
}

const struct vs_clock hrig_clock = { monotonic_ns, fixed_real_ns };

struct heal_rig *hrig_new(unsigned nodes)
{
    struct heal_rig *r = calloc(1, sizeof(*r));

    r->f = crig_new();
    while (r->f->set.count < nodes)
        crig_add_node(r->f);
    assert_int_equal(vs_exec_start(&r->compute, "compute", 1), 0);
    r->config = (struct heal_config){ .meta = r->f->meta,
                                      .stores = &r->f->set,
                                      .compute = r->compute,
                                      .clock = &hrig_clock,
                                      .repair_after_ns = 1,
                                      .look_ns = HRIG_LOOK_NS,
                                      .queue_max = 16,
                                      .slice_ns = 1 };
    return r;
}

void hrig_free(struct heal_rig *r)
{
    hrig_stop(r);
    vs_exec_stop(r->compute);
    if (r->config.meta != r->f->meta) /* It owns the inner client. */
        r->f->meta = r->config.meta;
    crig_free(r->f);
    free(r);
}

static void request_count(void *arg, struct meta_req *q)
{
    struct heal_rig *r = arg;

    r->requests[q->op]++;
    r->registers_read += q->op == META_REG_READ ? q->reg_count : 0;
    if (r->answered != NULL)
        r->answered(r, q);
}

void hrig_count(struct heal_rig *r)
{
    r->config.meta = meta_twist_new(r->f->meta);
    meta_twist_set(r->config.meta, request_count, r);
}

void hrig_stop(struct heal_rig *r)
{
    heal_stop(r->heal);
    r->heal = NULL;
}

void hrig_start(struct heal_rig *r)
{
    hrig_stop(r);
    r->registers_read = 0;
    for (unsigned op = 0; op < META_OPS; op++)
        r->requests[op] = 0;
    assert_int_equal(heal_start(&r->heal, &r->config), 0);
}

bool hrig_is_idle(const struct heal_rig *r)
{
    const struct repair_report *s = &r->report;

    return !s->is_looking && !s->is_auditing &&
           s->due + s->move_due + s->recode_due + s->gather_due == 0;
}

static bool is_stored_idle(struct heal_rig *r)
{
    struct heal_state s;

    assert_int_equal(heal_state_read(r->f->meta, &s), 0);
    return s.layout != 0 && s.pass_due + s.levels + s.auditing + s.files == 0;
}

void hrig_await_audited(struct heal_rig *r)
{
    HRIG_AWAIT(r, hrig_is_idle(r) && is_stored_idle(r));
}

static uint64_t create(struct heal_rig *r, uint64_t dir, const char *name, struct ns_entry *e)
{
    struct ns_answer a;

    assert_int_equal(crig_change(r->f, &(struct ns_entry){ .kind = NS_E_RESERVE, .count = 1 }, &a),
                     0);
    e->kind = NS_E_CREATE;
    e->ino = a.first;
    e->parent = dir;
    e->name = name;
    e->name_len = strlen(name);
    e->now.s = vs_real_ns(&hrig_clock) / VS_NS_PER_S;
    assert_int_equal(crig_change(r->f, e, NULL), 0);
    return e->ino;
}

uint64_t hrig_mkdir(struct heal_rig *r, uint64_t dir, const char *name)
{
    return create(r, dir, name, &(struct ns_entry){ .attr.mode = S_IFDIR | 0755 });
}

struct hrig_file hrig_put(struct heal_rig *r, uint64_t dir, const char *name, unsigned count,
                          unsigned first, unsigned sets)
{
    struct hrig_file file = { .count = count };
    struct mf_chunk chunks[MF_SEGMENT_CHUNKS];
    struct mf_segment_ref ref = { .count = count };
    const struct mf_head head = { .size = (uint64_t)count * HRIG_CHUNK_BYTES,
                                  .chunk_count = count,
                                  .segments = &ref,
                                  .segment_count = 1 };
    struct vs_buf value = { 0 }, bytes = { 0 };
    struct meta_reg reg;
    struct meta_req q = { .op = META_REG_CREATE, .regs = &reg, .reg_count = 1 };
    struct ns_entry e = { .attr.mode = S_IFREG | 0644 };

    crig_open_session(r->f, count + 1);
    for (unsigned i = 0; i < count; i++) {
        file.chunks[i] = crig_write_chunk(r->f, rs32, i, HRIG_CHUNK_BYTES, first + i % sets);
        chunks[i] = (struct mf_chunk){ .id = file.chunks[i],
                                       .offset = (uint64_t)i * HRIG_CHUNK_BYTES,
                                       .bytes = HRIG_CHUNK_BYTES,
                                       .red = rs32 };
    }
    ref.id = crig_fresh(r->f, VS_ID_SEGMENT);
    assert_int_equal(mf_segment_encode(chunks, count, &value), 0);
    reg = (struct meta_reg){ .id = ref.id, .value = value.data, .value_len = value.len };
    assert_int_equal(meta_call(r->f->meta, &q), 0);
    assert_int_equal(mf_head_encode(&head, &bytes), 0);
    e.content = (struct ns_new_content){ .kind = NS_CONTENT_CHUNKS,
                                         .bytes = bytes.data,
                                         .bytes_len = bytes.len,
                                         .size = head.size,
                                         .data_bytes = head.size,
                                         .stored_bytes = 2 * head.size,
                                         .session = r->f->session };
    file.ino = create(r, dir, name, &e);
    vs_buf_close(&value);
    vs_buf_close(&bytes);
    return file;
}

void hrig_set_form(struct heal_rig *r, uint64_t ino, const char *form)
{
    const struct ns_entry e = { .kind = NS_E_SETXATTR,
                                .ino = ino,
                                .name = REDUNDANCY_XATTR,
                                .name_len = strlen(REDUNDANCY_XATTR),
                                .value = form,
                                .value_len = strlen(form) };

    assert_int_equal(crig_change(r->f, &e, NULL), 0);
}

void hrig_set_rule(struct heal_rig *r, const char *name, const char *value)
{
    struct vs_json *changes = vs_json_object();
    const struct redundancy_domains domains = { .of = { 5, 5, 0 } };
    char why[VS_WHY_BYTES];
    struct redundancy_rules rules;

    vs_json_set_text(changes, name, value);
    assert_int_equal(
        redundancy_config_change(r->f->meta, &vs_clock_system, changes, &domains, &rules, why), 0);
    vs_json_free(changes);
}

bool hrig_is_stored_as(struct heal_rig *r, const struct hrig_file *file, const char *form)
{
    for (unsigned i = 0; i < file->count; i++) {
        const struct place_value v = crig_place(r->f, &file->chunks[i]);
        char text[24];

        vs_redundancy_to_text(&v.red, text);
        if (strcmp(text, form) != 0)
            return false;
    }
    return true;
}

bool hrig_is_on_one_set(struct heal_rig *r, const struct hrig_file *file)
{
    const struct place_value first = crig_place(r->f, &file->chunks[0]);

    for (unsigned i = 1; i < file->count; i++) {
        const struct place_value v = crig_place(r->f, &file->chunks[i]);

        for (unsigned f = 0; f < (unsigned)v.red.k + v.red.m; f++)
            if (v.frag[f].node != first.frag[f].node)
                return false;
    }
    return true;
}
