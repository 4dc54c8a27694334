/* load: loads the records that a command needs, so that it costs in proportion to its PATH and TIME
 * and not to the log.
 *
 * Happy path: the index selects the inodes whose records may matter, rather too many than too few,
 * and all records of those are read. If the index does not cover the log, all of it is loaded. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/file_kind.h"
#include "common/base/list.h"
#include "fs/mount/trash/past/scope.h"
#include "fs/mount/trash/plan.h"
#include "meta/model/record.h"
#include <limits.h>
#include <string.h>

#define TEXTS_BYTES (1u << 20)

struct selection {
    struct plan *p;
    uint64_t folder;    /* hash of PATH */
    struct scope scope; /* of an undo, by the hashes of names */
    uint8_t *bits;      /* one for each seq from `first` on; NULL: all are selected */
    uint64_t first;
    struct trash_events of_inode;
    uint32_t last_part;   /* hash of the name in PATH */
    uint64_t sibling_dir; /* the last one that select_siblings() has done */
    uint8_t *texts;       /* free memory for the next records */
    size_t texts_left;
};

/* ---- selecting ---- */

static bool is_selected(const struct selection *s, uint64_t seq)
{
    return s->bits == NULL ||
           (seq >= s->first &&
            (s->bits[(seq - s->first) / CHAR_BIT] >> (seq - s->first) % CHAR_BIT & 1) != 0);
}

static int select_inode(struct selection *s, uint64_t ino)
{
    const struct trash_events *all = &s->of_inode;
    int r = trash_index_find(s->p->index, TRASH_BY_INODE, ino, 0, 0, &s->of_inode);

    for (size_t n = 0; n < all->count && all->v[n].seq < s->p->state.next_seq; n++) {
        const uint64_t bit = all->v[n].seq - s->first;

        /* A listing needs a new name only if it brings back a removed one. */
        if (n > 0 || all->v[n].kind != TRASH_ADDED || s->p->q->verb != TRASH_LIST)
            s->bits[bit / CHAR_BIT] |= (uint8_t)(1u << bit % CHAR_BIT);
    }
    return r;
}

static const char *last_part_of(const struct plan *p)
{
    const char *slash = memrchr(p->q->path, '/', p->path_len);

    return slash != NULL ? slash + 1 : p->q->path;
}

static uint32_t hash_of(struct scope *scope, const char *text, size_t len)
{
    return trash_index_name(vs_container_of(scope, struct selection, scope)->p->index, text, len);
}

/* With equal hashes this scope is larger than that of the planner, and never smaller. */
static int scope_find(struct selection *s)
{
    struct plan *p = s->p;
    struct trash_events page = { 0 }, events = { 0 };
    struct past_name *names;
    uint64_t at = p->cut;
    int r = 0;

    while (r == 0 && (r = trash_index_next(p->index, &at, &page)) == 0 && page.count > 0)
        for (size_t n = 0; r == 0 && n < page.count; n++)
            if ((page.v[n].is_dir || page.v[n].name == s->last_part) &&
                (r = vs_array_room(events.v, events.count, events.cap)) == 0)
                events.v[events.count++] = page.v[n];
    names = plan_alloc(p, (events.count + 1) * sizeof(*names));
    if (r == 0 && names != NULL) {
        s->scope = (struct scope){ .live = &p->live, .names = names, .number_of = hash_of };
        s->scope.name_count = past_names(events.v, events.count, names);
        scope_open(&s->scope, p->q->path, p->path_len);
    }
    free(page.v);
    free(events.v);
    return r < 0 ? r : p->list.error;
}

static bool matters(struct selection *s, const struct trash_event *e)
{
    const uint32_t verb = s->p->q->verb;

    if (e->is_dir && e->links < 0) /* The way to a file may lead through any directory. */
        return true;
    /* An attribute has no path, and content may have been written through another hard link. */
    if (verb == TRASH_UNDO && !s->p->undoes_damage)
        return e->seq >= s->p->cut && (e->links == 0 || scope_has_name(&s->scope, e->dir, e->name));
    return (e->kind == TRASH_REMOVED || e->kind == TRASH_REWRITTEN ||
            (e->kind == TRASH_RENAMED && verb == TRASH_RESTORE)) &&
           trash_path_may_be_within(e->path, s->folder);
}

/* Whether the event takes the name in PATH from a file that may be a video, and have sidecars. */
static bool may_lose_video(const struct selection *s, const struct trash_event *e)
{
    const struct plan *p = s->p;
    enum file_kind kind;

    if (p->q->verb != TRASH_RESTORE || e->is_dir || e->links >= 0 || e->name != s->last_part)
        return false;
    kind = file_kind_of(last_part_of(p), strlen(last_part_of(p)));
    /* Its entry may have another name than its owner knew. */
    if (kind != FILE_KIND_VIDEO && (kind != FILE_KIND_OTHER || p->q->id_count == 0))
        return false;
    return trash_path_may_be_within(e->path, s->folder);
}

