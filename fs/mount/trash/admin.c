/* admin: see the header. */
#include "fs/mount/trash/admin.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/trash/keeper/trash_policy.h"
#include "fs/mount/trash/keeper/trash_setup.h"
#include <string.h>
#include <sys/stat.h>

#define CATCH_UP_WAIT_NS (5 * VS_NS_PER_S)

static int change(struct vsfs *fs, struct ns_entry e, struct ns_answer *ret)
{
    return vsfs_change(fs, &e, ret);
}

/* Repeat an operation while it has more to do. */
static int change_all(struct vsfs *fs, struct ns_entry e)
{
    struct ns_answer answer;
    int r;

    do
        r = change(fs, e, &answer);
    while (r == 0 && trash_has_more(&answer));
    return r;
}

/* Apply an operation to the records of the plan that are chosen. */
static int mark_chosen(struct plan *p, enum trash_op op, const bool *is_chosen)
{
    int r = 0;

    for (size_t next = 0; r == 0 && next < p->record_count;) {
        struct trash_marks marks = { .count = 0 };
        size_t ends[TRASH_MARKS_MAX];
        struct ns_answer answer;

        for (; next < p->record_count && marks.count < TRASH_MARKS_MAX; next++) {
            if (!is_chosen[next])
                continue;
            ends[marks.count] = next + 1;
            trash_marks_add(&marks, (struct trash_mark){ .seq = p->records[next].seq });
        }
        if (marks.count == 0)
            break;
        r = change(p->fs, trash_op_mark(op, &marks), &answer);
        if (r == 0 && op == TRASH_OP_DELETE && trash_marks_done(&answer) - 1 < marks.count)
            next = ends[trash_marks_done(&answer) - 1];
    }
    return r;
}

/* ---- releasing ---- */

static bool is_to_release(struct plan *p, const struct trash_record *t)
{
    if (trash_hold_of(&p->state, t) == TRASH_HOLD_NONE || !plan_covers(p, &t->place))
        return false;
    return !p->q->only_alarm || trash_alarms_concern(p->fs->trash_alarms, t->seq);
}

int trash_admin_release(struct plan *p, struct vs_json *response)
{
    bool *is_chosen = plan_alloc(p, p->record_count + 1);
    struct trash_alarm alarm;
    uint64_t released = 0;
    int r = is_chosen != NULL ? 0 : -ENOMEM;

    if (r == 0 && p->q->only_alarm)
        r = trash_alarms_get(p->fs->trash_alarms, TRASH_ALARMS_FRESH, &alarm);
    if (r < 0)
        return r;
    /* Choose first: the alarm changes with each release. */
    for (size_t n = 0; n < p->record_count; n++) {
        is_chosen[n] = is_to_release(p, &p->records[n]);
        released += is_chosen[n];
    }
    if (p->path_len > 0) /* If this fails, equal files elsewhere need a release of their own. */
        (void)trash_alarms_note_release(p->fs->trash_alarms, p->q->path);
    r = mark_chosen(p, TRASH_OP_END_HOLD, is_chosen);
    vs_json_set_u64(response, "released", released);
    vs_info("trash: user %u released %llu held files", p->who->uid, (unsigned long long)released);
    return r;
}

/* ---- emptying ---- */

/* The records stay, because other files may need the directories, and an undo must know what it
 * lacks. */
static int empty_path(struct plan *p, struct vs_json *response, char *why)
{
    bool *is_chosen = plan_alloc(p, p->record_count + 1);
    uint64_t deleted = 0, held = 0;
    int r;

    if (is_chosen == NULL)
        return -ENOMEM;
    for (size_t n = 0; n < p->record_count; n++) {
        const struct trash_record *t = &p->records[n];

        if ((t->flags & TRASH_F_KEPT) == 0 || S_ISDIR(t->mode) || !plan_covers(p, &t->place))
            continue;
        is_chosen[n] = trash_hold_of(&p->state, t) == TRASH_HOLD_NONE;
        deleted += is_chosen[n] && trash_is_item(t);
        held += !is_chosen[n];
    }
    if (deleted + held == 0)
        return vs_explain(-ENOENT, why,
                          "%.600s: no file here is in the trash; see `vstackfs trash ls`",
                          p->q->path);
    r = mark_chosen(p, TRASH_OP_DELETE, is_chosen);
    vs_json_set_u64(response, "deleted", deleted);
    vs_json_set_u64(response, "left_held", held);
    vs_info("trash: user %u deleted %llu files of /%s for good", p->who->uid,
            (unsigned long long)deleted, p->q->path);
    return r;
}

static int empty_all(struct plan *p)
{
    int r = p->state.next_seq > 0 ? trash_keeper_examine_all(p->fs->trash) : 0;

    if (r == 0 && p->state.next_seq > 0)
        r = change_all(p->fs, trash_op_empty(p->state.next_seq));
    if (r == 0)
        vs_info("trash: emptied by user %u", p->who->uid);
    return r;
}

