/* pause: lets the owner of an upload commit the chunks that are durable so far, without ending the
 * upload. Its keyframe search and its SHA-256 continue.
 *
 * A commit closes the upload's session, so no chunk may be in flight meanwhile. A paused upload
 * therefore cuts no chunks. It still takes appends, which stay in memory; the owner limits them.
 *
 * Threads: as in ingest/put/upload.h. */
#ifndef VS_INGEST_PUT_PAUSE_H
#define VS_INGEST_PUT_PAUSE_H

#include "ingest/put/upload.h"

/* Stop cutting, and end the wait of a writer that waits for the budget. f->done runs when no chunk
 * is in flight any more. The results are f->status, the error of the upload or 0, and f->chunks,
 * which are valid until upload_resume(). They are the durable chunks and holes from the start of
 * the upload; after an error, those before the first chunk that failed. A flushed or failed upload
 * can be paused, too. upload_hole() and upload_flush() must wait for upload_resume(). */
void upload_pause(struct upload *u, struct upload_flush *f);

/* Continue a paused upload. If its chunks were committed, `next` is the session for further chunks,
 * and upload_free() no longer gives up the committed ones. Otherwise `next` is NULL. */
void upload_resume(struct upload *u, struct upload_session *next);

/* Give up an id of this session that a failed commit has stored, so that the next commit releases
 * it. The id of a hole is ignored. */
void upload_session_give_up(struct upload_session *s, const struct vs_id *id);

/* Forget that the journal has refused more ids, so that the next request asks it again. */
void upload_session_clear_error(struct upload_session *s);

#endif
