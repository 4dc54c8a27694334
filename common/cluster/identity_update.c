/* identity_update: looks for new certificates, revocations and the end of the own certificate.
 *
 * Files that do not belong together, as while they are being copied, are left alone; only if they
 * stay so, a warning says it. */
#include "common/cluster/identity_update.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/ca.h"
#include "common/cluster/member_file.h"
#include "common/cluster/x509.h"
#include "common/http/one_request.h"
#include "common/http/revoked.h"
#include "common/os/worker.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ASK_MS       3000
#define SIGN_MS      10000
#define SIGN_AGAIN_S 60
#define PLACES       3 /* number of things that can go wrong, each with a warning of its own */

enum place { FILES, REVOKED, RENEWAL };

struct identity_update {
    struct identity_update_config config;
    struct one_request ask;
    struct vs_worker worker;
    /* Only the worker uses the fields from here on. */
    unsigned next_meta; /* which replica to ask next; the same until one fails */
    int64_t sign_s;     /* not before this time, in seconds since 1970, is a signature asked for */
    struct {
        char why[VS_WHY_BYTES]; /* at the last attempt; "" if it was successful */
        bool is_logged;
    } problem[PLACES];
    char answer[HTTP_REVOKED_BYTES_MAX + 1];
};

void identity_update_add(struct identity_update_config *c, const char *origin)
{
    for (unsigned i = 0; i < c->metas_count; i++)
        if (strcmp(c->metas[i], origin) == 0)
            return;
    if (origin[0] != '\0' && c->metas_count < IDENTITY_UPDATE_METAS_MAX)
        snprintf(c->metas[c->metas_count++], HTTP_ORIGIN_BYTES_MAX, "%s", origin);
}

/* Log a problem when it is met a second time in a row. "" means that there is none. */
static void report(struct identity_update *u, enum place at, const char *why, const char *decision)
{
    if (strcmp(why, u->problem[at].why) != 0) {
        vs_why_printf(u->problem[at].why, "%s", why);
        u->problem[at].is_logged = false;
    } else if (why[0] != '\0' && !u->problem[at].is_logged) {
        vs_warn("certificates: %s -> %s", why, decision);
        u->problem[at].is_logged = true;
    }
}

static void reload_files(struct identity_update *u, const char *revoked)
{
    char why[VS_WHY_BYTES] = "";
    uint64_t serial = http_identity()->member.serial;

    if (http_identity_reload(revoked, why) >= 0)
        why[0] = '\0';
    if (http_identity()->member.serial != serial)
        vs_info("certificates: new files in %s -> used for new connections",
                http_identity()->folder);
    report(u, FILES, why, "the previous ones stay in use");
}

/* ---- questions to the replicas ---- */

/* Ask the replicas one after the other until one answers with 200. */
static int ask_metas(struct identity_update *u, const struct one_question *q, char *why)
{
    struct identity_update_config known = u->config;
    struct member_set kept = { .count = 0 };
    struct one_question to = *q;
    int r = -ENOENT;

    if (known.dir != NULL)
        (void)member_file_load(known.dir, &kept); /* Without a readable file `kept` is empty. */
    for (unsigned i = 0; i < kept.count; i++)
        identity_update_add(&known, kept.member[i].url);
    for (unsigned i = 0; i < known.metas_count && r != 200 && r != -ECANCELED; i++) {
        to.origin = known.metas[u->next_meta % known.metas_count];
        r = one_request_ask(&u->ask, &to, u->answer, sizeof(u->answer), why);
        if (r != 200)
            u->next_meta++;
    }
    return r;
}

static void ask_revoked(struct identity_update *u)
{
    const struct one_question q = { .member = "meta",
                                    .method = HTTP_GET,
                                    .path = MEMBERS_REVOKED_PATH,
                                    .text = "",
                                    .timeout_ms = ASK_MS };
    VS_AUTO_FREE char *list = NULL;
    char why[VS_WHY_BYTES] = "";

    if (u->config.metas_count == 0 || ask_metas(u, &q, why) != 200)
        return; /* The log says elsewhere that there is no metadata. */
    list = http_revoked_merge(http_identity()->revoked, u->answer);
    if (list == NULL || strcmp(list, http_identity()->revoked) == 0)
        return;
    vs_info("certificates: the revocation list has grown -> revoked certificates are refused");
    /* First the file: who was refused once is refused after a restart, too. */
    if (http_identity_save_revoked(list, why) < 0)
        vs_warn("certificates: %s -> the next start fetches the revocation list from the metadata",
                why);
    reload_files(u, list);
}

