/* sidecars: keeps a video with its subtitles, artwork and metadata (common/base/file_kind.h) when a
 * command names only the video.
 *
 * Happy path: those that were deleted with it return, and those that were renamed with it follow it
 * back. One that cannot, because its name is taken or its content is gone, is left out. */
#include "common/base/file_kind.h"
#include "fs/mount/trash/destination.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static bool is_video(const struct trash_place *at)
{
    return file_kind_of(at->name, at->name_len) == FILE_KIND_VIDEO;
}

static bool is_sidecar_of(const struct trash_place *at, const struct trash_place *video)
{
    return at->dir == video->dir &&
           file_is_sidecar_of(at->name, at->name_len, video->name, video->name_len);
}

/* ---- restoring ---- */

/* "Film.Extended.srt" fits "Film.mkv", but belongs to "Film.Extended.mkv". */
static bool has_closer_video(const struct plan *p, const struct trash_place *sidecar,
                             const struct trash_place *video)
{
    const size_t stem = file_stem_bytes(video->name, video->name_len);

    for (const struct trash_record *t = p->records; t < p->records + p->record_count; t++)
        if (t->kind == TRASH_REMOVED && is_sidecar_of(sidecar, &t->place) &&
            file_video_stem(t->place.name, t->place.name_len) > stem)
            return true;
    return false;
}

void sidecars_restore(struct destinations *all, const struct trash_record *removal,
                      const struct trash_place *video)
{
    struct plan *p = all->p;

    for (size_t n = p->record_count; is_video(video) && n-- > 0 && p->list.error == 0;) {
        const struct trash_record *t = &p->records[n];
        struct trash_place to;
        struct action a;

        if (t->kind != TRASH_REMOVED || S_ISDIR(t->mode) || (t->flags & TRASH_F_RESTORED) != 0)
            continue;
        if (!is_sidecar_of(&t->place, video) || !accident_has_both(t, removal))
            continue;
        if (has_closer_video(p, &t->place, video) || !plan_may_see(p, t))
            continue;
        to = destination_of(all, &t->place);
        a = destination_action(p, t, &to);
        if (a.status == ACTION_DUE && destination_owner(all, &to).ino == 0)
            destination_add(all, a);
    }
}

/* ---- undoing a rename ---- */

struct following {
    struct plan *p;
    struct action video;
};

/* Return the place of the name that begins like `video`, and goes on with `suffix`. Its `dir` is 0
 * if there is no such name. */
static struct trash_place place_beside(struct plan *p, const struct trash_place *video,
                                       const char *suffix, size_t suffix_len)
{
    const size_t stem = file_stem_bytes(video->name, video->name_len);
    const size_t start = video->path_len > video->name_len ? video->path_len - video->name_len : 0;
    struct trash_place at = { .name_len = stem + suffix_len,
                              .path_len = start + stem + suffix_len };
    char *path = at.name_len <= NS_NAME_BYTES_MAX ? plan_alloc(p, at.path_len) : NULL;

    if (path == NULL)
        return at;
    memcpy(path, video->path, start);
    memcpy(path + start, video->name, stem);
    memcpy(path + start + stem, suffix, suffix_len);
    at.dir = video->dir;
    at.path = path;
    at.name = path + start;
    return at;
}

/* Whether the file has had this name at the time of the undo, or since. */
static bool has_lost_name(struct plan *p, uint64_t ino, const struct trash_place *at)
{
    const uint32_t name = trash_index_name(p->index, at->name, at->name_len);
    struct trash_events events = { 0 };
    bool has_lost = false;

    (void)plan_check(p, trash_index_find(p->index, TRASH_BY_INODE, ino, NULL, 0, &events));
    for (size_t n = events.count; n-- > 0 && events.v[n].seq >= p->cut;)
        has_lost |= events.v[n].links < 0 && events.v[n].dir == at->dir && events.v[n].name == name;
    free(events.v);
    return has_lost;
}

static bool is_free(struct plan *p, const struct trash_place *at)
{
    struct ns_attr attr;

    return plan_lookup(p, at->dir, at->name, at->name_len, &attr) < 0;
}

static bool leads_others(const struct trash_place *at)
{
    return is_video(at) || file_may_be_photo(at->name, at->name_len, true);
}

/* The clip of a Live Photo follows its photo. */
static bool follows(const struct trash_place *at, const struct trash_place *leader)
{
    const size_t stem = file_stem_bytes(leader->name, leader->name_len);

    if (!is_video(leader) && file_video_stem(at->name, at->name_len) == stem)
        return memcmp(at->name, leader->name, stem) == 0;
    return is_sidecar_of(at, leader);
}

static int follow_video(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    const struct following *f = arg;
    const struct trash_place name = { .dir = dir, .name = e->name, .name_len = e->name_len };
    const size_t stem = file_stem_bytes(f->video.from.name, f->video.from.name_len);
    struct trash_place from, to;
    struct ns_attr file;
    struct action a;

    (void)fs;
    if (S_ISDIR(e->attr.mode) || e->attr.ino == f->video.ino || !follows(&name, &f->video.from))
        return 0;
    from = place_beside(f->p, &f->video.from, e->name + stem, e->name_len - stem);
    to = place_beside(f->p, &f->video.to, e->name + stem, e->name_len - stem);
    if (from.dir == 0 || to.dir == 0 || plan_getattr(f->p, e->attr.ino, &file) < 0)
        return 0;
    if (!has_lost_name(f->p, file.ino, &to) || !is_free(f->p, &to))
        return 0;
    a = plan_rename(f->p, &file, &from, &to);
    plan_add(f->p, a);
    return 0;
}

void sidecars_follow_undo(struct plan *p)
{
    const size_t count = p->list.count;

    for (size_t n = 0; n < count; n++) {
        struct following f = { .p = p, .video = p->list.v[n] };
        const struct action *a = &f.video;

        if (a->kind != ACTION_MOVE || a->status != ACTION_DUE || !S_ISREG(a->record->mode))
            continue;
        if (!plan_is_operand(p, &a->from) && !plan_is_operand(p, &a->to))
            continue;
        if (leads_others(&a->from) && leads_others(&a->to) && is_free(p, &a->to))
            (void)plan_check(p, vsfs_each_name(p->fs, a->from.dir, false, follow_video, &f));
    }
}
