/* recover_view: what a recovery has found, what it will do, and the command that follows it. */
#include "common/base/cleanup.h"
#include "fs/admin/recover/recover.h"
#include "fs/mount/start/path.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const char *const state_names[] = {
    [RECOVER_MISSING] = "missing", [RECOVER_DAMAGED] = "damaged", [RECOVER_EMPTY] = "empty",
    [RECOVER_OLD] = "old",         [RECOVER_CURRENT] = "current", [RECOVER_FOREIGN] = "foreign",
};

/* Print a line, unless --json was given. Paths come from disks, so they are escaped. */
__attribute__((format(printf, 2, 3))) static void show(const struct recover *rec, const char *fmt,
                                                       ...)
{
    char text[2 * CLI_PATH_BYTES];
    va_list ap;

    if (rec->cli->json)
        return;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    cli_print_escaped(text);
    putchar('\n');
    fflush(stdout);
}

/* ---- what exists ---- */

static void show_node(const struct recover *rec, struct vs_json *list, const char *state,
                      const char *path, const char *why)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "path", path);
    vs_json_set_text(j, "state", state);
    if (why != NULL) {
        vs_json_set_text(j, "why", why);
        show(rec, "  node      %-10s  %s (%s)", state, path, why);
    } else {
        show(rec, "  node      %-10s  %s", state, path);
    }
    vs_json_add(list, j);
}

static bool is_first_of_library(const struct node_search *s, size_t index)
{
    for (size_t i = 0; i < index; i++)
        if (vs_id_cmp(&s->nodes[i].cluster, &s->nodes[index].cluster) == 0)
            return false;
    return s->nodes[index].status == 0;
}

static void show_unreadable(struct recover *rec)
{
    struct vs_json *list = vs_json_array();

    for (size_t i = 0; i < rec->search.count; i++)
        if (rec->search.nodes[i].status < 0)
            show_node(rec, list, "unreadable", rec->search.nodes[i].path, rec->search.nodes[i].why);
    vs_json_set(rec->report, "unreadable", list);
}

/* With `chosen`, list the other libraries in one line each. */
static void show_libraries(struct recover *rec, const struct vs_id *chosen)
{
    const struct node_search *s = &rec->search;
    struct vs_json *list = vs_json_array();

    for (size_t i = 0; i < s->count; i++) {
        char id[VS_ID_TEXT_BYTES];
        struct vs_json *j, *paths;

        if (!is_first_of_library(s, i))
            continue;
        vs_id_to_text(&s->nodes[i].cluster, id);
        if (chosen == NULL)
            show(rec, "Library %s", id);
        else if (vs_id_cmp(chosen, &s->nodes[i].cluster) != 0 && rec->state != RECOVER_EMPTY)
            show(rec, "Another library, %s, has a node in %s; --library chooses it.", id,
                 s->nodes[i].path);
        paths = vs_json_array();
        for (size_t k = i; k < s->count; k++) {
            if (vs_id_cmp(&s->nodes[k].cluster, &s->nodes[i].cluster) != 0)
                continue;
            vs_json_add_text(paths, s->nodes[k].path);
            if (chosen == NULL)
                show(rec, "  %s", s->nodes[k].path);
        }
        j = vs_json_object();
        vs_json_set_text(j, "id", id);
        vs_json_set(j, "nodes", paths);
        vs_json_add(list, j);
    }
    vs_json_set(rec->report, "libraries", list);
}

void recover_show_libraries(struct recover *rec)
{
    show_libraries(rec, NULL);
    show_unreadable(rec);
}

static bool is_absent(const struct recover *rec, const struct ns_node *member)
{
    return member->state != NS_NODE_GONE && recover_member_node(rec, member) == NULL;
}

static void show_nodes(struct recover *rec)
{
    struct vs_json *list = vs_json_array();
    char place[CLI_PATH_BYTES];

    for (size_t i = 0; i < rec->search.count; i++) {
        const char *path = rec->search.nodes[i].path;

        if (rec->candidates[i].is_used)
            show_node(rec, list, "found", path, NULL);
        else if (vs_id_cmp(&rec->candidates[i].library, &rec->library) == 0)
            show_node(rec, list, "ignored", path, "a second copy");
    }
    for (unsigned i = 0; i < rec->member_count; i++) {
        const struct ns_node *member = &rec->members[i];

        if (!is_absent(rec, member))
            continue;
        show_node(rec, list, "absent",
                  recover_member_place(rec, member, place) ? place : member->name, NULL);
    }
    vs_json_set(rec->report, "nodes", list);
}

