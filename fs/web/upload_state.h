/* upload_state: what an upload by HTTP has received, what it may take next, and how its unfinished
 * file is called.
 *
 * An upload arrives in pieces, one after the other. Until it is whole, its bytes are in the inbox
 * under a temporary name (fs/mount/inbox/rules.h), which is never published, whichever process
 * ends. Then the file gets its own name, and the inbox publishes it like any other.
 *
 * Pure. Threads: none; the owner serialises calls. */
#ifndef VS_FS_WEB_UPLOAD_STATE_H
#define VS_FS_WEB_UPLOAD_STATE_H

#include "meta/model/types.h"

#define WEB_UPLOAD_ID_BYTES    17 /* 16 hex digits and a NUL */
/* time without a request after which the unfinished file is closed, so that the mount can end */
#define WEB_UPLOAD_OPEN_IDLE_S 5
/* time without a request after which an unfinished upload is removed */
#define WEB_UPLOAD_KEEP_S      86400
/* time for which a finished upload can still be asked about */
#define WEB_UPLOAD_KEEP_DONE_S 3600
#define WEB_UPLOAD_PART_ENDING ".part"

enum web_upload_phase {
    WEB_UPLOAD_RECEIVING,
    WEB_UPLOAD_STORING, /* All bytes are there; they become durable and are published. */
    WEB_UPLOAD_STORED,
    WEB_UPLOAD_REFUSED, /* It is whole, but the library does not take it. */
};
const char *web_upload_phase_text(enum web_upload_phase phase);

struct web_upload_state {
    enum web_upload_phase phase;
    uint64_t size, offset; /* bytes of the whole file, and how many of them were written */
    bool busy;             /* a piece arrives or is written, or the file is being closed */
    bool given_up;         /* the client gave it up while it was busy */
    int fd;                /* of the unfinished file; -1 while that is closed */
    unsigned requests;     /* requests in flight that belong to it */
    int64_t used_ns;       /* monotonic time of the last request */
};

/* an offset that means the end of what is there */
#define WEB_UPLOAD_AT_END UINT64_MAX

/* Say whether `bytes` bytes from `offset` on can be written now. 0; -EBUSY: another piece is being
 * written; -ESTALE: the upload goes on at s->offset, or is whole; -EFBIG: the file would be longer
 * than announced. */
int web_upload_state_check(const struct web_upload_state *s, uint64_t offset, uint64_t bytes);

enum web_upload_care {
    WEB_UPLOAD_KEEP,
    WEB_UPLOAD_CLOSE,  /* close its file; a later piece opens it again */
    WEB_UPLOAD_REMOVE, /* remove it, and its file unless it is stored */
};
/* Decide what to do with an upload that nobody asks for. */
enum web_upload_care web_upload_state_care(const struct web_upload_state *s, int64_t now_ns);

/* Make the name of the unfinished file: NAME.ID.part, where NAME is cut if that would be too long.
 */
void web_upload_part_name(const char *name, const char *id, char ret[NS_NAME_BYTES_MAX + 1]);
/* Say whether web_upload_part_name() made this name. */
bool web_upload_is_part_name(const char *name);
/* Say whether the text is an id: 16 lower-case hex digits. */
bool web_upload_is_id(const char *text);

#endif
