/* publish: checks whether a file is settled, and publishes it. It adds the alias, makes the PUBLISH
 * entry, and then notifies the kernel and writes the log.
 *
 * Failure: if the name does not exist any more, the file was renamed or removed, and nothing is
 * left to do. If the name is taken in the tree, and the option `taken` says to refuse, the file
 * stays in the inbox. All other errors are logged and shown by `inbox ls`; the next close or start
 * tries again. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/inbox/card.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inbox/recording.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/read/held.h"
#include "fs/mount/tree/names.h"
#include "fs/mount/write/orphan.h"
#include <ctype.h>
#include <stdio.h>
#include <sys/stat.h>

#define LOST_LEASE_WAIT_S 10

enum publish_mode {
    PUBLISH_NORMAL,
    PUBLISH_OR_WAIT,   /* The file may wait for its directory (fs/mount/inbox/private.c). */
    PUBLISH_BESIDE,    /* Replace nothing. */
    PUBLISH_FOR_TRASH, /* Take any free name, and tell nobody. */
};

/* Return the directory of the inbox whose counterpart gets the file. */
static uint64_t source_dir(const struct inbox_settle *s)
{
    return s->card_dir != 0 ? s->card_dir : s->at.dir;
}

/* ---- results for `inbox ls` and the log ---- */

/* Return the result of a PUBLISH as text for the log. */
static const char *published_text(const struct ns_answer *a, const struct inbox_look *look)
{
    if (a->replaced.ino != 0 && a->replaced.ino == look->part)
        return "replaced an interrupted copy of itself";
    switch (a->published) {
    case NS_PUBLISHED_SAME:
        return INBOX_SAME_TEXT;
    case NS_PUBLISHED_NUMBERED:
        return "name was taken, both are kept";
    case NS_PUBLISHED_REPLACED:
        return "replaced the file of that name";
    default:
        return "published";
    }
}

static void log_published(struct inbox *b, const struct inbox_settle *s, const struct ns_answer *a,
                          const struct inbox_look *look)
{
    const char *what = published_text(a, look);
    char from[INBOX_PATH_MAX], to[INBOX_PATH_MAX];

    inbox_path(b, s->at, from);
    inbox_path(b, inbox_name(source_dir(s), a->name, a->name_len), to);
    if (a->published == NS_PUBLISHED_MOVED)
        vs_info("inbox: %s -> %s", from, to);
    else
        vs_info("inbox: %s -> %s (%s)", from, to, what);
    inbox_result_add(b, s->ino, from, to, what, 0);
}

static void log_failed(struct inbox *b, struct inbox_name at, int err)
{
    char from[INBOX_PATH_MAX];

    inbox_path(b, at, from);
    vs_warn("inbox: %s: cannot be published: %s -> it stays in the inbox; see vstackfs inbox ls",
            from, vs_err_text(err));
    inbox_result_add(b, 0, from, "", err == -EEXIST ? "name is taken, refused" : "not published",
                     err);
}

/* ---- publishing a file ---- */

/* The publish has dropped or replaced an inode that the kernel may still reach by a cached name. A
 * dropped upload is represented by its duplicate in the library from now on. */
static void displace(struct vsfs *fs, const struct ns_answer *a)
{
    struct inode *i = a->replaced.nlink == 0 ? inode_find(fs->inodes, a->replaced.ino) : NULL;
    struct inode *node = NULL, *same = NULL;

    if (i == NULL)
        return;
    pthread_mutex_lock(&i->lock);
    i->displaced = true;
    pthread_mutex_unlock(&i->lock);
    if (a->published == NS_PUBLISHED_SAME && a->attr.size == a->replaced.size) {
        node = inode_inbox_node(fs->inodes, i->ino);
        same = inode_get(fs->inodes, a->attr.ino);
    }
    if (node != NULL && same != NULL)
        inode_redirect(fs->inodes, node, same);
    inode_put(fs->inodes, same);
    inode_put(fs->inodes, node);
    inode_put(fs->inodes, i);
}

