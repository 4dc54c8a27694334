/* recover: finds out which kind of library this is, and runs the steps of its recovery. */
#include "fs/admin/recover/recover.h"
#include "common/base/cleanup.h"
#include "fs/admin/machines/local.h"
#include "fs/admin/recover/setup_recover.h"
#include "fs/admin/up/cluster_mounts.h"
#include "fs/mount/start/path.h"
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

/* ---- a cluster from vstackfs setup ---- */

static bool is_for_setup(const struct cli_args *a)
{
    struct machine_local local;
    char why[VS_WHY_BYTES];

    if (a->rest_count > 0)
        return true;
    if (a->dir != NULL || machine_local_load(&local, why) < 0 || !local.is_member)
        return false;
    return a->data == NULL || data_path_same(a->data, local.data);
}

static int ask_consent(const struct cli_args *a, char why[VS_WHY_BYTES])
{
    if (a->yes || a->dry_run)
        return 0;
    if (!cli_can_ask() || a->json)
        return vs_explain(-ECANCELED, why, "to carry out this plan, add --yes" RECOVER_UNCHANGED);
    return cli_confirm() ? 0 : vs_explain(-ECANCELED, why, "not confirmed" RECOVER_UNCHANGED);
}

static int confirm_setup(void *arg, const struct recover_plan *plan, char why[VS_WHY_BYTES])
{
    struct recover *rec = vs_container_of(arg, struct recover, view);

    rec->action = plan->action;
    recover_show_plan(rec, plan);
    if (!rec->cli->json)
        puts("  Replace all metadata replicas, and restart the nodes and mounts.");
    return ask_consent(rec->cli, why);
}

static int run_setup(struct recover *rec)
{
    const struct cli_args *a = rec->cli;
    /* Its steps print to standard output, which --json needs for itself. */
    VS_AUTO_FD int out = a->json ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0) : -1;
    int r;

    if (out >= 0)
        (void)dup2(STDERR_FILENO, STDOUT_FILENO);
    rec->options.confirm = confirm_setup;
    r = setup_recover(&rec->options, &rec->result, rec->why);
    salvage_view_clear(&rec->view);
    fflush(stdout);
    if (out >= 0)
        (void)dup2(out, STDOUT_FILENO);
    if (vs_json_get(rec->report, "action") == NULL) /* It has ended before the plan. */
        vs_json_set_text(rec->report, "action", r == -EALREADY ? "none" : "salvage");
    if (r == -EALREADY && a->rest_count == 0) { /* Whoever names a lost machine is mistaken. */
        if (!a->json)
            puts(rec->why);
        return 0;
    }
    rec->has_result = r == 0 && rec->action != RECOVER_KEEP;
    rec->is_changed = (r == 0 && !a->dry_run) || r == -ETIMEDOUT;
    if (rec->has_result && !a->json)
        salvage_view_print(&rec->view, &rec->result);
    return r;
}

/* ---- what exists ---- */

static int read_replicas(struct recover *rec)
{
    int r = 0;

    for (unsigned i = 0; r >= 0 && i < rec->cluster.file.metas_count; i++) {
        const struct cluster_member *member = &rec->cluster.file.metas[i];
        struct recover_meta *m = &rec->metas[rec->meta_count++];

        memcpy(m->dir, member->data, sizeof(member->data));
        m->id = (uint16_t)strtoul(member->id, NULL, 10);
        if (m->dir[0] == '\0' || m->id == 0)
            return recover_fail(rec, -EINVAL,
                                "%.300s is not a cluster from vstackfs up; see "
                                "docs/operations/RECOVERY.md",
                                rec->cluster.path);
        r = cluster_proc_runs(&rec->cluster.procs[i], rec->why);
        m->is_running = r == 1;
        if (r >= 0)
            r = recover_read_meta(rec, m);
        if (r == 0 && m->state == RECOVER_CURRENT &&
            vs_id_cmp(&m->library, &rec->cluster.file.cluster) != 0)
            return recover_fail(rec, -ESTALE,
                                "%.300s belongs to another library; mount the right disk%s", m->dir,
                                RECOVER_UNCHANGED);
    }
    return r < 0 ? r : 0;
}

static int read_own_meta(struct recover *rec)
{
    char path[CLI_PATH_BYTES];
    struct stat st;

    if (stat(recover_path(rec, "lock", path), &st) == 0 && st.st_uid != geteuid())
        return recover_fail(rec, -EPERM,
                            "%.300s is mounted by the user with uid %u; run this command as that "
                            "user, who must own the new metadata",
                            rec->data, (unsigned)st.st_uid);
    rec->lock_fd = cli_lock_data(rec->data);
    if (rec->lock_fd == CLI_LOCK_TAKEN)
        return -EBUSY;
    rec->meta_count = 1;
    snprintf(rec->metas[0].dir, sizeof(rec->metas[0].dir), "%s/meta", rec->data);
    return recover_read_meta(rec, &rec->metas[0]);
}

