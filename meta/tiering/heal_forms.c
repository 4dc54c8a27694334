/* heal_forms: reads which files need another form than the usual one, when that may have changed.
 */
#include "meta/tiering/heal_forms.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include <stdlib.h>
#include <string.h>

/* The bytes of a day are stored so often, each time before they are written. */
#define DAY_PARTS    64
#define READ_SHARE   50 /* Reading the list takes at most 1/50 of the time. */
/* Read the list again after this time even if the metadata has not changed, because heat fades. */
#define READ_ANEW_NS (3600 * VS_NS_PER_S)

struct uploading_chunk {
    uint64_t session;
    struct vs_id id;
};

static int64_t real_s(const struct heal_forms *f)
{
    return vs_real_ns(f->clock) / VS_NS_PER_S;
}

/* The list is as new as all chunks that were found before it was read: check those it lacks. */
static void check_unlisted(struct heal_forms *f)
{
    if (vs_buf_append(&f->changed, f->unlisted.data, f->unlisted.len, SIZE_MAX) == 0)
        vs_buf_close(&f->unlisted);
}

/* Say whether the upload of a chunk has ended, so that its file, if there is one, is visible. */
static bool is_uploaded(struct heal_forms *f, const struct vs_id *id, uint64_t session)
{
    struct meta_req q = { .op = META_RESERVED, .ino = session, .scan_after_id = *id };
    int r = session == 0 || session == f->closed_session ? -ESTALE : meta_call(f->meta, &q);

    if (r != -ESTALE && r != -ENOENT)
        return false;
    f->closed_session = session;
    return true;
}

static int by_session(const void *a, const void *b)
{
    const struct uploading_chunk *x = a, *y = b;

    return (x->session > y->session) - (x->session < y->session);
}

/* Move the chunks of finished uploads to `unlisted`. This takes one request for each upload. */
static void check_uploading(struct heal_forms *f)
{
    struct uploading_chunk *chunks = (void *)f->uploading.data;
    size_t count = f->uploading.len / sizeof(*chunks), kept = 0;

    if (count > 0)
        qsort(chunks, count, sizeof(*chunks), by_session);
    for (size_t i = 0; i < count; i++) {
        const struct uploading_chunk c = chunks[i];

        if ((kept > 0 && chunks[kept - 1].session == c.session) ||
            !is_uploaded(f, &c.id, c.session) ||
            vs_buf_append(&f->unlisted, &c.id, sizeof(c.id), SIZE_MAX) < 0)
            chunks[kept++] = c;
    }
    f->uploading.len = kept * sizeof(*chunks);
}

bool heal_forms_look(struct heal_forms *f)
{
    int64_t now_ns = vs_now_ns(f->clock), took_ns;
    struct meta_req stats = { .op = META_STATS };
    struct redundancy_rules rules;
    struct form_list list;
    bool is_first = !f->is_known, is_new;

    /* Unlisted chunks do not wait for the interval: a new leader would begin it again. Only a walk
     * finds them, so this adds at most one read of the list to each walk. */
    if (now_ns < f->next_ns && f->unlisted.len == 0)
        return false;
    f->next_ns = now_ns + f->look_ns;
    check_uploading(f); /* before the slot is read, so that the list includes their files */
    if (meta_call(f->meta, &stats) < 0)
        return false;
    if (!is_first && stats.stats.applied_slot == f->slot && now_ns - f->read_ns < READ_ANEW_NS) {
        check_unlisted(f);
        return false;
    }
    if (redundancy_config_read(f->meta, &rules) < 0 ||
        form_list_read(&list, f->meta, &rules, real_s(f)) < 0)
        return false;
    if (!is_first && form_list_compare(&f->list, &list, &f->changed) < 0) {
        form_list_close(&list); /* The next call compares again. */
        return false;
    }
    is_new = is_first || !redundancy_rules_same(&rules, &f->rules);
    f->rules = rules;
    form_list_close(&f->list);
    f->list = list;
    f->slot = stats.stats.applied_slot;
    f->read_ns = now_ns;
    f->is_known = true;
    check_unlisted(f);
    took_ns = vs_now_ns(f->clock) - now_ns;
    if (took_ns * READ_SHARE > f->look_ns)
        f->next_ns = now_ns + took_ns * READ_SHARE;
    return is_new;
}

/* Return the form of a chunk of which nothing is wanted: the present one, if that is safe and there
 * are enough failure domains for it. */
static struct vs_form keep(const struct vs_form *has, const struct redundancy_domains *domains)
{
    const struct vs_redundancy usual = redundancy_usual(domains);
    bool fits = (unsigned)has->red.k + has->red.m <= domains->of[VS_PLACE_ANY];

