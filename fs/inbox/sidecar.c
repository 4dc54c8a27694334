/* sidecar: gives subtitles and other sidecar files the number of the video that they arrived with.
 *
 * Files arrive together, as a batch, if their directory is never idle for more than
 * INBOX_BATCH_GAP_S between them. A sidecar file is published at once if its video was published in
 * this batch, or if the library has no video of that name, so that no number will be needed.
 * Otherwise it waits for its video while the directory is busy, and then takes the number of the
 * last video of that name. Failure: if a video is not noted, its sidecar files are numbered like
 * any other file. */
#include "common/base/cleanup.h"
#include "fs/inbox/parts.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VIDEOS_MAX    65536
#define NUMBER_KEEP_S 3600

/* The last video whose name had this stem in a directory. */
struct inbox_video {
    UT_hash_handle hh;
    unsigned number; /* 0: it was only found in the library */
    int64_t published_ns;
    bool is_followed; /* Another video of this name has begun to arrive. */
    uint8_t key[];    /* the used part of a struct inbox_key */
};

/* The caller holds b->lock, or is the only thread. */
void inbox_videos_clear(struct inbox *b)
{
    struct inbox_video *v, *next;

    HASH_ITER (hh, b->videos, v, next) {
        HASH_DEL(b->videos, v);
        free(v);
    }
}

/* The caller holds b->lock. */
static struct inbox_video *video_get(struct inbox *b, uint64_t dir, const char *name, size_t stem,
                                     bool create)
{
    struct inbox_key key;
    unsigned key_len = inbox_key_init(&key, dir, name, stem);
    struct inbox_video *v;

    HASH_FIND(hh, b->videos, &key, key_len, v);
    if (v != NULL || !create || stem == 0)
        return v;
    if (HASH_COUNT(b->videos) == VIDEOS_MAX)
        inbox_videos_clear(b);
    v = calloc(1, sizeof(*v) + key_len);
    if (v == NULL)
        return NULL;
    memcpy(v->key, &key, key_len);
    if (vs_table_add(b->videos, key[0], key_len, v))
        return v;
    free(v);
    return NULL;
}

void inbox_video_note(struct inbox *b, uint64_t dir, const char *name, size_t len, unsigned number)
{
    struct inbox_video *v;

    VS_LOCK_SCOPE(&b->lock);
    v = video_get(b, dir, name, inbox_video_stem(name, len), number > 0);
    if (v == NULL)
        return;
    v->is_followed = number == 0;
    if (number > 0) {
        v->number = number;
        v->published_ns = vs_now_ns(b->fs->clock);
    }
}

/* Return the video with the longest stem that fits this sidecar file. The caller holds b->lock. */
static const struct inbox_video *video_of(struct inbox *b, uint64_t dir, const char *name,
                                          size_t len, size_t *ret_stem)
{
    const struct inbox_video *v = NULL;

    for (*ret_stem = len; v == NULL && --*ret_stem > 0;)
        v = inbox_is_sidecar(name, len, *ret_stem) ? video_get(b, dir, name, *ret_stem, false) : v;
    return v;
}

size_t inbox_sidecar_name(struct inbox *b, uint64_t dir, const char *name, size_t len,
                          char ret[NS_NAME_BYTES_MAX])
{
    char numbered[NS_NAME_BYTES_MAX + 1];
    const struct inbox_video *v;
    size_t stem, n = SIZE_MAX;

    VS_LOCK_SCOPE(&b->lock);
    v = video_of(b, dir, name, len, &stem);
    if (v != NULL && v->number > 1 &&
        vs_now_ns(b->fs->clock) - v->published_ns < NUMBER_KEEP_S * VS_NS_PER_S)
        n = (size_t)snprintf(numbered, sizeof(numbered), "%.*s (%u)%.*s", (int)stem, name,
                             v->number, (int)(len - stem), name + stem);
    memcpy(ret, n < sizeof(numbered) ? numbered : name, n < sizeof(numbered) ? n : len);
    return n < sizeof(numbered) ? n : len;
}

static int note_library_video(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    const uint64_t *inbox_dir = arg;

    (void)dir;
    VS_LOCK_SCOPE(&fs->inbox->lock);
    video_get(fs->inbox, *inbox_dir, e->name, inbox_video_stem(e->name, e->name_len), true);
    return 0;
}

/* 1: the sidecar file must wait; 0: its video is in this batch; -ENOENT: no video is known;
 * -EAGAIN: none is known, and this batch has not listed the library directory. */
static int video_check(struct inbox *b, uint64_t dir, const char *name, size_t len, bool listed)
{
    const struct inbox_video *v;
    struct inbox_dir *d;
    size_t stem;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    if (d == NULL)
        return -ENOENT;
    d->videos_listed = d->videos_listed || listed;
    v = video_of(b, dir, name, len, &stem);
    if (v == NULL)
        return d->videos_listed ? -ENOENT : -EAGAIN;
    return v->number == 0 || v->is_followed || v->published_ns < d->batch_ns;
}

bool inbox_sidecar_waits(struct vsfs *fs, uint64_t dir, const char *name, size_t len)
{
    char numbered[NS_NAME_BYTES_MAX];
    struct meta_req req = { .op = META_LOOKUP, .name = numbered };
    const char *dot = memrchr(name, '.', len);
    int r;

    req.ino = inbox_dir_mirror(fs->inbox, dir);
    if (req.ino == 0 || dot == NULL || !inbox_is_sidecar(name, len, (size_t)(dot - name)))
        return false;
    r = video_check(fs->inbox, dir, name, len, false);
    if (r == -EAGAIN && vsfs_each_name(fs, req.ino, false, note_library_video, &dir) == 0)
        r = video_check(fs->inbox, dir, name, len, true);
    if (r != 0)
        return r == 1;
    /* If that video has this sidecar file already, this one is the first of the next card. */
    req.name_len = inbox_sidecar_name(fs->inbox, dir, name, len, numbered);
    return meta_call(fs->meta, &req) == 0;
}
