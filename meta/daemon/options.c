/* options: the options of vstack-meta, their help, and the checks between them. */
#include "meta/daemon/options.h"

#include "common/base/err.h"
#include "common/base/id.h"
#include "common/http/server.h"

#include <stdio.h>
#include <string.h>

#define AT(field) CONF_FIELD(struct meta_options, field)

/* clang-format off */
static const struct conf_option options[] = {
    { "--id N", conf_number, AT(id), "Number of this replica.", .min = 1, UINT16_MAX, true },
    { "--listen HOST:PORT", conf_text, AT(listen),
      "Address to listen on. With port 0, a free port is chosen.", .required = true },
    { "--data DIR", conf_text, AT(data), "Data directory.", .required = true },
    { "--peers ID=URL,ID=URL", conf_text, AT(peers),
      "The other replicas. A cluster has 1, 3 or 5, including this one." },
    { "--cluster UUID", conf_uuid, AT(cluster),
      "UUID of the cluster, the same for all replicas. Another cluster's metadata is refused." },
    { "--new", conf_switch, AT(is_new),
      "Initialize the empty directory of one of several replicas. Use it for the first start "
      "only: a replica that has lost its disk must not vote again (see --replace)." },
    { "--existing", conf_switch, AT(existing),
      "Refuse an empty data directory, whose disk may not be mounted." },
    { "--replace N", conf_number, AT(replace),
      "Replace the lost replica N. This one needs an unused --id, an empty directory, and its own "
      "address in --peers. Ignored on later starts.", .min = 1, UINT16_MAX },
    { "--join", conf_switch, AT(join),
      "Start as one of two new replicas that enlarge a cluster of 1 or 3." },
    { "--session-idle SECONDS", conf_number, AT(session_idle_s),
      "Abort an upload after this long without a keep-alive; mounts send one every 300 seconds.",
      "3600", 1, 2592000 },
    { "--repair-after SECONDS", conf_number, AT(repair_after_s),
      "How long a node must be down before its fragments are rebuilt.", "60", 1, UINT32_MAX },
    { "--web HOST:PORT", conf_text, AT(web),
      "Also serve the web interface. Needs /dev/fuse, and vstackfs beside this program." },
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
      "Time limit for a client's headers and for pauses in a body.", "10", 1, 3600 },
    { "--drain SECONDS", conf_number, AT(drain_s),
      "How long a shutdown waits for requests in flight.", "10", 0, 3600 },
    { NULL },
};

const struct conf_command meta_command = {
    "vstack-meta", "", "serve a replica of V-Stack's metadata",
    "Stores a cluster's names, attributes and chunk placements, and serves them over HTTP. When it "
    "accepts requests, it prints \"vstack-meta N ready on HOST:PORT\" to standard output.\n"
    "SIGTERM finishes the requests in flight and stops the replica. SIGHUP reopens the log file.",
    "vstack-meta --id 1 --listen 127.0.0.1:7101 --data meta --trust-local-users",
    .notes = "Files:\n/etc/vstack/meta-N.conf\tSettings of the unit vstack-meta@N.",
    .options = options, .is_strict = true,
};
/* clang-format on */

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
            vs_why_printf(
                why,
                "--peers must be ID=URL,... with addresses like 1=http%s://127.0.0.1:7101, "
                "not '%.60s'",
                o->tls != NULL ? "s" : "", o->peers);
            return -EINVAL;
        }
        if ((peer.id == o->id && ours) || peer_is_there(o, peer.id)) {
            vs_why_printf(why, "--peers '%.60s' names replica %u twice", o->peers,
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
        vs_why_printf(
            why, "one of several replicas needs the uuid of its cluster: give --cluster UUID, the "
                 "same for all of them");
        return -EINVAL;
    }
    if (o->replace != 0 && (o->url[0] == '\0' || o->peer_count < 2 || o->replace == o->id ||
                            peer_is_there(o, (uint16_t)o->replace))) {
        vs_why_printf(
            why,
            "--replace %u: --peers must name the replicas that stay and this one, %u, with "
            "their addresses, but not the lost one; give this one an id that was never used",
            (unsigned)o->replace, (unsigned)o->id);
        return -EINVAL;
    }
    if (o->join && (o->url[0] == '\0' || named == 0 || o->replace != 0 || o->is_new))
        return vs_explain(-EINVAL, why,
                          "--join needs --peers with all replicas, including this one, and "
                          "excludes --new and --replace");
    if (named == 0 || named == 2 || named == 4)
        return 0;
    vs_why_printf(why,
                  "--peers and replica %u itself are %u replicas; a cluster has 1, 3 or 5 (an even "
                  "number survives no more failures than one less)",
                  (unsigned)o->id, named + 1);
    return -EINVAL;
}

static int access_check(const struct meta_options *o, char *why)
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

int meta_options_parse(struct meta_options *o, int argc, char **argv, char why[VS_WHY_BYTES])
{
    *o = (struct meta_options){ .cluster = "", .peers = "" };
    if (vs_conf_parse(&meta_command, o, argc, argv, why) < 0)
        return -EINVAL;
    return peers_parse(o, why) < 0 ? -EINVAL : access_check(o, why);
}
