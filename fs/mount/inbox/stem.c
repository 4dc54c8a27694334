/* stem: gives one number to the files of a batch whose names differ only in the extension, such as
 * IMG_1.CR3 and IMG_1.JPG. fs/mount/inbox/sidecar.c defines batches, and its rules come first.
 *
 * This concerns only stems that the library has with another extension. The first file that needs a
 * number takes one that no file of the stem has, and the others follow it. A file that needs none
 * waits for such a file. Failure: if a stem is not noted, each file is numbered by itself. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include "meta/model/name.h"
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#define STEMS_MAX     131072
#define LISTED_MAX    32768 /* names of a library directory that one batch reads */
#define NUMBER_KEEP_S 3600

/* What the current batch of a directory knows about a stem. */
struct stem_batch {
    int64_t batch_ns;
    unsigned name_count; /* different names in the library: 0, 1, or 2 for more */
    unsigned name_hash;  /* of the first one */
    unsigned number;     /* that this batch has given; 0: none yet */
    bool is_of_video;    /* A video has `number`, so only the next video changes it. */
    bool needs_number;   /* The name of one of its files is taken. */
};

struct inbox_stem {
    UT_hash_handle hh;
    struct stem_batch batch;
    unsigned last_number; /* of any batch */
    int64_t published_ns;
    uint8_t key[]; /* that of a struct inbox_key */
};

/* ---- the table ---- */

/* The caller holds b->lock, or is the only thread. */
void inbox_stems_clear(struct inbox *b)
{
    struct inbox_stem *s, *next;

    HASH_ITER (hh, b->stems, s, next) {
        HASH_DEL(b->stems, s);
        free(s);
    }
}

/* Find or add the stem of a name; NULL on failure. The caller holds b->lock. */
static struct inbox_stem *stem_get(struct inbox *b, struct inbox_name at)
{
    const struct inbox_key key = inbox_key(at.dir, at.text, file_stem_bytes(at.text, at.len));
    const unsigned key_len = INBOX_KEY_BYTES(key);
    const struct inbox_dir *d = inbox_dir_find(b, at.dir);
    struct inbox_stem *s;

    if (d == NULL)
        return NULL;
    HASH_FIND(hh, b->stems, &key.dir, key_len, s);
    if (s == NULL) {
        if (HASH_COUNT(b->stems) == STEMS_MAX)
            inbox_stems_clear(b);
        s = calloc(1, sizeof(*s) + key_len);
        if (s == NULL)
            return NULL;
        memcpy(s->key, (const char *)&key + offsetof(struct inbox_key, dir), key_len);
        if (!vs_table_add(b->stems, key[0], key_len, s)) {
            free(s);
            return NULL;
        }
    }
    if (s->batch.batch_ns != d->batch_ns)
        s->batch = (struct stem_batch){ .batch_ns = d->batch_ns };
    return s;
}

static unsigned name_hash(struct inbox_name at)
{
    const struct inbox_key key = inbox_key(at.dir, at.text, at.len);
    unsigned hash;

    HASH_VALUE(key.text, key.len, hash);
    return hash;
}

static bool stem_has_other_name(const struct inbox_stem *s, struct inbox_name at)
{
    if (s == NULL || s->batch.name_count == 0)
        return false;
    return s->batch.name_count > 1 || s->batch.name_hash != name_hash(at);
}

/* The caller holds b->lock. */
static struct inbox_stem *stem_note_name(struct inbox *b, struct inbox_name at)
{
    struct inbox_stem *s = stem_get(b, at);

    if (stem_has_other_name(s, at)) {
        s->batch.name_count = 2;
    } else if (s != NULL) {
        s->batch.name_count = 1;
        s->batch.name_hash = name_hash(at);
    }
    return s;
}

void inbox_stem_published(struct inbox *b, struct inbox_name at, unsigned number)
{
    const bool is_video = file_kind_of(at.text, at.len) == FILE_KIND_VIDEO;
    struct inbox_stem *s;

    if (number > NS_NAME_NUMBER_MAX)
        return;
    VS_LOCK_SCOPE(&b->lock);
    stem_note_name(b, inbox_name_numbered(at, number));
    s = stem_note_name(b, at);
    if (s == NULL || (s->batch.is_of_video && !is_video))
        return;
    s->batch.number = s->last_number = number;
    s->batch.is_of_video = is_video;
    s->batch.needs_number = false;
    s->published_ns = vs_now_ns(b->fs->clock);
}

struct stem_listing {
    uint64_t dir; /* in the inbox */
    unsigned count;
};

static int note_library_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct stem_listing *l = arg;

    (void)dir;
    VS_LOCK_SCOPE(&fs->inbox->lock);
    if (!S_ISDIR(e->attr.mode))
        stem_note_name(fs->inbox, inbox_name(l->dir, e->name, e->name_len));
    return ++l->count == LISTED_MAX;
}

/* Say whether this batch has read the library directory, which `has_read` notes. */
static bool dir_is_listed(struct inbox *b, uint64_t dir, bool has_read)
{
    struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    if (d == NULL || d->mirror == 0)
        return true;
    d->stems_listed |= has_read;
    return d->stems_listed;
}

/* ---- choosing a number ---- */

