/* identity: loads the certificates of this process, and knows how members of a cluster are called.
 *
 * Happy path: three small files are read and kept until the process ends, because servers and
 * connections may use them for that long; so are the former ones after a reload. Failure: the
 * identity that was there before stays. */
#include "common/http/identity.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/certificate.h"
#include "common/http/revoked.h"
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_BYTES_MAX 65536

/* ---- names of members ---- */

static const struct {
    const char *word;
    enum http_role role;
} roles[] = { { "meta/", HTTP_ROLE_META },         { "node/", HTTP_ROLE_NODE },
              { "client/", HTTP_ROLE_CLIENT },     { "viewer/", HTTP_ROLE_VIEWER },
              { HTTP_INVITED, HTTP_ROLE_INVITED }, { "owner/", HTTP_ROLE_OWNER } };

int http_member_parse(const char *name, struct http_member *ret)
{
    for (unsigned i = 0; i < sizeof(roles) / sizeof(roles[0]); i++) {
        size_t len = strlen(roles[i].word), bytes = strlen(name) + 1;

        if (strncmp(name, roles[i].word, len) != 0 || name[len] == '\0' ||
            bytes > sizeof(ret->name))
            continue;
        *ret = (struct http_member){ .role = roles[i].role };
        memcpy(ret->name, name, bytes);
        return 0;
    }
    return -EINVAL;
}

void http_member_host(const char *member, bool quick, char ret[HTTP_MEMBER_HOST_BYTES])
{
    const char *slash = strchr(member, '/');
    int role_len = (int)(slash != NULL ? (size_t)(slash - member) : strlen(member));

    snprintf(ret, HTTP_MEMBER_HOST_BYTES, "%s%s%s%.*s.vstack", quick ? HTTP_QUICK_HOST : "",
             slash != NULL ? slash + 1 : "", slash != NULL ? "." : "", role_len, member);
}

int http_member_read(const char *cert, struct http_member *ret)
{
    return http_certificate_member(cert, ret);
}

bool http_member_is_due(const struct http_member *m, int64_t now_s)
{
    return m->ends_s - now_s <= (m->ends_s - m->begins_s) / 3;
}

/* ---- addresses ---- */

#define PLAIN "http://"
#define TLS   "https://"

bool http_origin_is_tls(const char *origin)
{
    return strncmp(origin, TLS, strlen(TLS)) == 0;
}

const char *http_origin_host(const char *origin)
{
    if (http_origin_is_tls(origin))
        return origin + strlen(TLS);
    return strncmp(origin, PLAIN, strlen(PLAIN)) == 0 ? origin + strlen(PLAIN) : NULL;
}

/* ---- the identity of this process ---- */

static _Atomic(struct http_identity *) current;

const struct http_identity *http_identity(void)
{
    return atomic_load(&current);
}

/* Read the file `name` of the folder; NULL: `why` is a sentence. */
static char *load(const char *folder, const char *name, char *why)
{
    VS_AUTO_FREE char *path = NULL;
    char *text = NULL;
    size_t len;
    int r = asprintf(&path, "%s/%s", folder, name) < 0 ? -ENOMEM : 0;

    if (r == 0)
        r = text_file_load(path, FILE_BYTES_MAX, &text, &len);
    if (r < 0)
        vs_why_printf(why, "cannot read the certificates of this process: %.300s/%s: %s", folder,
                      name, vs_err_text(r));
    return text;
}

/* Check that nobody but its owner may read the private key. */
static int check_key(const char *folder, char *why)
{
    VS_AUTO_FREE char *path = NULL;
    struct stat st;

    if (asprintf(&path, "%s/own.key", folder) < 0)
        return -ENOMEM;
    if (stat(path, &st) < 0 || (st.st_mode & 07777) == 0600)
        return 0; /* load() says why a file cannot be read. */
    vs_why_printf(
        why,
        "the private key %.300s has the mode %04o, so others may have read it; run chmod 600 "
        "%.100s, or create a new one",
        path, (unsigned)(st.st_mode & 07777), path);
    return -EACCES;
}

static void identity_free(struct http_identity *me)
{
    http_certificate_forget(me->credentials);
    free((void *)(uintptr_t)me->folder);
    free((void *)(uintptr_t)me->ca);
    free((void *)(uintptr_t)me->cert);
    free((void *)(uintptr_t)me->key);
    free((void *)(uintptr_t)me->revoked);
    free(me);
}

