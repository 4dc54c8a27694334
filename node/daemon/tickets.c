/* tickets: checks the tickets of clients, and remembers those that were good a moment ago. */
#include "node/daemon/tickets.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/signature.h"
#include <stdio.h>
#include <string.h>

#define KNOWN_MAX 64                 /* remembered tickets */
#define KNOWN_NS  (60 * VS_NS_PER_S) /* time after which a signature is checked again */
#define MINUTE_NS (60 * VS_NS_PER_S)
#define LOG_MAX   30 /* refusals that the log gets in one minute */

struct node_tickets {
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    struct known {
        char *text;
        struct ticket ticket;
        int64_t checked_ns;
    } known[KNOWN_MAX];
    int64_t minute_ns; /* begin of the minute in which `logged` refusals were logged */
    unsigned logged;
};

int node_tickets_new(struct node_tickets **ret)
{
    struct node_tickets *t = calloc(1, sizeof(*t));

    if (t == NULL)
        return -ENOMEM;
    pthread_mutex_init(&t->lock, NULL);
    *ret = t;
    return 0;
}

void node_tickets_free(struct node_tickets *t)
{
    if (t == NULL)
        return;
    for (unsigned i = 0; i < KNOWN_MAX; i++)
        free(t->known[i].text);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

/* ---- remembered tickets ---- */

/* Return the place of a ticket. The end of its text is the signature, which differs. */
static struct known *place_of(struct node_tickets *t, const char *text)
{
    size_t len = strlen(text);
    unsigned sum = 0;

    for (size_t i = len > 16 ? len - 16 : 0; i < len; i++)
        sum = sum * 31 + (unsigned char)text[i];
    return &t->known[sum % KNOWN_MAX];
}

static bool find(struct node_tickets *t, const char *text, int64_t now_ns, struct ticket *ret)
{
    VS_LOCK_SCOPE(&t->lock);
    const struct known *k = place_of(t, text);

    if (k->text == NULL || strcmp(k->text, text) != 0 || now_ns - k->checked_ns > KNOWN_NS)
        return false;
    *ret = k->ticket;
    return true;
}

static void remember(struct node_tickets *t, const char *text, int64_t now_ns,
                     const struct ticket *ticket)
{
    VS_LOCK_SCOPE(&t->lock);
    struct known *k = place_of(t, text);

    free(k->text);
    *k = (struct known){ .text = strdup(text), .ticket = *ticket, .checked_ns = now_ns };
}

/* ---- checking ---- */

/* Read a ticket that a replica of the metadata has signed. */
static bool read_ticket(struct node_tickets *t, const char *text, struct ticket *ret)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    uint8_t bytes[SIGNED_BYTES_MAX];
    struct http_member signer;
    size_t len;

    if (find(t, text, now_ns, ret))
        return true;
    if (signature_check(text, bytes, &len, &signer) < 0 || signer.role != HTTP_ROLE_META ||
        ticket_decode(bytes, len, ret) < 0)
        return false;
    if (ret->op == TICKET_PUT) /* That for deleting is used once. */
        remember(t, text, now_ns, ret);
    return true;
}

static bool is_allowed(const struct node_req *r, enum ticket_op op, char why[VS_WHY_BYTES])
{
    const char *text = http_req_header(r->q, NODE_HEADER_TICKET);
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    struct ticket ticket;

    if (text == NULL)
        vs_why_printf(why, "is missing");
    else if (!read_ticket(r->node->tickets, text, &ticket))
        vs_why_printf(why, "was not signed by the metadata of this cluster");
    else
        return ticket_allows(&ticket, op, &r->key, atomic_load(&r->node->number), now_s, why);
    return false;
}

/* Say whether the log may have one more refusal, so that a caller cannot fill the disk. */
static bool may_log(struct node_tickets *t)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    VS_LOCK_SCOPE(&t->lock);

    if (t->minute_ns == 0 || now_ns - t->minute_ns > MINUTE_NS) {
        t->minute_ns = now_ns;
        t->logged = 0;
    }
    return t->logged++ < LOG_MAX;
}

bool node_tickets_allow(struct node_req *r, enum ticket_op op)
{
    const struct http_member *caller = http_req_caller(r->q);
    char why[VS_WHY_BYTES], key[FRAG_KEY_TEXT_BYTES];
    const char *what = op == TICKET_PUT ? "store" : "delete";

    if (r->node->tickets == NULL || caller == NULL || caller->role == HTTP_ROLE_META ||
        is_allowed(r, op, why))
        return true;
    frag_key_to_text(&r->key, key);
    vs_counter_add(&r->node->metrics.tickets_refused, 1);
    if (may_log(r->node->tickets))
        vs_warn("node %s: %s may not %s fragment %s: its ticket %s -> refused", r->node->name,
                caller->name, what, key, why);
    http_reply_header(r->q, NODE_HEADER_ERROR, "ticket");
    http_reply_error(r->q, 403, "ticket", "%s may not %s fragment %s: its ticket %s.", caller->name,
                     what, key, why);
    return false;
}