/* Return the number that the publish has added to the name; 1 if there is none. */
static unsigned published_number(const struct inbox_settle *s, const struct ns_answer *a)
{
    size_t at = file_stem_bytes(s->at.text, s->at.len) + strlen(" (");
    unsigned number = 0;

    while (a->name_len > s->at.len && at < a->name_len && isdigit((uint8_t)a->name[at]))
        number = number * 10 + (unsigned)(a->name[at++] - '0');
    return number > 0 ? number : 1;
}

/* The file had the same content as the film in the tree. The film may have got the chunks of the
 * file, as a new version. */
static void published_same(struct vsfs *fs, const struct ns_attr *film)
{
    content_replaced(fs->meta, film->ino, film->version);
    if (film->flags & NS_F_MEDIA_DUE)
        media_worker_add(fs->media, film->ino, film->version, NULL, 0);
}

/* Do the work that follows a successful PUBLISH. */
static void published(struct vsfs *fs, const struct inbox_settle *s, const struct ns_answer *a,
                      const struct inbox_look *look, enum publish_mode mode)
{
    struct inode *i = inode_find(fs->inodes, s->ino);

    if (i != NULL && a->attr.ino == s->ino) {
        inode_set_name(i, a->dir, a->name, a->name_len);
        VS_LOCK_SCOPE(&i->lock);
        i->relinked = i->name_uncached = false;
    }
    inode_put(fs->inodes, i);
    /* An empty file is dropped if its name is taken, and is no copy of that file. */
    if (a->published == NS_PUBLISHED_SAME && a->attr.size != a->replaced.size)
        inbox_alias_drop(fs, s->at.dir, s->at.text, s->at.len);
    if (mode != PUBLISH_FOR_TRASH && s->card_dir == 0)
        inbox_stem_published(fs->inbox, s->at, published_number(s, a));
    inbox_video_note(fs->inbox, s->at, published_number(s, a)); /* before the alias is complete */
    inbox_alias_set(fs->inbox, s->at, a->attr.ino, inbox_name(a->dir, a->name, a->name_len));
    inbox_dir_set_mirror(fs->inbox, source_dir(s), a->dir);
    displace(fs, a);
    if (a->published == NS_PUBLISHED_SAME)
        published_same(fs, &a->attr);
    orphan_lost_name(fs, &a->replaced);
    if (a->published == NS_PUBLISHED_REPLACED)
        notify_entry(fs->notify, a->dir, a->name, a->name_len);
    notify_attr(fs->notify, a->dir);
    notify_attr(fs->notify, s->ino);
    if (a->published != NS_PUBLISHED_SAME && mode != PUBLISH_FOR_TRASH)
        announce_name(fs->announce, a->dir, a->name, a->name_len, true);
    if (mode != PUBLISH_FOR_TRASH) {
        announce_name(fs->announce, s->at.dir, s->at.text, s->at.len, false);
        log_published(fs->inbox, s, a, look);
    }
    inbox_waiting_release(fs->inbox, s->at);
    inbox_unexpect(fs, s->ino); /* Lookups that wait for the film find it now. */
    inbox_dir_left(fs, s->at.dir);
}

/* Call inbox_settle() again after `wait_s` seconds, if the file still has this version then. */
static int wait_for(struct vsfs *fs, const struct inbox_settle *s, uint64_t version,
                    uint64_t whole_bytes, enum inbox_why why, int64_t wait_s)
{
    struct inbox_task t = { .fn = inbox_settle, .why = why, .whole_bytes = whole_bytes };

    t.s = (struct inbox_settle){ .ino = s->ino, .at = s->at, .due_version = version };
    return inbox_task_start(fs->inbox, &t, wait_s * VS_NS_PER_S);
}

/* Return the name in the inbox that has the number of the file's card, video or stem. */
static struct inbox_name numbered_name(struct vsfs *fs, const struct inbox_settle *s,
                                       const struct inbox_look *look, enum publish_mode mode)
{
    struct inbox_name to;

    if (s->card_dir != 0)
        return inbox_name(s->card_dir, s->at.text, s->at.len);
    to = inbox_sidecar_name(fs->inbox, s->at);
    if (to.len != s->at.len || look->part != 0 || mode == PUBLISH_FOR_TRASH)
        return to;
    return inbox_stem_name(fs, s->at);
}