struct stem_file {
    struct vsfs *fs;
    struct inbox_name at;
    struct ns_attr attr;
    struct stem_batch batch;
    unsigned recent_number; /* that the stem has got within NUMBER_KEEP_S; or 0 */
};

/* Set f->batch and f->recent_number. False: no other name has the stem. */
static bool stem_is_shared(struct stem_file *f)
{
    struct inbox *b = f->fs->inbox;
    struct stem_listing l = { .dir = f->at.dir };
    const struct inbox_stem *s;

    if (!dir_is_listed(b, l.dir, false) &&
        vsfs_each_name(f->fs, inbox_dir_mirror(b, l.dir), false, note_library_name, &l) >= 0)
        dir_is_listed(b, l.dir, true);
    VS_LOCK_SCOPE(&b->lock);
    s = stem_get(b, f->at);
    if (s == NULL || !stem_has_other_name(s, f->at))
        return false;
    f->batch = s->batch;
    if (vs_now_ns(f->fs->clock) - s->published_ns < NUMBER_KEEP_S * VS_NS_PER_S)
        f->recent_number = s->last_number;
    return true;
}

static void stem_note_conflict(const struct stem_file *f)
{
    struct inbox_stem *s;

    VS_LOCK_SCOPE(&f->fs->inbox->lock);
    s = stem_get(f->fs->inbox, f->at);
    if (s != NULL)
        s->batch.needs_number = true;
}

/* Say whether files that did not arrive with this one have the number. */
static bool number_is_foreign(const struct stem_file *f, unsigned number)
{
    const struct inbox_name name = inbox_name_numbered(f->at, number);
    struct inbox *b = f->fs->inbox;
    const struct inbox_stem *s;

    VS_LOCK_SCOPE(&b->lock);
    s = stem_get(b, f->at);
    if (s != NULL && s->batch.number == number)
        return false;
    return stem_has_other_name(stem_get(b, name), name);
}

enum place { PLACE_IS_FREE, PLACE_HAS_SAME, PLACE_HAS_OTHER };

/* Say what the library has under the name of the file with this number. */
static enum place place_of(const struct stem_file *f, unsigned number)
{
    struct inbox_name place = inbox_target(f->fs->inbox, inbox_name_numbered(f->at, number));
    struct ns_attr there;

    if (inbox_stat_folded(f->fs, &place, &there) < 0)
        return PLACE_IS_FREE;
    return f->attr.size == 0 || inbox_is_duplicate(f->fs, &f->attr, &there) ? PLACE_HAS_SAME
                                                                            : PLACE_HAS_OTHER;
}

struct stem_choice {
    unsigned number; /* 1 leaves the choice to PUBLISH */
    bool may_change; /* if another file of the stem arrives */
};

static struct stem_choice stem_choose(const struct stem_file *f)
{
    const bool is_video = file_kind_of(f->at.text, f->at.len) == FILE_KIND_VIDEO;
    const enum place plain = place_of(f, 1);
    enum place place = plain;
    bool has_gap = false; /* PUBLISH would stop at a lower number. */
    unsigned own = 1;

    /* Find its duplicate, or else the first number that is free for the whole stem. */
    while (place != PLACE_HAS_SAME && own < NS_NAME_NUMBER_MAX) {
        if (place == PLACE_IS_FREE && !number_is_foreign(f, own))
            break;
        has_gap |= place == PLACE_IS_FREE;
        place = place_of(f, ++own);
    }
    if (!has_gap)
        own = 1;
    if (place == PLACE_HAS_SAME && is_video) /* No video is stored twice for a small file. */
        return (struct stem_choice){ .number = own };
    if (f->batch.number != 0 && place_of(f, f->batch.number) != PLACE_HAS_OTHER)
        return (struct stem_choice){ .number = f->batch.number };
    if (place == PLACE_HAS_SAME)
        return (struct stem_choice){ .number = own, .may_change = true };
    if (plain == PLACE_IS_FREE)
        return (struct stem_choice){ .number = f->batch.needs_number ? own : 1,
                                     .may_change = true };
    stem_note_conflict(f);
    /* A copy may have paused between the files of a stem. */
    if (!is_video && f->recent_number != 0 && place_of(f, f->recent_number) == PLACE_IS_FREE)
        return (struct stem_choice){ .number = f->recent_number, .may_change = true };
    return (struct stem_choice){ .number = own };
}

static struct stem_choice stem_choice_of(struct vsfs *fs, struct inbox_name at)
{
    const bool can_be_numbered =
        fs->opt.taken == NS_TAKEN_KEEP_BOTH && file_kind_of(at.text, at.len) != FILE_KIND_DESKTOP;
    struct stem_file f = { .fs = fs, .at = at };

    if (!can_be_numbered || !stem_is_shared(&f) || inbox_stat(fs, at, &f.attr) < 0)
        return (struct stem_choice){ .number = 1 };
    return stem_choose(&f);
}

bool inbox_stem_waits(struct vsfs *fs, struct inbox_name at)
{
    return stem_choice_of(fs, at).may_change;
}

struct inbox_name inbox_stem_name(struct vsfs *fs, struct inbox_name at)
{
    return inbox_name_numbered(at, stem_choice_of(fs, at).number);
}
