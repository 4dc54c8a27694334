/* control_text: keeps the texts of generated files. */
#include "fs/mount/report/control_text.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/min_timeout.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

/* time for which a text can be used again; the time that it took to make the text is added */
#define FRESH_NS (20 * VS_NS_PER_MS)

/* The kernel looks up a name for one reader at a time. So a text that took SLOW_NS, because
 * something hangs, is also given to those who have waited behind its lookup. */
#define SLOW_NS   (1400 * VS_NS_PER_MS)
#define SHARED_NS (500 * VS_NS_PER_MS)

#define TEXTS_PER_WORKER (UINT64_C(1) << 36)
#define WORKERS_DISTINCT 65536

/* The texts of all mounts of this process. */
static struct {
    pthread_mutex_t lock;
    struct vs_list list; /* the oldest text first */
    unsigned idle;       /* number of texts without a reference */
    /* number of texts that were ever made, from which each takes its inode number */
    uint64_t made;
} texts = { .lock = PTHREAD_MUTEX_INITIALIZER, .list = VS_LIST_INIT(texts.list) };

/* Add a reference. The caller holds the lock. */
static struct control_text *text_ref(struct control_text *t)
{
    texts.idle -= t->refs == 0;
    t->refs++;
    return t;
}

static void text_free(struct control_text *t)
{
    vs_buf_close(&t->bytes);
    free(t);
}

/* Free the oldest texts that are not open, until CONTROL_TEXTS_IDLE_MAX are left. The caller holds
 * the lock. */
static void texts_trim(void)
{
    struct control_text *t;

    vs_list_each (t, &texts.list, link) {
        if (texts.idle <= CONTROL_TEXTS_IDLE_MAX)
            return;
        if (t->refs > 0)
            continue;
        vs_list_del(&t->link);
        texts.idle--;
        text_free(t);
    }
}

void control_text_put(struct control_text *t)
{
    if (t == NULL)
        return;
    VS_LOCK_SCOPE(&texts.lock);
    if (--t->refs > 0)
        return;
    texts.idle++;
    texts_trim();
}

/* Make a text with one reference, which is not in the list yet. */
static int text_make(struct vsfs *fs, const struct report_reader *reader, control_text_fn *make,
                     struct control_text **ret)
{
    struct control_text *t = calloc(1, sizeof(*t));
    int64_t start_ns = vs_now_ns(&vs_clock_system), end_ns;
    int r;

    if (t == NULL)
        return -ENOMEM;
    t->fs = fs;
    t->refs = 1;
    t->made = vsfs_now(fs);
    t->reader = *reader;
    r = make(fs, reader, &t->bytes);
    if (r < 0) {
        text_free(t);
        return r;
    }
    end_ns = vs_now_ns(&vs_clock_system);
    t->fresh_until_ns = end_ns + (end_ns - start_ns) + FRESH_NS;
    if (end_ns - start_ns > vs_timeout_ns(SLOW_NS))
        t->shared_until_ns = end_ns + SHARED_NS;
    *ret = t;
    return 0;
}

/* Return a text of this file that was just made, or NULL. The caller holds the lock. */
static struct control_text *text_fresh(struct vsfs *fs, const struct report_reader *reader,
                                       uint64_t first, uint64_t step)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    struct control_text *t;

    vs_list_each (t, &texts.list, link) {
        const bool is_same_file = t->fs == fs && (t->ino - first) % step == 0;

        if (is_same_file && report_reader_equals(&t->reader, reader) &&
            now_ns < (t->opened ? t->shared_until_ns : t->fresh_until_ns))
            return text_ref(t);
    }
    return NULL;
}

/* Return the text of this number, or NULL. The caller holds the lock. */
static struct control_text *text_find(struct vsfs *fs, uint64_t ino, bool open)
{
    struct control_text *t;

    vs_list_each (t, &texts.list, link) {
        if (t->fs != fs || t->ino != ino)
            continue;
        t->opened = t->opened || open;
        return text_ref(t);
    }
    return NULL;
}

int control_text_get(struct vsfs *fs, const struct report_reader *reader, uint64_t ino,
                     control_text_fn *make, bool open, struct control_text **ret)
{
    struct control_text *t, *there;
    int r;

    pthread_mutex_lock(&texts.lock);
    t = text_find(fs, ino, open);
    pthread_mutex_unlock(&texts.lock);
    if (t == NULL) {
        r = text_make(fs, reader, make, &t);
        if (r < 0)
            return r;
        VS_LOCK_SCOPE(&texts.lock);
        there = text_find(fs, ino, open);
        if (there != NULL) { /* Another thread has made the text first. */
            text_free(t);
            t = there;
        } else {
            t->ino = ino;
            t->opened = open;
            vs_list_add_tail(&texts.list, &t->link);
        }
    }
    *ret = t;
    return 0;
}

