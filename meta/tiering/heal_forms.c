/* heal_forms: follows the changes of the metadata that affect the redundancy schemes of files. */
#include "meta/tiering/heal_forms.h"
#include "common/base/err.h"
#include "common/base/mix.h"
#include "meta/model/entry.h"
#include "meta/model/feed_change.h"
#include "meta/model/record.h"
#include "meta/model/tail_record.h"
#include <stdlib.h>
#include <string.h>

/* The bytes of a day are stored so often, each time before they are written. */
#define DAY_PARTS     64
/* Pause before the list is read again, for each inode in it: about fifty times what reading takes.
 */
#define ITEM_PAUSE_NS 100000
#define INBOX_WAIT_S                                                                               \
    3600               /* A file that stays in the inbox for longer is treated like any other.     \
                        */
#define DIGEST_BITS 48 /* JSON numbers hold no more. */

static int64_t real_s(const struct heal_forms *f)
{
    return vs_real_ns(f->clock) / VS_NS_PER_S;
}

/* ---- the rules and the list ---- */

static uint64_t digest_add(uint64_t digest, uint64_t number, const struct vs_form *form)
{
    const uint8_t bytes[] = { form->red.kind, form->red.k, form->red.m, form->place };

    digest = vs_mix64(digest + number);
    for (unsigned i = 0; i < sizeof(bytes); i++)
        digest = vs_mix64(digest + bytes[i] + 1);
    return digest;
}

static void digest_update(struct heal_forms *f)
{
    const struct form_item *settings = (const void *)f->list.settings.data;
    const struct redundancy_rules *r = &f->rules;
    uint64_t d = digest_add(r->day_bytes, (uint64_t)r->hot_above << 32 | r->cold_at, &r->hot);

    d = digest_add(d, (uint64_t)r->single_parity << 32 | r->cold_days, &r->cold);
    for (size_t i = 0; i < f->list.settings.len / sizeof(*settings); i++)
        d = digest_add(d, settings[i].ino, &settings[i].set);
    f->digest = d >> (64 - DIGEST_BITS);
}

static int rules_read(struct heal_forms *f)
{
    struct redundancy_rules rules;
    int r = redundancy_config_read(f->meta, &rules);

    if (r < 0 || (f->is_known && redundancy_rules_same(&rules, &f->rules)))
        return r;
    f->has_new_rules = f->is_known;
    f->rules = rules;
    digest_update(f);
    return 0;
}

static int list_read(struct heal_forms *f)
{
    struct form_list list;
    int r = rules_read(f);

    if (r == 0)
        r = form_list_read(&list, f->meta);
    if (r < 0)
        return r;
    r = f->is_known ? form_list_compare(&f->list, &list, &f->changed) : 0;
    if (r < 0) {
        form_list_close(&list);
        return r;
    }
    form_list_close(&f->list);
    f->list = list;
    f->is_known = true;
    f->is_stale = false;
    digest_update(f);
    f->read_after_ns =
        vs_now_ns(f->clock) + (int64_t)(list.items.len / sizeof(struct form_item)) * ITEM_PAUSE_NS;
    return 0;
}

/* ---- the feeds ---- */

static int written_add(struct heal_forms *f, uint64_t ino)
{
    return vs_buf_append(&f->written, &ino, sizeof(ino), SIZE_MAX);
}

/* Say whether a replica in this process knows that the new content has no chunks. That saves a
 * strict read, and so a round of heartbeats, for every small file. */
static bool is_without_chunks(struct heal_forms *f, const struct feed_change *c)
{
    struct meta_req q = { .op = META_CONTENT, .allow_stale = true, .ino = c->ino };
    bool is_answered = meta_answer(f->meta, &q) && q.status == 0;

    vs_buf_close(&q.bytes);
    return is_answered && q.attr.version >= c->version && q.attr.content != NS_CONTENT_CHUNKS;
}

/* Returns 1 if the list must be read again. */
static int change_follow(struct heal_forms *f, const struct feed_change *c)
{
    int r = 0;

    if (c->what == FEED_NAME)
        return c->ino == 0
                   ? 0
                   : form_list_named(&f->list, f->meta, c->dir, c->ino, &f->changed, &f->written);
    if ((c->what & FEED_GONE) != 0 && c->ino >= NS_INO_FIRST)
        return (c->what & FEED_CONTENT) != 0 ? form_list_versioned(&f->list, c->ino) : 0;
    if ((c->what & FEED_CONTENT) != 0 && !is_without_chunks(f, c))
        r = written_add(f, c->ino);
    if (r < 0 || (c->what & FEED_XATTR) == 0)
        return r;
    r = c->ino == NS_INO_ROOT ? rules_read(f) : 0;
    return r < 0 ? r : form_list_attributed(&f->list, f->meta, c->ino);
}

