/* Adds the files that were committed after the copy, from the descriptions that each commit has
 * stored.
 *
 * Happy path: for every inode the newest commit is used whose chunks can all be rebuilt. A new file
 * is created with its name and inode number; a known one gets the new content. Failure: if a commit
 * is incomplete, the previous one is used. If the directory is unknown, the file goes into
 * `salvaged`; if its name is taken, it gets a number; if renames are lost, a temporary name becomes
 * an ordinary one. A file that was committed before the copy, but is not in it, was usually
 * removed. But if it is complete and was not released, the copy was made after a restore from a
 * backup without this file, so it is added, too. A commit that the lineage does not know may be of
 * a history that has given the same inode number to another file; it then gets a new one. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/model/name.h"
#include "meta/model/schema.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_holds.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FALLBACK_NAME   "salvaged"
#define SALVAGED_SUFFIX ".salvaged"

struct merge {
    struct salvage *s;
    const struct file_about *about;
    struct mf_head head;
    struct mf_chunk *chunks;
    size_t count;
    struct ns_new_content content;
    struct vs_id *released;
    bool may_lack_rename; /* changes of the namespace are lost */
    bool is_other_file;   /* than the inode with its number */
    uint64_t ino;         /* that has got the content */
};

/* ---- order and state of the commits ---- */

static int about_cmp(const void *a, const void *b)
{
    const struct file_about *x = &(*(const struct salvage_note *const *)a)->note.about;
    const struct file_about *y = &(*(const struct salvage_note *const *)b)->note.about;

    if (x->ino != y->ino)
        return x->ino < y->ino ? -1 : 1;
    if (x->session != y->session) /* The newest commit comes first. */
        return x->session > y->session ? -1 : 1;
    return x->base_version > y->base_version ? -1 : x->base_version < y->base_version;
}

/* Say whether the session was still open when the copy was made, or was opened later. *ret_open:
 * the copy has it as an open session. */
static int is_newer(struct salvage *s, uint64_t session, bool *ret_open)
{
    struct ns_key key = ns_key_u64(NS_T_SESSION, session);
    struct vs_buf value = { 0 };
    int r = kv_get(s->rebuild.ns, key.b, key.len, &value);

    vs_buf_close(&value);
    *ret_open = r == 0;
    if (r < 0 && r != -ENOENT)
        return r;
    return r == 0 || session >= s->base.next_session;
}

/* Say whether the file was removed and only waits for the garbage collector. */
static bool is_released(struct salvage *s, const struct file_about *about)
{
    static const enum ns_table tables[] = { NS_T_RELEASED, NS_T_RELEASED_WHOLE };
    struct vs_buf value = { 0 };
    struct mf_head head;
    bool released = false;

    if (mf_head_decode(about->head, about->head_len, &head) < 0)
        return true;
    for (uint32_t i = 0; !released && i < head.segment_count; i++)
        for (unsigned t = 0; t < 2; t++) {
            struct ns_key key = ns_key_id(tables[t], &head.segments[i].id);

            released |= kv_get(s->rebuild.ns, key.b, key.len, &value) == 0;
        }
    vs_buf_close(&value);
    mf_head_close(&head);
    return released;
}

static int content_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    const struct file_about *about = arg;

    (void)key;
    (void)key_len;
    return value_len == about->head_len + sizeof(uint64_t) &&
           memcmp(value, about->head, about->head_len) == 0;
}

/* Say whether another inode has this content, such as a version that was restored from the trash.
 * A second file with the same chunks would take them along when it is deleted. */
static bool is_in_use(struct salvage *s, const struct file_about *about)
{
    struct ns_key contents = ns_key(NS_T_CONTENT);

    return ns_read_prefix(s->rebuild.ns, &contents, content_item, (void *)about) != 0;
}

/* ---- content of a file ---- */

static void merge_close(struct merge *m)
{
    mf_head_close(&m->head);
    free(m->chunks);
    free(m->released);
}

struct ns_new_content salvage_commit_content(const struct file_about *about,
                                             const struct mf_head *head,
                                             const struct mf_chunk *chunks, size_t count)
{
    struct ns_new_content content = { .kind = NS_CONTENT_CHUNKS,
                                      .bytes = about->head,
                                      .bytes_len = about->head_len,
                                      .size = head->size,
                                      .flushed = about->flushed };

    for (size_t i = 0; i < count; i++) {
        const struct mf_chunk *c = &chunks[i];

        if (vs_id_is_zero(&c->id))
            continue;
        content.data_bytes += c->bytes;
        content.stored_bytes +=
            (uint64_t)vs_ec_fragment_bytes((size_t)c->bytes, c->red.k) * (c->red.k + c->red.m);
    }
    return content;
}

