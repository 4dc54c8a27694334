/* Writes the log of the trash.
 *
 * Happy path: a change in the library appends one record, with the path at that time. The inbox,
 * temporary names and directories with the policy `off` are outside the library: a file that comes
 * from there is added, and one that has never had an ordinary name is not kept, unless a
 * snapshot has it (struct trash_seal). */
#include "meta/names/trash.h"

#include "common/base/err.h"
#include "common/base/mutant.h"
#include "meta/names/rules.h"

#include <string.h>
#include <sys/stat.h>

/* Such attributes of the root are the settings and keys of the library, which have no history. */
#define SETTINGS_PREFIX "user.vstack"

/* The copy commands delete such a file only while its source still exists. */
#define COPY_TEMPORARY_PREFIX ".vstackfs-"

/* A snapshot that is named by a time begins at a multiple of this. */
#define SNAPSHOT_STEP_S 60

static void note_in_use(struct ns_tx *tx, const struct trash_state *s)
{
    if (s->days == 0 || !ns_trash_has_subtrees(tx))
        return;
    (void)ns_trash_clock(tx, s);
    (void)ns_trash_library(tx, s);
}

static bool is_on(struct ns_tx *tx, struct trash_state *ret)
{
    (void)ns_trash_load(tx, ret);
    note_in_use(tx, ret);
    return ret->days > 0;
}

static bool is_logged(struct ns_tx *tx, const struct ns_place *p, uint64_t ino)
{
    return p->is_ordinary || ns_trash_inode(tx, ino).was_ordinary;
}

/* Whether the policy `hold` covers the content of `i`, which has or had the name `p`. */
static bool is_guarded(struct ns_tx *tx, const struct ns_place *p, const struct ns_inode *i)
{
    const bool is_own_temporary =
        p->at.name_len >= strlen(COPY_TEMPORARY_PREFIX) &&
        memcmp(p->at.name, COPY_TEMPORARY_PREFIX, strlen(COPY_TEMPORARY_PREFIX)) == 0;

    if (!ns_trash_has_guard(tx))
        return false;
    if (ns_trash_is_protected(tx, i))
        return true;
    if (p->policy != TRASH_POLICY_HOLD)
        return false;
    return is_logged(tx, p, i->attr.ino) || (i->attr.size > 0 && !is_own_temporary);
}

/* Whether the trash must keep what the entry takes from a file, whatever its name is. */
static bool is_always_kept(const struct ns_tx *tx, bool guards)
{
    return guards || (ns_trash_has_guard(tx) && tx->is_restoring && !tx->is_discarding);
}

static struct trash_record record_of(const struct ns_tx *tx, const struct trash_state *s,
                                     enum trash_kind kind, const struct ns_inode *i)
{
    const struct ns_time floor = { .s = tx->log_floor_s };

    return (struct trash_record){ .seq = s->next_seq,
                                  .time = tx->log_floor_s != 0 ? floor : tx->now,
                                  .kind = (uint8_t)kind,
                                  .ino = i->attr.ino,
                                  .mode = i->attr.mode,
                                  .uid = i->attr.uid,
                                  .gid = i->attr.gid,
                                  .atime = i->attr.atime,
                                  .mtime = i->attr.mtime,
                                  .size = i->attr.size };
}

static void append(struct ns_tx *tx, struct trash_state *s, const struct trash_record *t)
{
    s->next_seq++;
    ns_trash_put(tx, s, NULL, t);
    ns_trash_store(tx, s);
}

static void mark_ordinary(struct ns_tx *tx, uint64_t ino)
{
    struct trash_inode kept = ns_trash_inode(tx, ino);

    kept.was_ordinary = true;
    ns_trash_put_inode(tx, ino, &kept);
}

/* ---- seals ---- */

int ns_trash_seal(struct ns_tx *tx, uint64_t *ret_seq)
{
    const struct ns_inode trash = { .attr = { .ino = NS_INO_TRASH } };
    struct trash_record t;
    struct trash_state s;

    if (!ns_trash_load(tx, &s) || s.days == 0)
        return -EOPNOTSUPP;
    (void)ns_trash_clock(tx, &s);
    t = record_of(tx, &s, TRASH_SEALED, &trash);
    t.cookie = tx->state.next_cookie;
    s.seal = (struct trash_seal){ .seq = t.seq, .cookie = t.cookie, .time = tx->now };
    append(tx, &s, &t);
    *ret_seq = t.seq;
    return 0;
}

