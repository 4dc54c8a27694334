/* restore: plans `trash restore PATH`.
 *
 * Happy path: for each path at or below PATH, the newest deletion is restored, with the deleted
 * directories above it. A name that is taken is left alone. If PATH itself is an existing file, its
 * newest content in the trash is restored beside it, under a numbered name. A video whose
 * replacement was judged damaged comes first, and the replacement gets the numbered name. */
#include "common/base/err.h"
#include "fs/mount/trash/destination.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "meta/model/name.h"
#include <string.h>
#include <sys/stat.h>

struct restore {
    struct plan *p;
    struct destinations names;
    uint64_t file; /* the file that PATH is, or 0 */
    struct trash_place file_at;
};

/* A version that was copied stays in the trash, and a repetition must go on to the next one. */
static bool is_copied_already(struct restore *r, const struct action *a)
{
    char name[NS_NAME_BYTES_MAX];
    struct trash_place at = a->to;

    if (a->kind != ACTION_EXTRACT || a->status != ACTION_DUE || r->p->q->id_count > 0)
        return false;
    for (unsigned n = 2; n <= NS_NAME_NUMBER_MAX; n++) {
        const uint64_t ino = destination_owner(&r->names, &at).ino;

        if (ino == 0 || version_has_copy(r->p, a, ino))
            return ino != 0;
        at.name = name;
        at.name_len = ns_name_numbered(a->to.name, a->to.name_len, n, name);
    }
    return false;
}

/* Return where the content of the record goes: to the name that its owner knew, if that is free.
 * Who asks for a file by another name, and not by its entry, gets that one. */
static struct trash_place choose_place(struct restore *r, const struct trash_record *t,
                                       const struct trash_place *at)
{
    const bool is_asked_by_name = plan_is_operand(r->p, at) && r->p->q->id_count == 0;
    const struct trash_place *own = at;
    struct trash_place to;

    if (at == &t->place && t->kind != TRASH_RENAMED && !is_asked_by_name)
        own = accident_own_place(r->p, t);
    to = destination_of(&r->names, own);
    if (own != at && destination_owner(&r->names, &to).ino != 0)
        to = destination_of(&r->names, at);
    return to;
}

/* Sidecars would belong to the other video if this one gets a number. */
static void add_with_sidecars(struct restore *r, const struct action *a,
                              const struct trash_place *at)
{
    const struct trash_place video = { .dir = at->dir,
                                       .name = a->to.name,
                                       .name_len = a->to.name_len };
    const bool returns_alone = plan_is_operand(r->p, at) && a->kind == ACTION_LINK;

    destination_add(&r->names, *a);
    if (returns_alone && a->status == ACTION_DUE && !a->is_numbered)
        sidecars_restore(&r->names, a->record, &video);
}

/* True: nothing more is to be restored. */
static bool restore_record(struct restore *r, const struct trash_record *t,
                           const struct trash_place *at)
{
    struct plan *p = r->p;
    const bool is_named = plan_is_operand(p, at);
    struct name_owner owner;
    struct trash_place to;
    struct action a;

    if (t->kind == TRASH_REWRITTEN && !is_named)
        return false;
    to = choose_place(r, t, at);
    if (S_ISDIR(t->mode)) {
        if (destination_directory(&r->names, &to, t->ino) != 0)
            return false;
        to.dir = 0;
        plan_add(p, destination_action(p, t, &to));
        return false;
    }
    a = destination_action(p, t, &to);
    owner = destination_owner(&r->names, &to);
    if (owner.is_planned || (t->kind == TRASH_REMOVED && owner.ino == t->ino) ||
        is_copied_already(r, &a))
        return false;
    if (owner.ino != 0 && is_named)
        destination_number(&r->names, &a);
    else if (owner.ino != 0)
        a.status = -EEXIST;
    add_with_sidecars(r, &a, at);
    return is_named;
}

static bool is_requested(const struct plan *p, const struct trash_record *t)
{
    const struct trash_request *q = p->q;

    return q->id_count == 0 || (t->seq >= q->first_id && t->seq - q->first_id < q->id_count);
}

static bool is_candidate(struct plan *p, const struct trash_record *t)
{
    const bool is_version = t->kind == TRASH_REWRITTEN && t->size > 0 && t->place.dir != 0;

    if (!is_requested(p, t))
        return false;
    return (t->kind == TRASH_REMOVED || is_version) && (t->flags & TRASH_F_RESTORED) == 0 &&
           plan_covers(p, &t->place) && plan_may_see(p, t);
}

/* Return the place for the content of the record, or NULL if it is not to be restored. A file can
 * be asked for by any name that it has or had. */