static int merge_open(struct merge *m)
{
    int r = mf_head_decode(m->about->head, m->about->head_len, &m->head);

    if (r == 0)
        r = salvage_head_whole(m->s, &m->head);
    if (r == 0)
        r = salvage_head_chunks(m->s, &m->head, &m->chunks, &m->count);
    if (r < 0)
        return r;
    m->content = salvage_commit_content(m->about, &m->head, m->chunks, m->count);
    return 0;
}

static bool has_segment(const struct mf_head *h, const struct vs_id *id)
{
    for (uint32_t i = 0; i < h->segment_count; i++)
        if (vs_id_cmp(&h->segments[i].id, id) == 0)
            return true;
    return false;
}

static int chunk_cmp(const void *a, const void *b)
{
    return vs_id_cmp(&((const struct mf_chunk *)a)->id, &((const struct mf_chunk *)b)->id);
}

/* Release the chunks that only the old content has. They are known only if its segments still
 * exist. */
static int merge_release(struct merge *m, const struct vs_buf *old)
{
    VS_AUTO_FREE struct mf_chunk *gone = NULL, *kept = NULL;
    struct mf_head head;
    size_t n = 0, count = 0, max;

    if (mf_head_decode(old->data, old->len, &head) < 0)
        return 0;
    if (salvage_head_chunks(m->s, &head, &gone, &count) < 0)
        count = 0;
    max = count + head.segment_count + 1;
    m->released = calloc(max, sizeof(*m->released));
    kept = calloc(m->count + 1, sizeof(*kept));
    for (size_t i = 0; kept != NULL && i < m->count; i++)
        kept[i] = m->chunks[i];
    if (kept != NULL && m->count > 0)
        qsort(kept, m->count, sizeof(*kept), chunk_cmp);
    for (uint32_t i = 0; m->released != NULL && i < head.segment_count; i++)
        if (!has_segment(&m->head, &head.segments[i].id))
            m->released[n++] = head.segments[i].id;
    for (size_t i = 0; kept != NULL && m->released != NULL && i < count; i++)
        if (!vs_id_is_zero(&gone[i].id) &&
            bsearch(&gone[i], kept, m->count, sizeof(*kept), chunk_cmp) == NULL)
            m->released[n++] = gone[i].id;
    mf_head_close(&head);
    m->content.released = m->released;
    m->content.released_count = n < NS_RELEASED_MAX ? n : NS_RELEASED_MAX;
    return kept != NULL && m->released != NULL ? 0 : -ENOMEM;
}

/* ---- adding files to the namespace ---- */

static int fallback_dir(struct salvage *s, uint64_t *ret)
{
    struct meta_req req = { .op = META_LOOKUP,
                            .ino = NS_INO_ROOT,
                            .name = FALLBACK_NAME,
                            .name_len = strlen(FALLBACK_NAME) };
    struct ns_entry e = { .kind = NS_E_CREATE,
                          .parent = NS_INO_ROOT,
                          .name = FALLBACK_NAME,
                          .name_len = strlen(FALLBACK_NAME),
                          .attr = { .mode = S_IFDIR | 0755, .uid = getuid(), .gid = getgid() } };
    struct ns_answer answer;
    int r = ns_read(s->rebuild.ns, &req);

    if (r == 0 && S_ISDIR(req.attr.mode)) {
        *ret = req.attr.ino;
        return 0;
    }
    r = salvage_apply(s, &e, &answer);
    if (r == 0)
        *ret = answer.attr.ino;
    if (r == -EEXIST) /* A file has that name. */
        *ret = NS_INO_ROOT;
    return r == -EEXIST ? 0 : r;
}

static int merge_parent(struct merge *m, uint64_t *ret)
{
    struct meta_req req = { .op = META_GETATTR, .ino = m->about->parent };

    if (req.ino != 0 && ns_read(m->s->rebuild.ns, &req) == 0 && S_ISDIR(req.attr.mode) &&
        req.attr.nlink > 0) {
        *ret = m->about->parent;
        return 0;
    }
    return fallback_dir(m->s, ret);
}

/* A commit has the name under which the file was written. `import` and rsync rename a file after
 * that, so the only copy of a video could keep a name that `ls` hides, that `mirror` skips, and
 * whose deletion the trash ignores. */
static bool has_outdated_name(const struct merge *m)
{
    return m->may_lack_rename && trash_is_temporary(m->about->name, m->about->name_len);
}

