/* vstackfs move: the service vstack-move. It runs `import --move` for the sources of the record
 * (fs/mount/report/move_record.h), keeps its numbers current, and removes it at the end. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/list.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/import_watcher.h"
#include "fs/mount/report/move_record.h"
#include "node/directory/node_dir.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define SAVE_NS         (10 * VS_NS_PER_S)
#define LATE_DISK_S_MAX 300

struct move {
    struct import_watcher watcher;
    const char *data;
    struct vs_json *record;
    int64_t started_ns, saved_ns;
};

static int save_record(const struct move *m)
{
    const int r = move_record_save(m->data, m->record);

    return r < 0 ? cli_fail("%s: cannot record the progress: %s", m->data, vs_err_text(r)) : 0;
}

/* A file counts as moved only when its source is deleted. */
static void update_record(struct move *m, const struct copy *c, int64_t now_ns)
{
    const uint64_t deleted = c->deleted, done_bytes = c->done_bytes;
    const double elapsed_s = (double)(now_ns - m->started_ns) / VS_NS_PER_S;
    uint64_t bytes_left = c->bytes, left_s = 0;

    for (unsigned i = 0; i < c->source_count; i++)
        bytes_left -= c->sources[i].deleted_bytes;
    if (done_bytes > 0)
        left_s = (uint64_t)(elapsed_s * (double)(c->bytes - done_bytes) / (double)done_bytes);
    if (cli_number(m->record, "bytes") < c->bytes)
        vs_json_set_u64(m->record, "bytes", c->bytes);
    vs_json_set_u64(m->record, "files_left", c->files - deleted);
    vs_json_set_u64(m->record, "bytes_left", bytes_left);
    vs_json_set_u64(m->record, "seconds_left", left_s);
    if (deleted > 0) /* Another attempt that fails in the same way is no news. */
        vs_json_set_bool(m->record, "failed", false);
}

static void on_progress(struct import_watcher *w, const struct copy *c)
{
    struct move *m = vs_container_of(w, struct move, watcher);
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    const bool is_first = m->started_ns == 0;

    if (is_first)
        m->started_ns = now_ns;
    update_record(m, c, now_ns);
    if (!is_first && now_ns - m->saved_ns < SAVE_NS)
        return;
    m->saved_ns = now_ns;
    (void)save_record(m); /* The files are safe without it. */
}

/* Another disk may have been mounted in the place of a source since the owner agreed. */
static bool has_node_of_library(const char *source, const struct vs_json *status)
{
    const struct vs_json *node = vs_json_first(vs_json_get(status, "nodes"));
    char hidden[CLI_PATH_BYTES];
    struct vs_id uuid;

    snprintf(hidden, sizeof(hidden), "%s/" NODE_DIR_HIDDEN, source);
    for (; node != NULL; node = vs_json_next(node))
        if (strcmp(cli_text(node, "path"), hidden) == 0 && !cli_state_is(node, "down"))
            return node_dir_identify(hidden, &uuid) == 0;
    return false;
}

static bool has_down_node(const struct vs_json *status)
{
    const struct vs_json *node = vs_json_first(vs_json_get(status, "nodes"));

    while (node != NULL && !cli_state_is(node, "down"))
        node = vs_json_next(node);
    return node != NULL;
}

/* At boot the library does not wait for a slow disk, and the next attempt would be an hour later.
 * Returns the last status, or NULL. */
static struct vs_json *await_late_disks(const char *mount)
{
    struct vs_json *status = cli_read_status(mount);

    if (has_down_node(status))
        fprintf(stderr, "Waiting for the disks that are down, at most %d s.\n", LATE_DISK_S_MAX);
    for (unsigned waited_s = 0; waited_s < LATE_DISK_S_MAX && has_down_node(status); waited_s++) {
        sleep(1);
        vs_json_free(status);
        status = cli_read_status(mount);
    }
    return status;
}

/* Returns the exit code of the import, or 1 if a source is left out. */
static int import_sources(struct move *m, const char *mount)
{
    CLI_AUTO_JSON struct vs_json *status = await_late_disks(mount);
    const struct vs_json *source = vs_json_first(vs_json_get(m->record, "sources"));
    struct cli_args import = { .move = true };
    int code = 0;

    for (; vs_json_text(source) != NULL; source = vs_json_next(source)) {
        if (import.rest_count < COPY_ROOTS_MAX && has_node_of_library(vs_json_text(source), status))
            import.rest[import.rest_count++] = vs_json_text(source);
        else
            code = cli_fail("%s: left: it has no working node of this library; see \"If a disk "
                            "fails\" in docs/guide/MIGRATION.md",
                            vs_json_text(source));
    }
    if (import.rest_count == 0)
        return cli_fail("there is no disk to move files from");
    import.rest[import.rest_count++] = mount;
    return cli_import_watched(&import, &m->watcher) != 0 ? 1 : code;
}

static int finish_move(struct move *m, int code)
{
    int r;

    if (code != 0 && !m->watcher.was_interrupted)
        vs_json_set_bool(m->record, "failed", true);
    if (code != 0) /* A pause is no failure of the service. */
        return save_record(m) != 0 || !m->watcher.was_interrupted;
    r = move_record_remove(m->data);
    if (r < 0)
        return cli_fail("%s: cannot record the end of the move: %s", m->data, vs_err_text(r));
    puts("All files have moved into the library.");
    return 0;
}

int cli_move(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(a->mount), *record = NULL;
    struct move m = { .watcher.on_progress = on_progress,
                      .data = vs_json_get_text(status, "data") };
    VS_AUTO_FD int lock = -1;
    struct stat st;
    int r;

    if (m.data == NULL)
        return status == NULL ? 1 : cli_fail("%s", cli_text(status, "advice"));
    /* Whoever can write the record chooses which files are deleted. */
    if (stat(m.data, &st) < 0 || st.st_uid != geteuid())
        return cli_fail("only the owner of %s can move files in; try sudo", m.data);
    r = move_record_load(m.data, &record);
    if (r == -ENOENT) {
        puts("No move is planned.");
        return 0;
    }
    if (r == 0)
        r = lock = move_record_lock(m.data);
    if (r == -EBUSY)
        return cli_fail("the move is running already; vstackfs status shows its progress");
    if (r < 0)
        return cli_fail("%s: cannot read the record of the move: %s", m.data, vs_err_text(r));
    m.record = record;
    if (move_record_has_accounts(record))
        m.watcher.former_accounts = record;
    return finish_move(&m, import_sources(&m, a->mount));
}