static void show_metadata(struct recover *rec)
{
    struct vs_json *list = vs_json_array();

    for (unsigned i = 0; i < rec->meta_count; i++) {
        const struct recover_meta *m = &rec->metas[i];
        struct vs_json *j = vs_json_object();

        show(rec, "  metadata  %-10s  %s", state_names[m->state], m->dir);
        vs_json_set_text(j, "path", m->dir);
        vs_json_set_text(j, "state", state_names[m->state]);
        vs_json_add(list, j);
    }
    vs_json_set(rec->report, "replicas", list);
    if (rec->ahead != NULL)
        show(rec, "%s has changes that the metadata lacks.", rec->ahead->path);
    else if (rec->is_unconfirmed)
        show(rec, "None of these nodes has the snapshot of the metadata, so it may be old.");
    else if (rec->is_behind)
        show(rec, "The nodes may have changes that the metadata lacks.");
    else if (rec->state == RECOVER_OLD)
        show(rec, "The metadata was refused, because a node has changes that it lacks.");
}

/* ---- the plan ---- */

static void add_option(FILE *f, const char *option, const char *value)
{
    char quoted[CLI_QUOTED_BYTES];

    fprintf(f, " %s %s", option, cli_quote(value, quoted));
}

static void add_key_option(const struct recover *rec, FILE *f)
{
    const char *key_file = rec->cli->key_file != NULL ? rec->cli->key_file : rec->unit.key_file;

    if (rec->metas[0].is_encrypted && key_file != NULL)
        add_option(f, "--key-file", key_file);
}

void recover_show_findings(struct recover *rec)
{
    char id[VS_ID_TEXT_BYTES];

    vs_id_to_text(&rec->library, id);
    show(rec, "Library %s", id);
    vs_json_set_text(rec->report, "library", id);
    show_nodes(rec);
    show_unreadable(rec);
    show_metadata(rec);
    show_libraries(rec, &rec->library);
    vs_json_set_bool(rec->report, "unconfirmed", rec->is_unconfirmed && rec->ahead == NULL);
}

static void show_no_action(const struct recover *rec)
{
    if (rec->is_unconfirmed)
        show(rec, "The library mounts read-only until the other disks are back. If they are gone "
                  "for good, add --keep.");
    else if (rec->is_behind)
        show(rec, "The metadata is kept as it is. To add the other changes, leave out --keep.");
    else
        show(rec, "The metadata is current: there is nothing to recover.");
}

static void show_rebuild(const struct recover *rec, const struct recover_plan *plan)
{
    const char *plural = plan->node_count == 1 ? "" : "s";
    bool has_old = plan->state != RECOVER_MISSING;

    if (plan->action == RECOVER_SALVAGE)
        show(rec, "  Rebuild the metadata from %u node%s, for %s.", plan->node_count, plural,
             plan->data);
    else if (plan->action == RECOVER_MERGE)
        show(rec, "  Add the changes on %u node%s to the present metadata. No file is removed.",
             plan->node_count, plural);
    else
        show(rec, "  Continue with the old metadata. Newer files stay on the nodes without names.");
    for (unsigned i = 0; i < rec->meta_count; i++)
        has_old = has_old || rec->metas[i].state != RECOVER_MISSING;
    if (plan->state == RECOVER_EMPTY)
        show(rec, "  Set aside the empty library that is there now.");
    else if (has_old)
        show(rec, "  Set the present metadata aside.");
    show(rec, "  Begin a deletion hold. Nothing on the nodes is changed.");
}

void recover_show_plan(struct recover *rec, const struct recover_plan *plan)
{
    static const char *const actions[] = {
        [RECOVER_NOTHING] = "none", [RECOVER_REPLACE] = "replace", [RECOVER_SALVAGE] = "salvage",
        [RECOVER_KEEP] = "keep",    [RECOVER_MERGE] = "merge",
    };

    vs_json_set_text(rec->report, "data", plan->data);
    vs_json_set_text(rec->report, "metadata", state_names[plan->state]);
    vs_json_set_text(rec->report, "action", actions[plan->action]);
    if (plan->action == RECOVER_NOTHING) {
        show_no_action(rec);
        return;
    }
    show(rec, "Plan:");
    if (plan->action == RECOVER_REPLACE)
        show(rec,
             "  Replace each replica that is not current by a new one, which copies the others.");
    else
        show_rebuild(rec, plan);
}

