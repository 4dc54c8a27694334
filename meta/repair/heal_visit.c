/* heal_visit: checks the chunks of one file for the cursor (meta/repair/heal_files.h), one segment
 * of its manifest per step. A first round finds its disk set; a second one queues the work. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/repair/heal_files.h"
#include <sys/stat.h>

void heal_visit_close(struct heal_visit *v)
{
    mf_head_close(&v->head);
    v->ino = 0;
}

int heal_visit_begin(struct heal_files *f, uint64_t ino, bool is_of_pass, bool is_new)
{
    struct heal_visit *v = &f->visit;
    struct meta_req q = { .op = META_CONTENT, .ino = ino };
    int r = meta_call(f->ctx->env->meta, &q);

    *v = (struct heal_visit){ .is_of_pass = is_of_pass, .is_new = is_new };
    if (r == 0 && S_ISREG(q.attr.mode) && q.attr.content == NS_CONTENT_CHUNKS) {
        r = heal_forms_wish(f->ctx->forms, &q.attr, is_new, &v->wish);
        if (r == 0)
            r = mf_head_decode(q.bytes.data, q.bytes.len, &v->head);
        v->ino = r == 0 ? ino : 0;
        v->may_move = q.attr.nlink > 0 && ino >= NS_INO_FIRST;
        v->stays_home = home_files_may_have(&f->home, &q.attr);
    }
    vs_buf_close(&q.bytes);
    return r == -EISDIR ? 0 : r;
}

static unsigned width_of(const struct vs_redundancy *red)
{
    return (unsigned)red->k + red->m;
}

static struct vs_form want_of(const struct heal_files *f, const struct vs_form *has)
{
    const struct heal_visit *v = &f->visit;
    const struct vs_form want = heal_forms_want(f->ctx->forms, &v->wish, has, &f->ctx->domains);
    const struct vs_redundancy usual = redundancy_usual(&f->ctx->domains);

    if (v->ino >= NS_INO_FIRST)
        return want;
    /* Salvage needs the metadata snapshot for all files, so it never gives up parity for space. */
    if (want.place != VS_PLACE_BUCKET && (want.red.m < usual.m || has->red.m < usual.m))
        return has->red.m >= usual.m ? *has : (struct vs_form){ usual, want.place };
    /* A metadata snapshot is replaced soon, so a new one is only completed. It never spreads over
     * more disks than usual, because they may be asleep. */
    if (width_of(&want.red) <= width_of(&has->red))
        return v->is_new ? *has : want;
    return width_of(&has->red) >= width_of(&usual) ? *has : want;
}

/* ---- the first round ---- */

static void chunk_count(struct heal_files *f, const struct place_value *value, bool is_probe)
{
    struct heal_visit *v = &f->visit;
    const struct vs_form has = heal_plan_form(value, &f->ctx->env->now->map),
                         want = want_of(f, &has);

    v->has_recodes = v->has_recodes || !vs_form_is_met(&want, &has);
    if (is_probe)
        return;
    if (!v->has_tally) {
        file_tally_init(&v->tally, &want.red);
        v->want = want;
        v->first = *value;
        v->has_tally = true;
    }
    file_tally_add(&v->tally, value);
    for (unsigned i = 0; i < (unsigned)value->red.k + value->red.m; i++)
        v->is_scattered = v->is_scattered || value->frag[i].node != v->first.frag[i].node;
}

/* Choose the disk set of the file. Returns whether any chunk may have work. */
static bool set_choose(struct heal_files *f)
{
    struct heal_visit *v = &f->visit;
    const struct heal_stores *now = f->ctx->env->now;
    const bool is_copies = v->has_recodes && v->want.red.kind == VS_RED_REPLICATE;
    const bool may_balance = v->is_of_pass && f->is_uneven && !v->stays_home;
    struct node_set lost = { 0 };
    struct placement_map there;
    struct balance_move move;

    if (!v->may_move || !v->has_tally || (!v->has_recodes && !v->is_of_pass))
        return v->has_recodes;
    for (unsigned i = 0; i < now->count; i++)
        if (now->at[i].state == HEAL_STORE_GONE || now->at[i].state == HEAL_STORE_LEAVING)
            node_set_add(&lost, i);
    placement_limit(is_copies ? &now->copies : &now->map, (enum vs_place)v->want.place, &there);
    file_set_choose(&v->tally, &there, &lost, v->ino, &v->set);
    v->move_kind = HEAL_GATHER;
    if (may_balance && !v->has_recodes && !now->has_away &&
        balance_choose_file(&f->balance, &v->set, v->tally.bytes, &move))
        v->move_kind = HEAL_BALANCE;
    return v->has_recodes || v->is_scattered ||
           file_set_gathers(&v->set, &now->map, &v->first, NULL);
}