/* The kernel may still know the numbers of earlier workers. The caller holds the lock. */
static uint64_t next_text_number(void)
{
    const struct handover_header *header = handover_header();
    const uint64_t worker = header != NULL ? header->worker_number % WORKERS_DISTINCT : 0;

    return worker * TEXTS_PER_WORKER + ++texts.made;
}

int control_text_new(struct vsfs *fs, const struct report_reader *reader, uint64_t first,
                     uint64_t step, control_text_fn *make, struct control_text **ret)
{
    struct control_text *t;
    uint64_t ino;

    pthread_mutex_lock(&texts.lock);
    t = text_fresh(fs, reader, first, step);
    ino = first + step * (t == NULL ? next_text_number() : 0);
    pthread_mutex_unlock(&texts.lock);
    if (t == NULL)
        return control_text_get(fs, reader, ino, make, false, ret);
    *ret = t;
    return 0;
}

/* ---- across a restart of the worker ---- */

static int text_hand_over(const struct control_text *t)
{
    for (size_t offset = 0; offset < t->bytes.len; offset += HANDOVER_NAME_BYTES) {
        struct handover_record *piece;
        const int r = handover_new(&piece, HANDOVER_TEXT, t->ino);

        if (r < 0 || piece == NULL)
            return r;
        piece->target = offset;
        piece->count = t->bytes.len;
        handover_set_name(piece, (uint64_t)t->made.s, (const char *)t->bytes.data + offset,
                          MIN(t->bytes.len - offset, HANDOVER_NAME_BYTES));
    }
    return 0;
}

int control_texts_hand_over(void)
{
    struct control_text *t;
    int r = 0;
    VS_LOCK_SCOPE(&texts.lock);

    vs_list_each (t, &texts.list, link) {
        if (r == 0 && t->refs > 0)
            r = text_hand_over(t);
    }
    return r;
}

/* Return the inherited text of this number, or NULL. The caller holds the lock. */
static struct control_text *text_find_inherited(uint64_t ino)
{
    struct control_text *t;

    vs_list_each (t, &texts.list, link) {
        if (t->ino == ino && t->is_inherited)
            return t;
    }
    return NULL;
}

/* Add the text to which this piece belongs. The caller holds the lock. */
static struct control_text *text_new_inherited(struct vsfs *fs, const struct handover_record *piece)
{
    struct control_text *t = calloc(1, sizeof(*t));

    if (t == NULL || vs_buf_reserve(&t->bytes, piece->count, piece->count) < 0) {
        free(t);
        return NULL;
    }
    t->ino = piece->id;
    t->made.s = (int64_t)piece->parent;
    t->fs = fs;
    t->refs = 1;
    t->opened = t->is_inherited = true;
    t->missing_bytes = t->bytes.len = piece->count;
    vs_list_add_tail(&texts.list, &t->link);
    return t;
}

int control_texts_inherit(struct vsfs *fs, struct handover_record *records[], size_t count)
{
    struct control_text *t;
    VS_LOCK_SCOPE(&texts.lock);

    for (size_t n = 0; n < count; n++) {
        const struct handover_record *piece = records[n];

        if (piece == NULL || piece->kind != HANDOVER_TEXT)
            continue;
        t = text_find_inherited(piece->id);
        if (t == NULL)
            t = text_new_inherited(fs, piece);
        if (t == NULL)
            return -ENOMEM;
        if (piece->target + piece->name_len <= t->bytes.len) {
            memcpy(t->bytes.data + piece->target, piece->name, piece->name_len);
            t->missing_bytes -= piece->name_len;
        }
        handover_free(vs_take(&records[n]));
    }
    vs_list_each (t, &texts.list, link) {
        if (t->missing_bytes == 0)
            continue;
        vs_list_del(&t->link); /* The previous worker has died while it handed this one over. */
        text_free(t);
    }
    return 0;
}

bool control_text_is_inherited(uint64_t ino)
{
    VS_LOCK_SCOPE(&texts.lock);
    return text_find_inherited(ino) != NULL;
}

void control_texts_release_inherited(void)
{
    struct control_text *t;
    VS_LOCK_SCOPE(&texts.lock);

    vs_list_each (t, &texts.list, link) {
        if (t->is_inherited && --t->refs == 0)
            texts.idle++;
        t->is_inherited = false;
    }
    texts_trim();
}
