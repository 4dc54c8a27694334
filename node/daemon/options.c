/* options: the options of vstack-node, their help, and the checks between them. */
#include "node/daemon/options.h"

#include "common/base/err.h"
#include "common/base/id.h"
#include "common/cluster/json.h"
#include "common/http/server.h"
#include "common/os/memory_size.h"
#include "node/daemon/node.h"
#include "node/disk/reserve.h"
#include "node/disk/store.h"

#include <stdio.h>
#include <string.h>

#define AT(field) CONF_FIELD(struct node_options, field)

/* clang-format off */
static const struct conf_option options[] = {
    { "--id NAME", conf_text, AT(id), "Name of the node: letters, digits, '.', '_' and '-'.",
      .required = true },
    { "--listen HOST:PORT", conf_text, AT(listen),
      "Address to listen on. With port 0, a free port is chosen.", .required = true },
    { "--data DIR", conf_text, AT(data),
      "Data directory; an empty one is initialized. For a bucket, give "
      "s3+URL/BUCKET/PREFIX?keys=FILE, where FILE holds the credentials.", .required = true },
    { "--existing", conf_switch, AT(existing),
      "Refuse an empty data directory, whose disk may not be mounted." },
    { "--machine NAME", conf_text, AT(machine),
      "Name of this machine. Default: $VSTACK_MACHINE, or else the machine is detected." },
    { "--domain HOST/RACK", conf_text, AT(domain),
      "Failure domain: all its nodes together hold at most one fragment of a chunk. Machines need "
      "none." },
    { "--cluster UUID", conf_uuid, AT(cluster), "Refuse data that belongs to another cluster." },
    { "--metas URL,URL", conf_text, AT(metas),
      "Metadata replicas to register with and to send a heartbeat every second." },
    { "--url URL", conf_text, AT(url), "Address to advertise. Default: that of --listen." },
    { "--superblock-size SIZE", conf_size, AT(superblock_bytes),
      "Size of the data files, 64M to 1G. The default depends on the size of the disk.",
      .min = SB_FILE_BYTES_MIN, SB_FILE_BYTES_MAX },
    { "--reserve PERCENT", conf_number, AT(reserve_percent),
      "Disk space to keep free.", RESERVE_PERCENT_DEFAULT_TEXT, 0, 50 },
    SCRUB_OPTIONS(struct node_options, scrub),
    { "--body-memory SIZE", conf_size, AT(body_memory_bytes),
      "Memory for request bodies. Default: 256M, or 1/8 of the memory if that is less.",
      .min = FRAG_BYTES_MAX, 1ull << 40 },
    { "--tls DIR", conf_text, AT(tls),
      "Use mutual TLS with the certificates in DIR (see vstackfs cluster). This allows addresses "
      "other than loopback." },
    { "--trust-local-users", conf_switch, AT(trust_local_users),
      "Serve plain HTTP on loopback. Every local user can then read, change and delete "
      "everything." },
    { "--insecure-lan", conf_switch, AT(insecure_lan),
      "The same, and allow addresses other than loopback." },
    { "--connections N", conf_number, AT(connections_max), "Limit on open connections.", "12000",
      16, HTTP_CONNECTIONS_MAX },
    { "--timeout SECONDS", conf_number, AT(timeout_s),
      "Time limit for a client's headers and for pauses in a body. A whole body or response "
      "gets one more second per 256 KiB.", "10", 1, 3600 },
    { "--drain SECONDS", conf_number, AT(drain_s),
      "How long a shutdown waits for requests in flight.", "10", 0, 3600 },
    { "--allow-faults", conf_switch, AT(allow_faults),
      "Let any client inject faults (vstackfs node fault). For demos and tests only." },
    { NULL },
};