/* Choose the name of a new file, and return its length. ".a.mkv.Xy12Zq", if it is outdated, becomes
 * "a.mkv.Xy12Zq.salvaged". */
static size_t name_choose(const struct merge *m, char ret[NS_NAME_BYTES_MAX + 1])
{
    const char *name = m->about->name, *suffix = "";
    size_t len = m->about->name_len;

    if (has_outdated_name(m)) {
        suffix = SALVAGED_SUFFIX;
        for (; len > 0 && name[0] == '.'; len--)
            name++;
    }
    if (len == 0 || len + strlen(suffix) > NS_NAME_BYTES_MAX)
        return (size_t)snprintf(ret, NS_NAME_BYTES_MAX + 1, "file %llu",
                                (unsigned long long)m->about->ino);
    memcpy(ret, name, len);
    memcpy(ret + len, suffix, strlen(suffix) + 1);
    len += strlen(suffix);
    VS_ASSERT(!m->may_lack_rename || !trash_is_temporary(ret, len));
    return len;
}

/* Report a new file whose path is not that of its commit. */
static void say_new_path(const struct merge *m, const struct ns_entry *e, bool is_numbered)
{
    const struct file_about *a = m->about;
    const bool is_moved = e->parent != a->parent;
    const char *folder = is_moved && e->parent != NS_INO_ROOT ? FALLBACK_NAME "/" : "";
    const char *old_name = a->name_len > 0 ? a->name : e->name;
    const size_t old_len = a->name_len > 0 ? a->name_len : e->name_len;
    const char *reason;

    if (has_outdated_name(m))
        reason = "only its temporary name is known, and it may be unfinished";
    else if (is_moved)
        reason = "its folder is not known";
    else if (is_numbered)
        reason = "its name is taken";
    else
        return;
    salvage_say(m->s, SALVAGE_CHANGED, "%.*s: %s; it is %s%.*s now", (int)old_len, old_name, reason,
                folder, (int)e->name_len, e->name);
}

static int merge_create(struct merge *m)
{
    const struct file_about *a = m->about;
    char name[NS_NAME_BYTES_MAX + 1], numbered[NS_NAME_BYTES_MAX];
    const size_t len = name_choose(m, name);
    struct ns_entry e = { .kind = NS_E_CREATE,
                          .ino = m->is_other_file ? 0 : a->ino,
                          .name = name,
                          .name_len = len,
                          .now = a->mtime,
                          .set = NS_SET_MTIME,
                          .attr = { .mode = S_ISREG(a->mode) ? a->mode : S_IFREG | 0644,
                                    .uid = a->uid,
                                    .gid = a->gid,
                                    .mtime = a->mtime },
                          .content = m->content };
    struct ns_answer answer = { 0 };
    int r = merge_parent(m, &e.parent);

    if (r == 0)
        r = salvage_apply(m->s, &e, &answer);
    for (unsigned number = 2; r == -EEXIST && number < NS_NAME_NUMBER_MAX; number++) {
        e.name_len = ns_name_numbered(name, len, number, numbered);
        e.name = numbered;
        r = salvage_apply(m->s, &e, &answer);
    }
    m->ino = answer.attr.ino;
    if (r == 0)
        say_new_path(m, &e, e.name == numbered);
    return r;
}

/* Give a file of the copy its newer content. */
static int merge_swap(struct merge *m, const struct meta_req *now)
{
    struct ns_entry e = { .kind = NS_E_SWAP,
                          .ino = m->about->ino,
                          .parent = m->about->parent,
                          .name = m->about->name,
                          .name_len = m->about->name_len,
                          .now = m->about->mtime,
                          .base_version = now->attr.version };
    int r = now->attr.content == NS_CONTENT_CHUNKS ? merge_release(m, &now->bytes) : 0;

    e.content = m->content;
    m->ino = e.ino;
    return r < 0 ? r : salvage_apply(m->s, &e, NULL);
}

static bool shares_chunks(const struct merge *m, const struct vs_buf *content)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    struct mf_head head;
    size_t count = 0;
    bool shares = false;

    if (mf_head_decode(content->data, content->len, &head) < 0)
        return false;
    if (salvage_head_chunks(m->s, &head, &chunks, &count) < 0)
        count = 0;
    mf_head_close(&head);
    if (count > 0)
        qsort(chunks, count, sizeof(*chunks), chunk_cmp);
    for (size_t i = 0; count > 0 && !shares && i < m->count; i++)
        shares = !vs_id_is_zero(&m->chunks[i].id) &&
                 bsearch(&m->chunks[i], chunks, count, sizeof(*chunks), chunk_cmp) != NULL;
    return shares;
}