static void read_stamps(const char *folder, struct text_file_stamp ret[HTTP_IDENTITY_FILES])
{
    static const char *const names[HTTP_IDENTITY_FILES] = { "ca.crt", "own.crt", "own.key",
                                                            HTTP_REVOKED_FILE };

    for (unsigned i = 0; i < HTTP_IDENTITY_FILES; i++) {
        VS_AUTO_FREE char *path = NULL;

        ret[i] = (struct text_file_stamp){ 0 };
        if (asprintf(&path, "%s/%s", folder, names[i]) >= 0)
            text_file_stamp(path, &ret[i]);
    }
}

/* Check the certificate that was read, and prepare it for servers. */
static int identity_check(struct http_identity *me, const char *folder, const char *expected,
                          char *why)
{
    if (http_certificate_member(me->cert, &me->member) < 0)
        return vs_explain(
            -EINVAL, why,
            "%.300s/own.crt is not a cluster member certificate; create one with vstackfs cluster "
            "member",
            folder);
    if (expected != NULL && strcmp(expected, me->member.name) != 0)
        return vs_explain(
            -EINVAL, why,
            "the certificate in %.250s belongs to %s, but this process is %.80s; give it its own "
            "certificate directory",
            folder, me->member.name, expected);
    if (http_certificate_prepare(me) < 0)
        return vs_explain(-EINVAL, why,
                          "own.key, own.crt and ca.crt in %.300s do not match; copy all three "
                          "from the directory created for %s",
                          folder, me->member.name);
    return 0;
}

/* Make the text of the certificate differ from that of former revisions, by empty lines at its end.
 * libcurl uses a connection again only if the certificate is the same, so that after a revocation
 * it makes new connections, whose servers are judged anew. */
static int mark_revision(struct http_identity *me)
{
    size_t len = strlen(me->cert);
    char *text = realloc((void *)(uintptr_t)me->cert, len + me->revisions + 1);

    if (text == NULL)
        return -ENOMEM;
    memset(text + len, '\n', me->revisions);
    text[len + me->revisions] = '\0';
    me->cert = text;
    return 0;
}

/* Set the list of revoked certificates to that in the folder, of the former identity, and `more`.
 */
static int read_revoked(struct http_identity *me, const struct http_identity *former,
                        const char *more)
{
    VS_AUTO_FREE char *path = NULL, *text = NULL, *known = NULL;
    size_t len;
    int r = asprintf(&path, "%s/" HTTP_REVOKED_FILE, me->folder) < 0 ? -ENOMEM : 0;

    if (r == 0)
        r = text_file_load(path, HTTP_REVOKED_BYTES_MAX, &text, &len);
    if (r < 0 && r != -ENOENT)
        return r;
    known = http_revoked_merge(former != NULL ? former->revoked : "", more);
    if (known != NULL)
        me->revoked = http_revoked_merge(known, text != NULL ? text : "");
    if (me->revoked == NULL)
        return -ENOMEM;
    me->revisions = former != NULL ? former->revisions : 0;
    if (former != NULL && strcmp(former->revoked, me->revoked) != 0)
        me->revisions++;
    return mark_revision(me);
}

/* Read an identity from its folder; `former` is the one from the same folder that is in use. */
static int identity_read(const char *folder, const char *expected,
                         const struct http_identity *former, const char *revoked,
                         struct http_identity **ret, char *why)
{
    VS_AUTO_FREE char *real = realpath(folder, NULL);
    struct http_identity *me;
    int r;

    vs_why_printf(why, "out of memory");
    if (check_key(folder, why) < 0)
        return -EACCES;
    me = calloc(1, sizeof(*me));
    if (me == NULL)
        return -ENOMEM;
    /* Before the files are read: one that is replaced meanwhile is read again by the next reload.
     */
    read_stamps(folder, me->stamps);
    me->folder = strdup(real != NULL ? real : folder);
    me->ca = load(folder, "ca.crt", why);
    me->cert = me->ca != NULL ? load(folder, "own.crt", why) : NULL;
    me->key = me->cert != NULL ? load(folder, "own.key", why) : NULL;
    r = me->folder == NULL || me->key == NULL ? -ENOENT : identity_check(me, folder, expected, why);
    if (r == 0) {
        r = read_revoked(me, former, revoked);
        if (r < 0)
            vs_why_printf(why, "%.300s/" HTTP_REVOKED_FILE ": %s", folder, vs_err_text(r));
    }
    if (r < 0)
        identity_free(me);
    else
        *ret = me;
    return r;
}

