/* look: examines the bytes of a file before it is published. It finds out whether the file is
 * incomplete, and whether it is the complete version of the file that has its name in the tree.
 *
 * Happy path: a few bytes are read, and the metadata is asked once. Only if a shorter file has the
 * name, both files are read up to the end of the shorter one. Failure: a failed read counts as "no"
 * for both questions, and the file is published.
 *
 * No lock is held during this, because stores may be slow. The result is valid only for the
 * versions that were read. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/card.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inbox/recording.h"
#include "fs/mount/read/checksums.h"
#include "fs/mount/read/completeness.h"
#include "fs/mount/tree/file_info.h"
#include "ingest/cut/box_scan_playlist.h"
#include "meta/model/name.h"
#include "meta/names/publish_flags.h"
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#define COMPARE_BYTES      (1u << 20) /* bytes that are compared at a time */
/* A longer comparison is done later, so that it does not delay the start of a mount. */
#define COMPARE_SOON_BYTES (64u << 20)

/* Return the version `want` of the content. With 0 it is the version that this mount has loaded, or
 * else the newest one. */
static struct content *look_content(struct vsfs *fs, struct inode *i, uint64_t want)
{
    struct content *c = NULL;
    struct ns_attr attr;

    pthread_mutex_lock(&i->lock);
    if (i->content != NULL && (want == 0 || i->content->version == want))
        c = content_ref(i->content);
    pthread_mutex_unlock(&i->lock);
    if (c == NULL && content_load_wait(fs->meta, i->ino, &c, &attr) < 0)
        return NULL;
    return c;
}

static bool look_may_go_on(struct inbox *b)
{
    VS_LOCK_SCOPE(&b->lock);
    return !b->stopping;
}

static bool has_unwritten_ranges(const struct ns_attr *attr)
{
    return attr->data_bytes < attr->size;
}

/* Say whether both have the same bytes in this range: 1 or 0. -ECANCELED: the mount ends. */
static int range_is_equal(struct vsfs *fs, struct content *whole, struct content *part, uint64_t at,
                          uint64_t end)
{
    VS_AUTO_FREE uint8_t *a = malloc(COMPARE_BYTES), *b = malloc(COMPARE_BYTES);

    if (a == NULL || b == NULL)
        return 0;
    for (; at < end; at += COMPARE_BYTES) {
        size_t len = end - at < COMPARE_BYTES ? end - at : COMPARE_BYTES;

        if (!look_may_go_on(fs->inbox))
            return -ECANCELED;
        if (content_read_wait(part, fs->reader, at, a, len) != (int64_t)len ||
            content_read_wait(whole, fs->reader, at, b, len) != (int64_t)len ||
            memcmp(a, b, len) != 0)
            return 0;
    }
    return 1;
}

bool inbox_has_other_bytes(struct vsfs *fs, struct content *a, struct content *b)
{
    return a->size != b->size || range_is_equal(fs, a, b, 0, a->size) == 0;
}

/* Like range_is_equal(), for all of `part` except its holes. */
static int data_is_equal(struct vsfs *fs, struct content *whole, struct content *part)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    size_t count = 0;
    int r = content_chunks_wait(part, &chunks, &count) == 0;

    for (size_t n = 0; r == 1 && n < count; n++) {
        if (!vs_id_is_zero(&chunks[n].id))
            r = range_is_equal(fs, whole, part, chunks[n].offset,
                               chunks[n].offset + chunks[n].bytes);
    }
    return r;
}

/* Find out whether the file in the tree is an interrupted copy of this file. */
static int look_at_part(struct vsfs *fs, const struct inbox_settle *s, const struct ns_attr *there,
                        struct content *whole, struct inbox_look *ret)
{
    struct meta_req own = { .op = META_GETATTR, .ino = s->ino };
    bool has_holes = has_unwritten_ranges(there);
    bool fills = has_holes && there->size == whole->size && meta_call(fs->meta, &own) == 0 &&
                 own.attr.data_bytes > there->data_bytes &&
                 (own.attr.uid == there->uid || own.attr.uid == 0);
    struct content *part;
    struct ns_attr attr;
    int r = 0;

    if (!fills && (there->size == 0 || there->size >= whole->size))
        return 0;
    if (s->recover && there->size > COMPARE_SOON_BYTES)
        return -EAGAIN;
    if (content_load_wait(fs->meta, there->ino, &part, &attr) < 0)
        return 0;
    if (part->version == there->version)
        r = has_holes ? data_is_equal(fs, whole, part)
                      : range_is_equal(fs, whole, part, 0, part->size);
    if (r == 1) {
        ret->part = there->ino;
        ret->part_version = part->version;
        ret->fills_holes = fills;
    }
    content_put(part);
    return r < 0 ? r : 0;
}

