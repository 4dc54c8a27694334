/* Decides on the commits that no file of the result has, which `gc` would list
 * (meta/gc/unknown_files.h).
 *
 * Happy path: there is none. One whose deletion a history has recorded gets a TOMB, so that it is
 * no longer listed. Any other becomes a file of its own, or a held version of the file whose chunks
 * it shares. Failure: one that is incomplete stays on the nodes and
 * in that list. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/rescue/salvage_merge.h"
#include <stdlib.h>
#include <sys/stat.h>

static int segment_mark_used(void *arg, const struct vs_id *id)
{
    struct salvage *s = arg;
    const struct salvage_note *n = salvage_note_find(s, id);

    if (n != NULL)
        s->notes[n - s->notes].is_used = true;
    return 0;
}

static bool is_unclaimed(const struct salvage_note *n)
{
    return n->note.has_about && n->note.about.ino != NS_INO_COPY && !n->is_used;
}

static int tomb_register(struct salvage *s, const struct salvage_note *n)
{
    const struct place_value tomb = { .state = PLACE_TOMB };
    struct vs_buf value = { 0 };
    int r = place_value_encode(&tomb, &value);

    VS_ASSERT(n->is_released && !n->is_used);
    if (r == 0)
        r = salvage_write_check(s,
                                meta_rebuild_register(&s->rebuild, &n->id, value.data, value.len));
    vs_buf_close(&value);
    return r;
}

static bool has_directory(struct salvage *s, uint64_t ino)
{
    struct ns_attr dir;

    return ino != 0 && merge_attr_read(s->rebuild.ns, ino, &dir) == 0 && S_ISDIR(dir.mode) &&
           dir.nlink > 0;
}

/* A deleted file that must take the version returns to its directory, or else to the root. */
static int commit_add_version(struct history_merge *m, const struct file_about *about,
                              const struct merge_content *content)
{
    static const char nameless[] = "old version";
    const bool is_displaced = !has_directory(m->s, about->parent);
    struct item dir = { .ours = is_displaced ? NS_INO_ROOT : about->parent, .m = m };
    struct item file = { .parent = &dir,
                         .name = about->name_len > 0 ? about->name : nameless,
                         .name_len = about->name_len > 0 ? about->name_len : sizeof(nameless) - 1,
                         .is_displaced = is_displaced,
                         .is_in_trash = true,
                         .m = m };

    return merge_shared_add(&file, content, about->ino, true);
}

static int commit_revive(struct history_merge *m, const struct salvage_note *n)
{
    struct merge_content content;
    int r = merge_content_of_commit(m->s, &n->note.about, &content);

    if (r == 0 && content.is_whole)
        r = merge_content_sharing(m, &content, NULL);
    if (r == SHARES_NOTHING && content.is_whole) {
        r = salvage_files_add_beside(m->s, n);
        if (r == 0)
            r = merge_content_add_used(m, &content);
    } else if (r == SHARES_SOME && content.is_whole) {
        r = commit_add_version(m, &n->note.about, &content);
    }
    merge_content_close(&content);
    return salvage_is_fatal(r) ? r : 0;
}

/* The ids of one owner ascend with time, so the newest of several commits that share chunks becomes
 * the file. */
static int commits_revive(struct salvage *s)
{
    struct history_merge m = { .s = s };
    int r = 0;

    for (size_t i = s->note_count; r == 0 && i-- > 0;)
        if (is_unclaimed(&s->notes[i]) && !s->notes[i].is_released)
            r = commit_revive(&m, &s->notes[i]);
    free(m.used.ids);
    free(m.added.ids);
    return r;
}

int salvage_unclaimed_settle(struct salvage *s)
{
    int r = ns_segments_walk(s->rebuild.ns, segment_mark_used, s);

    salvage_evidence_mark_released(s);
    if (r == 0)
        r = commits_revive(s);
    /* What one history has deleted may be the version of another one that could not be merged. */
    if (r < 0 || s->result->lost > 0)
        return r;
    r = ns_segments_walk(s->rebuild.ns, segment_mark_used, s);
    for (size_t i = 0; r == 0 && i < s->note_count; i++)
        if (is_unclaimed(&s->notes[i]) && s->notes[i].is_released)
            r = tomb_register(s, &s->notes[i]);
    return r;
}
