/* sidecar: gives subtitles and other sidecar files the number of the video that they arrived with.
 *
 * Files arrive together, as a batch, if their directory is never idle for more than
 * INBOX_BATCH_GAP_S between them. A sidecar file is published at once if its video was published in
 * this batch, or if the library has no video of that name, so that no number will be needed.
 * Otherwise it waits for its video while the directory is busy, and then takes the number of the
 * last video of that name. "._NAME" of macOS likewise waits for NAME, of any kind, and takes its
 * number. Failure: if a video is not noted, its sidecar files are numbered like any other file. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define VIDEOS_MAX    65536
#define NUMBER_KEEP_S 3600

/* The last video whose name had this stem in a directory; or, with the key "._NAME", the last file
 * NAME. */
struct inbox_video {
    UT_hash_handle hh;
    unsigned number; /* 0: it was only found in the library */
    int64_t published_ns;
    bool is_followed; /* Another video of this name has begun to arrive. */
    uint8_t key[];    /* that of a struct inbox_key */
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
static struct inbox_video *video_get(struct inbox *b, struct inbox_name at, size_t stem,
                                     bool create)
{
    const struct inbox_key key = inbox_key(at.dir, at.text, stem);
    const unsigned key_len = INBOX_KEY_BYTES(key);
    struct inbox_video *v;

    HASH_FIND(hh, b->videos, &key.dir, key_len, v);
    if (v != NULL || !create || stem == 0)
        return v;
    if (HASH_COUNT(b->videos) == VIDEOS_MAX)
        inbox_videos_clear(b);
    v = calloc(1, sizeof(*v) + key_len);
    if (v == NULL)
        return NULL;
    memcpy(v->key, (const char *)&key + offsetof(struct inbox_key, dir), key_len);
    if (vs_table_add(b->videos, key[0], key_len, v))
        return v;
    free(v);
    return NULL;
}

/* The caller holds b->lock. */
static void apple_double_note(struct inbox *b, struct inbox_name at, unsigned number)
{
    struct inbox_name key = { .dir = at.dir, .len = at.len + 2, .text = "._" };
    struct inbox_video *v;

    if (key.len > sizeof(key.text))
        return;
    memcpy(key.text + 2, at.text, at.len);
    v = video_get(b, key, key.len, number > 1);
    if (v != NULL) {
        v->number = number;
        v->published_ns = vs_now_ns(b->fs->clock);
    }
}

void inbox_video_note(struct inbox *b, struct inbox_name at, unsigned number)
{
    struct inbox_video *v;

    VS_LOCK_SCOPE(&b->lock);
    if (number > 0)
        apple_double_note(b, at, number);
    v = video_get(b, at, file_video_stem(at.text, at.len), number > 0);
    if (v == NULL)
        return;
    v->is_followed = number == 0;
    if (number > 0) {
        v->number = number;
        v->published_ns = vs_now_ns(b->fs->clock);
    }
}

/* Return the video with the longest stem that fits this sidecar file. The caller holds b->lock. */
static const struct inbox_video *video_of(struct inbox *b, struct inbox_name at, size_t *ret_stem)
{
    const struct inbox_video *v = NULL;

    for (*ret_stem = at.len; v == NULL && --*ret_stem > 0;)
        v = file_is_sidecar(at.text, at.len, *ret_stem) ? video_get(b, at, *ret_stem, false) : v;
    return v;
}

struct inbox_name inbox_sidecar_name(struct inbox *b, struct inbox_name at)
{
    char numbered[NS_NAME_BYTES_MAX + 1];
    bool is_apple_double = file_is_apple_double(at.text, at.len);
    const struct inbox_video *v;
    size_t stem = at.len, n;

    VS_LOCK_SCOPE(&b->lock);
    v = is_apple_double ? video_get(b, at, at.len, false) : video_of(b, at, &stem);
    if (v == NULL || v->number <= 1 ||
        vs_now_ns(b->fs->clock) - v->published_ns >= NUMBER_KEEP_S * VS_NS_PER_S)
        return at;
    if (is_apple_double)
        stem = 2 + file_stem_bytes(at.text + 2, at.len - 2);
    n = (size_t)snprintf(numbered, sizeof(numbered), "%.*s (%u)%.*s", (int)stem, at.text, v->number,
                         (int)(at.len - stem), at.text + stem);
    return n < sizeof(numbered) ? inbox_name(at.dir, numbered, n) : at;
}

static int note_library_video(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct inbox_name at = inbox_name(*(const uint64_t *)arg, e->name, e->name_len);

    (void)dir;
    VS_LOCK_SCOPE(&fs->inbox->lock);
    video_get(fs->inbox, at, file_video_stem(at.text, at.len), true);
    return 0;
}

/* 1: the sidecar file must wait; 0: its video is in this batch; -ENOENT: no video is known;
 * -EAGAIN: none is known, and this batch has not listed the library directory. */
static int video_check(struct inbox *b, struct inbox_name at, bool listed)
{
    const struct inbox_video *v;
    struct inbox_dir *d;
    size_t stem;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, at.dir);
    if (d == NULL)
        return -ENOENT;
    d->videos_listed = d->videos_listed || listed;
    v = video_of(b, at, &stem);
    if (v == NULL)
        return d->videos_listed ? -ENOENT : -EAGAIN;
    return v->number == 0 || v->is_followed || v->published_ns < d->batch_ns;
}

/* Say whether the file that "._NAME" describes may still get a number. */
static bool apple_double_waits(struct vsfs *fs, struct inbox_name at)
{
    struct inbox_name owner = inbox_name(at.dir, at.text + 2, at.len - 2), place;
    struct ns_attr attr;

    return inbox_stat(fs, inbox_target(fs->inbox, owner), &attr) == 0 && !S_ISDIR(attr.mode) &&
           inbox_alias_place(fs, owner, &place) < 0;
}

bool inbox_sidecar_waits(struct vsfs *fs, struct inbox_name at)
{
    struct inbox *b = fs->inbox;
    uint64_t mirror = inbox_dir_mirror(b, at.dir);
    const char *dot = memrchr(at.text, '.', at.len);
    struct ns_attr attr;
    int r;

    if (file_is_apple_double(at.text, at.len))
        return apple_double_waits(fs, at);
    if (mirror == 0 || dot == NULL || !file_is_sidecar(at.text, at.len, (size_t)(dot - at.text)))
        return false;
    r = video_check(b, at, false);
    if (r == -EAGAIN && vsfs_each_name(fs, mirror, false, note_library_video, &at.dir) == 0)
        r = video_check(b, at, true);
    /* If that video has this sidecar file already, this one is the first of the next card. */
    return r != 0 ? r == 1 : inbox_stat(fs, inbox_target(b, inbox_sidecar_name(b, at)), &attr) == 0;
}
