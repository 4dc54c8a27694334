/* Parses the command line of a metadata replica.
 *
 * Happy path: a table has the flags with their ranges and units. Failure modes: a sentence names
 * the wrong flag. */
#include "meta/daemon/options.h"

#include "common/base/err.h"
#include "common/base/id.h"
#include "common/http/server.h"

#include <stdio.h>
#include <string.h>

const char meta_options_help[] =
    "usage: vstack-meta --id N --listen HOST:PORT --data DIR [OPTIONS]\n"
    "\n"
    "The metadata of a cluster: names, attributes, and where every chunk is, over HTTP.\n"
    "\n"
    "  --id N                  number of this replica: 1 to 65535\n"
    "  --listen HOST:PORT      where to listen; port 0: any free one, printed when ready\n"
    "  --data DIR              its directory; an empty one becomes new metadata\n"
    "  --peers ID=URL,...      addresses of the other replicas; with this one there are 1, 3 or 5\n"
    "  --cluster UUID          uuid of its cluster, 32 hex digits, the same for all replicas\n"
    "                          (version 7 is best); the metadata of another cluster is refused\n"
    "  --replace N             take the place of replica N, which is lost for ever, with an id "
    "that\n"
    "                          was never used and an empty directory; --peers names the others\n"
    "                          and this one. At later starts it has no effect\n"
    "  --join                  be one of two new replicas that enlarge a cluster of 1 or 3\n"
    "  --new                   make new metadata in the empty directory of one of several\n"
    "                          replicas. Only for the first start: a replica that has lost its\n"
    "                          disk has forgotten its promises and must not vote (see --replace)\n"
    "  --existing              the metadata exists already: an empty directory, which may belong\n"
    "                          to a disk that is not mounted, is refused and gets no new metadata\n"
    "  --connections N         limit of open connections: 16 to 60000 (default 12000)\n"
    "  --timeout S             seconds that a client has for headers and between two pieces of a\n"
    "                          body: 1 to 3600 (default 10)\n"
    "  --drain S               seconds that a stop waits for requests: 0 to 3600 (default 10)\n"
    "  --session-idle S        an upload whose mount sent no keep-alive for so many seconds is\n"
    "                          given up (default 3600; mounts send one each 300)\n"
    "  --repair-after S        seconds that a storage node must be down before its fragments are\n"
    "                          rebuilt on others (default 60)\n"
    "  --web HOST:PORT         serve the web page of the whole cluster there, too: films, "
    "uploads,\n"
    "                          what happens now. It needs vstackfs beside this program, and\n"
    "                          /dev/fuse\n"
    "  --tls DIR               speak HTTPS with members of its cluster alone; DIR has its\n"
    "                          certificates (vstackfs cluster member). It may then listen where\n"
    "                          other machines can reach it\n"
    "  --insecure-lan          listen where other machines can reach it, without encryption\n"
    "  --version               print the version\n"
    "  --help                  this text\n"
    "\n"
    "Ready: one line on standard output, \"vstack-meta N ready on HOST:PORT\". SIGTERM\n"
    "finishes the requests in flight and stops; after a rotation of the log SIGHUP reopens it.\n";

/* Parse ID=URL, which has `len` characters. -EINVAL: the text has another form. */
static int peer_parse(const char *p, size_t len, bool tls, struct meta_peer *ret)
{
    size_t digits = strspn(p, "0123456789"), url = len - digits - 1, scheme = tls ? 8 : 7;
    char id[8];
    uint64_t n;

    snprintf(id, sizeof(id), "%.*s", (int)(digits < 7 ? digits : 7), p);
    if (vs_conf_number(id, 1, UINT16_MAX, &n) < 0 || p[digits] != '=' ||
        strncmp(p + digits + 1, tls ? "https://" : "http://", scheme) != 0 ||
        len <= digits + scheme + 1 || url >= sizeof(ret->url))
        return -EINVAL;
    ret->id = (uint16_t)n;
    snprintf(ret->url, sizeof(ret->url), "%.*s", (int)url, p + digits + 1);
    return 0;
}

static bool peer_is_there(const struct meta_options *o, uint16_t id)
{
    for (unsigned i = 0; i < o->peer_count; i++)
        if (o->peer[i].id == id)
            return true;
    return false;
}