static int survey(struct recover *rec, const char *dir)
{
    int r = recover_read_settings(rec, dir);

    if (r == 0 && recover_data_has(rec, "cluster.json")) {
        r = cluster_run_open(&rec->cluster, rec->data, NULL, rec->why);
        rec->is_cluster = r == 0;
    } else if (r == 0 && rec->unit.cluster_file != NULL) {
        return recover_fail(rec, -EINVAL,
                            "the unit mounts the cluster of %.300s; give its directory with --dir, "
                            "or for daemons that you start yourself, see "
                            "docs/operations/RECOVERY.md",
                            rec->unit.cluster_file);
    }
    if (r < 0)
        return r;
    if (rec->is_cluster && rec->cluster.file.metas_count > 0)
        r = read_replicas(rec);
    else
        r = read_own_meta(rec);
    return r < 0 ? r : recover_find(rec);
}

static void survey_close(struct recover *rec)
{
    cluster_run_close(&rec->cluster);
    node_search_close(&rec->search);
    if (rec->lock_fd >= 0)
        close(rec->lock_fd);
    rec->lock_fd = CLI_LOCK_NONE;
    rec->is_cluster = false;
    rec->ahead = NULL;
    for (unsigned i = 0; i < rec->meta_count; i++)
        recover_meta_close(&rec->metas[i]);
    rec->meta_count = rec->member_count = rec->node_count = 0;
    memset(rec->metas, 0, sizeof(rec->metas));
}

/* Nodes in DIR/nodes show that the library has its own data directory, which may well have current
 * metadata. Write that DIR, unless it is the one in use. */
static bool find_own_directory(const struct recover *rec, char ret[RECOVER_DIR_BYTES])
{
    if (vs_id_cmp(&rec->hints.own, &rec->library) == 0)
        return false;
    for (unsigned i = 0; i < rec->node_count; i++) {
        char copy[RECOVER_DIR_BYTES], *parent;

        snprintf(copy, sizeof(copy), "%s", rec->nodes[i]->path);
        parent = dirname(copy);
        if (parent[0] != '/' || strcmp(strrchr(parent, '/'), "/nodes") != 0)
            continue;
        snprintf(ret, RECOVER_DIR_BYTES, "%s", dirname(parent));
        snprintf(copy, sizeof(copy), "%.2000s/staging", ret);
        if (access(copy, F_OK) < 0)
            snprintf(copy, sizeof(copy), "%.2000s/cluster.json", ret);
        if (access(copy, F_OK) == 0)
            return strcmp(ret, rec->data) != 0;
    }
    return false;
}

static int make_plan(void *arg, struct recover_plan *ret)
{
    struct recover *rec = arg;
    const char *given = rec->cli->dir != NULL ? rec->cli->dir : rec->cli->data;
    char own[RECOVER_DIR_BYTES];
    struct recover_findings found;
    int r = survey(rec, given);

    if (r == 0 && given == NULL && find_own_directory(rec, own)) {
        survey_close(rec);
        r = survey(rec, own);
    }
    if (r == 0)
        r = recover_compare(rec);
    if (r < 0)
        return r;
    found = (struct recover_findings){ .state = rec->state, .is_behind = rec->is_behind };
    for (unsigned i = 0; i < rec->meta_count; i++)
        found.has_lost_replica |= rec->metas[i].state != RECOVER_CURRENT;
    r = recover_choose_action(&found, rec->options.keep);
    if (r < 0)
        return recover_fail(
            rec, r, "%.300s has no usable metadata of this library; leave out --keep", rec->data);
    rec->action = (enum recover_action)r;
    recover_describe_plan(rec, ret);
    return 0;
}

/* ---- carrying out the plan ---- */

static bool is_mount_point(const char *dir)
{
    char parent[CLI_PATH_BYTES];
    struct stat own, above;

    snprintf(parent, sizeof(parent), "%s/..", dir);
    return stat(dir, &own) == 0 && stat(parent, &above) == 0 && own.st_dev != above.st_dev;
}

