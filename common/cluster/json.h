/* json: the content of cluster.json: which processes are one cluster, and where they are.
 *
 *   { "version": 1, "cluster": 32 hex digits,
 *     "metas":  [{"id","url","data","pid"}],           replicas of the metadata; none: the mount
 *                                                      holds the metadata itself. "replaces" ID:
 *                                                      it will replace the lost replica ID
 *     "nodes":  [{"id","url","data","domain","pid"}],  storage nodes
 *     "mounts": [{"path","pid"}],
 *     "tls": DIR }                                     certificates of whoever reads this file
 *                                                      (common/http/identity.h); not there: all
 *                                                      speak plain HTTP
 *
 * url is "http://HOST:PORT", with "tls" "https://HOST:PORT", or "" for a process that was never
 * started; data and path are absolute, and the data of a node may be a bucket (node/s3/place.h);
 * only processes that `vstackfs up` started have a pid. Strict: an unknown member, a value beyond
 * its limit, and an id, URL or directory that occurs twice are refused with a sentence.
 *
 * No I/O: common/cluster/file.h reads and writes the file. Threads: any. */
#ifndef VS_COMMON_CLUSTER_JSON_H
#define VS_COMMON_CLUSTER_JSON_H

#include "common/base/err.h"
#include "common/base/id.h"
#include "common/base/node_set.h"
#include <stddef.h>
#include <stdint.h>

#define CLUSTER_JSON_VERSION   1
#define CLUSTER_METAS_MAX      7
#define CLUSTER_NODES_MAX      NODES_MAX
#define CLUSTER_MOUNTS_MAX     16
#define CLUSTER_ID_BYTES       64
#define CLUSTER_URL_BYTES      256
#define CLUSTER_DATA_BYTES     256
#define CLUSTER_PATH_BYTES     4096
#define CLUSTER_PID_MAX        4194304 /* PID_MAX_LIMIT of Linux */
#define CLUSTER_JSON_BYTES_MAX (2u << 20)

struct cluster_member {
    char id[CLUSTER_ID_BYTES];     /* letters, digits, '.', '_', '-' */
    char url[CLUSTER_URL_BYTES];   /* "" when unknown */
    char data[CLUSTER_DATA_BYTES]; /* directory of the process on its machine; "" when unknown */
    /* failure domain of a node; "" for other processes and when unknown */
    char domain[CLUSTER_ID_BYTES];
    /* id of the lost replica that this replica of the metadata will replace; "" for a member */
    char replaces[CLUSTER_ID_BYTES];
    int32_t pid; /* process id; 0 unless `vstackfs up` started the process */
};

struct cluster_mount {
    char path[CLUSTER_PATH_BYTES];
    int32_t pid; /* process id of the mount; 0 when unknown */
};

struct cluster_json {
    struct vs_id cluster;
    unsigned metas_count, nodes_count, mounts_count;
    struct cluster_member metas[CLUSTER_METAS_MAX];
    struct cluster_member nodes[CLUSTER_NODES_MAX];
    struct cluster_mount mounts[CLUSTER_MOUNTS_MAX];
    char tls[CLUSTER_DATA_BYTES]; /* "" with plain HTTP */
};

/* Parse the text of a cluster.json; on success *ret is written, on failure `why` holds a sentence.
 * -EINVAL: invalid content; -VS_ENEWER: unknown format version; -VS_ECORRUPT: no JSON; -EMSGSIZE;
 * -ENOMEM. */
int cluster_json_parse(struct cluster_json *ret, const char *text, size_t len,
                       char why[VS_WHY_BYTES]);

/* Check `c` and print it as text on the heap, which the caller frees. -EINVAL: `c` breaks a rule,
 * which the sentence `why` names; -ENOMEM. */
int cluster_json_print(const struct cluster_json *c, char **ret, char why[VS_WHY_BYTES]);

/* Return the storage node with this id, or NULL. It still belongs to `c`. */
struct cluster_member *cluster_json_node(struct cluster_json *c, const char *id);

/* Say whether `text` has 1 to `bytes_max` characters, all of them in `letters`. */
#define CLUSTER_ID_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
bool cluster_word_ok(const char *text, size_t bytes_max, const char *letters);

/* The port of "http://HOST:PORT" or "https://HOST:PORT"; 0 for any other text. */
uint16_t cluster_url_port(const char *url);

#endif