/* Select the files that were deleted beside a video. */
static int select_siblings(struct selection *s, const struct trash_event *video)
{
    struct trash_events events = { 0 };
    int r;

    if (video->dir == s->sibling_dir)
        return 0;
    s->sibling_dir = video->dir;
    r = trash_index_find(s->p->index, TRASH_BY_DIR, video->dir, 0, 0, &events);
    for (size_t n = 0; r == 0 && n < events.count; n++) {
        const struct trash_event *e = &events.v[n];

        if (e->kind == TRASH_REMOVED && e->seq < s->p->state.next_seq && !is_selected(s, e->seq))
            r = select_inode(s, e->ino);
    }
    free(events.v);
    return r;
}

static int select_event(struct selection *s, const struct trash_event *e)
{
    int r = 0;

    if (e->seq >= s->p->state.next_seq)
        return 0;
    if (!is_selected(s, e->seq) && matters(s, e))
        r = select_inode(s, e->ino);
    return r == 0 && may_lose_video(s, e) ? select_siblings(s, e) : r;
}

static int select_records(struct selection *s)
{
    struct plan *p = s->p;
    struct trash_events page = { 0 };
    struct trash_place place;
    struct ns_attr file;
    uint64_t at = 0;
    int r = trash_index_next(p->index, &at, &page);

    s->first =
        page.count > 0 && page.v[0].seq < p->state.next_seq ? page.v[0].seq : p->state.next_seq;
    s->bits = plan_alloc(p, (p->state.next_seq - s->first) / CHAR_BIT + 1);
    s->folder = trash_index_path(p->index, p->q->path, p->path_len);
    s->last_part = trash_index_name(p->index, last_part_of(p), strlen(last_part_of(p)));
    r = s->bits == NULL ? -ENOMEM : r;
    if (r == 0 && p->q->verb == TRASH_UNDO && !p->undoes_damage)
        r = scope_find(s);
    if (r == 0 && p->q->verb == TRASH_RESTORE &&
        plan_resolve(p, p->q->path, p->path_len, &place, &file) == 0)
        r = select_inode(s, file.ino);
    while (r == 0 && page.count > 0) {
        for (const struct trash_event *e = page.v; r == 0 && e < page.v + page.count; e++)
            r = select_event(s, e);
        if (r == 0)
            r = trash_index_next(p->index, &at, &page);
    }
    free(page.v);
    free(s->of_inode.v);
    scope_close(&s->scope);
    return r < 0 ? r : s->scope.error;
}

/* ---- the cut of an undo ---- */

static int stop_at_time(struct trash_scan *scan, const struct trash_record *t)
{
    struct plan *p = scan->arg;

    if (ns_time_before(t->time, (struct ns_time){ p->q->since_s, p->q->since_ns }))
        return 0;
    p->cut = t->seq;
    return 1;
}

/* As for a snapshot, it is the first record from that time on. The index has only seconds. */
static int cut_find(struct plan *p)
{
    struct trash_scan scan = { .from = trash_index_cut(p->index, p->q->since_s),
                               .to = p->state.next_seq,
                               .arg = p };

    p->cut = p->state.next_seq;
    return trash_log_scan(p->fs->meta, &scan, stop_at_time);
}

/* ---- loading ---- */

static uint64_t next_selected(const struct trash_scan *scan, uint64_t seq)
{
    while (seq < scan->to && !is_selected(scan->arg, seq))
        seq++;
    return seq;
}

static int record_take(struct trash_scan *scan, const struct trash_record *t)
{
    struct selection *s = scan->arg;
    struct plan *p = s->p;

    if (p->q->verb == TRASH_RELEASE && trash_hold_of(&p->state, t) == TRASH_HOLD_NONE)
        return 0;
    if (s->texts_left < scan->len) {
        s->texts_left = scan->len > TEXTS_BYTES ? scan->len : TEXTS_BYTES;
        s->texts = plan_alloc(p, s->texts_left);
    }
    if (s->texts == NULL || vs_array_room(p->records, p->record_count, p->record_cap) < 0)
        return -ENOMEM;
    memcpy(s->texts, scan->bytes, scan->len);
    s->texts += scan->len;
    s->texts_left -= scan->len;
    return ns_record_decode(NS_T_TRASH_LOG, s->texts - scan->len, scan->len,
                            &p->records[p->record_count++]);
}

int plan_load(struct plan *p)
{
    struct selection s = { .p = p };
    struct trash_window window = { .has_all = false };
    struct trash_scan scan = { .arg = &s, .next_wanted = next_selected };
    int r = p->q->verb == TRASH_RELEASE ? trash_state_read(p->fs->meta, &window.state)
                                        : trash_index_update(p->index, &window);

    p->state = window.state;
    p->oldest_snapshot_seq = window.complete_from;
    if (r == 0 && p->q->verb == TRASH_UNDO)
        r = cut_find(p);
    /* The index selects by recorded paths, and a granted folder may have had any. */
    if (r == 0 && window.has_all && p->grant == NULL)
        r = select_records(&s);
    if (r < 0)
        return r;
    scan.from = s.first;
    scan.to = p->state.next_seq;
    return trash_log_scan(p->fs->meta, &scan, record_take);
}
