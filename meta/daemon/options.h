/* options: the command line of vstack-meta. */
#ifndef VS_META_DAEMON_OPTIONS_H
#define VS_META_DAEMON_OPTIONS_H

#include "common/base/err.h"
#include "common/os/conf.h"

#define META_REPLICAS_MAX  5
#define META_URL_BYTES_MAX 256

struct meta_options {
    const char *listen, *data; /* these point into argv */
    const char *cluster;       /* uuid of the cluster as text; "" if it was not given */
    const char *peers;         /* "" if it was not given */
    const char *tls;           /* folder of its certificates; NULL: plain HTTP */
    const char *web;           /* HOST:PORT of the web page; NULL if it was not given */
    unsigned peer_count;       /* number of the other replicas; with this one there are 1, 3 or 5 */
    struct meta_peer {
        uint16_t id;
        char url[META_URL_BYTES_MAX]; /* "http://HOST:PORT", with `tls` "https://HOST:PORT" */
    } peer[META_REPLICAS_MAX - 1];
    char url[META_URL_BYTES_MAX]; /* address of this replica, if --peers names it */
    uint64_t id;                  /* id of this replica; the lowest is 1 */
    /* id of the lost replica that this one replaces; 0 when there is none */
    uint64_t replace;
    uint64_t connections_max, timeout_s, drain_s, session_idle_s, repair_after_s;
    bool join; /* this is one of two replicas that enlarge the cluster */
    bool existing, is_new, trust_local_users, insecure_lan;
};

/* Parse `argv`, which does not have the program's name. -EINVAL: `why` is a sentence. */
int meta_options_parse(struct meta_options *o, int argc, char **argv, char why[VS_WHY_BYTES]);

/* The options and the help. */
extern const struct conf_command meta_command;

#endif
