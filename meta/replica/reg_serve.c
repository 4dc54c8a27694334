/* reg_serve: answers frames of asks from the registers of this acceptor. Only the writer's thread
 * uses the acceptor and the registers. */
#include "meta/replica/reg_serve.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/consensus/msg.h"
#include <pthread.h>
#include <stdlib.h>

struct reg_serve {
    struct acceptor_writer *writer;
    struct paxos_acceptor acceptor;
    struct paxos_head head;
    struct vs_buf storage;      /* memory of the current register's value */
    pthread_mutex_t watch_lock; /* guards the next two fields, and is held during the call */
    meta_place_fn *watch;
    void *watch_arg;
    _Atomic bool is_paused;
};

struct serve_job {
    struct acceptor_job job;
    struct reg_serve *serve;
    struct meta_replica_frame *frame;
    struct register_msg_in in; /* stays at the first ask; readers copy it */
};

/* Answer one ask from its register. False: it gets no answer. */
static bool serve_ask(struct reg_serve *s, struct acceptor_store *store,
                      const struct paxos_head *from, const struct paxos_ask *ask,
                      struct paxos_answer *ret)
{
    struct paxos_ballot was;
    struct paxos_reg reg;
    int r = acceptor_reg_load(store, &ask->id, &reg, &s->storage);

    if (r == 0) {
        was = reg.promised;
        if (paxos_answer(&s->acceptor, from, &reg, ask, ret) == PAXOS_STORE)
            r = acceptor_reg_store(store, &ask->id, &reg);
        /* invariant I3 of docs/CHUNKPAXOS.md */
        VS_ASSERT(paxos_ballot_cmp(&reg.promised, &was) >= 0);
        /* invariant I3 of docs/CHUNKPAXOS.md */
        VS_ASSERT(paxos_ballot_cmp(&reg.promised, &reg.ballot) >= 0);
    }
    if (r < 0) {
        char id[VS_ID_TEXT_BYTES];

        vs_id_to_text(&ask->id, id);
        vs_warn("metadata (acceptor): register %s: %s -> no response; the other replicas decide "
                "without this one",
                id, vs_err_text(r));
    }
    return r == 0;
}

/* Add an answer. If the frame is full, end it and begin another one after it. */
static int serve_answer(struct reg_serve *s, struct register_msg_out *out,
                        const struct paxos_head *from, const struct paxos_answer *answer)
{
    int r = register_msg_add_answer(out, answer);

    if (r != -EMSGSIZE)
        return r;
    r = register_msg_end(out);
    if (r == 0)
        r = register_msg_begin_answers(out, out->frame.buf, &s->head, from);
    return r < 0 ? r : register_msg_add_answer(out, answer);
}

static int serve_asks(struct reg_serve *s, struct acceptor_store *store, struct register_msg_in *in,
                      struct vs_buf *ret)
{
    struct paxos_answer answer;
    struct register_msg_out out;
    struct paxos_ask ask;
    int r = register_msg_begin_answers(&out, ret, &s->head, &in->head);

    for (unsigned n = 0; r == 0 && n < REG_SERVE_ASKS_MAX && register_msg_next_ask(in, &ask); n++)
        if (serve_ask(s, store, &in->head, &ask, &answer))
            r = serve_answer(s, &out, &in->head, &answer);
    return r < 0 ? r : register_msg_end(&out);
}

/* Answer all asks of a frame. This never fails, because registers that were put into the batch stay
 * there even if the answers are lost. */
static int serve_fill(struct acceptor_job *job, struct acceptor_store *store)
{
    struct serve_job *j = vs_container_of(job, struct serve_job, job);
    struct meta_replica_frame *f = j->frame;
    struct reg_serve *s = j->serve;
    struct register_msg_in in = j->in;

    switch (paxos_admit(&s->acceptor, &j->in.head, f->from)) {
    case PAXOS_ADMIT:
    case PAXOS_OLD_EPOCH:
        s->head.epoch = s->acceptor.epoch;
        f->status = serve_asks(s, store, &in, &f->answer);
        break;
    case PAXOS_STRANGER:
        f->status = -ESTALE;
        break;
    case PAXOS_NEW_EPOCH:
    case PAXOS_MUTE:
        f->status = -EAGAIN;
        break;
    }
    if (f->status < 0)
        f->answer.len = 0;
    return 0;
}

