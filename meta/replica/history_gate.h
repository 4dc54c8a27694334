/* history_gate: keeps a replica apart from those of another history (meta/replica/history_id.h).
 *
 * Happy path: each request between replicas, and its response, has the header HISTORY_HEADER. The
 * receiver compares it with its own history, and stores the directories that it learns in the file
 * HISTORY_FILE before it handles the request. Failure: the request is refused with
 * HISTORY_HTTP_REFUSED. A rebuilt replica sends nothing but pings to a peer that has not shown its
 * history.
 *
 * Threads: any. A call waits for the disk only if it learns a directory, which happens at most four
 * times in a history. The lock is taken last. */
#ifndef VS_META_REPLICA_HISTORY_GATE_H
#define VS_META_REPLICA_HISTORY_GATE_H

#include "common/base/id.h"
#include "common/cluster/member_set.h"
#include "meta/replica/history_id.h"

#define HISTORY_FILE         "history"
#define HISTORY_HEADER       "VStack-History" /* "CLUSTER PID HISTORY" */
#define HISTORY_HEADER_BYTES (VS_ID_TEXT_BYTES + 12 + HISTORY_ID_TEXT_BYTES)
#define HISTORY_HTTP_REFUSED 412

struct history_gate;

/* Write HISTORY_FILE in `dir` durably. */
int history_file_save(const char *dir, const struct history_id *id);
/* A missing file gives the zeroed history. -VS_ECORRUPT; I/O errors. */
int history_file_load(const char *dir, struct history_id *ret);

/* `dir` is the replica's directory, and must stay valid. -ENOMEM; errors of history_file_load(). */
int history_gate_new(struct history_gate **ret, const char *dir, const struct vs_id *cluster,
                     uint32_t pid);
void history_gate_free(struct history_gate *g); /* NULL is allowed. */

void history_gate_header(struct history_gate *g, char text[HISTORY_HEADER_BYTES]);
/* Return the replica that a header names; 0 if it is malformed, or from another cluster. */
uint32_t history_gate_sender(const struct history_gate *g, const char *header);
/* Take the header of a request or response from replica `pid`.
 * -EXDEV: it has another history; -VS_ECORRUPT: the header is not that replica's; I/O errors. */
int history_gate_meet(struct history_gate *g, uint32_t pid, const char *header);

bool history_gate_is_rebuilt(struct history_gate *g);
/* Return whether anything but a ping may be sent to that replica. */
bool history_gate_may_send(struct history_gate *g, uint32_t pid);
/* Return whether that replica was last seen with another history. */
bool history_gate_is_foreign(struct history_gate *g, uint32_t pid);
enum history_standing history_gate_standing(struct history_gate *g, const struct member_set *set);

/* For a replica that joins: take the history that most of the peers have shown, except for `lost`,
 * which it replaces. history_gate_save() makes that durable. */
void history_gate_adopt(struct history_gate *g, uint32_t lost);
int history_gate_save(struct history_gate *g);

#endif
