/* upload: films that arrive in pieces, and the work on their files.
 *
 * Happy path: web_upload_new() begins an upload, each piece is appended to its file
 * in the inbox, and after the last byte the file is published; the callback of the last piece can
 * tell where. Failure: after an error the upload goes on where its file ends, which the next piece
 * finds out. An upload that nobody continues is closed after a moment, because the mount could not
 * end otherwise, and removed after a day. If this process ends, the unfinished file stays, and
 * web_upload_new() finds it by its id.
 *
 * Threads: any; one lock for all uploads. What waits for the mount runs on threads of their own. */
#ifndef VS_FS_WEB_UPLOAD_H
#define VS_FS_WEB_UPLOAD_H

#include "fs/web/upload_file.h"

#define WEB_UPLOADS_MAX      1024
#define WEB_UPLOAD_THREADS   8  /* pieces that are written at the same time */
#define WEB_UPLOAD_PUBLISH_S 10 /* longest time for which the last piece waits for the inbox */

struct web_upload;

/* What a client may know of an upload. */
struct web_upload_view {
    char id[WEB_UPLOAD_ID_BYTES];
    char path[WEB_PATH_BYTES]; /* as the client named it, or the film's place once it is stored */
    enum web_upload_phase phase;
    uint64_t size, offset;
    char note[WEB_UPLOAD_NOTE_BYTES]; /* a sentence for people, or "" */
};

/* Begin an upload of `size` bytes. With the id of an earlier one, whose file this process may have
 * forgotten, it goes on where that ends; NULL makes a new id. `modified_ms` is the film's time of
 * change since 1970; negative: now. It gets no more permissions than the file `replaced`, unless
 * that is "". It belongs to caller_current(). The caller gets a reference. -EBUSY: there are too
 * many uploads; -EEXIST: the id belongs to another file; -ENOMEM, -EAGAIN. */
int web_upload_new(const struct web *w, const char *path, const char *replaced, const char *id,
                   uint64_t size, int64_t modified_ms, struct web_upload **ret);
/* Return an upload with a reference, or NULL. While there are references it is neither closed nor
 * removed. */
struct web_upload *web_upload_get(const char *id, const struct caller *owner);
void web_upload_put(struct web_upload *u); /* NULL is allowed. */

/* Begin to append a piece of `len` bytes, which may be 0, for a request `arg`. After this returned
 * 0 the caller says what happens: web_upload_arrived() any number of times, then
 * web_upload_whole(), or web_upload_cut(). A request that is still sending a piece counts as cut
 * off. Errors are those of web_upload_state_check().
 *
 * `done` runs once after web_upload_whole() has returned 0, on a thread of the uploads. `err` is 0;
 * -ESTALE: the upload goes on at another offset; -ENOSPC: the store is full, or will be; or another
 * negative errno. */
typedef void web_upload_done_fn(struct web_upload *u, void *arg, int err);
int web_upload_begin(struct web_upload *u, uint64_t offset, size_t len, void *arg,
                     web_upload_done_fn *done);
/* More bytes have arrived, directly behind the earlier ones in memory. They are written from now
 * on, and must stay until `done`, or until web_upload_cut() has returned. */
void web_upload_arrived(struct web_upload *u, void *arg, const void *bytes, size_t len);
/* All bytes have arrived. -ESTALE: the request has counted as cut off. */
int web_upload_whole(struct web_upload *u, void *arg);
/* The request has ended. If its piece is not whole, what was written of it stays. */
void web_upload_cut(struct web_upload *u, void *arg);

/* Remove the upload and its unfinished file once the last reference is gone. -EALREADY: all of it
 * has arrived, so it is the library's. */
int web_upload_give_up(struct web_upload *u);

void web_upload_look(struct web_upload *u, struct web_upload_view *ret);

#endif