static void notify_watcher(struct reg_serve *s, struct register_msg_in in)
{
    struct paxos_ask ask;
    VS_LOCK_SCOPE(&s->watch_lock);

    while (s->watch != NULL && register_msg_next_ask(&in, &ask))
        if ((ask.phase == PAXOS_ACCEPT0 || ask.phase == PAXOS_ACCEPT) &&
            vs_id_type(&ask.id) == VS_ID_CHUNK)
            s->watch(s->watch_arg, &ask.id, ask.value.value, ask.value.value_len);
}

void reg_serve_watch(struct reg_serve *s, meta_place_fn *fn, void *arg)
{
    VS_LOCK_SCOPE(&s->watch_lock);

    s->watch = fn;
    s->watch_arg = arg;
}

static void serve_done(struct acceptor_job *job, int err)
{
    struct serve_job *j = vs_container_of(job, struct serve_job, job);
    struct meta_replica_frame *f = j->frame;

    VS_ASSERT(err == 0);
    if (f->status == 0)
        notify_watcher(j->serve, j->in);
    free(j);
    f->done(f);
}

void reg_serve_pause(struct reg_serve *s, bool is_paused)
{
    s->is_paused = is_paused;
}

void reg_serve_frame(struct reg_serve *s, struct meta_replica_frame *f)
{
    struct serve_job *j = malloc(sizeof(*j));

    f->status = -ENOMEM;
    f->answer.len = 0;
    if (j != NULL)
        f->status = register_msg_open(f->bytes, f->len, &j->in);
    if (f->status == 0 && j->in.kind != REPLICA_FRAME_ASKS)
        f->status = -VS_ECORRUPT;
    if (f->status == 0 && s->is_paused)
        f->status = -EAGAIN;
    if (f->status < 0) {
        free(j);
        f->done(f);
        return;
    }
    j->job = (struct acceptor_job){ .fill = serve_fill, .done = serve_done };
    j->serve = s;
    j->frame = f;
    acceptor_writer_submit(s->writer, &j->job);
}

/* Return the highest known incarnation of a member, so that earlier ones stay refused. */
static uint32_t serve_seen(const struct paxos_acceptor *a, uint32_t pid)
{
    for (unsigned i = 0; i < a->members; i++)
        if (a->member[i].pid == pid)
            return a->member[i].inc;
    return 0;
}

void reg_serve_configure(struct reg_serve *s, const struct acceptor_members *now)
{
    struct paxos_acceptor next = { .cluster = s->head.cluster,
                                   .epoch = now->set.epoch,
                                   .votes = now->state == ACCEPTOR_VOTES,
                                   .members = now->set.count };

    VS_ASSERT(next.epoch >= s->acceptor.epoch);
    for (unsigned i = 0; i < next.members; i++) {
        next.member[i].pid = now->set.member[i].pid;
        next.member[i].inc = serve_seen(&s->acceptor, next.member[i].pid);
    }
    s->acceptor = next;
}

int reg_serve_new(struct reg_serve **ret, struct acceptor_writer *writer,
                  const struct acceptor_identity *id, const struct acceptor_members *now)
{
    struct reg_serve *s = calloc(1, sizeof(*s));

    if (s == NULL)
        return -ENOMEM;
    s->writer = writer;
    pthread_mutex_init(&s->watch_lock, NULL);
    s->head = (struct paxos_head){
        .cluster = id->cluster, .epoch = now->set.epoch, .pid = id->pid, .inc = id->inc
    };
    reg_serve_configure(s, now);
    *ret = s;
    return 0;
}

void reg_serve_free(struct reg_serve *s)
{
    if (s == NULL)
        return;
    vs_buf_close(&s->storage);
    pthread_mutex_destroy(&s->watch_lock);
    free(s);
}
