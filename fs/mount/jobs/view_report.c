/* view_report: counts views and reports them to the metadata. */
#include "fs/mount/jobs/view_report.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/worker.h"
#include "fs/mount/jobs/view_judge.h"
#include "meta/model/manifest.h"
#include "meta/model/views.h"
#include <stdlib.h>
#include <string.h>

struct view_report {
    struct vsfs *fs;
    struct vs_worker turn;
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    /* handles that were not counted yet; of a closed handle a copy on the heap */
    struct vs_list tracks;
    unsigned closed_count;
    /* the handle that is being judged; NULL if it was dropped meanwhile */
    struct view_track *judged;
    /* Only the periodic run uses the fields from here on. */
    uint64_t runs;
    struct vs_buf due;  /* a report without an answer, which must be sent again */
    unsigned due_count; /* number of files in `due`; 0 when there is no report */
};

/* ---- handles that read ---- */

void view_report_read(struct view_report *v, struct view_track *t, uint64_t ino, uint64_t offset,
                      uint32_t bytes)
{
    uint64_t next = atomic_exchange(&t->next, offset + bytes);
    int64_t none = 0;

    if (view_is_sequential(next, offset))
        atomic_fetch_add(&t->bytes, bytes);
    if (atomic_load(&t->opened_ns) != 0 || v == NULL ||
        !atomic_compare_exchange_strong(&t->opened_ns, &none, vs_now_ns(&vs_clock_system)))
        return;
    VS_LOCK_SCOPE(&v->lock);
    t->ino = ino;
    vs_list_add_tail(&v->tracks, &t->link);
}

void view_report_closed(struct view_report *v, struct view_track *t)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    struct view_track *copy = NULL;

    if (v == NULL || atomic_load(&t->opened_ns) == 0)
        return;
    VS_LOCK_SCOPE(&v->lock);
    if (vs_list_empty(&t->link)) /* The handle was counted already. */
        return;
    if (now_ns - t->opened_ns >= VIEW_REPORT_LEAST_MS * VS_NS_PER_MS &&
        v->closed_count < VIEW_REPORT_HANDLES_MAX)
        copy = malloc(sizeof(*copy));
    if (copy != NULL) {
        *copy = *t;
        copy->closed_ns = now_ns;
        vs_list_add(&t->link, &copy->link);
        v->closed_count++;
    }
    vs_list_del(&t->link);
    if (v->judged == t)
        v->judged = copy;
}

/* ---- deciding which files were watched ---- */

/* 1: the file was watched; 0: it was not; -VS_EDOWN: the metadata cannot be reached. */
static int was_watched(struct view_report *v, uint64_t ino, struct view_facts *facts)
{
    struct meta_req r = { .op = META_MEDIA, .ino = ino };
    struct mf_media media = { 0 };
    int err = meta_call(v->fs->meta, &r);

    facts->file_bytes = r.attr.size;
    if (err == 0 && mf_media_decode(r.bytes.data, r.bytes.len, &media) == 0) {
        facts->duration_ms = media.duration_ms;
        mf_media_close(&media);
    }
    vs_buf_close(&r.bytes);
    if (err == -VS_EDOWN)
        return err;
    return (err == 0 || err == -ENODATA) && view_judge(facts);
}

/* Judge the handle that has waited longest. 1: *ret_ino was watched; 0: it was not; -ENOENT: this
 * run has judged all handles; -VS_EDOWN: this handle and the others must wait for the next run. */