/* Return whether an unknown commit is a later version of the inode that has its number. */
static bool continues_inode(const struct merge *m, const struct meta_req *now)
{
    const struct file_about *a = m->about;
    struct meta_req named = {
        .op = META_LOOKUP, .ino = a->parent, .name = a->name, .name_len = a->name_len
    };

    if (now->attr.content == NS_CONTENT_CHUNKS && shares_chunks(m, &now->bytes))
        return true;
    if (!S_ISREG(now->attr.mode) || a->base_version < now->attr.version)
        return false;
    if (a->parent == 0 || a->name_len == 0)
        return true;
    return ns_read(m->s->rebuild.ns, &named) == 0 && named.attr.ino == a->ino;
}

/* Report an incomplete commit, unless there is no fragment of the file at all: then it was
 * removed. */
static void say_broken(struct salvage *s, const struct file_about *about, bool known)
{
    static const char nameless[] = "(a file without a name)";
    const char *name = about->name_len > 0 ? about->name : nameless;
    int len = (int)(about->name_len > 0 ? about->name_len : sizeof(nameless) - 1);

    if (about->ino == NS_INO_COPY || !salvage_inode_seen(s, about->ino))
        return;
    s->has_incomplete_commit = true;
    if (known)
        salvage_say(s, SALVAGE_CHANGED,
                    "%.*s: a newer version is incomplete on these nodes; the previous one is kept",
                    len, name);
    else
        salvage_say(s, SALVAGE_LOST,
                    "%.*s: too few of its fragments are on these nodes; give all available nodes",
                    len, name);
}

/* Report a complete commit that the namespace has refused. */
static void say_refused(struct salvage *s, const struct file_about *about, int r)
{
    const bool is_needless = r == -EEXIST || r == -ESTALE;
    const bool is_incomplete = r == -ENOENT || r == -VS_ECORRUPT;

    if (!is_needless && !is_incomplete && about->ino != NS_INO_COPY)
        salvage_say(s, SALVAGE_LOST, "%.*s: its newest version cannot be added: %s",
                    (int)about->name_len, about->name, vs_err_text(r));
}

/* How one commit relates to the namespace. */
struct commit {
    const struct salvage_note *note;
    bool is_newer;   /* by its session */
    bool is_open;    /* its session */
    bool is_unknown; /* to a lineage that has runs */
    bool has_inode;
    struct meta_req now; /* the inode with its number, and the content */
};

static int commit_add(struct merge *m, const struct commit *c)
{
    struct salvage *s = m->s;
    const bool may_be_in_use = !c->is_newer || (s->has_merged && !s->is_temporary);
    int r = merge_open(m);

    if (r < 0)
        return r;
    if (may_be_in_use && is_in_use(s, m->about))
        return -EEXIST;
    m->is_other_file = c->has_inode && c->is_unknown && !continues_inode(m, &c->now);
    if (c->is_open && !m->is_other_file)
        m->content.session = m->about->session;
    if (m->is_other_file || (!c->has_inode && m->about->ino != NS_INO_COPY))
        r = merge_create(m);
    else if (c->has_inode && c->now.attr.nlink == 0)
        r = -ESTALE;
    else
        r = merge_swap(m, &c->now);
    if (r < 0 || m->about->ino == NS_INO_COPY)
        return r;
    return salvage_base_stamp(s, m->ino, STAMP_UNLOGGED);
}

static void commit_report(struct salvage *s, const struct commit *c, int r)
{
    const struct file_about *about = &c->note->note.about;
    const bool is_of_fork = c->is_unknown && salvage_block(about->session) == s->history.block;
    const bool is_expected = c->is_newer || is_of_fork;

    if (is_expected && (r == -ENOENT || r == -VS_ECORRUPT))
        say_broken(s, about, c->has_inode);
    if (is_expected && r < 0 && !salvage_is_fatal(r))
        say_refused(s, about, r);
    if (!c->is_newer && r == 0)
        salvage_say(s, SALVAGE_CHANGED,
                    "%.*s: not in the metadata snapshot, but complete; recovered",
                    (int)about->name_len, about->name);
    if (r == 0 && about->ino != NS_INO_COPY)
        s->result->newer++;
}