/* Return the cookie of a temporary name that exists, if there has been a seal; otherwise 0. */
static uint64_t temporary_cookie(struct ns_tx *tx, const struct trash_state *s,
                                 const struct trash_place *at)
{
    struct ns_link link;

    if (s->seal.seq == 0 || at->dir == 0 || !trash_is_temporary(at->name, at->name_len))
        return 0;
    return ns_tx_find(tx, at->dir, at->name, at->name_len, &link) == 0 ? link.cookie : 0;
}

/* Whether the name is older than the last seal, and only that gives the inode a history. */
static bool is_sealed(struct ns_tx *tx, const struct trash_state *s, const struct ns_place *p,
                      uint64_t ino)
{
    const uint64_t cookie = p->is_temporary ? temporary_cookie(tx, s, &p->at) : 0;

    return cookie != 0 && cookie < s->seal.cookie && !is_logged(tx, p, ino);
}

/* Whether every snapshot finds the time of the directory in the newest record or before it. */
static bool has_logged_time(struct ns_tx *tx, const struct trash_state *s, uint64_t dir)
{
    struct vs_buf texts = { 0 };
    struct trash_record t;
    const bool is_of_this_minute = ns_trash_get(tx, s->next_seq - 1, &texts, &t) == 0 &&
                                   t.time.s / SNAPSHOT_STEP_S == tx->now.s / SNAPSHOT_STEP_S;

    vs_buf_close(&texts);
    if (!is_of_this_minute || t.kind == TRASH_REWRITTEN)
        return false;
    return t.kind == TRASH_ATTR ? t.ino == dir : t.place.dir == dir || t.new_place.dir == dir;
}

/* A temporary name comes or goes without a record, but it changes the time of its directory. This
 * outdates `s`. */
static void log_directory_time(struct ns_tx *tx, const struct trash_state *s,
                               const struct ns_place *p)
{
    struct ns_inode dir;

    if (s->classes.logs_dir_times && p->is_temporary && !has_logged_time(tx, s, p->at.dir) &&
        ns_tx_dir(tx, p->at.dir, &dir) == 0)
        ns_trash_attr(tx, &dir, NS_SET_ATIME);
}

/* A temporary name is made without a record. Old logs have the directory's time only if that is
 * its first change since the seal. */
static void outdate_seal(struct ns_tx *tx, struct trash_state *s, const struct ns_place *p)
{
    struct ns_inode dir;

    if (s->seal.seq == 0 || !p->is_temporary)
        return;
    if (!s->seal.is_outdated) {
        s->seal.is_outdated = true;
        ns_trash_store(tx, s);
    }
    if (!s->classes.logs_dir_times && ns_tx_dir(tx, p->at.dir, &dir) == 0 &&
        !ns_time_before(s->seal.time, dir.attr.ctime))
        ns_trash_attr(tx, &dir, NS_SET_ATIME);
}

/* Whether a seal was made after the writer has decided that the trash needs no version. Seals wait
 * for such commits, but not for those of a mount that is frozen beyond its lease. */
static bool has_missed_seal(struct ns_tx *tx, const struct ns_entry *e)
{
    const uint32_t tag = e->flags & TRASH_SEAL_TAG_MASK;
    const struct ns_key key =
        ns_key_named(NS_T_XATTR, NS_INO_ROOT, TRASH_SEAL_XATTR, strlen(TRASH_SEAL_XATTR));
    const uint8_t *value;
    struct vs_rd rd;
    size_t len;

    if (tag == 0 || !ns_trash_has_seals(tx) || ns_tx_get(tx, &key, &value, &len) < 0)
        return false;
    rd = vs_rd_init(value, len);
    return tag != trash_seal_tag(vs_rd_u64(&rd));
}

/* ---- changes ---- */

static bool checks_videos(const struct ns_place *p)
{
    return p->policy <= TRASH_POLICY_AUTO;
}

