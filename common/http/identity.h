/* identity: who this process is to the others of its cluster: the certificate that it shows them,
 * and the certificate authority (CA) that must have signed theirs.
 *
 * A certificate names a role and an id, such as "meta/1", "node/n3" or "client/anna". A folder
 * holds
 *
 *   ca.crt    certificate of the cluster's CA
 *   own.crt   certificate of this process
 *   own.key   its private key, which only its owner may read (mode 0600)
 *   revoked   certificates that it refuses (common/http/revoked.h); may be missing
 *
 * all in PEM; common/cluster/ca.h makes such folders. A process has one identity, as it has one
 * user id: servers and clients use the one that was loaded last before they started, and new files
 * in its folder for connections that begin after http_identity_reload(). A process without an
 * identity speaks plain HTTP, one with an identity asks others over HTTPS alone.
 *
 * Threads: any, but one at a time may load. */
#ifndef VS_COMMON_HTTP_IDENTITY_H
#define VS_COMMON_HTTP_IDENTITY_H

#include "common/base/err.h"
#include "common/os/text_file.h"
#include <stddef.h>
#include <stdint.h>

#define HTTP_MEMBER_BYTES      80  /* room for "ROLE/ID" and a NUL */
#define HTTP_MEMBER_HOST_BYTES 100 /* room for the result of http_member_host() */

/* Roles of the members of a cluster; the values can be combined to a set. */
enum http_role {
    HTTP_ROLE_META = 1,    /* a metadata replica; its id is its number */
    HTTP_ROLE_NODE = 2,    /* a storage node */
    HTTP_ROLE_CLIENT = 4,  /* a mount or a command */
    HTTP_ROLE_VIEWER = 32, /* the same, but it only reads */
    HTTP_ROLE_ANY = 39,    /* each member; the roles below are none of a member */
    HTTP_ROLE_INVITED = 8, /* "invited/ROLE/ID": who has an invitation to become that member */
    HTTP_ROLE_OWNER = 16,  /* "owner/ca": who has the key of the CA */
};

struct http_member {
    enum http_role role;
    char name[HTTP_MEMBER_BYTES]; /* "ROLE/ID" */
    /* from the certificate, in seconds since 1970 and as a number; 0 if there is none */
    int64_t begins_s, ends_s;
    uint64_t serial;
};

/* Parse "ROLE/ID". -EINVAL: another form. */
int http_member_parse(const char *name, struct http_member *ret);

#define HTTP_IDENTITY_FILES 4

/* Read whom a certificate names, in PEM. -EINVAL: no member of a cluster. */
int http_member_read(const char *cert, struct http_member *ret);
/* Say whether a certificate should be renewed: a third of its life is left, or less. */
bool http_member_is_due(const struct http_member *m, int64_t now_s);

struct http_identity {
    const char *folder, *ca, *cert, *key; /* absolute path, and the content of the three files */
    const char *revoked;                  /* list of revoked certificates */
    unsigned revisions; /* how often `revoked` has changed since the process started */
    struct http_member member;
    void *credentials; /* the same for servers, made by common/http/certificate.c */
    struct text_file_stamp stamps[HTTP_IDENTITY_FILES]; /* tell whether a file was replaced */
    struct http_identity *former; /* loaded before this one; servers may still use it */
    /* loaded last from the same folder; NULL: this one was */
    _Atomic(struct http_identity *) newest;
};

/* Load the identity of this process from `folder`; nothing is done if it is in use already.
 * `expected` is "ROLE/ID", or NULL for a process that may be any member. On error `why` is a
 * sentence: a file is missing or invalid, others may read the key, or it is another member's. */
int http_identity_load(const char *folder, const char *expected, char why[VS_WHY_BYTES]);

/* Return the identity of this process; NULL when none was loaded. It is never freed. */
const struct http_identity *http_identity(void);

/* Load the files in the folder of this process again if one of them was replaced, and refuse the
 * certificates of the list `revoked`, too; "" names none. Returns 1 if there is something new,
 * which counts for connections that begin from now on; revocations count for all. On error the
 * former files stay in use, and `why` is a sentence; files that are just being replaced, one after
 * the other, are such an error. */
int http_identity_reload(const char *revoked, char why[VS_WHY_BYTES]);

/* Be whom the three texts name, in the form of the files, without a folder. For commands. */
int http_identity_adopt(const char *ca, const char *cert, const char *key, char why[VS_WHY_BYTES]);

/* Replace own.crt in the folder of this process by `cert`, or the list of revoked certificates by
 * that of this process. Several processes may share a folder. -EINVAL: `cert` is not for this
 * member and its key, and nothing is changed. */
int http_identity_save_cert(const char *cert, char why[VS_WHY_BYTES]);
int http_identity_save_revoked(const char *revoked, char why[VS_WHY_BYTES]);

/* Say whether `me` knows that the certificate of `member` was revoked. */
bool http_identity_refuses(const struct http_identity *me, const struct http_member *member);

/* Return what was loaded last from the folder of `me`, which is `me` until a reload. */
const struct http_identity *http_identity_newest(const struct http_identity *me);

/* Write the host name that stands for a server in its certificate and in requests to it. Members
 * are known by role and id, not by an address, which may change. `member` is "ROLE/ID", or "ROLE"
 * for any member of that role, or "member" for any server of the cluster. `quick`: the name tells
 * the server, before anything is decrypted, that the connection is for its quick routes. */
void http_member_host(const char *member, bool quick, char ret[HTTP_MEMBER_HOST_BYTES]);

/* The beginning of each name that http_member_host() makes for quick routes. */
#define HTTP_QUICK_HOST "quick."

/* Return what follows "http://" or "https://" in an address, or NULL for any other text. */
const char *http_origin_host(const char *origin);
bool http_origin_is_tls(const char *origin);

#endif