    return fits && redundancy_is_safe(has, &usual) ? *has : (struct vs_form){ .red = usual };
}

struct vs_form heal_forms_want(const struct heal_forms *f, const struct vs_id *id,
                               const struct vs_form *has, const struct redundancy_domains *domains)
{
    const struct redundancy_wish none = { 0 }, *wish = form_list_find(&f->list, id);

    if (domains->of[VS_PLACE_ANY] == 0)
        return *has;
    if (wish == NULL && (!f->is_known || f->list.is_partial))
        return keep(has, domains);
    return redundancy_form(&f->rules, wish != NULL ? wish : &none, has, domains);
}

struct vs_form heal_forms_want_new(struct heal_forms *f, const struct vs_id *id, uint64_t session,
                                   const struct vs_form *has,
                                   const struct redundancy_domains *domains)
{
    const struct vs_form want = heal_forms_want(f, id, has, domains);
    const struct uploading_chunk c = { session, *id };

    if (vs_form_is_met(&want, has) || form_list_find(&f->list, id) != NULL)
        return want;
    (void)vs_buf_append(&f->uploading, &c, sizeof(c), HEAL_FORMS_UPLOADING_MAX * sizeof(c));
    return keep(has, domains);
}

struct vs_form heal_forms_want_found(struct heal_forms *f, const struct vs_id *id, uint64_t session,
                                     const struct vs_form *has,
                                     const struct redundancy_domains *domains)
{
    struct vs_form want = heal_forms_want(f, id, has, domains);

    if (vs_form_is_met(&want, has) || form_list_find(&f->list, id) != NULL)
        return want;
    if (!is_uploaded(f, id, session))
        return heal_forms_want_new(f, id, session, has, domains);
    /* Without memory the next walk finds the chunk again. */
    (void)vs_buf_append(&f->unlisted, id, sizeof(*id), SIZE_MAX);
    return keep(has, domains);
}

struct vs_redundancy heal_forms_of_uploads(const struct heal_forms *f,
                                           const struct redundancy_domains *domains)
{
    const struct redundancy_wish none = { 0 };
    const struct vs_form usual = { .red = redundancy_usual(domains) };
    const struct vs_form cold = redundancy_form(&f->rules, &none, &usual, domains);

    return cold.place == VS_PLACE_BUCKET ? usual.red : cold.red; /* It is written to disks first. */
}

int heal_forms_check(struct heal_forms *f, const struct vs_id *id)
{
    return vs_buf_append(&f->changed, id, sizeof(*id), SIZE_MAX);
}

int heal_forms_changed(struct heal_forms *f, struct vs_id *ids, struct place_value *values)
{
    VS_AUTO_FREE struct meta_reg *regs = calloc(HEAL_FORMS_PAGE, sizeof(*regs));
    size_t left = f->changed.len / sizeof(*ids);
    uint32_t n = left < HEAL_FORMS_PAGE ? (uint32_t)left : HEAL_FORMS_PAGE;
    int r, count = 0;

    if (regs == NULL)
        return -ENOMEM;
    if (n == 0)
        return 0;
    memcpy(ids, f->changed.data + (left - n) * sizeof(*ids), n * sizeof(*ids));
    r = meta_regs_read(f->meta, ids, n, regs);
    for (uint32_t i = 0; r == 0 && i < n; i++) {
        if (regs[i].status < 0 ||
            place_value_decode(regs[i].current.data, regs[i].current.len, &values[count]) < 0 ||
            values[count].state != PLACE_LIVE)
            continue; /* The chunk was deleted. */
        ids[count++] = ids[i];
    }
    meta_regs_close(regs, n);
    if (r < 0)
        return r;
    f->changed.len = (left - n) * sizeof(*ids);
    return count;
}

bool heal_forms_may_recode(struct heal_forms *f)
{
    struct redundancy_day next;

    if (!f->is_day_read) {
        if (redundancy_day_read(f->meta, &f->day) < 0)
            return false;
        f->is_day_read = true;
        f->stored = f->day;
    }
    if (!redundancy_day_allows(&f->day, &f->rules, real_s(f)))
        return false;
    if (f->stored.day == f->day.day && f->day.bytes < f->stored.bytes)
        return true;
    next = f->day;
    next.bytes += f->rules.day_bytes / DAY_PARTS + 1;
    if (redundancy_day_write(f->meta, f->clock, &next) < 0)
        return false;
    f->stored = next;
    return true;
}

void heal_forms_close(struct heal_forms *f)
{
    vs_buf_close(&f->uploading);
    vs_buf_close(&f->unlisted);
    form_list_close(&f->list);
    vs_buf_close(&f->changed);
}
