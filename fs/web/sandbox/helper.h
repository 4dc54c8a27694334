/* helper: the requests of the confined web server (sandbox.h) to its helper, a process that has
 * kept the server's original rights (fs/web/process/web_helper.c).
 *
 * The helper does not trust the server. No request names a path, a program or an option; it selects
 * among what the helper knew before the first connection, or lists by itself.
 *
 * Each request has a socket of its own, its channel, so requests do not wait for each other.
 * Failure: -ENOTCONN if the helper has exited; the server then exits too.
 *
 * Threads: any; calls block. */
#ifndef VS_FS_WEB_SANDBOX_HELPER_H
#define VS_FS_WEB_SANDBOX_HELPER_H

#include "common/base/buf.h"

#define HELPER_NAME_BYTES         72
#define HELPER_PAYLOAD_BYTES_MAX  (4u << 20)
#define HELPER_RESPONSE_BYTES_MAX (64u << 20)

enum helper_verb {
    /* own_files.h; `number` is an enum own_file_id */
    HELPER_FILE_STAT,
    HELPER_FILE_LOAD,
    HELPER_FILE_SAVE, /* the payload */
    HELPER_FILE_REMOVE,
    HELPER_FILES_LOCK, /* until the channel is closed */
    /* `name` is a Unix user, or "" for the uid in `number` */
    HELPER_FIND_USER,
    HELPER_OPEN_LIBRARY, /* as that user; the response has a descriptor */
    HELPER_START_PARSER, /* the response has its socket; it runs until the channel is closed */

    /* The actions. Each response is JSON, or after a failure a sentence. */
    HELPER_CHECK,
    HELPER_DRILL, /* for `number` seconds */
    HELPER_LIST_MOUNTED,
    HELPER_LIST_DEVICES,
    HELPER_NODE_ADD,     /* on `disk` */
    HELPER_NODE_REPLACE, /* the node `name`, by `disk` */
    HELPER_NODE_REMOVE,
    HELPER_NODE_ACKNOWLEDGE,
    HELPER_SETTINGS,
    HELPER_MIRROR_DISK,
    HELPER_MIRROR_HOUR, /* `number` */
    HELPER_MIRROR_RUN,
    HELPER_ALERT_ADDRESS, /* the payload */
    HELPER_ALERT_TEST,
    HELPER_PEOPLE, /* the payload: fs/admin/people/request.h */
};

/* An entry of HELPER_LIST_MOUNTED, or if `sequence` is not 0, of HELPER_LIST_DEVICES. */
struct helper_disk {
    uint64_t mount_id, sequence;
    char serial[HELPER_NAME_BYTES]; /* Sequence numbers begin again at each boot. */
};

struct helper_request {
    uint32_t verb, payload_bytes;
    uint64_t number;
    char name[HELPER_NAME_BYTES];
    struct helper_disk disk;
};

/* ---- the server ---- */

/* Call it before any thread starts. Without it, as in commands, a process acts by itself. */
void helper_connect(int socket);
bool helper_is_connected(void);

/* Send a request with `payload_bytes` of `payload`. Returns its channel, for the caller to close.
 */
int helper_begin(const struct helper_request *request, const void *payload);
bool helper_has_responded(int channel);
/* Wait for the response, and return its result. `ret_body` gets a NUL after its bytes, and is for
 * the caller to close, also after an error. `ret_body` and `ret_fd` may be NULL. */
int helper_finish(int channel, struct vs_buf *ret_body, int *ret_fd);
/* All of these. */
int helper_call(const struct helper_request *request, const void *payload, struct vs_buf *ret_body,
                int *ret_fd);

/* ---- the helper ---- */

/* Wait for the next channel. -ENOTCONN: the server has exited. */
int helper_accept(int socket);
/* The texts of *ret and the payload end with a NUL. Close `ret_payload` also after an error. */
int helper_receive(int channel, struct helper_request *ret, struct vs_buf *ret_payload);
/* `fd` is negative for none, and stays open. */
void helper_respond(int channel, int result, const void *body, size_t len, int fd);
void helper_await_close(int channel);

#endif
