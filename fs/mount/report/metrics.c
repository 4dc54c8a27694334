/* metrics: a table of single figures, and lists with a label for each row. */
#include "fs/mount/report/metrics.h"
#include "common/base/version.h"
#include <stdio.h>
#include <string.h>

#define LABEL_BYTES 256

struct figure {
    const char *group; /* member of the report that holds `key`; NULL: the report itself */
    const char *key;
    const char *name, *type, *help; /* a name in seconds: the report has ms */
};

static const struct figure figures[] = {
    { NULL, "files", "vstack_mount_files", "gauge", "Files stored." },
    { NULL, "directories", "vstack_mount_directories", "gauge", "Directories." },
    { NULL, "logical_bytes", "vstack_mount_file_bytes", "gauge", "Total size of all files." },
    { NULL, "chunks", "vstack_mount_chunks", "gauge", "Chunks stored." },
    { NULL, "chunks_degraded", "vstack_mount_chunks_at_risk", "gauge",
      "Readable chunks with reduced redundancy." },
    { NULL, "chunks_lost", "vstack_mount_chunks_lost", "gauge",
      "Chunks that are unreadable because too many fragments are missing." },
    { NULL, "bad_fragments", "vstack_mount_bad_fragments", "gauge",
      "Missing or corrupt fragments found by reads and not yet repaired." },
    { NULL, "waiting_to_be_collected", "vstack_mount_removed_chunks", "gauge",
      "Chunks of deleted and replaced files that await garbage collection." },
    { NULL, "metadata_copy_lag_ms", "vstack_mount_metadata_copy_lag_seconds", "gauge",
      "Age of the oldest metadata change not yet copied to the nodes; 0 if there is none." },
    { "space", "room_bytes", "vstack_mount_room_bytes", "gauge",
      "Usable free space, with the redundancy scheme of new files." },
    { "space", "size_bytes", "vstack_mount_disk_bytes", "gauge",
      "Raw capacity of all nodes that are up." },
    { "space", "used_bytes", "vstack_mount_used_bytes", "gauge",
      "Bytes of all fragments on the nodes that are up." },
    { "space", "free_bytes", "vstack_mount_free_bytes", "gauge",
      "Raw free space of all nodes that are up." },
    { "reads", "stalls", "vstack_mount_stalls_total", "counter",
      "Playback reads that took a second or longer and may have stalled the player." },
    { "reads", "buffered_ms_min", "vstack_mount_buffered_seconds", "gauge",
      "Smallest prefetched playing time among the playing videos; 0 if none is playing." },
    { "reads", "cache_bytes", "vstack_mount_cache_bytes", "gauge",
      "Memory used by cached and prefetched chunks." },
    { "reads", "cache_bytes_max", "vstack_mount_cache_limit_bytes", "gauge",
      "Memory limit for cached and prefetched chunks." },
    { "reads", "bytes_delivered", "vstack_mount_read_bytes_total", "counter",
      "Bytes of chunks that were read from the cache or the nodes." },
    { "reads", "bytes_from_stores", "vstack_mount_store_read_bytes_total", "counter",
      "Bytes fetched from the nodes." },
    { "reads", "round_trips", "vstack_mount_store_round_trips_total", "counter",
      "Fetches from the nodes that a reader had to wait for." },
    { "reads", "bytes_never_read", "vstack_mount_cache_unread_bytes_total", "counter",
      "Prefetched bytes that were evicted unread." },
    { "disk_cache", "bytes", "vstack_mount_disk_cache_bytes", "gauge",
      "Size of the local disk cache." },
    { "disk_cache", "bytes_max", "vstack_mount_disk_cache_limit_bytes", "gauge",
      "Size limit of the disk cache; lower than configured while its disk is full." },
    { "disk_cache", "hits", "vstack_mount_disk_cache_reads_total", "counter",
      "Reads served from the disk cache." },
    { "disk_cache", "bytes_saved", "vstack_mount_disk_cache_saved_bytes_total", "counter",
      "Bytes served from the disk cache." },
    { "disk_cache", "corrupt_files", "vstack_mount_disk_cache_corrupt_files_total", "counter",
      "Corrupt disk cache files that were removed; their data was never returned to a reader." },
    { NULL, "uploads_count", "vstack_mount_uploads", "gauge", "Files that are being written." },
    { NULL, "written_bytes", "vstack_mount_written_bytes_total", "counter",
      "Bytes accepted from writers." },
    { "repair", "chunks_due", "vstack_mount_repair_due_chunks", "gauge",
      "Degraded chunks queued for repair." },
    { "repair", "chunks_waiting", "vstack_mount_repair_waiting_chunks", "gauge",
      "Degraded chunks that cannot be repaired because no spare node is available." },
    { "repair", "chunks_healed", "vstack_mount_repaired_chunks_total", "counter",
      "Chunks repaired since repair was started." },
    { "repair", "written_bytes", "vstack_mount_repair_written_bytes_total", "counter",
      "Bytes written to repair chunks." },
    { "repair", "read_bytes", "vstack_mount_repair_read_bytes_total", "counter",
      "Bytes read from nodes to repair chunks." },
    { "repair", "chunks_moved", "vstack_mount_moved_chunks_total", "counter",
      "Chunks with a fragment moved by rebalancing." },
};

