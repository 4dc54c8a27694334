/* options: the command line of vstack-node. */
#ifndef VS_NODE_DAEMON_OPTIONS_H
#define VS_NODE_DAEMON_OPTIONS_H

#include "common/base/err.h"
#include "common/os/conf.h"
#include "node/daemon/metas.h"
#include "node/drive/scrub_schedule.h"

struct node_options {
    const char *id, *listen, *data, *domain; /* point into argv; `domain` is "" if not given */
    const char *machine;                     /* NULL if not given */
    const char *cluster;                     /* uuid of the cluster as text; "" if not given */
    const char *metas, *url;                 /* "" if not given */
    /* size of a superblock; 0 means that the size of the file system decides */
    uint64_t superblock_bytes;
    uint64_t reserve_percent;
    /* time limit for the headers; a body or an answer gets 1 s more per 256 KiB */
    uint64_t timeout_s;
    uint64_t drain_s; /* at the end, how long to wait for requests that are still being sent */
    uint64_t connections_max;
    uint64_t body_memory_bytes;
    struct scrub_schedule scrub;
    const char *tls; /* folder of its certificates; NULL: plain HTTP */
    bool trust_local_users, insecure_lan, existing, allow_faults;
    unsigned metas_count; /* number of replicas that --metas names */
    char meta_urls[NODE_METAS_MAX][NODE_METAS_URL_BYTES];
};

/* Parse `argv`, which is without the program's name. On -EINVAL, `why` is a sentence. */
int node_options_parse(struct node_options *o, int argc, char **argv, char why[VS_WHY_BYTES]);

/* The options and the help. */
extern const struct conf_command node_command;

#endif