/* Return what to do if the name is taken, as enum ns_taken. */
static uint8_t taken_policy(const struct vsfs *fs, struct inbox_name at, enum publish_mode mode)
{
    if (mode == PUBLISH_FOR_TRASH || (mode == PUBLISH_BESIDE && fs->opt.taken == NS_TAKEN_REPLACE))
        return NS_TAKEN_KEEP_BOTH;
    /* File managers rewrite these files all the time, and would never read a numbered one. */
    return file_kind_of(at.text, at.len) == FILE_KIND_DESKTOP ? NS_TAKEN_REPLACE : fs->opt.taken;
}

static void count_publishing(struct inbox *b, int change)
{
    VS_LOCK_SCOPE(&b->lock);
    b->publishing_count += change;
}

/* Give the file its final name in the inbox, which *name follows, and make the PUBLISH entry. */
static int publish_entry(struct vsfs *fs, const struct inbox_settle *s,
                         const struct inbox_look *look, enum publish_mode mode, uint64_t target,
                         struct inbox_name *name, struct ns_answer *ret)
{
    struct ns_entry e = { .kind = NS_E_PUBLISH,
                          .parent = source_dir(s),
                          .taken = taken_policy(fs, s->at, mode),
                          .ino = look->part,
                          .base_version = look->part_version,
                          .count = look->version };
    struct inbox_name to = numbered_name(fs, s, look, mode);
    INBOX_LEASE_SCOPE(lease);
    struct ns_attr there;
    int r = inbox_rename_stored(fs, s->at, to);

    if (r == 0)
        *name = to;
    else if (s->card_dir != 0) /* Without its number, a file would join another card. */
        return r;
    /* The journal checks that the compared file is unchanged only if that file is shorter. */
    if (look->fills_holes && inbox_stat(fs, inbox_target(fs->inbox, *name), &there) == 0 &&
        there.ino == look->part && there.version == look->part_version)
        e.taken = NS_TAKEN_REPLACE;
    r = s->card_dir == 0 ? inbox_lease_name(fs, *name, &lease) : 0; /* The card has one. */
    if (r == 0)
        r = inbox_twin_avoid(fs, *name, target, e.taken, &to);
    if (r == 1) {
        e.taken = e.taken == NS_TAKEN_REFUSE ? NS_TAKEN_REFUSE : NS_TAKEN_KEEP_BOTH;
        r = inbox_rename_stored(fs, *name, to);
        if (r == 0)
            *name = to;
    }
    if (r < 0)
        return r;
    /* The journal cannot compare an encrypted hash with one that was stored in plain. */
    if (fs->key != NULL && e.ino == 0 && e.taken != NS_TAKEN_REPLACE)
        inbox_name_duplicate(fs, *name, target, &e);
    if (look->heal)
        e.taken |= NS_TAKEN_HEAL;
    /* With `at_once` the owner of the mount has decided, so access rights are not checked. */
    if (!s->at_once)
        e.taken |= NS_TAKEN_CHECKED;
    e.lock_holder = s->card_dir != 0 ? fs->mount : lease.mount;
    e.name = name->text;
    e.name_len = name->len;
    return vsfs_change(fs, &e, ret);
}

/* Publish a complete file. The caller holds inode->names. */
static int publish(struct vsfs *fs, const struct inbox_settle *s, const struct inbox_look *look,
                   enum publish_mode mode, struct ns_answer *ret)
{
    const bool wants_alias = !s->recover && !s->omits_alias && mode != PUBLISH_FOR_TRASH;
    struct inbox_name name = s->at;
    struct inbox_route route;
    bool alias = false;
    int r = inbox_private_prepare(fs, s, source_dir(s), mode == PUBLISH_OR_WAIT, &route);