/* ---- the second round ---- */

static int chunk_queue(struct heal_files *f, const struct vs_id *id,
                       const struct place_value *value, bool is_probe)
{
    struct heal_visit *v = &f->visit;
    const struct heal_stores *now = f->ctx->env->now;
    const struct vs_form has = heal_plan_form(value, &now->map), want = want_of(f, &has);
    struct heal_due due = { .id = *id, .ino = v->ino, .kind = (uint8_t)v->move_kind };
    struct heal_plan plan;

    if (vs_redundancy_same(&want.red, &v->set.red))
        due.set = v->set;
    if (!vs_form_is_met(&want, &has)) {
        due.kind = HEAL_RECODE;
        due.want = want;
    } else if (is_probe || !v->is_of_pass || due.set.red.kind == VS_RED_NONE ||
               !file_set_gathers(&due.set, &now->map, value, NULL)) {
        return 0;
    }
    if (now->has_deletion_hold) /* It has no budget, so it is only counted. */
        return heal_files_add(f, &due);
    heal_chunk_predict(now, value, UINT64_MAX, &due, &plan);
    due.spare = 0; /* The order of the files counts, because that makes runs. */
    if (plan.verdict == HEAL_WORK)
        return heal_files_add(f, &due);
    v->is_stuck = v->is_stuck || due.kind == HEAL_RECODE;
    v->elsewhere += plan.is_elsewhere;
    return 0;
}

/* ---- reading ---- */

/* Read the ids of the next segment, or of the probe chunk. Returns their number. */
static int ids_read(struct heal_files *f, struct vs_id ids[MF_SEGMENT_CHUNKS])
{
    const struct heal_visit *v = &f->visit;
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    struct meta_reg reg = { .status = 0 };
    int n, count = 0;

    if (v->segment == v->head.segment_count)
        return meta_probe_chunk(f->ctx->env->meta, v->ino, ids);
    chunks = malloc(MF_SEGMENT_CHUNKS * sizeof(*chunks));
    if (chunks == NULL)
        return -ENOMEM;
    n = meta_regs_read(f->ctx->env->meta, &v->head.segments[v->segment].id, 1, &reg);
    if (n == 0)
        n = reg.status;
    if (n == 0)
        n = mf_segment_decode(reg.current.data, reg.current.len, chunks);
    meta_regs_close(&reg, 1);
    for (int i = 0; i < n; i++)
        if (!vs_id_is_zero(&chunks[i].id))
            ids[count++] = chunks[i].id;
    return n < 0 && n != -ENOENT ? n : count; /* A rewrite releases segments. */
}

static int segment_check(struct heal_files *f)
{
    const bool is_probe = f->visit.segment == f->visit.head.segment_count;
    struct vs_id ids[MF_SEGMENT_CHUNKS];
    const int n = ids_read(f, ids);
    VS_AUTO_FREE struct meta_reg *regs = n > 0 ? calloc((size_t)n, sizeof(*regs)) : NULL;
    int r;

    if (regs == NULL)
        return n > 0 ? -ENOMEM : n;
    r = meta_regs_read(f->ctx->env->meta, ids, (uint32_t)n, regs);
    for (int i = 0; r == 0 && i < n; i++) {
        struct place_value value;

        if (regs[i].status == -VS_EDOWN)
            r = -VS_EDOWN;
        if (regs[i].status < 0 ||
            place_value_decode(regs[i].current.data, regs[i].current.len, &value) < 0 ||
            value.state != PLACE_LIVE)
            continue;
        if (f->visit.is_queueing)
            r = chunk_queue(f, &ids[i], &value, is_probe);
        else
            chunk_count(f, &value, is_probe);
    }
    meta_regs_close(regs, (uint32_t)n);
    return r < 0 ? r : n;
}

int heal_visit_step(struct heal_files *f)
{
    struct heal_visit *v = &f->visit;
    int n;

    if (v->segment > v->head.segment_count) {
        if (v->is_queueing || !set_choose(f))
            return 0;
        v->is_queueing = true;
        v->segment = 0;
    }
    n = segment_check(f);
    v->segment += n >= 0;
    return n == 0 ? 1 : n;
}