static int changes_follow(struct heal_forms *f)
{
    struct meta_req q = { .op = META_CHANGES, .after = f->slot };
    int r = meta_call(f->meta, &q);
    struct feed_walk walk = feed_walk_init(q.bytes.data, q.bytes.len);
    struct feed_change c;

    while (r >= 0 && !q.reset && (r = feed_walk_next(&walk, &c)) > 0) {
        r = change_follow(f, &c);
        f->is_stale = f->is_stale || r > 0;
    }
    vs_buf_close(&q.bytes);
    if (r < 0)
        return r;
    if (q.reset)
        f->is_stale = f->has_lost_changes = true;
    r = q.slot > f->slot ? 0 : -EAGAIN;
    f->slot = r == 0 ? q.slot : f->slot;
    return r;
}

static int heat_read(struct heal_forms *f, uint64_t ino)
{
    struct meta_req q = { .op = META_VIEWS, .ino = ino };
    struct views v = { 0 };
    int r = meta_call(f->meta, &q);

    if (r == 0 && q.bytes.len > 0)
        r = ns_record_decode(NS_T_VIEWS, q.bytes.data, q.bytes.len, &v);
    vs_buf_close(&q.bytes);
    return r < 0 ? r : (int)redundancy_heat(&f->rules, &v, real_s(f));
}

static int views_entry_follow(struct heal_forms *f, const struct tail_entry *t)
{
    struct ns_entry e;
    void *ids = NULL;
    int count = 0, r = 0;

    if (t->len > 0 && ns_entry_decode(t->bytes, t->len, &e, &ids) == 0 && e.kind == NS_E_VIEWS)
        count = views_report_count(e.value, e.value_len);
    for (int i = 0; r == 0 && i < count; i++) {
        const uint64_t ino = views_report_item(e.value, (unsigned)i).ino;
        int heat = heat_read(f, ino);

        r = heat == REDUNDANCY_HOT ? written_add(f, ino) : heat == -VS_EDOWN ? heat : 0;
    }
    free(ids);
    return r;
}

/* The change feed does not report views, so they are taken from the journal entries. A file whose
 * report is lost is checked at its next view. */
static int views_follow(struct heal_forms *f)
{
    struct meta_req q = { .op = META_ENTRIES, .after = f->views_slot };
    int r = meta_call(f->meta, &q);
    struct vs_rd rd = vs_rd_init(q.bytes.data, q.bytes.len);
    struct tail_entry t;

    while (r == 0 && (r = tail_entry_next(&rd, &t)) > 0)
        r = views_entry_follow(f, &t);
    vs_buf_close(&q.bytes);
    if (r == 0 && q.slot <= f->views_slot)
        return -EAGAIN;
    if (r == 0)
        f->views_slot = q.slot;
    return r;
}

bool heal_forms_update(struct heal_forms *f)
{
    struct meta_req q = { .op = META_STATS };
    const int64_t now_ns = vs_now_ns(f->clock);
    int r = meta_call(f->meta, &q);

    f->next_ns = now_ns + f->look_ns;
    if (r == 0 && !f->is_known)
        f->slot = f->views_slot = q.stats.applied_slot;
    while (r == 0 && f->slot < q.stats.applied_slot)
        r = changes_follow(f);
    while (r == 0 && f->views_slot < q.stats.applied_slot)
        r = views_follow(f);
    if (r == -EAGAIN) /* The feed is told of an entry a moment after it was applied. */
        r = 0;
    if (r == 0 && (!f->is_known || f->is_stale) && now_ns >= f->read_after_ns)
        r = list_read(f);
    if (r == 0)
        f->updated_ns = now_ns;
    return r == 0 && !f->is_stale;
}

void heal_forms_look(struct heal_forms *f)
{
    const int64_t now_ns = vs_now_ns(f->clock);

    if (now_ns >= f->next_ns || ((!f->is_known || f->is_stale) && now_ns >= f->read_after_ns))
        (void)heal_forms_update(f);
}

/* ---- the scheme of a chunk ---- */