/* A salvage can take days, so obstacles are reported before it. */
static int check_rebuild(struct recover *rec)
{
    pid_t pids[CLUSTER_MOUNTS_MAX];

    if (rec->is_cluster && rec->metas[0].id != 0 && cluster_mounts_all(rec->data, pids) > 0)
        return recover_fail(rec, -EBUSY,
                            "the cluster is mounted; first run: vstackfs down --dir %.300s",
                            rec->data);
    for (unsigned i = 0; !rec->is_cluster && i < rec->node_count; i++)
        if (node_is_served(rec->nodes[i]->path))
            return recover_fail(rec, -EBUSY,
                                "%.300s is in use by a mount or a node daemon, which has other "
                                "metadata; stop that first" RECOVER_UNCHANGED,
                                rec->nodes[i]->path);
    for (unsigned i = 0; i < rec->meta_count; i++)
        if (is_mount_point(rec->metas[i].dir))
            return recover_fail(rec, -EBUSY,
                                "%.300s is a mount point, and cannot be set aside; mount its disk "
                                "elsewhere first" RECOVER_UNCHANGED,
                                rec->metas[i].dir);
    return 0;
}

static int confirm_local(void *arg, const struct recover_plan *plan, char why[VS_WHY_BYTES])
{
    struct recover *rec = vs_container_of(arg, struct recover, view);
    int r;

    recover_show_findings(rec);
    recover_show_plan(rec, plan);
    if (plan->action == RECOVER_NOTHING)
        return 0;
    r = plan->action == RECOVER_REPLACE ? 0 : check_rebuild(rec);
    return r < 0 ? r : ask_consent(rec->cli, why);
}

static int run_local(struct recover *rec)
{
    static const struct recover_site site = { .plan = make_plan,
                                              .prepare = recover_prepare,
                                              .back_up = recover_back_up,
                                              .examine = recover_examine,
                                              .finish = recover_finish,
                                              .install = recover_install };
    int r;

    rec->options.confirm = confirm_local;
    r = recover_run(&site, rec, &rec->options, &rec->result, rec->why);
    salvage_view_clear(&rec->view);
    if (rec->set_aside != NULL)
        vs_json_set(rec->report, "set_aside", vs_take(&rec->set_aside));
    if (r != 0 || rec->cli->dry_run)
        return r;
    if (rec->has_result)
        recover_show_absent_nodes(rec);
    recover_show_next_command(rec);
    return 0;
}

/* Returns the exit code. */
static int report(struct recover *rec, int r)
{
    if (r == 0 && rec->result.lost > 0)
        r = recover_fail(rec, -ENODATA, "%llu" CLI_RECOVERED_WITH_LOSSES,
                         (unsigned long long)rec->result.lost);
    if (rec->cli->json) {
        if (rec->has_result)
            salvage_view_json(&rec->view, &rec->result, rec->report);
        else
            vs_json_set_bool(rec->report, "dry_run", rec->cli->dry_run);
        vs_json_set_bool(rec->report, "changed", rec->is_changed);
        if (r < 0)
            vs_json_set_text(rec->report, "error", rec->why[0] != '\0' ? rec->why : vs_err_text(r));
        if (cli_print_json(rec->report) != 0)
            return 1;
    }
    if (r < 0 && rec->why[0] != '\0')
        cli_fail("%s", rec->why);
    return r < 0;
}

int cli_recover(struct cli_args *a)
{
    VS_AUTO_FREE struct recover *rec = calloc(1, sizeof(*rec));
    int code;

    if (rec == NULL)
        return cli_fail("out of memory");
    if (a->data != NULL && a->dir != NULL)
        return cli_fail("--data and --dir are mutually exclusive");
    if (a->keep_metadata && a->backup != NULL)
        return cli_fail("--keep and --backup are mutually exclusive");
    if (a->library != NULL && a->library[0] == '\0')
        return cli_fail("--library needs the beginning of an id");
    rec->cli = a;
    rec->lock_fd = CLI_LOCK_NONE;
    rec->report = vs_json_object();
    rec->view = (struct salvage_view){ .cli = a, .told = vs_json_array() };
    rec->options = (struct recover_options){ .lost = a->rest,
                                             .lost_count = (unsigned)a->rest_count,
                                             .disks = a->disks,
                                             .disk_count = a->disk_count,
                                             .key_file = a->key_file,
                                             .is_full = a->full_scan,
                                             .dry_run = a->dry_run,
                                             .force = a->force,
                                             .keep = a->keep_metadata,
                                             .backup = a->backup,
                                             .report = salvage_view_event,
                                             .progress = salvage_view_progress,
                                             .arg = &rec->view };
    code = report(rec, is_for_setup(a) ? run_setup(rec) : run_local(rec));
    survey_close(rec);
    vs_json_free(rec->view.told);
    vs_json_free(rec->report);
    return code;
}