/* Add one file. 1: no earlier commit of it is needed; 0: this one is incomplete or not used. */
static int merge_one(struct salvage *s, const struct salvage_note *note,
                     const struct lineage *lineage, bool has_lost_names)
{
    const struct file_about *about = &note->note.about;
    const bool has_runs = s->history.state.first_run != 0;
    struct merge m = { .s = s,
                       .about = about,
                       .may_lack_rename =
                           has_lost_names || salvage_block(about->session) != s->history.block };
    struct commit c = { .note = note,
                        .is_unknown = has_runs && about->ino != NS_INO_COPY &&
                                      !lineage_knows_id(lineage, &note->id),
                        .now = { .op = META_CONTENT, .ino = about->ino } };
    int r = is_newer(s, about->session, &c.is_open);

    if (r < 0)
        return r;
    c.is_newer = r > 0;
    c.has_inode = ns_read(s->rebuild.ns, &c.now) == 0;
    if (!c.is_newer && ((c.has_inode && !c.is_unknown) || is_released(s, about))) {
        vs_buf_close(&c.now.bytes);
        return !c.is_unknown && c.has_inode;
    }
    r = commit_add(&m, &c);
    merge_close(&m);
    vs_buf_close(&c.now.bytes);
    commit_report(s, &c, r);
    if (salvage_is_fatal(r))
        return r;
    return r == 0 || (r == -EEXIST && c.is_unknown);
}

int salvage_files_add_beside(struct salvage *s, const struct salvage_note *note)
{
    const struct file_about *about = &note->note.about;
    struct merge m = { .s = s, .about = about, .may_lack_rename = true, .is_other_file = true };
    int r = merge_open(&m);

    if (r == 0)
        r = merge_create(&m);
    if (r == 0)
        r = salvage_base_stamp(s, m.ino, STAMP_UNLOGGED);
    merge_close(&m);
    if (r == 0)
        salvage_say(s, SALVAGE_CHANGED, "%.*s: complete, and no history has deleted it; recovered",
                    (int)about->name_len, about->name);
    else if (!salvage_is_fatal(r))
        say_refused(s, about, r);
    s->result->newer += r == 0;
    return r;
}

typedef bool note_filter_fn(const struct salvage *s, const struct salvage_note *n);

static int commits_add(struct salvage *s, note_filter_fn *is_wanted, const struct lineage *lineage)
{
    VS_AUTO_FREE const struct salvage_note **all = calloc(s->note_count + 1, sizeof(*all));
    /* The losses so far are those of the snapshot and the log. */
    const bool has_lost_names = s->result->lost > 0;
    const uint64_t first_seq = salvage_trash_next_seq(s);
    size_t count = 0;
    int r = 0;

    if (all == NULL)
        return -ENOMEM;
    for (struct salvage_note *n = s->notes; n < s->notes + s->note_count; n++) {
        if (!n->note.has_about || !is_wanted(s, n))
            continue;
        n->is_claimed = true;
        all[count++] = n;
    }
    if (count > 0)
        qsort(all, count, sizeof(*all), about_cmp);
    for (size_t i = 0; r >= 0 && i < count;) {
        const uint64_t ino = all[i]->note.about.ino;

        salvage_progress(s, "adding newer files", i, count);
        /* Older commits are tried as long as none was complete. */
        for (r = 0; i < count && all[i]->note.about.ino == ino; i++)
            if (r == 0)
                r = merge_one(s, all[i], lineage, has_lost_names);
    }
    return r < 0 ? r : salvage_holds_apply_policy(s, first_seq);
}

static bool is_own_commit(const struct salvage *s, const struct salvage_note *n)
{
    const struct salvage_history *h = &s->history;

    if (!s->result->has_copy || salvage_block(n->note.about.session) != h->block)
        return false;
    if (h->state.first_run == 0 || (h->snapshot != NULL && n == h->snapshot->note))
        return true;
    return lineage_knows_id(&h->lineage, &n->id);
}

int salvage_files_add_own(struct salvage *s)
{
    return commits_add(s, is_own_commit, &s->history.lineage);
}

void salvage_files_claim_known(struct salvage *s, uint64_t block)
{
    for (struct salvage_note *n = s->notes; n < s->notes + s->note_count; n++)
        if (n->note.has_about && salvage_block(n->note.about.session) == block)
            n->is_claimed |= lineage_knows_id(&s->known, &n->id);
}

static bool is_unclaimed_commit(const struct salvage *s, const struct salvage_note *n)
{
    (void)s;
    return !n->is_claimed && n->note.about.ino != NS_INO_COPY;
}

int salvage_files_add_others(struct salvage *s)
{
    return commits_add(s, is_unclaimed_commit, &s->known);
}
