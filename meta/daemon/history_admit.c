/* history_admit: applies the history of this replica to the requests of its HTTP server. */
#include "meta/daemon/history_admit.h"

#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/replica/history_gate.h"

#include <stdio.h>
#include <string.h>

#define REFUSAL                                                                                    \
    "its metadata has another history than that of the other replicas, because they were not "     \
    "restored or salvaged together"
#define REMEDY "stop it and replace it, or run `vstackfs recover`"

/* Return the standing of this replica, and log when it is refused. */
static enum history_standing standing_of(struct meta_server *m)
{
    struct meta_peers *p = &m->peers;
    enum history_standing standing;
    struct member_set set;
    bool is_refused;

    if (p->history == NULL)
        return HISTORY_SHARED;
    if (!atomic_load(&p->has_greeted))
        return HISTORY_UNCONFIRMED;
    (void)meta_replica_members(p->replica, &set);
    standing = history_gate_standing(p->history, &set);
    is_refused = standing == HISTORY_REFUSED;
    if (atomic_exchange(&p->was_refused, is_refused) != is_refused && is_refused)
        vs_error("replica %u: " REFUSAL " -> it does not vote or serve clients; " REMEDY, m->id);
    return standing;
}

void meta_history_greet(struct meta_server *m)
{
    if (m->peers.history == NULL)
        return;
    replica_link_greet(replica_http_link(m->peers.http));
    atomic_store(&m->peers.has_greeted, true);
    (void)standing_of(m);
}

static void refuse_replica(struct meta_server *m, struct http_req *q)
{
    http_reply_error(q, HISTORY_HTTP_REFUSED, "other-history",
                     "The sender and replica %u were not restored or salvaged together; replace "
                     "the one that `vstackfs status` names, or run `vstackfs recover`.",
                     m->id);
}

/* Return whether the caller, if it has a certificate, is that replica. */
static bool is_replica(const struct http_req *q, uint32_t pid)
{
    const struct http_member *caller = http_req_caller(q);
    char name[HTTP_MEMBER_BYTES];

    snprintf(name, sizeof(name), "meta/%u", (unsigned)pid);
    return caller == NULL || strcmp(caller->name, name) == 0;
}

void meta_history_exchange(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);
    struct history_gate *gate = m->peers.history;
    const char *theirs = http_req_header(q, HISTORY_HEADER);
    char ours[HISTORY_HEADER_BYTES];
    uint32_t pid;
    int r = 0;

    if (gate == NULL || theirs == NULL)
        return;
    pid = history_gate_sender(gate, theirs);
    if (pid != 0 && is_replica(q, pid))
        r = history_gate_meet(gate, pid, theirs);
    history_gate_header(gate, ours);
    http_reply_header(q, HISTORY_HEADER, ours);
    if (r == -EXDEV) {
        (void)standing_of(m);
        refuse_replica(m, q);
    } else if (r < 0) {
        http_reply_error(q, 503, "busy", "Cannot write the file " HISTORY_FILE ": %s.",
                         vs_err_text(r));
    }
}

void meta_history_admit_frames(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);
    struct history_gate *gate = m->peers.history;
    const char *theirs = http_req_header(q, HISTORY_HEADER);

    if (gate == NULL || !history_gate_is_rebuilt(gate))
        return;
    if (theirs == NULL || history_gate_sender(gate, theirs) == 0)
        refuse_replica(m, q);
}

void meta_history_admit_client(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);
    const enum history_standing standing = standing_of(m);

    if (standing == HISTORY_REFUSED)
        http_reply_error(q, 503, "other-history", "Replica %u: " REFUSAL "; " REMEDY ".", m->id);
    else if (standing == HISTORY_UNCONFIRMED)
        http_reply_error(q, 503, "starting",
                         "Replica %u has not compared its history with that of the other replicas "
                         "yet; start them, or use another one.",
                         m->id);
}

void meta_history_report(struct meta_server *m, struct vs_json *health)
{
    if (standing_of(m) == HISTORY_REFUSED)
        vs_json_set_bool(health, "other_history", true);
}