/* A film and its new copy have the same content. Say whether the film should get the chunks of the
 * copy. Usually it should, because the film may have undetected damage. It should not if the copy
 * itself is degraded and the film is not known to be lost. */
static bool place_is_to_heal(struct vsfs *fs, const struct ns_attr *there, uint64_t copy)
{
    struct file_info info;
    bool heal;

    if (there->content != NS_CONTENT_CHUNKS)
        return false;
    if (file_info_load(fs, copy, FILE_INFO_PLACES, &info) == 0) {
        heal = info.lost == 0 && info.degraded == 0;
        file_info_close(&info);
        if (heal)
            return true;
    }
    if (file_info_load(fs, there->ino, FILE_INFO_READ, &info) < 0)
        return true; /* The chunk list of the film cannot be read either. */
    heal = info.lost > 0;
    file_info_close(&info);
    return heal;
}

int inbox_look_at_target(struct vsfs *fs, const struct inbox_settle *s, struct content *whole,
                         struct inbox_look *ret)
{
    struct ns_attr there;

    ret->name_is_taken = inbox_stat(fs, inbox_target(fs->inbox, s->at), &there) == 0;
    if (!S_ISREG(there.mode))
        return 0;
    if (whole != NULL && !s->at_once && inbox_is_copy_of(fs, whole, &there))
        ret->why = INBOX_FOR_ORIGINAL;
    ret->heal = place_is_to_heal(fs, &there, s->ino);
    return whole == NULL ? 0 : look_at_part(fs, s, &there, whole, ret);
}

int inbox_hashes_are_equal(struct vsfs *fs, const struct content *a, const struct content *b)
{
    uint8_t sha_a[VS_SHA256_BYTES], sha_b[VS_SHA256_BYTES];

    if (a->kind != NS_CONTENT_CHUNKS || b->kind != NS_CONTENT_CHUNKS)
        return -ENODATA;
    if (checksum_of_file(fs->key, &a->head, sha_a) != 1 ||
        checksum_of_file(fs->key, &b->head, sha_b) != 1)
        return -ENODATA;
    return memcmp(sha_a, sha_b, VS_SHA256_BYTES) == 0;
}

bool inbox_is_duplicate(struct vsfs *fs, const struct ns_attr *file, const struct ns_attr *there)
{
    struct content *a = NULL, *b = NULL;
    struct ns_attr attr;
    bool is_same;

    if ((file->mode & S_IFMT) != (there->mode & S_IFMT) || file->size != there->size ||
        file->content != there->content)
        return false;
    if (file->ino == there->ino || (S_ISREG(file->mode) && file->size == 0))
        return true;
    if (content_load_wait(fs->meta, file->ino, &a, &attr) < 0 ||
        content_load_wait(fs->meta, there->ino, &b, &attr) < 0)
        is_same = false;
    else if (a->kind == NS_CONTENT_CHUNKS && b->kind == NS_CONTENT_CHUNKS)
        is_same = inbox_hashes_are_equal(fs, a, b) == 1;
    else
        is_same = a->kind == NS_CONTENT_INLINE && range_is_equal(fs, a, b, 0, a->size) == 1;
    content_put(a);
    content_put(b);
    return is_same;
}

void inbox_name_duplicate(struct vsfs *fs, struct inbox_name at, uint64_t target,
                          struct ns_entry *e)
{
    const struct inbox_name place = inbox_name(target, at.text, at.len);
    struct ns_attr file = { 0 }, there;

    for (unsigned n = 1; n <= NS_NAME_NUMBER_MAX; n++) {
        if (inbox_stat(fs, inbox_name_numbered(place, n), &there) < 0)
            return;
        if (file.ino == 0 && inbox_stat(fs, at, &file) < 0)
            return;
        /* The versions were read first, so the journal notices a change during the comparison. */
        if (file.content == NS_CONTENT_CHUNKS && inbox_is_duplicate(fs, &file, &there)) {
            e->taken |= NS_TAKEN_SAME;
            e->ino = there.ino;
            e->base_version = there.version;
            e->count = file.version;
            return;
        }
    }
}

int inbox_look_at_pair(struct vsfs *fs, const struct ns_attr *file, const struct ns_attr *there,
                       struct inbox_look *ret)
{
    const bool may_replace = file->uid == there->uid || file->uid == 0;
    struct content *whole;
    struct ns_attr attr;
    int r;