static bool is_never_held(const struct ns_place *p)
{
    return p->policy == TRASH_POLICY_NO_HOLD || p->policy == TRASH_POLICY_OFF;
}

void ns_trash_added(struct ns_tx *tx, struct ns_name at, const struct ns_inode *i)
{
    struct trash_record t;
    struct trash_state s;
    struct ns_place p;

    if (!is_on(tx, &s))
        return;
    ns_trash_place(tx, at, i->attr.mode, &p);
    if (!is_logged(tx, &p, i->attr.ino) && !is_sealed(tx, &s, &p, i->attr.ino)) {
        outdate_seal(tx, &s, &p);
        log_directory_time(tx, &s, &p);
        return;
    }
    if (!s.classes.is_on)
        ns_old_trash_added(tx, &s, &p, i);
    ns_trash_occupy(tx, &s, at, i);
    t = record_of(tx, &s, TRASH_ADDED, i);
    t.place = p.at;
    append(tx, &s, &t);
}

static void hold_if_archived(const struct ns_place *p, struct trash_record *t)
{
    if (p->policy == TRASH_POLICY_HOLD && trash_is_item(t))
        t->flags |= TRASH_F_POLICY;
}

/* Make `t` keep the inode, which loses its last name. */
static void keep_inode(struct ns_tx *tx, struct trash_state *s, const struct ns_place *p,
                       const struct ns_inode *i, const struct ns_inode *successor,
                       struct trash_record *t)
{
    struct trash_inode kept = ns_trash_inode(tx, i->attr.ino);
    bool is_turnover = false;

    kept.removed_seq = t->seq;
    ns_trash_put_inode(tx, i->attr.ino, &kept);
    if (successor != NULL)
        ns_age_replaced(tx, i, successor);
    t->flags = TRASH_F_KEPT;
    t->bytes = i->attr.content == NS_CONTENT_CHUNKS ? i->attr.data_bytes : 0;
    if (s->classes.is_on)
        hold_if_archived(p, t);
    else
        is_turnover = ns_old_trash_removed(tx, s, p, i, successor, t);
    if (i->attr.content != NS_CONTENT_NONE || S_ISREG(i->attr.mode))
        ns_trash_replaced(tx, s, i, successor != NULL ? successor->attr.ino : 0, false,
                          checks_videos(p) ? t : NULL);
    if (checks_videos(p) && !is_turnover)
        ns_trash_check_successor(tx, s, i, t);
    ns_trash_enter(tx, s, p->policy, t);
}

/* An export frees the content at once. Snapshots keep the name, as they do after a purge, and a
 * restore passes over it. */
static void log_discarded(struct ns_tx *tx, struct trash_state *s, const struct ns_place *p,
                          const struct ns_inode *i)
{
    struct trash_record t = record_of(tx, s, TRASH_REMOVED, i);

    t.place = p->at;
    t.cookie = temporary_cookie(tx, s, &p->at);
    t.flags = TRASH_F_RESTORED;
    if (i->attr.nlink == 1) {
        t.flags |= TRASH_F_PURGED;
        t.standing = (struct trash_standing){ .since_s = t.time.s, .class = RETENTION_ROUTINE };
    }
    append(tx, s, &t);
}

