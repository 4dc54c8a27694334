/* recording: recognises the files of an HLS or DASH recording in progress, which stay in the inbox
 * until their playlist has ended.
 *
 * Failure: a playlist that cannot be read counts as ended, and its segments are published. */
#include "fs/mount/inbox/recording.h"
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/read/content.h"
#include "ingest/cut/box_scan_playlist.h"
#include <stdlib.h>

#define PLAYLISTS_MAX 16 /* per directory: one for each rendition */

/* Return the bytes of a playlist, which the caller frees, or NULL. */
static char *playlist_read(struct vsfs *fs, struct content *c)
{
    VS_AUTO_FREE char *text =
        c->size > 0 && c->size <= BOX_SCAN_PLAYLIST_BYTES ? malloc(c->size) : NULL;

    if (text == NULL || content_read_wait(c, fs->reader, 0, text, c->size) != (int64_t)c->size)
        return NULL;
    return vs_take(&text);
}

/* Say whether the file of this name is a playlist without an end that names `part`, which may be
 * NULL. The name is looked up, because a recorder replaces its playlist again and again. */
static bool playlist_goes_on(struct vsfs *fs, struct inbox_name at, const struct inbox_name *part)
{
    VS_AUTO_FREE char *text = NULL;
    struct ns_attr attr;
    struct content *c;
    size_t len;

    if (inbox_stat(fs, at, &attr) < 0 || content_load_wait(fs->meta, attr.ino, &c, &attr) < 0)
        return false;
    text = playlist_read(fs, c);
    len = c->size;
    content_put(c);
    return text != NULL && box_scan_playlist_goes_on(text, len) &&
           (part == NULL || box_scan_playlist_names(text, len, part->text, part->len));
}

/* The same for any playlist that waits in this directory. */
static bool any_playlist_goes_on(struct vsfs *fs, uint64_t dir, const struct inbox_name *part)
{
    struct inbox_name playlists[PLAYLISTS_MAX];
    size_t count = inbox_waiting_playlists(fs->inbox, dir, playlists, PLAYLISTS_MAX);

    for (size_t n = 0; n < count; n++)
        if (playlist_goes_on(fs, playlists[n], part))
            return true;
    return false;
}

enum inbox_why inbox_playlist_why(struct vsfs *fs, struct inbox_name at, struct content *c)
{
    VS_AUTO_FREE char *text = playlist_read(fs, c);

    if (text != NULL && box_scan_playlist_goes_on(text, c->size))
        return INBOX_FOR_PLAYLIST;
    if (text == NULL || !box_scan_playlist_is_master(text, c->size))
        return INBOX_FOR_NOTHING;
    return any_playlist_goes_on(fs, at.dir, NULL) ? INBOX_FOR_PARTS : INBOX_FOR_START;
}

bool inbox_is_segment(struct vsfs *fs, struct inbox_name at)
{
    return any_playlist_goes_on(fs, at.dir, &at);
}

bool inbox_is_recording(struct vsfs *fs, uint64_t ino, struct inbox_name at)
{
    struct inbox_task w;

    return (inbox_waiting_find(fs->inbox, ino, &w) && w.why == INBOX_FOR_PARTS) ||
           (inbox_is_playlist(at.text, at.len) ? playlist_goes_on(fs, at, NULL)
                                               : inbox_is_segment(fs, at));
}
