/* lost_files: finds the files with lost chunks.
 *
 * Failure: a directory or file that is deleted during the walk is skipped. One that cannot be read,
 * because its manifest is damaged or was just replaced, is skipped too, and the list is then
 * reported as incomplete. */
#include "fs/mount/jobs/lost_files.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/min_timeout.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/jobs/mirror_records.h"
#include "fs/mount/read/content.h"
#include "meta/client/tree_walk.h"
#include "meta/inventory/census_keeper.h"
#include "meta/inventory/lost_in_trash.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct walk {
    struct vsfs *fs;
    const struct vs_id *lost; /* ids of lost chunks, ascending */
    size_t lost_count;
    struct vs_json *named;
    uint64_t found;
    const struct vs_json *mirrors;
    uint64_t mirrored[MIRRORS_MAX]; /* of the found files, for each of those */
    bool has_skipped;               /* whether a file or directory could not be read */
    int64_t until_ns, trash_until_ns;
    struct vs_json *trashed, *held; /* paths */
    uint64_t trashed_count;
};

static int compare_ids(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static bool is_lost(const struct walk *w, const struct vs_id *id)
{
    return bsearch(id, w->lost, w->lost_count, sizeof(*w->lost), compare_ids) != NULL;
}

/* Returns 1 if a chunk of the file is lost, otherwise 0 or an error. */
static int content_needs_lost(struct walk *w, uint64_t ino)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    struct content *c = NULL;
    struct ns_attr attr;
    size_t count = 0;
    int r = content_load_wait(w->fs->meta, ino, &c, &attr);

    if (r == 0 && c->kind == NS_CONTENT_CHUNKS)
        r = content_chunks_wait(c, &chunks, &count);
    content_put(c);
    for (size_t i = 0; r == 0 && i < count; i++)
        if (is_lost(w, &chunks[i].id))
            return 1;
    return r;
}

/* The same for a file of the library, whose probe chunk is replaced if only that is lost. */
static int file_needs_lost(struct walk *w, uint64_t ino)
{
    const int r = content_needs_lost(w, ino);
    struct vs_id probe;

    if (r == 0 && meta_probe_chunk(w->fs->meta, ino, &probe) == 1 && is_lost(w, &probe))
        media_worker_add(w->fs->media, ino, MEDIA_WORKER_AGAIN, NULL, 0);
    return r == -ENOENT ? 0 : r;
}

static bool walk_has_time(const struct walk *w)
{
    return vs_now_ns(w->fs->clock) < w->until_ns && !w->fs->counts.is_ending;
}

static void count_mirrored(struct walk *w, const struct tree_walk_entry *entry)
{
    const struct vs_json *m = vs_json_first(w->mirrors);

    for (unsigned n = 0; m != NULL && n < MIRRORS_MAX; n++, m = vs_json_next(m))
        w->mirrored[n] += mirror_record_covers(m, entry->path, &entry->dirent->attr);
}

static void mirror_members_set(struct vs_json *j, const char *id, uint64_t count)
{
    if (id == NULL)
        return;
    vs_json_set_text(j, "lost_files_mirror", id);
    vs_json_set_u64(j, "lost_files_mirrored", count);
}

static void name_best_mirror(const struct walk *w, struct vs_json *j)
{
    const struct vs_json *m = vs_json_first(w->mirrors);
    const char *id = NULL;
    uint64_t most = 0;

    for (unsigned n = 0; m != NULL && n < MIRRORS_MAX; n++, m = vs_json_next(m))
        if (w->mirrored[n] > most) {
            most = w->mirrored[n];
            id = vs_json_get_text(m, "id");
        }
    mirror_members_set(j, id, most);
}

static int walk_name(void *arg, struct tree_walk_entry *entry)
{
    struct walk *w = arg;
    const struct ns_attr *attr = &entry->dirent->attr;
    int r;

    if (!walk_has_time(w))
        return -ETIMEDOUT;
    if (!S_ISREG(attr->mode) || attr->content != NS_CONTENT_CHUNKS)
        return 0;
    r = file_needs_lost(w, attr->ino);
    if (r < 0)
        w->has_skipped = true;
    if (r == 1)
        count_mirrored(w, entry);
    if (r == 1 && w->found++ < LOST_FILES_NAMED)
        vs_json_add_text(w->named, entry->path);
    return 0;
}

static int skip_directory(void *arg, int err)
{
    struct walk *w = arg;

    (void)err;
    w->has_skipped = true;
    return 0;
}

/* False: there may be more lost files than were found. */
static bool walk_all(struct walk *w)
{
    const struct tree_walk library = { .meta = w->fs->meta,
                                       .with_attr = true,
                                       .visit = walk_name,
                                       .on_error = skip_directory,
                                       .arg = w };

    return tree_walk_run(&library, NS_INO_ROOT) == 0 && !w->has_skipped && walk_has_time(w);
}

static bool trash_has_time(void *arg)
{
    const struct walk *w = arg;

    return walk_has_time(w) && vs_now_ns(w->fs->clock) < w->trash_until_ns;
}

static void note_trashed(void *arg, const struct trash_record *t, bool is_held)
{
    struct walk *w = arg;
    char path[TRASH_PATH_BYTES_MAX + 1];

    w->trashed_count++;
    if (t->place.path_len == 0)
        return;
    snprintf(path, sizeof(path), "%.*s", (int)t->place.path_len, t->place.path);
    if (vs_json_count(w->trashed) < LOST_FILES_NAMED)
        vs_json_add_text(w->trashed, path);
    if (is_held && vs_json_count(w->held) < LOST_FILES_NAMED)
        vs_json_add_text(w->held, path);
}