static int judge_next(struct view_report *v, uint64_t *ret_ino)
{
    struct view_facts facts = { 0 };
    struct view_track *t;
    int64_t until_ns;
    int r;

    {
        VS_LOCK_SCOPE(&v->lock);
        t = v->judged = vs_list_first(&v->tracks, struct view_track, link);
        if (t == NULL || t->judged_in == v->runs)
            return -ENOENT;
        until_ns = t->closed_ns != 0 ? t->closed_ns : vs_now_ns(&vs_clock_system);
        facts.held_ms = (uint64_t)((until_ns - t->opened_ns) / VS_NS_PER_MS);
        facts.read_bytes = t->bytes;
        *ret_ino = t->ino;
    }
    r = was_watched(v, *ret_ino, &facts);
    VS_LOCK_SCOPE(&v->lock);
    if (r < 0 || v->judged == NULL || (r == 0 && v->judged != t))
        return r; /* If the handle was closed meanwhile, its copy is judged again. */
    t = v->judged;
    vs_list_del(&t->link);
    t->judged_in = v->runs;
    if (t->closed_ns != 0) {
        v->closed_count--;
        free(t);
    } else if (r == 0) {
        vs_list_add_tail(&v->tracks, &t->link);
    }
    return r;
}

/* Count a view of a file. The items are in ascending order. */
static void count_view(struct views_item *items, unsigned *count, uint64_t ino)
{
    unsigned i = 0;

    while (i < *count && items[i].ino < ino)
        i++;
    if (i == *count || items[i].ino != ino) {
        memmove(&items[i + 1], &items[i], (*count - i) * sizeof(*items));
        items[i] = (struct views_item){ .ino = ino };
        vs_rand_system(&items[i].report, sizeof(items[i].report));
        ++*count;
    }
    items[i].count++;
}

/* Make a new report of the files that were watched since the last one. */
static int make_report(struct view_report *v)
{
    VS_AUTO_FREE struct views_item *items = calloc(VIEW_REPORT_HANDLES_MAX, sizeof(*items));
    unsigned count = 0;
    uint64_t ino;
    int r = 0;

    static_assert(VIEW_REPORT_HANDLES_MAX <= VIEWS_REPORT_MAX, "a report has room for all");
    if (items == NULL)
        return -ENOMEM;
    v->runs++;
    for (unsigned i = 0; r >= 0 && i < VIEW_REPORT_HANDLES_MAX; i++) {
        r = judge_next(v, &ino);
        if (r == 1)
            count_view(items, &count, ino);
    }
    v->due.len = 0;
    v->due_count = count > 0 && views_report_encode(items, count, &v->due) == 0 ? count : 0;
    return v->due_count == 0 && r == -VS_EDOWN ? r : 0;
}

int view_report_now(struct view_report *v)
{
    struct ns_entry e = { .kind = NS_E_VIEWS };
    struct ns_answer answer;
    int r = v->due_count == 0 ? make_report(v) : 0;

    if (v->due_count == 0)
        return r;
    e.value = v->due.data;
    e.value_len = v->due.len;
    r = vsfs_change(v->fs, &e, &answer);
    if (r == -VS_EDOWN || r == -EAGAIN || r == -ETIMEDOUT)
        /* The report may have been counted. The next try has the same ids, which prevents a second
         * count. */
        return r;
    r = r == 0 ? (int)v->due_count : r;
    v->due_count = 0;
    return r;
}

/* ---- the periodic run ---- */

static void report_turn(struct vs_worker *p)
{
    (void)view_report_now(vs_container_of(p, struct view_report, turn));
}

int view_report_start(struct view_report **ret, struct vsfs *fs)
{
    struct view_report *v = calloc(1, sizeof(*v));

    if (v == NULL)
        return -ENOMEM;
    v->fs = fs;
    pthread_mutex_init(&v->lock, NULL);
    vs_list_init(&v->tracks);
    *ret = v;
    vs_worker_start(&v->turn, "vs-views", VIEW_REPORT_S * VS_NS_PER_S, VIEW_REPORT_S * VS_NS_PER_S,
                    report_turn);
    return 0;
}

void view_report_stop(struct view_report *v)
{
    struct view_track *t;

    if (v == NULL)
        return;
    vs_worker_stop(&v->turn);
    (void)view_report_now(v);
    vs_list_each (t, &v->tracks, link) {
        if (t->closed_ns != 0)
            free(t);
    }
    vs_buf_close(&v->due);
    pthread_mutex_destroy(&v->lock);
    free(v);
}