    if (r == 1) {
        inbox_unexpect(fs, s->ino);
        return 0;
    }
    /* If there are too many aliases, the film is published without one. */
    if (r == 0 && wants_alias && fs->opt.alias_s > 0)
        alias = inbox_alias_add(fs->inbox, s->at, s->ino) == 0;
    count_publishing(fs->inbox, 1);
    if (r == 0)
        r = publish_entry(fs, s, look, mode, route.target.ino, &name, ret);
    if (r == 0)
        published(fs, s, ret, look, mode);
    count_publishing(fs->inbox, -1);
    if (r == 0 || mode == PUBLISH_FOR_TRASH)
        return r;
    if (alias)
        inbox_alias_drop(fs, s->at.dir, s->at.text, s->at.len);
    if (r != -ENOENT) /* Otherwise another mount was faster. */
        log_failed(fs->inbox, name, r);
    inbox_unexpect(fs, s->ino);
    if (r == -EACCES)
        wait_for(fs, s, look->version, 0, INBOX_FOR_RIGHTS, INBOX_REFUSED_WAIT_S);
    if (r == -ENOLCK && s->card_dir == 0) {
        const struct inbox_settle again = { .ino = s->ino, .at = name };

        wait_for(fs, &again, look->version, 0, INBOX_FOR_NOTHING, LOST_LEASE_WAIT_S);
    }
    return r;
}

int inbox_publish_card_file(struct vsfs *fs, const struct inbox_settle *s,
                            const struct inbox_look *look)
{
    const bool is_desktop = file_kind_of(s->at.text, s->at.len) == FILE_KIND_DESKTOP;
    struct ns_answer answer;

    return publish(fs, s, look, is_desktop ? PUBLISH_NORMAL : PUBLISH_BESIDE, &answer);
}

/* ---- settling a file: publish it, leave it, or let it wait ---- */

/* Each further examination means that the file was written meanwhile. */
#define SETTLE_LOOKS_MAX 4

/* Return how many seconds of its wait had passed before this mount started. */
static int64_t waited_s(const struct vsfs *fs, const struct ns_attr *attr, int64_t wait_s)
{
    int64_t s = vsfs_now(fs).s - attr->ctime.s;

    return s < 0 ? 0 : s < wait_s ? s : wait_s;
}

int64_t inbox_whole_wait_s(const struct ns_attr *attr, const struct inbox_look *look)
{
    if (attr->size == 0)
        return INBOX_EMPTY_WAIT_S;
    switch (look->why) {
    case INBOX_FOR_START:
        return look->is_init_segment ? INBOX_INIT_WAIT_S : INBOX_START_WAIT_S;
    case INBOX_FOR_VIDEO:
    case INBOX_FOR_STEM:
        return INBOX_SIDECAR_WAIT_S;
    case INBOX_FOR_ORIGINAL:
        return INBOX_ORIGINAL_WAIT_S;
    default:
        return INBOX_UNFINISHED_WAIT_S;
    }
}

static int settle_wait(struct vsfs *fs, const struct inbox_settle *s, const struct ns_attr *attr,
                       const struct inbox_look *look)
{
    const struct inbox_name target = inbox_target(fs->inbox, s->at);
    int64_t wait_s = inbox_whole_wait_s(attr, look);
    struct ns_attr original;
    int r;

    if (look->why == INBOX_FOR_ORIGINAL ||
        (s->recover && attr->size > 0 && !inbox_waits_for_number(look->why)))
        wait_s -= waited_s(fs, attr, wait_s);
    r = wait_for(fs, s, attr->version, look->whole_bytes, look->why, wait_s);
    /* The original may have been removed since the examination, when nothing waited for it yet. */
    if (look->why == INBOX_FOR_ORIGINAL && inbox_stat(fs, target, &original) == -ENOENT)
        inbox_waiting_name_gone(fs->inbox, target);
    return r;
}

static bool has_waited_enough(const struct vsfs *fs, const struct inbox_settle *s,
                              const struct ns_attr *attr, const struct inbox_look *look)
{
    /* Its timer may have been shortened, or have been set for another reason. */
    if (look->why == INBOX_FOR_ORIGINAL)
        return waited_s(fs, attr, INBOX_ORIGINAL_WAIT_S) == INBOX_ORIGINAL_WAIT_S;
    return s->due_version == attr->version && look->why != INBOX_FOR_PARTS;
}

