/* /members/...: certificates that a replica signs, and the list of revoked ones (SECURITY.md).
 *
 * Both the revocations and the invitations that were used are extended attributes of the root
 * folder, so that all replicas know them, and a restart forgets none. Their names say it all:
 *
 *   user.vstack.revoked:client/anna 1766375600      a line of the list (common/http/revoked.h)
 *   user.vstack.invited:1766379200 5577006791947    end and serial number of an invitation
 *
 * The value of the second is the request that was signed. It is written before the certificate is
 * made, and only if there is none yet: of two who use one invitation, one is refused. The same
 * request is signed again, because its sender may not have got the answer.
 *
 * Failure modes: 409 `unsigned`: this replica has no key of the CA, and another one may have it. */
#include "meta/daemon/server.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/ca.h"
#include "common/cluster/identity_update.h"
#include "common/cluster/invitation.h"
#include "common/cluster/x509.h"
#include "common/http/identity.h"
#include "common/http/revoked.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#define REVOKED "user.vstack.revoked:"
#define INVITED "user.vstack.invited:"
/* Who asks with an ended invitation is refused by its certificate. The note of its use stays a day
 * longer, because clocks differ. */
#define KEPT_S  86400

static int64_t now_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

/* ---- attributes of the root folder ---- */

static int names_read(struct meta_server *m, struct vs_buf *ret)
{
    struct meta_req r = { .op = META_LISTXATTR, .ino = NS_INO_ROOT };
    int err = meta_call(m->meta, &r);

    if (err == 0) /* The names can be read as texts also if the last one lacks its NUL. */
        err = vs_buf_append(&r.bytes, "", 1, SIZE_MAX);
    *ret = r.bytes;
    return err;
}

static const char *name_next(const struct vs_buf *names, const char *name)
{
    const char *end = (const char *)names->data + names->len;
    const char *next = name == NULL ? (const char *)names->data : name + strlen(name) + 1;

    return next < end && *next != '\0' ? next : NULL;
}

static int name_change(struct meta_server *m, enum ns_entry_kind kind, const char *name,
                       const char *value)
{
    struct ns_entry e = { .kind = kind,
                          .ino = NS_INO_ROOT,
                          .name = name,
                          .name_len = strlen(name),
                          .flags = kind == NS_E_SETXATTR ? XATTR_CREATE : 0,
                          .value = value,
                          .value_len = strlen(value) };

    return meta_change(m->meta, &vs_clock_system, &e, NULL);
}

/* ---- revocations ---- */

/* Read the list, which the caller frees. */
static int revoked_read(struct meta_server *m, char **ret)
{
    struct vs_buf names, list = { 0 };
    int r = names_read(m, &names);

    for (const char *name = NULL; r == 0 && (name = name_next(&names, name)) != NULL;) {
        const char *time = strrchr(name, ' ');

        /* Revocations are of the past. With a later time nobody could have that name again. */
        if (strncmp(name, REVOKED, strlen(REVOKED)) != 0 || time == NULL ||
            strtoll(time, NULL, 10) > now_s())
            continue;
        r = vs_buf_append(&list, name + strlen(REVOKED), strlen(name + strlen(REVOKED)), SIZE_MAX);
        if (r == 0)
            r = vs_buf_append(&list, "\n", 1, SIZE_MAX);
    }
    if (r == 0)
        r = vs_buf_append(&list, "", 1, SIZE_MAX);
    /* A replica remembers what restored metadata may lack. */
    if (r == 0)
        *ret = http_revoked_merge((const char *)list.data,
                                  http_identity() != NULL ? http_identity()->revoked : "");
    vs_buf_close(&names);
    vs_buf_close(&list);
    return r == 0 && *ret == NULL ? -ENOMEM : r;
}

void meta_members_revoked(struct meta_server *m, struct http_req *q)
{
    VS_AUTO_FREE char *list = NULL;
    int r = revoked_read(m, &list);

    if (r < 0)
        meta_api_error(q, r, "the revoked certificates");
    else
        http_reply(q, 200, "text/plain", list, strlen(list));
}

/* Add each line of the body. */
void meta_members_revoke(struct meta_server *m, struct http_req *q)
{
    char name[NS_XATTR_NAME_BYTES_MAX + 1];
    VS_AUTO_FREE char *text = NULL, *list = NULL;
    size_t len;
    const char *body = http_req_body(q, &len);
    int r;

    if (http_req_caller(q) == NULL) {
        http_reply_error(q, 409, "unsigned", "This cluster has no certificates.");
        return;
    }
    text = strndup(body, len);
    list = text != NULL ? http_revoked_merge(text, "") : NULL;
    r = list != NULL ? 0 : -ENOMEM;
    for (const char *line = list; r == 0 && *line != '\0'; line = strchr(line, '\n') + 1) {
        snprintf(name, sizeof(name), REVOKED "%.*s", (int)strcspn(line, "\n"), line);
        r = name_change(m, NS_E_SETXATTR, name, "");
        r = r == -EEXIST ? 0 : r;
    }
    if (r < 0)
        meta_api_error(q, r, "the revoked certificates");
    else
        http_reply(q, 200, "text/plain", "", 0);
}