/* True: only the trash has lost chunks. It gets at most half of the time. */
static bool search_trash(struct walk *w)
{
    const struct lost_in_trash q = { w->fs->meta,    w->lost,      w->lost_count,
                                     trash_has_time, note_trashed, w };
    const int64_t now_ns = vs_now_ns(w->fs->clock);

    w->trash_until_ns = now_ns + (w->until_ns - now_ns) / 2;
    w->trashed = vs_json_array();
    w->held = vs_json_array();
    return lost_in_trash_search(&q);
}

static int64_t members_set(struct vs_json *j, struct vs_json *named, uint64_t count,
                           bool is_complete)
{
    vs_json_set(j, "lost_files", named);
    vs_json_set_u64(j, "lost_files_count", count);
    vs_json_set_bool(j, "lost_files_complete", is_complete);
    return (int64_t)count;
}

static int64_t add_until(struct vsfs *fs, const struct vs_id *lost, size_t count, int64_t until_ns,
                         struct vs_json *j)
{
    struct walk w = {
        .fs = fs, .lost = lost, .lost_count = count, .named = vs_json_array(), .until_ns = until_ns
    };
    struct vs_json *records = vs_json_object();
    bool is_complete;

    (void)mirror_records_add(fs->meta, records);
    w.mirrors = vs_json_get(records, "mirrors");
    is_complete = search_trash(&w) || (walk_all(&w) && count < CENSUS_LOST_MAX);
    name_best_mirror(&w, j);
    vs_json_free(records);
    if (is_complete && w.found == 0 && w.trashed_count > 0) {
        vs_json_set(j, "lost_in_trash", vs_take(&w.trashed));
        vs_json_set(j, "lost_and_held", vs_take(&w.held));
        vs_json_set_u64(j, "lost_in_trash_count", w.trashed_count);
    }
    vs_json_free(w.trashed);
    vs_json_free(w.held);
    return members_set(j, w.named, w.found, is_complete);
}

int64_t lost_files_add(struct vsfs *fs, const struct vs_id *lost, size_t count,
                       struct vs_json *status)
{
    return add_until(fs, lost, count,
                     vs_now_ns(fs->clock) + vs_timeout_ns(LOST_FILES_MS * VS_NS_PER_MS), status);
}

static char *describe(void *arg, const struct vs_id *lost, size_t count)
{
    struct vsfs *fs = arg;
    struct vs_json *j = vs_json_object();
    const int64_t began_ns = vs_now_ns(fs->clock);
    const int64_t slow_ns = vs_timeout_ns(LOST_FILES_MS * VS_NS_PER_MS) / 2;
    char *text;

    (void)add_until(fs, lost, count, INT64_MAX, j);
    vs_json_set_u64(j, "chunks", count);
    vs_json_set_bool(j, "slow", vs_now_ns(fs->clock) - began_ns > slow_ns);
    text = vs_json_print(j, false);
    vs_json_free(j);
    return text;
}

int lost_files_keeper_new(struct vsfs *fs, struct census_keeper **ret)
{
    const struct census_keeper_config config = {
        .meta = fs->meta, .stores = &fs->stores, .describe_lost = describe, .arg = fs
    };

    return census_keeper_new(ret, &config);
}

static struct vs_json *copy_paths(const struct vs_json *from, const char *key)
{
    struct vs_json *paths = vs_json_array();

    for (const struct vs_json *n = vs_json_first(vs_json_get(from, key)); n != NULL;
         n = vs_json_next(n))
        vs_json_add_text(paths, vs_json_text(n));
    return paths;
}

static int64_t add_described(const struct vs_json *j, struct vs_json *status)
{
    bool is_complete = false;
    uint64_t count = 0, mirrored = 0, trashed;

    (void)vs_json_get_u64(j, "lost_files_count", &count);
    (void)vs_json_get_bool(j, "lost_files_complete", &is_complete);
    (void)vs_json_get_u64(j, "lost_files_mirrored", &mirrored);
    mirror_members_set(status, vs_json_get_text(j, "lost_files_mirror"), mirrored);
    if (vs_json_get_u64(j, "lost_in_trash_count", &trashed) == 0) {
        vs_json_set(status, "lost_in_trash", copy_paths(j, "lost_in_trash"));
        vs_json_set(status, "lost_and_held", copy_paths(j, "lost_and_held"));
        vs_json_set_u64(status, "lost_in_trash_count", trashed);
    }
    return members_set(status, copy_paths(j, "lost_files"), count, is_complete);
}

int64_t lost_files_add_counted(struct vsfs *fs, const struct census_report *count,
                               struct vs_json *status)
{
    uint64_t chunks = count->lost.len / sizeof(struct vs_id);
    struct vs_json *described = NULL;
    bool is_slow = false;
    int64_t files;

    if (count->lost_text != NULL)
        (void)vs_json_parse(count->lost_text, strlen(count->lost_text), &described);
    if (described == NULL && chunks == 0)
        return 0;
    (void)vs_json_get_bool(described, "slow", &is_slow);
    if (chunks > 0 && !is_slow) {
        files = lost_files_add(fs, (const void *)count->lost.data, chunks, status);
    } else {
        files = add_described(described, status);
        (void)vs_json_get_u64(described, "chunks", &chunks);
    }
    vs_json_free(described);
    if (chunks < count->census.lost) /* More were lost since the survey. */
        vs_json_set_bool(status, "lost_files_complete", false);
    return files;
}