/* Parse the list ID=URL,ID=URL of the other replicas. -EINVAL: `why` is a sentence. */
static int peers_parse(struct meta_options *o, char *why)
{
    struct meta_peer peer;
    bool ours = false;
    unsigned named = 0;

    for (const char *p = o->peers; *p != '\0';) {
        size_t len = strcspn(p, ",");

        if (peer_parse(p, len, o->tls != NULL, &peer) < 0) {
            snprintf(why, CONF_WHY_BYTES,
                     "--peers is ID=URL,... with addresses like 1=http%s://127.0.0.1:7101; '%.60s' "
                     "is not",
                     o->tls != NULL ? "s" : "", o->peers);
            return -EINVAL;
        }
        if ((peer.id == o->id && ours) || peer_is_there(o, peer.id)) {
            snprintf(why, CONF_WHY_BYTES, "--peers '%.60s' names replica %u twice", o->peers,
                     (unsigned)peer.id);
            return -EINVAL;
        }
        ours = ours || peer.id == o->id;
        if (peer.id == o->id)
            snprintf(o->url, sizeof(o->url), "%s", peer.url);
        if (peer.id != o->id && named++ < META_REPLICAS_MAX - 1)
            o->peer[o->peer_count++] = peer;
        p += len + (p[len] == ',');
    }
    if (named > 0 && o->cluster[0] == '\0') {
        snprintf(why, CONF_WHY_BYTES,
                 "one of several replicas needs the uuid of its cluster: give --cluster UUID, the "
                 "same for all of them");
        return -EINVAL;
    }
    if (o->replace != 0 && (o->url[0] == '\0' || o->peer_count < 2 || o->replace == o->id ||
                            peer_is_there(o, (uint16_t)o->replace))) {
        snprintf(why, CONF_WHY_BYTES,
                 "--replace %u: --peers must name the replicas that stay and this one, %u, with "
                 "their addresses, but not the lost one; give this one an id that was never used",
                 (unsigned)o->replace, (unsigned)o->id);
        return -EINVAL;
    }
    if (o->join && (o->url[0] == '\0' || named == 0 || o->replace != 0 || o->is_new))
        return vs_explain(-EINVAL, why, CONF_WHY_BYTES,
                          "--join needs --peers with all replicas, including this one, and "
                          "excludes --new and --replace");
    if (named == 0 || named == 2 || named == 4)
        return 0;
    snprintf(why, CONF_WHY_BYTES,
             "--peers and replica %u itself are %u replicas; a cluster has 1, 3 or 5 (an even "
             "number survives no more failures than one less)",
             (unsigned)o->id, named + 1);
    return -EINVAL;
}

int meta_options_parse(struct meta_options *o, int argc, char **argv, char why[CONF_WHY_BYTES])
{
    const struct conf_flag flags[] = {
        { "--id", CONF_NUMBER, &o->id, 1, UINT16_MAX, NULL, true },
        { "--listen", CONF_TEXT, &o->listen, 0, 0, NULL, true },
        { "--data", CONF_TEXT, &o->data, 0, 0, NULL, true },
        { "--peers", CONF_TEXT, &o->peers, 0, 0, NULL, false },
        { "--cluster", CONF_UUID, &o->cluster, 0, 0, NULL, false },
        { "--replace", CONF_NUMBER, &o->replace, 1, UINT16_MAX, NULL, false },
        { "--join", CONF_SWITCH, &o->join, 0, 0, NULL, false },
        { "--new", CONF_SWITCH, &o->is_new, 0, 0, NULL, false },
        { "--existing", CONF_SWITCH, &o->existing, 0, 0, NULL, false },
        { "--connections", CONF_NUMBER, &o->connections_max, 16, HTTP_CONNECTIONS_MAX, NULL,
          false },
        { "--timeout", CONF_NUMBER, &o->timeout_s, 1, 3600, "seconds", false },
        { "--drain", CONF_NUMBER, &o->drain_s, 0, 3600, "seconds", false },
        { "--session-idle", CONF_NUMBER, &o->session_idle_s, 1, 2592000, "seconds", false },
        { "--repair-after", CONF_NUMBER, &o->repair_after_s, 1, UINT32_MAX, "seconds", false },
        { "--web", CONF_TEXT, &o->web, 0, 0, NULL, false },
        { "--tls", CONF_TEXT, &o->tls, 0, 0, NULL, false },
        { "--insecure-lan", CONF_SWITCH, &o->insecure_lan, 0, 0, NULL, false },
    };

    *o = (struct meta_options){ .cluster = "",
                                .peers = "",
                                .timeout_s = 10,
                                .drain_s = 10,
                                .session_idle_s = 3600,
                                .repair_after_s = 60,
                                .connections_max = HTTP_CONNECTIONS_DEFAULT };
    if (vs_conf_flags(flags, sizeof(flags) / sizeof(flags[0]), argc, argv, why) < 0)
        return -EINVAL;
    return peers_parse(o, why);
}