static void figures_write(struct vs_metrics_text *t, const struct vs_json *live)
{
    for (size_t i = 0; i < sizeof(figures) / sizeof(figures[0]); i++) {
        const struct figure *f = &figures[i];
        uint64_t v;

        if (vs_json_get_u64(f->group != NULL ? vs_json_get(live, f->group) : live, f->key, &v) < 0)
            continue;
        vs_metrics_family(t, f->name, f->type, f->help);
        if (strstr(f->name, "_seconds") != NULL)
            vs_metrics_ms(t, f->name, "", v);
        else
            vs_metrics_u64(t, f->name, "", v);
    }
}

/* Write a label whose value is any text. */
static const char *label(char ret[LABEL_BYTES], const char *name, const char *value)
{
    size_t n = (size_t)snprintf(ret, LABEL_BYTES, "%s=\"", name);

    for (; value != NULL && *value != '\0' && n < LABEL_BYTES - 4; value++) {
        if (*value == '\\' || *value == '"' || *value == '\n')
            ret[n++] = '\\';
        ret[n++] = *value;
        if (*value == '\n')
            ret[n - 1] = 'n';
    }
    snprintf(ret + n, LABEL_BYTES - n, "\"");
    return ret;
}

/* A family with one line for each element of a list that has this member. */
static void column_write(struct vs_metrics_text *t, const struct vs_json *list,
                         const char *label_name, const struct figure *f)
{
    bool has_head = false;
    char text[LABEL_BYTES];
    uint64_t v;

    for (const struct vs_json *e = vs_json_first(list); e != NULL; e = vs_json_next(e)) {
        if (vs_json_get_u64(e, f->key, &v) < 0)
            continue;
        if (!has_head)
            vs_metrics_family(t, f->name, f->type, f->help);
        has_head = true;
        vs_metrics_u64(t, f->name, label(text, label_name, vs_json_get_text(e, "id")), v);
    }
}

/* A family that is 0 for each element of a list whose state is "down". */
static void up_write(struct vs_metrics_text *t, const struct vs_json *list, const char *label_name,
                     const char *name, const char *help)
{
    char text[LABEL_BYTES];

    if (vs_json_count(list) == 0)
        return;
    vs_metrics_family(t, name, "gauge", help);
    for (const struct vs_json *e = vs_json_first(list); e != NULL; e = vs_json_next(e)) {
        const char *state = vs_json_get_text(e, "state");

        vs_metrics_u64(t, name, label(text, label_name, vs_json_get_text(e, "id")),
                       state != NULL && strcmp(state, "down") != 0);
    }
}

static unsigned count_states(const struct vs_json *list, const char *want)
{
    unsigned count = 0;

    for (const struct vs_json *e = vs_json_first(list); e != NULL; e = vs_json_next(e)) {
        const char *state = vs_json_get_text(e, "state");

        count += state != NULL && strcmp(state, want) == 0;
    }
    return count;
}

static void disks_write(struct vs_metrics_text *t, const struct vs_json *nodes)
{
    char id[LABEL_BYTES], device[LABEL_BYTES], model[LABEL_BYTES], serial[LABEL_BYTES];
    char labels[4 * LABEL_BYTES];

    if (vs_json_count(nodes) == 0)
        return;
    vs_metrics_family(t, "vstack_mount_store_failing", "gauge",
                      "1 if the node's disk has a warning that was not acknowledged, else 0.");
    for (const struct vs_json *n = vs_json_first(nodes); n != NULL; n = vs_json_next(n)) {
        snprintf(labels, sizeof(labels), "%s,%s,%s,%s",
                 label(id, "store", vs_json_get_text(n, "id")),
                 label(device, "device", vs_json_get_text(n, "device")),
                 label(model, "model", vs_json_get_text(n, "model")),
                 label(serial, "serial", vs_json_get_text(n, "serial")));
        vs_metrics_u64(t, "vstack_mount_store_failing", labels, vs_json_get(n, "warning") != NULL);
    }
}

