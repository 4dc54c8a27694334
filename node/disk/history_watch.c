/* history_watch: only the commit thread writes the file, and the stop after it. */
#include "node/disk/history_watch.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/impl.h"
#include <string.h>

#define SAVE_PAUSE_NS   (60 * VS_NS_PER_S) /* A scrub may find damage for hours. */
/* A shingled disk is slow under sustained writes, and for a while afterwards. */
#define SUSTAINED_BYTES (UINT64_C(256) << 20) /* in a minute */
#define MINUTE_NS       (60 * VS_NS_PER_S)
#define AFTER_WRITE_NS  (600 * VS_NS_PER_S)

static uint64_t now_s(const struct sb_store *s)
{
    return (uint64_t)(vs_real_ns(s->config.clock) / VS_NS_PER_S);
}

/* The caller holds s->lock. */
static void judge(struct sb_store *s)
{
    struct sb_history *h = &s->history;

    history_judge(&h->past, h->disks, h->disk_count, now_s(s), &h->condition);
}

static void history_load(struct sb_store *s)
{
    char block[SB_BLOCK_BYTES];
    struct vs_file *f;

    if (vs_io_open(s->io, SB_HISTORY_NAME, VS_IO_READ, &f) < 0)
        return;
    if (vs_file_pread_full(f, block, sizeof(block), 0) == 0)
        history_parse(block, sizeof(block), &s->history.past);
    vs_file_close(f);
}

/* Take the history's text if it has to be written now; otherwise return NULL. */
static char *changes_take(struct sb_store *s, bool is_last)
{
    struct sb_history *h = &s->history;
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    VS_LOCK_SCOPE(&s->lock);

    /* A directory that was never used must remain as sb_store_format() has made it. */
    if (!h->past.is_changed || (!is_last && now_ns < h->save_at_ns) || s->is_immutable ||
        s->state == STORE_DOWN || s->next_sb == 1)
        return NULL;
    h->past.is_changed = false;
    h->save_at_ns = now_ns + SAVE_PAUSE_NS;
    return history_print(&h->past);
}

static void history_save(struct sb_store *s, bool is_last)
{
    VS_AUTO_FREE char *text = changes_take(s, is_last);
    uint8_t block[SB_BLOCK_BYTES];

    if (text == NULL || strlen(text) >= sizeof(block))
        return;
    memset(block, '\n', sizeof(block));
    memcpy(block, text, strnlen(text, sizeof(block)));
    if (sb_replace_file(s->io, SB_HISTORY_NAME, SB_HISTORY_NAME ".tmp", block, 1) == 0)
        return;
    VS_LOCK_SCOPE(&s->lock);
    s->history.past.is_changed = true;
}

/* The store's lock is not held while files are read; only this thread changes `disks`. */
static void smart_refresh(struct sb_store *s)
{
    struct sb_history *h = &s->history;

    for (unsigned i = 0; i < h->disk_count; i++) {
        struct smart_disk disk = h->disks[i];

        smart_disk_refresh(&disk, vs_real_ns(&vs_clock_system));
        VS_LOCK_SCOPE(&s->lock);
        h->disks[i] = disk;
    }
}

static void evidence_take(struct sb_store *s)
{
    struct sb_history *h = &s->history;
    const struct vs_io_reads *reads = &s->space.reads;
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    VS_LOCK_SCOPE(&s->lock);

    if (h->minute_ns == 0 || now_ns - h->minute_ns >= MINUTE_NS) {
        h->minute_ns = now_ns;
        h->minute_bytes = s->live_bytes;
    }
    if (s->live_bytes >= h->minute_bytes + SUSTAINED_BYTES)
        h->written_ns = now_ns;
    if (h->written_ns == 0 || now_ns - h->written_ns > AFTER_WRITE_NS)
        history_note_reads(&h->past, now_s(s), reads->all - h->noted.all,
                           reads->slow - h->noted.slow);
    history_note_damage(&h->past, now_s(s), s->scrubber.pos.pass, 0,
                        reads->failed - h->noted.failed);
    history_note_smart(&h->past, h->disks, h->disk_count);
    h->noted = *reads;
    judge(s);
}

void sb_history_open(struct sb_store *s)
{
    struct sb_history *h = &s->history;
    char names[sizeof(s->space.disk_names)], *rest = NULL;

    memcpy(names, s->space.disk_names, sizeof(names));
    for (const char *name = strtok_r(names, " ", &rest);
         name != NULL && h->disk_count < DISK_SET_MAX; name = strtok_r(NULL, " ", &rest))
        smart_disk_init(&h->disks[h->disk_count++], "", name);
    history_load(s);
    smart_refresh(s);
    evidence_take(s);
}

void sb_history_check(struct sb_store *s)
{
    if (sb_store_is_down(s)) /* Reads from a disk that was unplugged say nothing about it. */
        return;
    smart_refresh(s);
    evidence_take(s);
    if (s->threads)
        history_save(s, false);
}

void sb_history_close(struct sb_store *s)
{
    if (s->config.serial == NULL)
        history_save(s, true);
}

void sb_history_note_damage(struct sb_store *s)
{
    history_note_damage(&s->history.past, now_s(s), s->scrubber.pos.pass, 1, 0);
}

int sb_history_acknowledge(struct chunk_store *base)
{
    struct sb_store *s = sb_store_of(base);
    struct sb_history *h = &s->history;
    VS_LOCK_SCOPE(&s->lock);

    if (s->state == STORE_DOWN)
        return -VS_EDOWN;
    history_acknowledge(&h->past, h->disks, h->disk_count);
    h->save_at_ns = 0;
    judge(s);
    return 0;
}
