/* history_admit: refuses the requests of replicas of another history, and those of clients unless
 * the cluster shares the history of this replica (meta/replica/history_gate.h).
 *
 * A refused replica keeps running. So `vstackfs status` can show the cause, systemd has nothing to
 * restart, and the replica serves again if the others get their directories back.
 *
 * Threads: any. A single replica refuses nothing. */
#ifndef VS_META_DAEMON_HISTORY_ADMIT_H
#define VS_META_DAEMON_HISTORY_ADMIT_H

#include "meta/daemon/server.h"

/* Compare histories with the other replicas. Call this once the server listens: of two replicas
 * that start together, one then reaches the other. Clients are refused until it returns. */
void meta_history_greet(struct meta_server *m);

/* For `admit` of the server: exchange histories if the caller is a replica. */
void meta_history_exchange(struct http_req *q);
/* For `begin` of the routes for frames. */
void meta_history_admit_frames(struct http_req *q);
/* For `begin` of the routes that use the metadata. */
void meta_history_admit_client(struct http_req *q);

/* Add `other_history` to a health report, if it applies. */
void meta_history_report(struct meta_server *m, struct vs_json *health);

#endif