static void stores_write(struct vs_metrics_text *t, const struct vs_json *nodes)
{
    static const char *const states[] = { "up", "readonly", "draining", "down" };
    static const struct figure columns[] = {
        { NULL, "free_bytes", "vstack_mount_store_free_bytes", "gauge",
          "Bytes available for new fragments." },
        { NULL, "total_bytes", "vstack_mount_store_disk_bytes", "gauge",
          "Size of the file system that holds the node." },
        { NULL, "fragment_bytes", "vstack_mount_store_used_bytes", "gauge",
          "Bytes of the fragments on the node." },
        { NULL, "corrupt_records", "vstack_mount_store_corrupt_records", "gauge",
          "Corrupt records found since the node started." },
        { NULL, "temperature_c", "vstack_mount_store_temperature_celsius", "gauge",
          "Temperature of the node's disk, from SMART." },
        { NULL, "in_flight", "vstack_mount_store_in_flight", "gauge",
          "Requests in flight from this mount to the node." },
        { NULL, "read_bytes", "vstack_mount_store_sent_bytes_total", "counter",
          "Bytes that this mount fetched from the node." },
    };
    char text[LABEL_BYTES];

    vs_metrics_family(t, "vstack_mount_stores", "gauge", "Nodes by state.");
    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++)
        vs_metrics_u64(t, "vstack_mount_stores", label(text, "state", states[i]),
                       count_states(nodes, states[i]));
    up_write(t, nodes, "store", "vstack_mount_store_up", "1 if the node is up, 0 if it is down.");
    for (size_t i = 0; i < sizeof(columns) / sizeof(columns[0]); i++)
        column_write(t, nodes, "store", &columns[i]);
    disks_write(t, nodes);
}

static void streams_write(struct vs_metrics_text *t, const struct vs_json *streams)
{
    static const char *const kinds[] = { "playback", "copy", "scan", "random" };
    char text[LABEL_BYTES];
    uint64_t v = 0;

    vs_metrics_family(t, "vstack_mount_streams", "gauge",
                      "Open files that have been read, by access pattern.");
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        (void)vs_json_get_u64(streams, kinds[i], &v);
        vs_metrics_u64(t, "vstack_mount_streams", label(text, "kind", kinds[i]), v);
    }
}

static void verdict_write(struct vs_metrics_text *t, const struct vs_json *live)
{
    static const char *const states[] = { "ok", "degraded", "lost", "down" };
    const char *state = vs_json_get_text(live, "state");
    char text[LABEL_BYTES];

    vs_metrics_family(t, "vstack_mount_verdict", "gauge",
                      "1 for the state that `vstackfs status` reports, 0 for the others.");
    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++)
        vs_metrics_u64(t, "vstack_mount_verdict", label(text, "state", states[i]),
                       state != NULL && strcmp(state, states[i]) == 0);
    vs_metrics_family(t, "vstack_mount_verdict_cause", "gauge",
                      "The most urgent cause of that state; always 1.");
    vs_metrics_u64(t, "vstack_mount_verdict_cause",
                   label(text, "cause", vs_json_get_text(live, "cause")), 1);
}

void metrics_write(struct vs_metrics_text *t, const struct vs_json *live)
{
    static const struct figure applied = { NULL, "applied", "vstack_mount_replica_applied_slot",
                                           "gauge", "Journal slots that the replica has applied." };
    const struct vs_json *metas = vs_json_get(live, "metas");
    const char *state = vs_json_get_text(live, "state");
    char text[LABEL_BYTES];

    vs_metrics_family(t, "vstack_mount_info", "gauge", "The version of the mount; always 1.");
    vs_metrics_u64(t, "vstack_mount_info", label(text, "version", vs_version()), 1);
    vs_metrics_one(t, "vstack_mount_metadata_up", "gauge",
                   "1 if the metadata is reachable; at 0, open videos keep playing and everything "
                   "else fails.",
                   state != NULL && strcmp(state, "down") != 0);
    verdict_write(t, live);
    figures_write(t, live);
    streams_write(t, vs_json_get(vs_json_get(live, "reads"), "streams"));
    stores_write(t, vs_json_get(live, "nodes"));
    up_write(t, metas, "replica", "vstack_mount_replica_up",
             "1 if the metadata replica responds, 0 otherwise.");
    column_write(t, metas, "replica", &applied);
}