/* ---- the result, and the next command ---- */

void recover_show_absent_nodes(const struct recover *rec)
{
    char place[CLI_PATH_BYTES];

    for (unsigned i = 0; i < rec->member_count; i++) {
        const struct ns_node *member = &rec->members[i];

        if (!is_absent(rec, member))
            continue;
        show(rec,
             "Node %s was not found at %s. If you still have its disk, make it available there.",
             member->name, recover_member_place(rec, member, place) ? place : member->path);
    }
}

/* Return whether a mount finds the member without a --disk. */
static bool is_at_recorded_place(const struct recover *rec, const struct ns_node *member,
                                 const struct found_node *node)
{
    char place[CLI_PATH_BYTES];

    return recover_member_place(rec, member, place) && data_path_same(place, node->path);
}

static bool is_found(const struct recover *rec, const char *place)
{
    for (unsigned i = 0; i < rec->node_count; i++)
        if (data_path_same(rec->nodes[i]->path, place))
            return true;
    return false;
}

/* Return a --disk of the unit that it would take for a new disk, or NULL. */
static const char *find_stale_option(const struct recover *rec)
{
    char place[CLI_PATH_BYTES];

    for (unsigned i = 0; i < rec->unit.disk_count; i++) {
        const char *disk = rec->unit.disks[i];
        bool is_known = s3_place_is(disk) || is_found(rec, disk);

        for (unsigned k = 0; !is_known && k < rec->member_count; k++)
            is_known =
                recover_member_place(rec, &rec->members[k], place) && data_path_same(place, disk);
        if (!is_known)
            return disk;
    }
    return NULL;
}

/* Returns whether the unit, with its settings, would mount the same. */
static bool write_mount_command(const struct recover *rec, FILE *f)
{
    bool suits_unit = rec->unit.has_data && !rec->is_cluster;
    char quoted[CLI_QUOTED_BYTES];

    fputs(rec->is_cluster ? "vstackfs up" : "vstackfs", f);
    add_option(f, rec->is_cluster ? "--dir" : "--data", rec->data);
    for (unsigned i = 0; i < rec->member_count; i++) {
        const struct ns_node *member = &rec->members[i];
        const struct found_node *node = recover_member_node(rec, member);

        if (rec->is_cluster && is_absent(rec, member)) {
            fputs(" --degraded", f);
            break;
        }
        if (rec->is_cluster || node == NULL || is_at_recorded_place(rec, member, node))
            continue;
        add_option(f, "--disk", node->path);
        suits_unit =
            suits_unit && rec->candidates[node - rec->search.nodes].origin == RECOVER_CONFIGURED;
    }
    add_key_option(rec, f);
    fprintf(
        f, " %s",
        cli_quote(rec->unit.mountpoint[0] != '\0' ? rec->unit.mountpoint : "/mnt/videos", quoted));
    return suits_unit;
}

void recover_show_next_command(struct recover *rec)
{
    const bool lacks_key = rec->metas[0].is_encrypted && rec->unit.key_file == NULL;
    const char *stale = find_stale_option(rec), *next;
    VS_AUTO_FREE char *command = NULL;
    char conf[MACHINE_PATH_BYTES];
    bool suits_unit;
    size_t len;
    FILE *f = open_memstream(&command, &len);

    if (f == NULL)
        return;
    suits_unit = write_mount_command(rec, f);
    if (fclose(f) != 0)
        return;
    machine_config_path(conf, "mount.conf");
    if (stale != NULL)
        show(rec, "Before you start the unit, remove --disk %s from %s: no node is there.", stale,
             conf);
    if (suits_unit && lacks_key)
        show(rec, "The unit needs the key: add --key-file to %s, unless it gets a credential.",
             conf);
    next = suits_unit && stale == NULL && !lacks_key ? "systemctl enable --now vstackfs" : command;
    vs_json_set_text(rec->report, "next", next);
    if (rec->has_former_machine)
        show(rec, "vstackfs setup mounts the library with the settings of its former machine.");
    show(rec,
         rec->has_former_machine ? "To mount it without them, run:" : "To mount the library, run:");
    show(rec, "  %s", next);
    if (rec->action != RECOVER_NOTHING && rec->action != RECOVER_REPLACE)
        show(rec, "Nothing is deleted from the nodes until you have checked the library and run "
                  "vstackfs gc --yes.");
}