static const struct trash_place *place_for(struct restore *r, const struct trash_record *t)
{
    struct plan *p = r->p;
    struct ns_attr attr;

    if (!is_requested(p, t))
        return NULL;
    if (t->kind == TRASH_REWRITTEN && t->ino == r->file && t->size > 0 &&
        (t->flags & TRASH_F_RESTORED) == 0)
        return &r->file_at;
    if (t->kind == TRASH_RENAMED && !S_ISDIR(t->mode) && plan_is_operand(p, &t->place) &&
        plan_may_see(p, t) && plan_may_list(p, t->new_place.dir) &&
        plan_getattr(p, t->ino, &attr) == 0 && attr.nlink == 0)
        return &t->place;
    return is_candidate(p, t) ? &t->place : NULL;
}

/* ---- videos with a damaged replacement ---- */

/* The file that has the video's name now may be a sound one that came later. */
static bool is_damage(struct plan *p, const struct trash_record *video, const struct ns_attr *file)
{
    struct meta_req req = { .op = META_MEDIA, .ino = file->ino };
    struct mf_media media = { .duration_ms = 0 };
    bool is_damaged;

    if (trash_alarms_include(p->fs->trash_alarms, video->seq))
        return true;
    if ((file->flags & NS_F_MEDIA_DUE) != 0)
        return false;
    if (plan_check(p, meta_call(p->fs->meta, &req)) == 0)
        (void)mf_media_decode(req.bytes.data, req.bytes.len, &media);
    is_damaged = trash_judge(video->duration_ms, &media) != TRASH_HOLD_NONE;
    mf_media_close(&media);
    vs_buf_close(&req.bytes);
    return is_damaged;
}

/* Plan to give the file `ino` a numbered name, for this action. False: it must keep its name. */
static bool displace_damage(struct restore *r, const struct action *video, uint64_t ino)
{
    struct ns_attr attr;

    if (plan_getattr(r->p, ino, &attr) < 0 || !S_ISREG(attr.mode))
        return false;
    return is_damage(r->p, video->record, &attr) &&
           destination_displace(&r->names, &video->to, &attr);
}

static bool can_restore(struct plan *p, const struct action *a)
{
    const int r = a->kind == ACTION_EXTRACT ? version_check(p, a) : 0;

    return a->status == ACTION_DUE && (r == 0 || r == -EMLINK);
}

/* False: the video does not get its name, and is left to restore_record(). */
static bool restore_video(struct restore *r, const struct trash_record *t,
                          const struct trash_place *at)
{
    const struct trash_place to = choose_place(r, t, at);
    const struct action a = destination_action(r->p, t, &to);
    struct name_owner owner;

    if (!can_restore(r->p, &a))
        return false;
    owner = destination_owner(&r->names, &to);
    if (owner.is_planned || (owner.ino != 0 && !displace_damage(r, &a, owner.ino)))
        return false;
    add_with_sidecars(r, &a, at);
    return true;
}

/* True: PATH was such a video, so nothing more is to be restored. */
static bool restore_videos(struct restore *r)
{
    struct plan *p = r->p;
    struct trash_alarm alarm;

    if (p->state.held_files == 0 ||
        plan_check(p, trash_alarms_get(p->fs->trash_alarms, TRASH_ALARMS_FRESH, &alarm)) < 0)
        return false;
    for (size_t n = p->record_count; n-- > 0 && p->list.error == 0;) {
        const struct trash_record *t = &p->records[n];
        const struct trash_place *at = t->hold != TRASH_HOLD_NONE ? place_for(r, t) : NULL;

        if (at != NULL && restore_video(r, t, at) && plan_is_operand(p, at))
            return true;
    }
    return false;
}

void plan_restore(struct plan *p)
{
    struct restore r = { .p = p, .names.p = p };
    struct ns_attr attr;
    bool is_done;

    if (plan_resolve(p, p->q->path, p->path_len, &r.file_at, &attr) == 0 && S_ISREG(attr.mode) &&
        plan_may_list(p, r.file_at.dir))
        r.file = attr.ino;
    is_done = restore_videos(&r);
    for (size_t n = p->record_count; !is_done && n-- > 0 && p->list.error == 0;) {
        const struct trash_place *at = place_for(&r, &p->records[n]);

        if (at != NULL && restore_record(&r, &p->records[n], at))
            break;
    }
    destinations_close(&r.names);
    for (size_t n = 0; n < p->record_count; n++)
        if (p->records[n].kind == TRASH_REMOVED && is_candidate(p, &p->records[n]))
            plan_note_dir_time(p, &p->records[n].place);
    plan_add_dir_times(p);
}
