/* options: parses the command line of a storage node.
 *
 * Happy path: a table lists the flags with their ranges and units. Failure modes: a sentence that
 * names the flag. */
#include "node/daemon/options.h"

#include "common/base/err.h"
#include "common/base/id.h"
#include "common/cluster/json.h"
#include "common/http/server.h"
#include "common/os/memory_size.h"
#include "node/daemon/node.h"
#include "node/disk/store.h"

#include <stdio.h>
#include <string.h>

const char node_options_help[] =
    "usage: vstack-node --id NAME --listen HOST:PORT --data DIR [OPTIONS]\n"
    "\n"
    "One storage node: keeps fragments on one disk and serves them over HTTP.\n"
    "\n"
    "  --id NAME               the node's name: letters, digits, '.', '_', '-'\n"
    "  --listen HOST:PORT      where to listen; port 0: any free one, printed when ready\n"
    "  --data DIR              its directory; an empty one becomes a new store\n"
    "  --data s3+URL/BUCKET/PREFIX?keys=FILE  instead: its store is in a bucket of the object\n"
    "                          store at URL, whose keys are in FILE\n"
    "  --domain HOST/RACK      its failure domain: what fails together (default: unknown)\n"
    "  --cluster UUID          uuid of its cluster, 32 hex digits; the store of another cluster\n"
    "                          is refused\n"
    "  --existing              the store exists already: an empty directory, which may belong to\n"
    "                          a disk that is not mounted, is refused and does not become a store\n"
    "  --metas URL,...         addresses of the metadata replicas of its cluster: it registers\n"
    "                          there and sends a heartbeat each second (default: none)\n"
    "  --url URL               address at which others reach it (default: that of --listen)\n"
    "  --superblock-size N     size of its files: 64M to 1G (default: by the size of the disk)\n"
    "  --reserve PCT           percent of the disk to keep free: 0 to 50 (default 5)\n"
    "  --scrub-rate N          bytes per second that the scrub may read: 0 to 1G (default 20M)\n"
    "  --connections N         limit of open connections: 16 to 60000 (default 12000)\n"
    "  --body-memory N         memory for the bodies of requests: 16M to 1T (default 256M,\n"
    "                          or 1/8 of the memory if that is less)\n"
    "  --timeout S             seconds that a client has for headers, between two pieces of a\n"
    "                          body, and for a body or an answer beside 1 s per 256 KiB:\n"
    "                          1 to 3600 (default 10)\n"
    "  --drain S               seconds that a stop waits for requests: 0 to 3600 (default 10)\n"
    "  --allow-faults          for demos and tests: whoever reaches it may make it slow, silent "
    "or\n"
    "                          wrong at run time (PUT /faults)\n"
    "  --tls DIR               speak HTTPS with members of its cluster alone; DIR has its\n"
    "                          certificates (vstackfs cluster member). It may then listen where\n"
    "                          other machines can reach it\n"
    "  --insecure-lan          listen where other machines can reach it, without encryption\n"
    "  --version               print the version\n"
    "  --help                  this text\n"
    "\n"
    "Sizes: bytes, or with K, M, G, T (times 1024). Ready: one line on standard output,\n"
    "\"vstack-node NAME ready on HOST:PORT\". SIGTERM finishes the requests in\n"
    "flight and stops; after a rotation of the log SIGHUP reopens it.\n";

/* Check with which replicas the node registers, and under which address. */
static int metas_check(struct node_options *o, char *why)
{
    char url[NODE_METAS_URL_BYTES];
    int count = node_metas_parse(o->metas, o->insecure_lan || o->tls != NULL, o->meta_urls, why,
                                 CONF_WHY_BYTES);

    if (count < 0)
        return count;
    o->metas_count = (unsigned)count;
    for (int i = 0; i < count; i++)
        if (http_origin_is_tls(o->meta_urls[i]) != (o->tls != NULL)) {
            snprintf(why, CONF_WHY_BYTES, "--metas %.100s: %s", o->meta_urls[i],
                     o->tls != NULL ? "with --tls all addresses begin with https://"
                                    : "https:// needs the certificates of this node: --tls DIR");
            return -EINVAL;
        }
    if (o->url[0] != '\0' &&
        (cluster_url_port(o->url) == 0 || strlen(o->url) >= NODE_METAS_URL_BYTES ||
         http_origin_is_tls(o->url) != (o->tls != NULL))) {
        snprintf(why, CONF_WHY_BYTES, "--url is http%s://HOST:PORT; '%.60s' is not",
                 o->tls != NULL ? "s" : "", o->url);
        return -EINVAL;
    }
    if (count > 0 && o->url[0] == '\0' && node_metas_own_url(o->listen, 1, url) < 0) {
        snprintf(why, CONF_WHY_BYTES,
                 "--listen %.60s is every address of this machine; say with --url "
                 "http://HOST:PORT at which one others reach this node",
                 o->listen);
        return -EINVAL;
    }
    if (count > 0 && strlen(o->domain) > NODE_METAS_DOMAIN_BYTES_MAX) {
        snprintf(why, CONF_WHY_BYTES, "--domain has at most %d bytes where --metas is given",
                 NODE_METAS_DOMAIN_BYTES_MAX);
        return -EINVAL;
    }
    return 0;
}