    *ret = (struct inbox_look){ .version = file->version, .name_is_taken = true };
    if (inbox_is_duplicate(fs, file, there)) {
        ret->heal = place_is_to_heal(fs, there, file->ino);
        return 1;
    }
    if (!may_replace || !S_ISREG(file->mode) || !S_ISREG(there->mode))
        return 0;
    if (there->size == 0) {
        ret->part = there->ino;
        ret->part_version = there->version;
        return 1;
    }
    r = content_load_wait(fs->meta, file->ino, &whole, &attr);
    if (r < 0)
        return r;
    r = look_at_part(fs, &(struct inbox_settle){ .ino = file->ino }, there, whole, ret);
    content_put(whole);
    return r < 0 ? r : ret->part != 0;
}

/* ---- the whole examination ---- */

/* Return why a file that lacks no bytes must wait for other files. */
static enum inbox_why look_at_companions(struct vsfs *fs, struct inbox_name at, struct content *c,
                                         bool is_init_segment)
{
    if (inbox_is_playlist(at.text, at.len))
        return inbox_playlist_why(fs, at, c);
    if (inbox_is_segment(fs, at))
        return INBOX_FOR_PARTS;
    if (inbox_is_intermediate(at.text, at.len))
        return INBOX_FOR_MERGE;
    if (inbox_sidecar_waits(fs, at))
        return INBOX_FOR_VIDEO;
    return is_init_segment || box_scan_playlist_may_name(at.text, at.len) ? INBOX_FOR_START
                                                                          : INBOX_FOR_NOTHING;
}

/* Set ret->why if bytes are missing, ret->whole_bytes and ret->is_init_segment. */
static void look_at_bytes(struct vsfs *fs, struct content *c, struct inbox_look *ret)
{
    const struct completeness found = completeness_check(c, fs->reader);

    ret->is_init_segment = found.is_init_segment;
    if (found.state == COMPLETENESS_UNWRITTEN) {
        ret->why = INBOX_FOR_HOLES;
    } else if (found.state == COMPLETENESS_CUT && !found.is_init_segment) {
        ret->why = INBOX_FOR_BYTES;
        ret->whole_bytes = found.whole_bytes;
    }
}

bool inbox_is_unfinished(struct vsfs *fs, struct inode *i, const struct ns_attr *attr)
{
    struct content *c = look_content(fs, i, attr->version);
    struct inbox_look look = { 0 };

    if (c == NULL)
        return has_unwritten_ranges(attr);
    look_at_bytes(fs, c, &look);
    content_put(c);
    return look.why != INBOX_FOR_NOTHING;
}

const char *inbox_incomplete_text(struct vsfs *fs, const struct ns_attr *attr)
{
    struct inode *i = inode_find(fs->inodes, attr->ino);
    struct inode_state at = i != NULL ? inode_state(i) : (struct inode_state){ 0 };
    const char *text = NULL;
    struct ns_attr now;

    if (at.parent != 0 && S_ISREG(attr->mode) && inbox_locate(fs, i, &now) == 1 &&
        (now.flags & NS_F_FLUSHED) == 0)
        text = "the upload is incomplete";
    inode_put(fs->inodes, i);
    return text;
}

int inbox_look(struct vsfs *fs, const struct inbox_settle *s, struct inode *i, uint64_t version,
               struct inbox_look *ret)
{
    struct content *c = look_content(fs, i, version);
    const bool is_in_card = inbox_is_in_card(fs->inbox, s->at.dir);
    bool may_share_stem;
    int r = 0;

    *ret = (struct inbox_look){ .version = version };
    if (c == NULL)
        return 0;
    ret->version = c->version;
    look_at_bytes(fs, c, ret);
    if (ret->why == INBOX_FOR_NOTHING && c->size > 0 && !is_in_card)
        ret->why = look_at_companions(fs, s->at, c, ret->is_init_segment);
    if (ret->why == INBOX_FOR_NOTHING || s->due_version == ret->version || s->at_once)
        r = inbox_look_at_target(fs, s, c, ret);
    /* A sidecar file is asked about as well, because its stem may need a number for it. */
    may_share_stem = !is_in_card && ret->part == 0 && c->size > 0;
    if (may_share_stem && inbox_stem_waits(fs, s->at) && ret->why == INBOX_FOR_NOTHING)
        ret->why = INBOX_FOR_STEM;
    content_put(c);
    return r;
}
