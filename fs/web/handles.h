/* handles: films that stay open between the range requests of a player.
 *
 * The mount reads ahead for an open file, counts how often it was watched, and lists it as a
 * stream. A browser reads a film by many requests, which would each open it anew. So a player adds
 * `view=ID` to its requests, with an ID of its own, and all requests with the same ID and path
 * share one descriptor.
 *
 * Happy path: the player says when it has ended, and the file is closed. Failure: if it does not,
 * the file is closed after HANDLES_IDLE_S without a request; with HANDLES_MAX open films another
 * one is opened for each request.
 *
 * Threads: any; handles_get() waits for the mount, but not under the lock. */
#ifndef VS_FS_WEB_HANDLES_H
#define VS_FS_WEB_HANDLES_H

#include "common/os/worker.h"
#include "fs/web/caller.h"
#include "fs/web/web_path.h"

#define HANDLES_MAX        256
#define HANDLES_IDLE_S     150 /* Pages in the background may ask once a minute only. */
#define HANDLES_VIEW_BYTES 64  /* room for the ID of a player and a NUL */

struct web;

struct handle {
    struct vs_list link;   /* in `all`; the fields down to `used_ns` are guarded by its lock */
    unsigned users;        /* number of requests that use it now */
    bool is_over;          /* whether it is closed after the last of them */
    int64_t used_ns;       /* monotonic time at which the last request has ended */
    _Atomic uint64_t next; /* offset behind the last answer */
    int fd;
    struct caller caller; /* who opened it; nobody else gets it */
    char view[HANDLES_VIEW_BYTES], path[WEB_PATH_BYTES];
};

struct handles {
    pthread_mutex_t lock;
    struct vs_list all; /* of struct handle */
    unsigned count;
    struct vs_worker close_idle;
};

void handles_start(struct handles *h, struct vs_exec *exec);
/* Close all, when no request runs any more. */
void handles_stop(struct handles *h);

/* Open a film for reading, or find it open. `view` may be NULL. Pair with handles_put(). Errors are
 * those of web_open(). */
int handles_get(struct web *w, const char *view, const char *path, struct handle **ret);
void handles_put(struct handles *h, struct handle *handle);

/* The player `view` has ended: close its films soon. */
void handles_end(struct handles *h, const char *view);

#endif