void ns_trash_removed(struct ns_tx *tx, struct ns_name at, uint64_t ino,
                      const struct ns_inode *successor)
{
    const uint64_t successor_ino = successor != NULL ? successor->attr.ino : 0;
    struct trash_record t;
    struct trash_state s;
    struct ns_inode i;
    struct ns_place p;
    bool guards, is_in_snapshot;

    if (!is_on(tx, &s) || ns_tx_inode(tx, ino, &i) < 0)
        return;
    ns_trash_place(tx, at, i.attr.mode, &p);
    guards = !ns_is_dir(&i) && is_guarded(tx, &p, &i);
    if (guards) { /* for its other names, and for the one that a restore gives it */
        ns_trash_protect(tx, &i, PX_MUTANT != 84);
        p.policy = TRASH_POLICY_HOLD;
    } else if (is_never_held(&p) && i.attr.nlink == 1 && ns_age_was_just_unlinked(tx, &i)) {
        p.policy = TRASH_POLICY_AUTO; /* Of a file's names, the strictest decides. */
    }
    is_in_snapshot = !is_always_kept(tx, guards) && is_sealed(tx, &s, &p, ino);
    if (is_in_snapshot) { /* It raises no alarm, and keeps its history under any other name. */
        p.policy = TRASH_POLICY_NO_HOLD;
        mark_ordinary(tx, ino);
    } else if (!is_always_kept(tx, guards) && !is_logged(tx, &p, ino)) {
        log_directory_time(tx, &s, &p);
        return;
    } else if (!is_always_kept(tx, guards) && tx->is_discarding) {
        if (tx->logs_discard)
            log_discarded(tx, &s, &p, &i);
        return;
    }
    t = record_of(tx, &s, TRASH_REMOVED, &i);
    t.place = p.at;
    t.cookie = temporary_cookie(tx, &s, &p.at);
    if (ns_is_dir(&i) || i.attr.nlink == 1) {
        keep_inode(tx, &s, &p, &i, successor, &t);
    } else if (ns_trash_has_subtrees(tx) && p.is_ordinary) {
        mark_ordinary(tx, ino); /* Its other names may all be temporary. */
        ns_age_renamed(tx, &i, &p.at, NULL);
        if (checks_videos(&p))
            ns_age_unlinked(tx, &i);
    }
    if (checks_videos(&p))
        ns_trash_vacate(tx, &t, &i, successor_ino);
    append(tx, &s, &t);
}

void ns_trash_renamed(struct ns_tx *tx, struct ns_name from, struct ns_name to,
                      const struct ns_inode *i)
{
    struct ns_place old, new;
    struct trash_record t;
    struct trash_state s;
    bool is_new;

    if (!is_on(tx, &s))
        return;
    ns_trash_place(tx, from, i->attr.mode, &old);
    ns_trash_place(tx, to, i->attr.mode, &new);
    if (is_guarded(tx, &old, i) && PX_MUTANT != 85)
        ns_trash_protect(tx, i, new.policy != TRASH_POLICY_HOLD);
    is_new = !is_logged(tx, &old, i->attr.ino);
    if (is_new && !is_sealed(tx, &s, &old, i->attr.ino)) {
        if (from.dir != to.dir)
            log_directory_time(tx, &s, &old);
        ns_trash_added(tx, to, i);
        return;
    }
    if (!new.is_ordinary)
        mark_ordinary(tx, i->attr.ino);
    ns_age_renamed(tx, i, &old.at, &new.at);
    if (!s.classes.is_on)
        ns_old_trash_moved(tx, &s, is_new ? NULL : &old, &new, i);
    ns_trash_occupy(tx, &s, to, i);
    t = record_of(tx, &s, TRASH_RENAMED, i);
    t.place = old.at;
    t.new_place = new.at;
    t.cookie = temporary_cookie(tx, &s, &old.at);
    if (!is_new && checks_videos(&old))
        ns_trash_vacate(tx, &t, i, 0);
    append(tx, &s, &t);
}

/* Say whether the SWAP keeps the content, and only releases further ids. */
static bool keeps_content(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i)
{
    struct ns_key key = ns_key_u64(NS_T_CONTENT, i->attr.ino);
    const uint8_t *value;
    size_t len;

    return i->attr.content == NS_CONTENT_CHUNKS && e->content.kind == NS_CONTENT_CHUNKS &&
           ns_tx_get(tx, &key, &value, &len) == 0 &&
           len == e->content.bytes_len + sizeof(uint64_t) &&
           memcmp(value, e->content.bytes, e->content.bytes_len) == 0;
}

/* Say whether the file only grows. An NFS server opens a file again for each burst of writes. */
static bool is_append(const struct ns_entry *e, const struct ns_inode *i)
{
    uint64_t dropped = 0;

    for (size_t n = 0; n < e->content.released_count; n++)
        dropped += vs_id_type(&e->content.released[n]) == VS_ID_CHUNK;
    return e->content.size > i->attr.size && (dropped == 0 || dropped < i->chunks);
}