int node_options_parse(struct node_options *o, int argc, char **argv, char why[CONF_WHY_BYTES])
{
    const struct conf_flag flags[] = {
        { "--id", CONF_TEXT, &o->id, 0, 0, NULL, true },
        { "--listen", CONF_TEXT, &o->listen, 0, 0, NULL, true },
        { "--data", CONF_TEXT, &o->data, 0, 0, NULL, true },
        { "--domain", CONF_TEXT, &o->domain, 0, 0, NULL, false },
        { "--cluster", CONF_UUID, &o->cluster, 0, 0, NULL, false },
        { "--existing", CONF_SWITCH, &o->existing, 0, 0, NULL, false },
        { "--metas", CONF_TEXT, &o->metas, 0, 0, NULL, false },
        { "--url", CONF_TEXT, &o->url, 0, 0, NULL, false },
        { "--superblock-size", CONF_SIZE, &o->superblock_bytes, SB_FILE_BYTES_MIN,
          SB_FILE_BYTES_MAX, "bytes", false },
        { "--reserve", CONF_NUMBER, &o->reserve_percent, 0, 50, "percent", false },
        { "--scrub-rate", CONF_SIZE, &o->scrub_bytes_s, 0, 1 << 30, "bytes per second", false },
        { "--connections", CONF_NUMBER, &o->connections_max, 16, HTTP_CONNECTIONS_MAX, NULL,
          false },
        { "--body-memory", CONF_SIZE, &o->body_memory_bytes, FRAG_BYTES_MAX, 1ull << 40, "bytes",
          false },
        { "--timeout", CONF_NUMBER, &o->timeout_s, 1, 3600, "seconds", false },
        { "--drain", CONF_NUMBER, &o->drain_s, 0, 3600, "seconds", false },
        { "--allow-faults", CONF_SWITCH, &o->allow_faults, 0, 0, NULL, false },
        { "--tls", CONF_TEXT, &o->tls, 0, 0, NULL, false },
        { "--insecure-lan", CONF_SWITCH, &o->insecure_lan, 0, 0, NULL, false },
    };

    *o = (struct node_options){
        .domain = "",
        .cluster = "",
        .metas = "",
        .url = "",
        .reserve_percent = 5,
        .timeout_s = 10,
        .drain_s = 10,
        .connections_max = HTTP_CONNECTIONS_DEFAULT,
        .body_memory_bytes = memory_scale(256 << 20, UINT64_C(2) * FRAG_BYTES_MAX),
        .scrub_bytes_s = 20 << 20,
    };
    if (vs_conf_flags(flags, sizeof(flags) / sizeof(flags[0]), argc, argv, why) < 0)
        return -EINVAL;
    if (!cluster_word_ok(o->id, NODE_NAME_BYTES_MAX, CLUSTER_ID_LETTERS)) {
        snprintf(why, CONF_WHY_BYTES,
                 "--id is a name of 1 to %d letters, digits and '.', '_', '-'; '%.60s' is not",
                 NODE_NAME_BYTES_MAX, o->id);
        return -EINVAL;
    }
    if (o->domain[0] != '\0' &&
        !cluster_word_ok(o->domain, NODE_DOMAIN_BYTES_MAX, CLUSTER_ID_LETTERS "/")) {
        snprintf(why, CONF_WHY_BYTES,
                 "--domain is HOST/RACK in letters, digits and '.', '_', '-', '/'; '%.60s' is not",
                 o->domain);
        return -EINVAL;
    }
    return metas_check(o, why);
}