const struct conf_command node_command = {
    "vstack-node", "", "serve a V-Stack storage node",
    "Stores fragments on one disk or in one bucket, and serves them over HTTP. When it accepts "
    "requests, it prints \"vstack-node NAME ready on HOST:PORT\" to standard output.\n"
    "SIGTERM finishes the requests in flight and stops the node. SIGHUP reopens the log file. A "
    "SIZE is in bytes, or has the suffix K, M, G or T.",
    "vstack-node --id n1 --listen 127.0.0.1:7201 --data n1 --trust-local-users",
    .notes = "Files:\n/etc/vstack/node-NAME.conf\tSettings of the unit vstack-node@NAME.",
    .options = options, .is_strict = true,
};
/* clang-format on */

/* Check with which replicas the node registers, and under which address. */
static int metas_check(struct node_options *o, char *why)
{
    char url[NODE_METAS_URL_BYTES];
    int count = node_metas_parse(o->metas, o->insecure_lan || o->tls != NULL, o->meta_urls, why);

    if (count < 0)
        return count;
    o->metas_count = (unsigned)count;
    for (int i = 0; i < count; i++)
        if (http_origin_is_tls(o->meta_urls[i]) != (o->tls != NULL)) {
            vs_why_printf(why, "--metas %.100s: %s", o->meta_urls[i],
                          o->tls != NULL
                              ? "with --tls all addresses begin with https://"
                              : "https:// needs the certificates of this node: --tls DIR");
            return -EINVAL;
        }
    if (o->url[0] != '\0' &&
        (cluster_url_port(o->url) == 0 || strlen(o->url) >= NODE_METAS_URL_BYTES ||
         http_origin_is_tls(o->url) != (o->tls != NULL))) {
        vs_why_printf(why, "--url must be http%s://HOST:PORT, not '%.60s'",
                      o->tls != NULL ? "s" : "", o->url);
        return -EINVAL;
    }
    if (count > 0 && o->url[0] == '\0' && node_metas_own_url(o->listen, 1, url) < 0) {
        vs_why_printf(
            why,
            "--listen %.60s is a wildcard address; give the address to advertise with --url "
            "http://HOST:PORT",
            o->listen);
        return -EINVAL;
    }
    if (count > 0 && strlen(o->domain) > NODE_METAS_DOMAIN_BYTES_MAX) {
        vs_why_printf(why, "--domain has at most %d bytes where --metas is given",
                      NODE_METAS_DOMAIN_BYTES_MAX);
        return -EINVAL;
    }
    return 0;
}

static int access_check(const struct node_options *o, char *why)
{
    if (o->tls != NULL && o->trust_local_users)
        return vs_explain(-EINVAL, why, "--tls and --trust-local-users exclude each other");
    if (o->tls == NULL && !o->trust_local_users && !o->insecure_lan)
        return vs_explain(-EINVAL, why,
                          "without certificates every local user could read, change and delete "
                          "everything; give --tls DIR (see vstackfs help cluster), or accept that "
                          "with --trust-local-users");
    return 0;
}

int node_options_parse(struct node_options *o, int argc, char **argv, char why[VS_WHY_BYTES])
{
    *o = (struct node_options){ .domain = "", .cluster = "", .metas = "", .url = "" };
    o->body_memory_bytes = memory_scale(256 << 20, UINT64_C(2) * FRAG_BYTES_MAX);
    if (vs_conf_parse(&node_command, o, argc, argv, why) < 0)
        return -EINVAL;
    if (!cluster_word_ok(o->id, NODE_NAME_BYTES_MAX, CLUSTER_ID_LETTERS)) {
        vs_why_printf(why, "--id must be 1 to %d letters, digits, '.', '_' or '-', not '%.60s'",
                      NODE_NAME_BYTES_MAX, o->id);
        return -EINVAL;
    }
    if (o->domain[0] != '\0' &&
        !cluster_word_ok(o->domain, NODE_DOMAIN_BYTES_MAX, CLUSTER_ID_LETTERS "/")) {
        vs_why_printf(
            why,
            "--domain must be HOST/RACK in letters, digits, '.', '_', '-' and '/', not '%.60s'",
            o->domain);
        return -EINVAL;
    }
    return metas_check(o, why) < 0 ? -EINVAL : access_check(o, why);
}