/* A file that is written again and again, such as a download, counts as one loss. */
static bool was_just_rewritten(struct ns_tx *tx, const struct ns_inode *i)
{
    return (uint64_t)tx->now.s - (uint64_t)i->attr.mtime.s <
               (uint64_t)TRASH_LOSS_SLOTS * TRASH_LOSS_SLOT_S &&
           ns_trash_inode(tx, i->attr.ino).versions > 0;
}

bool ns_trash_rewrites_deleted(struct ns_tx *tx, const struct ns_entry *e)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_REOPENED, e->ino);
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct trash_state s;
    const uint8_t *value;
    size_t len;

    if (!ns_trash_has_subtrees(tx) || ns_tx_get(tx, &key, &value, &len) < 0)
        return false;
    ns_tx_del(tx, &key);
    if (ns_trash_load(tx, &s) &&
        ns_trash_get(tx, ns_trash_inode(tx, e->ino).removed_seq, &texts, &was) == 0) {
        t = was;
        t.size = e->content.size;
        t.bytes = e->content.kind == NS_CONTENT_CHUNKS ? e->content.data_bytes : 0;
        ns_trash_put(tx, &s, &was, &t);
        ns_trash_store(tx, &s);
    }
    vs_buf_close(&texts);
    return true;
}

static bool only_adds(const struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i)
{
    return ns_trash_has_guard(tx) && (e->flags & NS_SWAP_ADDS) != 0 &&
           e->content.size >= i->attr.size;
}

/* Say whether the previous change has only added bytes, too, and has left a version. */
static bool continues_additions(struct ns_tx *tx, const struct trash_state *s,
                                const struct ns_inode *i)
{
    const uint8_t wanted = TRASH_F_KEPT | TRASH_F_APPENDED;
    struct vs_buf texts = { 0 };
    struct trash_record newest;
    const bool continues =
        was_just_rewritten(tx, i) &&
        ns_trash_get(tx, ns_trash_newest_version(tx, s, i->attr.ino), &texts, &newest) == 0 &&
        (newest.flags & (wanted | TRASH_F_RESTORED)) == wanted;

    vs_buf_close(&texts);
    return continues;
}

/* The writer's name says nothing about a file that has several, or was opened by a handle. If one
 * of them is in an archive, `p` becomes that place; `found` keeps its text. */
static bool is_rewrite_guarded(struct ns_tx *tx, const struct ns_inode *i, struct ns_place *p,
                               struct ns_item *found)
{
    const bool knows_all_names = i->attr.nlink == (p->at.dir != 0);

    if (is_guarded(tx, p, i))
        return true;
    if (!ns_trash_has_guard(tx) || knows_all_names || PX_MUTANT == 86 ||
        !ns_trash_find_in_archives(tx, i->attr.ino, found))
        return false;
    if (found->ino != 0)
        ns_trash_place(tx, (struct ns_name){ found->ino, found->name, found->name_len },
                       i->attr.mode, p);
    return true;
}

static void log_version(struct ns_tx *tx, struct trash_state *s, const struct ns_entry *e,
                        const struct ns_inode *i, const struct ns_place *p)
{
    const struct ns_rewrite rewrite = { .entry = e,
                                        .is_loss = !only_adds(tx, e, i),
                                        .is_append = is_append(e, i),
                                        .is_repeated = was_just_rewritten(tx, i) };
    struct trash_record t = record_of(tx, s, TRASH_REWRITTEN, i);

    t.place = p->at;
    t.flags = e->keep_times ? TRASH_F_MTIME_SET : 0;
    if (!rewrite.is_loss && i->attr.size > 0)
        t.flags |= TRASH_F_APPENDED;
    ns_trash_keep_version(tx, i, &t);
    ns_age_rewritten(tx, e, i, t.version_ino);
    if (!s->classes.is_on)
        ns_old_trash_rewritten(tx, s, p, i, &rewrite, &t);
    else if (rewrite.is_loss)
        hold_if_archived(p, &t);
    ns_trash_replaced(tx, s, i, i->attr.ino, rewrite.is_append, checks_videos(p) ? &t : NULL);
    ns_trash_enter(tx, s, p->policy, &t);
    append(tx, s, &t);
}

