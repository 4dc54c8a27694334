/* box_scan_playlist: finds out whether a recording is in progress, and which files are parts of it.
 * Pure.
 *
 * A recorder writes numbered parts, and updates a playlist that names them (HLS, RFC 8216; DASH,
 * ISO/IEC 23009-1). Until the playlist has its end mark, more parts will follow. Any input gives an
 * answer. */
#ifndef VS_INGEST_CUT_BOX_SCAN_PLAYLIST_H
#define VS_INGEST_CUT_BOX_SCAN_PLAYLIST_H

#include <stddef.h>

/* number of bytes that are read of a playlist, enough for some 10,000 parts */
#define BOX_SCAN_PLAYLIST_BYTES (1u << 20)

/* Say whether this is a playlist of media parts without #EXT-X-ENDLIST, or a dynamic DASH manifest.
 * Playlists of songs or of other playlists are always complete. */
bool box_scan_playlist_goes_on(const char *text, size_t len);
/* Say whether this is an HLS playlist of other playlists. */
bool box_scan_playlist_is_master(const char *text, size_t len);
/* Say whether the playlist names this file, or one that differs only in its numbers. So a part is
 * recognised even if the playlist does not name it yet, or has dropped it because it only lists the
 * last minutes. */
bool box_scan_playlist_names(const char *text, size_t len, const char *name, size_t name_len);
/* Say whether a file of this name can be such a part: it has a number and an extension that
 * recorders use. */
bool box_scan_playlist_may_name(const char *name, size_t len);

#endif