/* Use `me` from now on, for whatever uses an identity of the same folder, too. */
static void identity_use(struct http_identity *me, struct http_identity *former)
{
    me->former = former;
    for (struct http_identity *i = former; i != NULL; i = i->former)
        if (strcmp(i->folder, me->folder) == 0)
            atomic_store(&i->newest, me);
    atomic_store(&current, me);
}

int http_identity_load(const char *folder, const char *expected, char why[VS_WHY_BYTES])
{
    struct http_identity *me, *former = atomic_load(&current);
    VS_AUTO_FREE char *real = realpath(folder, NULL);
    int r;

    if (former != NULL && real != NULL && strcmp(former->folder, real) == 0)
        return 0;
    r = identity_read(folder, expected, NULL, "", &me, why);
    if (r == 0)
        identity_use(me, former);
    return r;
}

int http_identity_reload(const char *revoked, char why[VS_WHY_BYTES])
{
    struct http_identity *me, *former = atomic_load(&current);
    struct text_file_stamp stamps[HTTP_IDENTITY_FILES];
    VS_AUTO_FREE char *list = NULL;
    int r;

    if (former == NULL)
        return 0;
    list = http_revoked_merge(former->revoked, revoked);
    read_stamps(former->folder, stamps);
    if (list != NULL && strcmp(list, former->revoked) == 0 &&
        memcmp(stamps, former->stamps, sizeof(stamps)) == 0)
        return 0;
    r = identity_read(former->folder, former->member.name, former, revoked, &me, why);
    if (r < 0)
        return r;
    identity_use(me, former);
    return 1;
}

/* Make an identity without a folder from copies of these texts. */
static int identity_copy(const char *ca, const char *cert, const char *key, const char *expected,
                         struct http_identity **ret, char *why)
{
    struct http_identity *me = calloc(1, sizeof(*me));
    int r = -ENOMEM;

    vs_why_printf(why, "out of memory");
    if (me == NULL)
        return r;
    me->folder = strdup("");
    me->ca = strdup(ca);
    me->cert = strdup(cert);
    me->key = strdup(key);
    me->revoked = strdup("");
    if (me->folder != NULL && me->ca != NULL && me->cert != NULL && me->key != NULL &&
        me->revoked != NULL)
        r = identity_check(me, "the answer", expected, why);
    if (r < 0)
        identity_free(me);
    else
        *ret = me;
    return r;
}

int http_identity_adopt(const char *ca, const char *cert, const char *key, char why[VS_WHY_BYTES])
{
    struct http_identity *me;
    int r = identity_copy(ca, cert, key, NULL, &me, why);

    if (r == 0)
        identity_use(me, atomic_load(&current));
    return r;
}

/* ---- new files in the folder ---- */

/* Replace a file of the folder. Its new text has a name of this process until it is complete. */
static int save(const char *folder, const char *name, const char *text, char *why)
{
    VS_AUTO_FREE char *path = NULL, *fresh = NULL;
    int r = -ENOMEM;

    if (asprintf(&path, "%s/%s", folder, name) >= 0 &&
        asprintf(&fresh, "%s.%d", path, (int)getpid()) >= 0)
        r = text_file_save(fresh, text, 0644);
    if (r == 0 && rename(fresh, path) < 0)
        r = -errno;
    return r == 0 ? 0
                  : vs_explain(r, why, "cannot write %.300s/%s: %s", folder, name, vs_err_text(r));
}

int http_identity_save_cert(const char *cert, char why[VS_WHY_BYTES])
{
    const struct http_identity *me = http_identity();
    struct http_identity *checked;
    int r = identity_copy(me->ca, cert, me->key, me->member.name, &checked, why);

    if (r < 0)
        return r;
    identity_free(checked);
    return save(me->folder, "own.crt", cert, why);
}

int http_identity_save_revoked(const char *revoked, char why[VS_WHY_BYTES])
{
    if (strlen(revoked) > HTTP_REVOKED_BYTES_MAX) /* The next start could not read it. */
        return vs_explain(-EMSGSIZE, why,
                          "the list of revoked certificates is too long to be saved");
    return save(http_identity()->folder, HTTP_REVOKED_FILE, revoked, why);
}

bool http_identity_refuses(const struct http_identity *me, const struct http_member *member)
{
    return me->revoked[0] != '\0' &&
           member->begins_s <= http_revoked_until(me->revoked, member->name);
}

const struct http_identity *http_identity_newest(const struct http_identity *me)
{
    const struct http_identity *newest = atomic_load(&me->newest);

    return newest != NULL ? newest : me;
}