/* ---- the end of the own certificate ---- */

/* Get a certificate for a request, and write it to the folder. A replica with the key of the CA
 * signs its own: it may have been off until the old one had ended. */
static int sign(struct identity_update *u, const struct one_question *q, int64_t now_s, char *why)
{
    const struct http_identity *me = http_identity();
    VS_AUTO_FREE char *key = NULL, *cert = NULL;
    int r = asprintf(&key, "%s/ca.key", me->folder) < 0 ? -ENOMEM : 0;

    if (r == 0 && access(me->folder, W_OK) < 0)
        return vs_explain(-errno, why,
                          "this process cannot write to %.300s: %s; chown it to its user",
                          me->folder, strerror(errno));
    if (r == 0 && access(key, R_OK) == 0) {
        r = cluster_ca_sign(me->folder, me->member.name, q->text, me->revoked, now_s,
                            CLUSTER_CA_MEMBER_S, &cert, why);
        return r == 0 ? http_identity_save_cert(cert, why) : r;
    }
    return ask_metas(u, q, why) == 200 ? http_identity_save_cert(u->answer, why) : -EACCES;
}

static void renew(struct identity_update *u)
{
    const struct http_identity *me = http_identity();
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    VS_AUTO_FREE char *request = NULL;
    struct one_question q = { .member = "meta",
                              .method = HTTP_POST,
                              .path = MEMBERS_CERTIFICATE_PATH,
                              .timeout_ms = SIGN_MS };
    char why[VS_WHY_BYTES] = "", decision[160];
    int r;

    if (u->config.metas_count == 0 || now_s < u->sign_s || !http_member_is_due(&me->member, now_s))
        return;
    u->sign_s = now_s + SIGN_AGAIN_S;
    r = x509_request(me->key, &request);
    if (r < 0)
        vs_why_printf(why, "%s", vs_err_text(r));
    q.text = request;
    if (r == 0)
        r = sign(u, &q, now_s, why);
    if (r == 0) {
        why[0] = '\0';
        reload_files(u, "");
    }
    snprintf(decision, sizeof(decision), "the certificate of %.80s expires in %lld days; retrying",
             me->member.name, (long long)((me->member.ends_s - now_s) / 86400));
    report(u, RENEWAL, why, decision);
}

/* ---- the worker ---- */

static void update_run(struct vs_worker *w)
{
    struct identity_update *u = vs_container_of(w, struct identity_update, worker);

    reload_files(u, "");
    ask_revoked(u);
    renew(u);
}

static void update_free(struct identity_update *u)
{
    one_request_close(&u->ask);
    free(u);
}

int identity_update_start(struct identity_update **ret, const struct identity_update_config *config)
{
    struct identity_update *u;
    int r;

    *ret = NULL;
    if (http_identity() == NULL)
        return 0;
    u = calloc(1, sizeof(*u));
    if (u == NULL)
        return -ENOMEM;
    u->config = *config;
    r = one_request_open(&u->ask);
    if (r < 0) {
        update_free(u);
        return r;
    }
    vs_worker_start(&u->worker, "vs-identity", 0, IDENTITY_UPDATE_MS * VS_NS_PER_MS, update_run);
    *ret = u;
    return 0;
}

void identity_update_once(const struct identity_update_config *config)
{
    const struct http_identity *me = http_identity();
    struct identity_update *u;

    if (me == NULL || !http_member_is_due(&me->member, vs_real_ns(&vs_clock_system) / VS_NS_PER_S))
        return;
    u = calloc(1, sizeof(*u));
    if (u == NULL)
        return;
    u->config = *config;
    if (one_request_open(&u->ask) == 0)
        renew(u);
    update_free(u);
}

void identity_update_stop(struct identity_update *u)
{
    if (u == NULL)
        return;
    one_request_cancel(&u->ask);
    vs_worker_stop(&u->worker);
    update_free(u);
}