int heal_forms_wish(struct heal_forms *f, const struct ns_attr *file, bool is_new,
                    struct file_wish *ret)
{
    const struct form_item item = form_list_find(&f->list, file->ino);
    /* A version in the trash shares chunks with its file, which may be hot. */
    const bool may_be_version = file->nlink == 0 && file->ino >= NS_INO_FIRST;
    int heat = may_be_version ? REDUNDANCY_BETWEEN : heat_read(f, file->ino);

    if (heat < 0)
        return heat;
    *ret = (struct file_wish){
        .wish = { .heat = (uint8_t)heat, .set = item.set },
        .is_unknown =
            item.is_unknown || (item.is_in_inbox && real_s(f) - file->ctime.s < INBOX_WAIT_S),
        .is_new = is_new && item.set.red.kind == VS_RED_NONE,
        .is_snapshot = file->ino == NS_INO_COPY,
    };
    return 0;
}

/* Return the scheme that uploads use for a file without a setting while all nodes are up. */
static struct vs_form form_of_uploads(const struct heal_forms *f,
                                      const struct redundancy_domains *domains)
{
    const struct redundancy_wish none = { 0 };
    const struct vs_form usual = { .red = redundancy_usual(domains) };
    const struct vs_form cold = redundancy_form(&f->rules, &none, &usual, domains);

    return cold.place == VS_PLACE_BUCKET ? usual : cold; /* It is written to disks first. */
}

static struct vs_form keep(const struct heal_forms *f, const struct vs_form *has,
                           const struct redundancy_domains *domains)
{
    const struct vs_redundancy usual = redundancy_usual(domains);
    const unsigned count = (unsigned)has->red.k + has->red.m;
    struct vs_form kept = *has;

    /* What is safe in a bucket may not be so on the disks that take it when the bucket leaves. */
    if (count > domains->of[kept.place])
        kept.place = VS_PLACE_ANY;
    if (count <= domains->of[VS_PLACE_ANY] && redundancy_is_safe(&kept, &usual))
        return kept;
    return form_of_uploads(f, domains);
}

struct vs_form heal_forms_want(const struct heal_forms *f, const struct file_wish *wish,
                               const struct vs_form *has, const struct redundancy_domains *domains)
{
    const struct redundancy_wish none = { .heat = REDUNDANCY_COLD };
    struct vs_form want;

    if (domains->of[VS_PLACE_ANY] == 0)
        return *has;
    /* Salvage needs the snapshot for every file, also for those that are pinned to the disks. */
    if (wish != NULL && wish->is_snapshot)
        return redundancy_form(&redundancy_rules_default, &none, has, domains);
    if (wish == NULL || wish->is_unknown)
        return keep(f, has, domains);
    want = redundancy_form(&f->rules, &wish->wish, has, domains);
    if (wish->is_new && want.place == VS_PLACE_BUCKET && wish->wish.heat != REDUNDANCY_HOT)
        return keep(f, has, domains);
    return want;
}

/* ---- the daily budget ---- */

static int day_read(struct heal_forms *f)
{
    int r = f->is_day_read ? 0 : redundancy_day_read(f->meta, &f->day);

    if (r == 0 && !f->is_day_read)
        f->stored = f->day;
    f->is_day_read = r == 0;
    return r;
}

uint64_t heal_forms_budget(struct heal_forms *f)
{
    (void)day_read(f);
    return redundancy_day_allows(&f->day, &f->rules, real_s(f)) ? f->rules.day_bytes - f->day.bytes
                                                                : 0;
}

int heal_forms_reserve(struct heal_forms *f, uint64_t *ret_bytes)
{
    int r = day_read(f);
    const uint64_t budget = heal_forms_budget(f);

    if (r == 0 && budget > 0 && (f->stored.day != f->day.day || f->day.bytes >= f->stored.bytes)) {
        struct redundancy_day next = f->day;

        next.bytes += f->rules.day_bytes / DAY_PARTS + 1;
        r = redundancy_day_write(f->meta, f->clock, &next);
        if (r == 0)
            f->stored = next;
    }
    if (r == 0)
        *ret_bytes = budget == 0 || budget < f->stored.bytes - f->day.bytes
                         ? budget
                         : f->stored.bytes - f->day.bytes;
    return r;
}

void heal_forms_close(struct heal_forms *f)
{
    form_list_close(&f->list);
    vs_buf_close(&f->changed);
    vs_buf_close(&f->written);
}