void ns_trash_rewritten(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i)
{
    struct ns_place p = { .is_ordinary = true, .policy = TRASH_POLICY_INHERIT };
    struct ns_item name_in_archive;
    struct trash_state s;
    struct ns_link link;
    bool is_intermediate, needs_version, guards, is_kept;

    if (i->attr.ino == NS_INO_COPY || !ns_trash_load(tx, &s) || keeps_content(tx, e, i))
        return;
    note_in_use(tx, &s);
    if (e->name_len > 0 && ns_tx_find(tx, e->parent, e->name, e->name_len, &link) == 0 &&
        link.ino == i->attr.ino)
        ns_trash_place(tx, (struct ns_name){ e->parent, e->name, e->name_len }, i->attr.mode, &p);
    if (!s.classes.is_on)
        ns_old_trash_written(tx, &s, &p, i, e, is_append(e, i));
    is_intermediate = (e->flags & NS_SWAP_CONTINUES) != 0 ||
                      (s.days > 0 && only_adds(tx, e, i) && continues_additions(tx, &s, i));
    needs_version = s.days > 0 && (!is_intermediate || has_missed_seal(tx, e));
    guards =
        needs_version && !only_adds(tx, e, i) && is_rewrite_guarded(tx, i, &p, &name_in_archive);
    if (guards)
        p.policy = TRASH_POLICY_HOLD;
    else if (ns_trash_has_ages(tx) && is_never_held(&p) && i->attr.nlink > 1)
        p.policy = TRASH_POLICY_AUTO; /* Another of its names may have that. */
    /* A file with several names may have an ordinary one that the writer has not used. */
    is_kept = is_always_kept(tx, guards) || i->attr.nlink != 1 || is_logged(tx, &p, i->attr.ino);
    if (needs_version && !is_kept && is_sealed(tx, &s, &p, i->attr.ino)) {
        p.policy = TRASH_POLICY_NO_HOLD;
        is_kept = true;
    }
    if (needs_version && is_kept) {
        log_version(tx, &s, e, i, &p);
        return;
    }
    if (s.days > 0)
        ns_age_rewritten(tx, e, i, 0);
    ns_trash_replaced(tx, &s, i, i->attr.ino, true, NULL);
    ns_trash_store(tx, &s);
}

static bool logs_attributes(const struct ns_tx *tx, const struct ns_inode *i)
{
    if (i->attr.ino == NS_INO_ROOT)
        return ns_trash_has_seals(tx);
    return i->attr.ino >= NS_INO_FIRST && i->attr.nlink > 0;
}

static bool is_library_setting(const struct ns_entry *e, const struct ns_inode *i)
{
    const size_t len = strlen(SETTINGS_PREFIX);

    return i->attr.ino == NS_INO_ROOT && e->name_len >= len &&
           memcmp(e->name, SETTINGS_PREFIX, len) == 0;
}

void ns_trash_attr(struct ns_tx *tx, const struct ns_inode *i, uint32_t set)
{
    struct trash_record t;
    struct trash_state s;

    if ((set & ~(uint32_t)NS_SET_FLAGS) == 0 || !logs_attributes(tx, i) || !is_on(tx, &s))
        return;
    if ((set & NS_SET_MTIME) != 0)
        ns_age_touched(tx, i);
    t = record_of(tx, &s, TRASH_ATTR, i);
    t.flags = (set & NS_SET_MTIME) != 0 ? TRASH_F_MTIME_SET : 0;
    append(tx, &s, &t);
}

void ns_trash_xattr(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i)
{
    struct ns_key key = ns_key_named(NS_T_XATTR, i->attr.ino, e->name, e->name_len);
    const uint8_t *value = NULL;
    struct trash_record t;
    struct trash_state s;

    ns_trash_note_policy(tx, e, i);
    if (!logs_attributes(tx, i) || is_library_setting(e, i) || !is_on(tx, &s))
        return;
    t = record_of(tx, &s, TRASH_XATTR, i);
    t.place = (struct trash_place){ .name = e->name, .name_len = e->name_len };
    if (ns_tx_get(tx, &key, &value, &t.value_len) < 0)
        t.flags = TRASH_F_ABSENT;
    t.value = value;
    append(tx, &s, &t);
}