int trash_admin_empty(struct plan *p, struct vs_json *response, char *why)
{
    const int r = p->path_len > 0 ? empty_path(p, response, why) : empty_all(p);

    collect_wake(p->fs->collect);
    return r;
}

/* ---- settings ---- */

int trash_admin_config(struct plan *p, struct vs_json *response, char *why)
{
    struct ns_answer answer;
    int r;

    if (p->q->days > TRASH_DAYS_MAX)
        return vs_explain(-EINVAL, why, "days must be from 0 to %u", TRASH_DAYS_MAX);
    if (p->q->days < 0)
        return 0;
    r = p->q->days == 0 ? trash_keeper_examine_all(p->fs->trash) : 0;
    if (r == 0)
        r = change(p->fs, trash_op_config((uint32_t)p->q->days), &answer);
    if (r == 0)
        r = trash_setup_upgrade(p->fs, true);
    if (r == 0 && trash_archives_of(&answer) > 0)
        vs_json_set_u64(response, "unprotected_directories", trash_archives_of(&answer));
    if (r == 0)
        vs_info("trash: user %u set the retention to %d days", p->who->uid, p->q->days);
    return r;
}

static int policy_set(struct plan *p, uint64_t dir)
{
    const char *text = trash_policy_text((enum trash_policy)p->q->days);
    struct ns_entry e = { .kind = NS_E_SETXATTR, .ino = dir, .name = TRASH_POLICY_XATTR };
    const bool inherits = p->q->days == TRASH_POLICY_INHERIT;
    int r = 0;

    e.name_len = strlen(e.name);
    e.value = text;
    e.value_len = strlen(text);
    /* A directory that was moved out of an archive has the policy without the attribute. */
    if (!inherits || trash_is_archive(p->fs->meta, dir))
        r = vsfs_change(p->fs, &e, NULL);
    e.kind = NS_E_REMOVEXATTR;
    if (r == 0 && inherits)
        r = vsfs_change(p->fs, &e, NULL);
    if (r == 0)
        vs_info("trash: user %u set the policy of /%s to %s", p->who->uid, p->q->path, text);
    return r == -ENODATA ? 0 : r;
}

int trash_admin_policy(struct plan *p, struct vs_json *response, char *why)
{
    struct trash_place at;
    struct ns_attr dir;
    int r = plan_resolve(p, p->q->path, p->path_len, &at, &dir);

    if (p->q->days > TRASH_POLICY_HOLD)
        return vs_explain(-EINVAL, why, "not a policy");
    if (p->list.error == 0 && (r < 0 || !S_ISDIR(dir.mode) || !plan_may_list(p, dir.ino) ||
                               path_is_within(at.path, at.path_len, "inbox", strlen("inbox"))))
        return vs_explain(-ENOTDIR, why, "%.600s: not a directory of the library that you may list",
                          p->q->path);
    if (r == 0 && p->q->days >= 0)
        r = policy_set(p, dir.ino);
    while (r == 0 && (r = trash_policy_own(p->fs->meta, dir.ino)) == TRASH_POLICY_INHERIT &&
           at.path_len > 0) {
        const size_t len = (size_t)(at.name - at.path);

        r = plan_resolve(p, p->q->path, len - (len > 0), &at, &dir);
    }
    if (r < 0)
        return r;
    vs_json_set_text(response, "policy",
                     trash_policy_text(r > 0 ? (enum trash_policy)r : TRASH_POLICY_AUTO));
    if (r > 0 && p->grant == NULL)
        vs_json_set_bytes(response, "policy_set_on", (const uint8_t *)at.path, at.path_len);
    return 0;
}

int trash_admin_discard(struct plan *p)
{
    struct trash_record file = { 0 };
    struct action a = {
        .kind = ACTION_UNLINK, .status = ACTION_DUE, .record = &file, .is_final = true
    };
    struct ns_attr attr;
    const int r = plan_resolve(p, p->q->path, p->path_len, &a.from, &attr);

    if (r < 0 || attr.ino != p->q->inode || S_ISDIR(attr.mode))
        return r < 0 ? r : -ESTALE;
    a.ino = attr.ino;
    file.mode = attr.mode;
    plan_add(p, a);
    plan_apply(p);
    return p->list.error < 0 ? p->list.error : p->list.v->status;
}

int trash_admin_expect(struct plan *p)
{
    return change(p->fs, trash_op_expect(p->q->inode), NULL);
}

int trash_admin_catch_up(struct plan *p, struct vs_json *response)
{
    if (p->q->running_s < 0 || p->q->running_s > CLOCK_WITNESS_S_MAX / 2)
        return -EINVAL;
    if (!trash_keeper_catch_up(p->fs->trash, p->q->running_s, CATCH_UP_WAIT_NS) ||
        (p->fs->copy != NULL && !meta_copy_compact(p->fs->copy, CATCH_UP_WAIT_NS)) ||
        (p->fs->collect != NULL && collect_drain(p->fs->collect, CATCH_UP_WAIT_NS) == -ETIMEDOUT))
        vs_json_set_bool(response, "is_collecting", true);
    return 0;
}