/* Decide about the file and act. The caller holds inode->names, so that nobody renames or publishes
 * the file meanwhile. 1: call inbox_look() for look->version first, then try again. */
static int settle_locked(struct vsfs *fs, const struct inbox_settle *s, struct inode *i,
                         struct inbox_look *look)
{
    struct ns_attr attr;
    struct inbox_facts facts = { .attr = &attr,
                                 .name = s->at.text,
                                 .len = s->at.len,
                                 .is_at_top = s->at.dir == NS_INO_INBOX,
                                 .name_is_taken = look->name_is_taken,
                                 .why = look->why };
    struct ns_answer answer;
    enum inbox_verdict v;
    int r = inbox_stat(fs, s->at, &attr);

    if (r == -ENOENT)
        inbox_unexpect_name(fs, s->at);
    if (r == -ENOENT || (r == 0 && attr.ino != s->ino))
        /* The file was renamed, removed or published by another thread, which did the remaining
         * work. */
        return 0;
    if (r < 0)
        return r;
    r = inbox_is_synced(fs, s->at.dir);
    if (r != 0) {
        inbox_unexpect(fs, s->ino);
        if (r == 1)
            r = s->at_once ? -EPERM : 0;
        return r;
    }
    facts.writers = inode_state(i).writers > 0;
    if (s->at_once && facts.writers)
        return -EBUSY;
    v = s->at_once ? INBOX_PUBLISH : inbox_decide(&facts);
    if (v != INBOX_LEAVE && S_ISREG(attr.mode) && look->version != attr.version) {
        look->version = attr.version;
        return 1;
    }
    if (v == INBOX_WAIT && has_waited_enough(fs, s, &attr, look))
        v = INBOX_PUBLISH;
    if (v == INBOX_PUBLISH && inbox_is_in_card(fs->inbox, s->at.dir))
        return s->at_once ? inbox_card_publish_now(fs, s) : inbox_card_file_ready(fs, s);
    if (v == INBOX_PUBLISH)
        return publish(fs, s, look, s->at_once ? PUBLISH_NORMAL : PUBLISH_OR_WAIT, &answer);
    if (v == INBOX_WAIT && (look->why == INBOX_FOR_START || inbox_waits_for_number(look->why)))
        /* A lookup in the tree can end this wait, so the file stays expected. */
        return settle_wait(fs, s, &attr, look);
    if (v == INBOX_WAIT || !facts.writers || (attr.flags & NS_F_FLUSHED) == 0)
        inbox_unexpect(fs, s->ino); /* Otherwise its last writer is about to close it. */
    return v == INBOX_WAIT ? settle_wait(fs, s, &attr, look) : 0;
}

/* Say whether this mount has the newest content. Then the content is examined once before the first
 * decision. */
static bool settle_knows(struct inode *i, const struct inbox_settle *s)
{
    VS_LOCK_SCOPE(&i->lock);
    return i->content != NULL && i->writers == 0 && !inbox_name_stays(s->at);
}

int inbox_settle(struct vsfs *fs, const struct inbox_settle *s)
{
    struct inbox_look look = { 0 };
    struct inode *i;
    unsigned n = 0;
    int r;

    if (!inbox_has_dir(fs->inbox, s->at.dir))
        return 0;
    i = inode_get(fs->inodes, s->ino);
    if (i == NULL)
        return -ENOMEM;
    r = settle_knows(i, s) ? inbox_look(fs, s, i, 0, &look) : 0;
    for (; r == 0 && n < SETTLE_LOOKS_MAX; n++) {
        pthread_mutex_lock(&i->names);
        r = settle_locked(fs, s, i, &look);
        pthread_mutex_unlock(&i->names);
        if (r != 1)
            break;
        r = inbox_look(fs, s, i, look.version, &look);
    }
    if (r == 0 && n == SETTLE_LOOKS_MAX)
        r = -EAGAIN; /* The file has changed during each examination. */
    inode_put(fs->inodes, i);
    if (r == -EAGAIN)
        (void)inbox_task_start(fs->inbox, &(struct inbox_task){ .fn = inbox_settle, .s = *s }, 0);
    return r == -EAGAIN || r == -ECANCELED ? 0 : r;
}

