/* live: adds the open files to the status. */
#include "fs/mount/report/live.h"
#include "common/base/cleanup.h"
#include "fs/mount/inode/read_report.h"
#include "fs/mount/read/read_ahead.h"
#include "fs/mount/report/status.h"
#include "fs/mount/write/wfile.h"
#include "sched/fetch/sources.h"

/* Set the path of a file that somebody has open. */
static void live_path(struct vs_json *j, struct name_filter *filter, struct inode *i)
{
    char path[READ_REPORT_PATH_BYTES];

    read_report_path(filter->fs, i, path);
    if (name_filter_allows_in(filter, path, inode_state(i).parent))
        vs_json_set_text(j, "path", path);
    else
        vs_json_set_text(j, "path", READER_HIDDEN_PATH);
}

static struct vs_json *live_sources(struct vsfs *fs, uint64_t ino)
{
    struct vs_json *j = vs_json_object();
    uint64_t bytes[STORE_SET_MAX];

    fetch_sources_sum(ino, store_set_now_ns(&fs->stores), bytes);
    for (unsigned i = 0; i < fs->stores.count; i++)
        if (bytes[i] > 0)
            vs_json_set_u64(j, fs->stores.entries[i].name, bytes[i]);
    return j;
}

static struct vs_json *live_stream(struct name_filter *filter, const struct read_ahead_stream *s)
{
    struct vsfs *fs = filter->fs;
    struct inode *i = inode_find(fs->inodes, s->ino);
    struct vs_json *j = vs_json_object();

    if (i != NULL)
        live_path(j, filter, i);
    inode_put(fs->inodes, i);
    vs_json_set_text(j, "kind", s->kind == READ_PLAYBACK ? "playback" : "copy");
    vs_json_set_u64(j, "size", s->size);
    vs_json_set_u64(j, "position", s->position);
    vs_json_set_u64(j, "bytes_per_second", s->pace_bps);
    vs_json_set_u64(j, "stalls", s->stalls);
    vs_json_set(j, "node_bytes", live_sources(fs, s->ino));
    if (s->film_bps > 0) {
        double bytes_per_ms = (double)s->film_bps / 1000;

        vs_json_set_u64(j, "film_ms", (uint64_t)((double)s->size / bytes_per_ms));
        vs_json_set_u64(j, "position_ms", (uint64_t)((double)s->position / bytes_per_ms));
    }
    if (s->kind == READ_PLAYBACK)
        vs_json_set_u64(j, "buffered_ms", s->buffered_ms);
    return j;
}

static void live_streams(struct vs_json *j, struct name_filter *filter)
{
    struct vsfs *fs = filter->fs;
    static const enum read_kind kinds[] = { READ_PLAYBACK, READ_COPY };
    VS_AUTO_FREE struct read_ahead_stream *all = calloc(LIVE_LIST_MAX, sizeof(*all));
    struct vs_json *list = vs_json_array();
    unsigned count = 0;

    for (unsigned k = 0; k < 2 && all != NULL; k++) {
        unsigned left = count < LIVE_LIST_MAX ? LIVE_LIST_MAX - count : 0;
        unsigned found = read_ahead_list(fs->ahead, kinds[k], all, left);

        for (unsigned n = 0; n < found && n < left; n++)
            vs_json_add(list, live_stream(filter, &all[n]));
        count += found;
    }
    vs_json_set(j, "streams", list);
    vs_json_set_u64(j, "streams_count", count);
}

static struct vs_json *live_upload(struct name_filter *filter, struct inode *i)
{
    struct vsfs *fs = filter->fs;
    struct ns_attr attr = { 0 };
    struct vs_json *j = vs_json_object();
    uint64_t whole = wfile_whole_bytes(fs, i);

    wfile_getattr(i, &attr);
    vs_json_set_u64(j, "inode", i->ino);
    live_path(j, filter, i);
    vs_json_set_u64(j, "size", attr.size);
    if (whole > 0)
        vs_json_set_u64(j, "whole_size", whole);
    return j;
}

static void live_uploads(struct vs_json *j, struct name_filter *filter)
{
    struct vsfs *fs = filter->fs;
    struct vs_json *list = vs_json_array();
    VS_AUTO_FREE uint64_t *inos = NULL;
    int64_t known = inode_list(fs->inodes, &inos);
    unsigned count = 0;

    for (int64_t n = 0; n < known; n++) {
        struct inode *i = inode_find(fs->inodes, inos[n]);

        if (i != NULL && inode_state(i).writers > 0 && wfile_dirty(i) && count++ < LIVE_LIST_MAX)
            vs_json_add(list, live_upload(filter, i));
        inode_put(fs->inodes, i);
    }
    vs_json_set(j, "uploads", list);
    vs_json_set_u64(j, "uploads_count", count);
}

struct vs_json *live_json(struct vsfs *fs, const struct report_reader *reader, int *ret_status)
{
    struct vs_json *j = status_json_recent(fs, reader, ret_status);
    struct name_filter filter = { .fs = fs, .reader = reader };

    if (j == NULL)
        return NULL;
    /* Without the metadata, the check of a user's permissions would wait. */
    if (reader->kind == READER_USER && vs_json_get(j, "files") == NULL)
        filter.reader = &reader_outside;
    live_streams(j, &filter);
    live_uploads(j, &filter);
    return j;
}