/* ---- signatures ---- */

/* Forget the use of invitations that have ended. An error is harmless: the next use tries again. */
static void invitations_forget(struct meta_server *m)
{
    struct vs_buf names;

    if (names_read(m, &names) == 0)
        for (const char *name = NULL; (name = name_next(&names, name)) != NULL;)
            if (strncmp(name, INVITED, strlen(INVITED)) == 0 &&
                strtoll(name + strlen(INVITED), NULL, 10) + KEPT_S < now_s())
                (void)name_change(m, NS_E_REMOVEXATTR, name, "");
    vs_buf_close(&names);
}

/* Note that the invitation of the caller is used for this request. -EEXIST: it was for another. */
static int invitation_use(struct meta_server *m, const struct http_member *caller,
                          const char *request)
{
    char name[NS_XATTR_NAME_BYTES_MAX + 1];
    struct meta_req r = { .op = META_GETXATTR, .ino = NS_INO_ROOT, .name = name };
    int err;

    invitations_forget(m);
    snprintf(name, sizeof(name), INVITED "%" PRId64 " %" PRIu64, caller->ends_s, caller->serial);
    err = name_change(m, NS_E_SETXATTR, name, request);
    if (err != -EEXIST)
        return err;
    r.name_len = strlen(name);
    err = meta_call(m->meta, &r);
    if (err == 0 &&
        (r.bytes.len != strlen(request) || memcmp(r.bytes.data, request, r.bytes.len) != 0))
        err = -EEXIST;
    vs_buf_close(&r.bytes);
    return err;
}

/* Check that this caller may have a certificate now. False: the request was answered. */
static bool is_entitled(struct meta_server *m, struct http_req *q, const char *request,
                        const char *revoked)
{
    const struct http_member *caller = http_req_caller(q);
    int r = 0;

    if (caller->begins_s <= http_revoked_until(revoked, caller->name)) {
        http_reply_error(q, 403, "revoked", "The certificate of %s was revoked.", caller->name);
        return false;
    }
    if (caller->role == HTTP_ROLE_INVITED)
        r = invitation_use(m, caller, request);
    if (r == -EEXIST) {
        vs_warn("caller %s: its invitation was used before -> refused", caller->name);
        http_reply_error(q, 403, "used",
                         "This invitation was used before; create a new one (vstackfs cluster "
                         "invite). If you did not use it, revoke the member that it was for.");
    } else if (r < 0) {
        meta_api_error(q, r, "the invitations");
    }
    return r == 0;
}

void meta_members_certificate(struct meta_server *m, struct http_req *q)
{
    const struct http_member *caller = http_req_caller(q);
    VS_AUTO_FREE char *request = NULL, *revoked = NULL, *cert = NULL, *key = NULL;
    char why[VS_WHY_BYTES];
    const char *name;
    size_t len;
    const char *body = http_req_body(q, &len);
    int r;

    if (caller == NULL || asprintf(&key, "%s/ca.key", http_identity()->folder) < 0 ||
        access(key, R_OK) < 0) {
        http_reply_error(q, 409, "unsigned",
                         "This replica cannot sign certificates: its certificate directory has no "
                         "ca.key; copy it there from the CA directory.");
        return;
    }
    request = strndup(body, len);
    r = request != NULL ? revoked_read(m, &revoked) : -ENOMEM;
    if (r < 0) {
        meta_api_error(q, r, "the revoked certificates");
        return;
    }
    if (!is_entitled(m, q, request, revoked))
        return;
    name = caller->name + (caller->role == HTTP_ROLE_INVITED ? strlen(HTTP_INVITED) : 0);
    r = cluster_ca_sign(http_identity()->folder, name, request, revoked, now_s(),
                        CLUSTER_CA_MEMBER_S, &cert, why);
    if (r < 0) {
        http_reply_error(q, r == -EINVAL ? 400 : 500, "request", "%s.", why);
        return;
    }
    vs_info("certificates: signed one for %s", name);
    http_reply(q, 200, "application/x-pem-file", cert, strlen(cert));
}

void meta_members_authority(struct meta_server *m, struct http_req *q)
{
    static const char machine[] = HTTP_INVITED INVITATION_MACHINE;
    const struct http_member *caller = http_req_caller(q);
    VS_AUTO_FREE char *request = NULL;
    char *key = NULL;
    size_t len;
    const char *body = http_req_body(q, &len);

    if (caller == NULL || strncmp(caller->name, machine, strlen(machine)) != 0) {
        http_reply_error(q, 403, "role", "This needs the invitation of a storage machine.");
        return;
    }
    if (cluster_ca_text(http_identity()->folder, "ca.key", &key) < 0) {
        http_reply_error(q, 409, "unsigned", "This replica does not have the CA key.");
        return;
    }
    request = len > 0 ? strndup(body, len) : NULL;
    if (request == NULL) {
        http_reply_error(q, 400, "request", "The body must be the uuid of the machine.");
    } else if (is_entitled(m, q, request, "")) {
        vs_info("certificates: sent the CA key to %s", caller->name + strlen(HTTP_INVITED));
        http_reply(q, 200, "application/x-pem-file", key, strlen(key));
    }
    x509_key_free(key);
}