/* ---- before a complete file is replaced ---- */

static int publish_first(struct vsfs *fs, uint64_t ino, struct inbox_name at,
                         enum publish_mode mode)
{
    struct inbox_settle s = { .ino = ino, .at = at };
    struct inbox_look look = { 0 };
    struct ns_answer answer;
    struct ns_attr attr;
    int r;

    if (!inbox_has_dir(fs->inbox, at.dir) || inbox_name_stays(at))
        return 0;
    r = inbox_stat(fs, at, &attr);
    if (r < 0 || attr.ino != ino)
        return r == 0 || r == -ENOENT ? 1 : r;
    if (!S_ISREG(attr.mode) || attr.size == 0 || (attr.flags & NS_F_FLUSHED) == 0 ||
        file_kind_of(at.text, at.len) == FILE_KIND_DESKTOP || inbox_is_recording(fs, ino, at))
        return 0;
    r = inbox_is_synced(fs, at.dir);
    if (r != 0)
        return r < 0 ? r : 0;
    if (inbox_is_in_card(fs->inbox, at.dir)) {
        r = inbox_card_publish_now(fs, &s);
    } else {
        (void)inbox_look_at_target(fs, &s, NULL, &look);
        r = publish(fs, &s, &look, mode, &answer);
    }
    if (r == -EEXIST || r == -EACCES)
        return 0; /* The library refuses it. */
    return r == 0 || r == -ENOENT ? 1 : r;
}

int inbox_publish_first(struct vsfs *fs, uint64_t ino, struct inbox_name at)
{
    return publish_first(fs, ino, at, PUBLISH_NORMAL);
}

int inbox_publish_beside(struct vsfs *fs, uint64_t ino, struct inbox_name at)
{
    return publish_first(fs, ino, at, PUBLISH_BESIDE);
}

int inbox_publish_for_trash(struct vsfs *fs, uint64_t ino, struct inbox_name at,
                            struct inbox_name *ret_place)
{
    struct inbox_settle s = { .ino = ino, .at = at };
    struct inbox_look look = { 0 };
    struct ns_answer a = { 0 };
    int r;

    (void)inbox_look_at_target(fs, &s, NULL, &look);
    r = publish(fs, &s, &look, PUBLISH_FOR_TRASH, &a);
    if (r == 0)
        *ret_place = inbox_name(a.published == NS_PUBLISHED_SAME ? 0 : a.dir, a.name, a.name_len);
    return r;
}

/* ---- new names ---- */

void inbox_named(struct vsfs *fs, uint64_t ino, struct inbox_name at)
{
    struct inbox_task t = { .fn = inbox_settle, .s = { .ino = ino, .at = at } };

    if (!inbox_has_dir(fs->inbox, at.dir) || inbox_name_stays(at))
        return;
    inbox_expect(fs, ino, at);
    (void)inbox_task_start(fs->inbox, &t, 0);
}

int inbox_declare_complete(struct vsfs *fs, const struct ns_attr *attr, struct inbox_name to)
{
    struct ns_entry e = {
        .kind = NS_E_SETATTR, .ino = attr->ino, .set = NS_SET_FLAGS, .flags_set = NS_F_FLUSHED
    };
    struct inode *i;
    bool is_incomplete;

    if (!S_ISREG(attr->mode) || (attr->flags & NS_F_FLUSHED) || !inbox_has_dir(fs->inbox, to.dir) ||
        inbox_name_stays(to))
        return 0;
    i = inode_find(fs->inodes, attr->ino);
    /* An open file is marked by its close(). rsync --partial renames after an error, too. */
    is_incomplete = i != NULL && (inode_state(i).writers > 0 || inode_state(i).write_failed);
    inode_put(fs->inodes, i);
    return is_incomplete ? 0 : vsfs_change(fs, &e, NULL);
}
