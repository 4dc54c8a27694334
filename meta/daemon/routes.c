/* The routes of a metadata replica (docs/API.md). */
#include "meta/daemon/server.h"

#include "common/cluster/identity_update.h"
#include "common/cluster/x509.h"
#include "common/http/revoked.h"
#include "common/http/workers_route.h"
#include "meta/client/wire.h"
#include "meta/daemon/addresses.h"
#include "meta/daemon/care.h"
#include "meta/daemon/history_admit.h"

/* The routes whose requests wait for the metadata, each on its own thread. */
#define WAITS(name)                                                                                \
    static void name##_run(struct http_req *q)                                                     \
    {                                                                                              \
        meta_api_start(q, name);                                                                   \
    }
WAITS(meta_stats)
WAITS(meta_videos)
WAITS(meta_manifest)
WAITS(meta_node_register)
WAITS(meta_popularity)
WAITS(meta_view)
WAITS(meta_chunk)
WAITS(meta_commit)
WAITS(meta_recommend)
WAITS(meta_override)
WAITS(meta_override_end)
WAITS(meta_redundancy_config)
WAITS(meta_redundancy_config_set)
WAITS(meta_redundancy_efficiency)
WAITS(meta_storage_overhead)
WAITS(meta_members_revoked)
WAITS(meta_members_revoke)
WAITS(meta_members_certificate)
WAITS(meta_members_authority)

static void meta_verdict_run(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);

    meta_api_start_on(&m->verdicts, q, meta_verdict);
}

static void meta_workers_run(struct http_req *q)
{
    const struct meta_server *m = http_req_arg(q);

    meta_care_want_health(m->care);
    workers_route_run(q);
}

#define READERS (HTTP_ROLE_CLIENT | HTTP_ROLE_VIEWER | HTTP_ROLE_META)

const struct http_route meta_routes[] = {
    { .path = "/ping",
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_GET | HTTP_HEAD,
      .quick = true,
      .run = meta_ping_run },
    { .path = "/health",
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_GET | HTTP_HEAD,
      .quick = true,
      .run = meta_health_run },
    { .path = "/metrics",
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_GET | HTTP_HEAD,
      .quick = true,
      .run = meta_metrics_run },
    { .path = META_PATH,
      .is_between_members = true,
      .callers = READERS, /* meta/daemon/serve.c refuses changes by a viewer. */
      .methods = HTTP_POST,
      .body_bytes_max = META_WIRE_BYTES_MAX,
      .begin = meta_history_admit_client,
      .run = meta_serve_run,
      .end = meta_serve_end },
    { .path = REPLICA_HTTP_PATH,
      .is_between_members = true,
      .callers = HTTP_ROLE_META,
      .methods = HTTP_POST,
      .body_bytes_max = REPLICA_POST_BYTES_MAX,
      .begin = meta_history_admit_frames,
      .run = meta_px_run,
      .end = frame_server_end },
    { .path = REPLICA_HTTP_TELL_PATH,
      .is_between_members = true,
      .callers = HTTP_ROLE_META,
      .methods = HTTP_POST,
      .quick = true,
      .body_bytes_max = FRAME_SERVER_TELL_BYTES_MAX,
      .begin = meta_history_admit_frames,
      .run = meta_px_tell_run,
      .end = frame_server_end },
    { .path = "/stats",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_stats_run },
    { .path = "/verdict",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_verdict_run },
    { .path = "/videos",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_videos_run },
    { .path = "/manifest/",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_manifest_run },
    { .path = "/consensus/",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_consensus_run },
    { .path = "/nodes/register",
      .callers = HTTP_ROLE_NODE,
      .methods = HTTP_POST,
      .body_bytes_max = META_SERVER_BODY_MAX,
      .begin = meta_history_admit_client,
      .run = meta_node_register_run },
    { .path = "/nodes/",
      .callers = HTTP_ROLE_NODE | HTTP_ROLE_CLIENT,
      .methods = HTTP_POST,
      .body_bytes_max = META_SERVER_BODY_MAX,
      .begin = meta_history_admit_client,
      .run = meta_node_post_run },
    { .path = "/nodes/",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_nodes_run },
    { .path = "/video/",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_popularity_run },
    { .path = "/video/", /* a view */
      .callers = READERS,
      .methods = HTTP_POST,
      .body_bytes_max = META_SERVER_BODY_MAX,
      .begin = meta_history_admit_client,
      .run = meta_view_run },
    { .path = "/chunk/",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_chunk_run },
    { .path = "/chunk/",
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_META,
      .methods = HTTP_POST,
      .body_bytes_max = META_SERVER_BODY_MAX,
      .begin = meta_history_admit_client,
      .run = meta_commit_run },
    { .path = "/redundancy/recommend/",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_recommend_run },
    { .path = "/redundancy/override/",
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_META,
      .methods = HTTP_POST,
      .body_bytes_max = META_SERVER_BODY_MAX,
      .begin = meta_history_admit_client,
      .run = meta_override_run },
    { .path = "/redundancy/override/",
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_META,
      .methods = HTTP_DELETE,
      .begin = meta_history_admit_client,
      .run = meta_override_end_run },
    { .path = "/redundancy/config",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_redundancy_config_run },
    { .path = "/redundancy/config",
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_META,
      .methods = HTTP_POST,
      .body_bytes_max = META_SERVER_BODY_MAX,
      .begin = meta_history_admit_client,
      .run = meta_redundancy_config_set_run },
    { .path = "/redundancy/efficiency",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_redundancy_efficiency_run },
    { .path = "/storage/overhead",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_storage_overhead_run },
    { .path = MEMBERS_REVOKED_PATH,
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_members_revoked_run },
    { .path = MEMBERS_REVOKED_PATH,
      .callers = HTTP_ROLE_OWNER,
      .methods = HTTP_POST,
      .body_bytes_max = HTTP_REVOKED_BYTES_MAX,
      .begin = meta_history_admit_client,
      .run = meta_members_revoke_run },
    { .path = MEMBERS_CERTIFICATE_PATH,
      .callers = HTTP_ROLE_ANY | HTTP_ROLE_INVITED,
      .methods = HTTP_POST,
      .body_bytes_max = X509_PEM_BYTES_MAX,
      .begin = meta_history_admit_client,
      .run = meta_members_certificate_run },
    { .path = MEMBERS_AUTHORITY_PATH,
      .callers = HTTP_ROLE_INVITED,
      .methods = HTTP_POST,
      .body_bytes_max = VS_ID_TEXT_BYTES,
      .begin = meta_history_admit_client,
      .run = meta_members_authority_run },
    { .path = ADDRESSES_PATH,
      .is_between_members = true,
      .callers = HTTP_ROLE_META,
      .methods = HTTP_POST,
      .body_bytes_max = ADDRESSES_BYTES_MAX,
      .begin = meta_history_admit_client,
      .run = meta_addresses_run },
    { .path = WORKERS_ROUTE_PATH,
      .callers = HTTP_ROLE_CLIENT,
      .methods = HTTP_POST,
      .run = meta_workers_run },
    { .path = "/changes",
      .callers = READERS,
      .methods = HTTP_GET,
      .begin = meta_history_admit_client,
      .run = meta_changes_run,
      .end = meta_changes_end },
    { .path = "/",
      .callers = READERS,
      .methods = HTTP_GET,
      .run = meta_page_run }, /* the last one, because it matches every path */
};
const unsigned meta_routes_count = sizeof(meta_routes) / sizeof(meta_routes[0]);
