/* step_library: creates the library, has the unit mount it, and adds disks to it.
 *
 * The library is created, and a key is tried, by a short mount of its own. So the unit only ever
 * sees settings that work, and is enabled only when there is a library. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "fs/admin/disks/choice.h"
#include "fs/admin/standalone/impl.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/start/path.h"
#include "meta/rescue/node_search.h"
#include "node/directory/node_dir.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FIXED_ARGUMENTS_MAX 10
#define UNUSED_PERCENT_MIN  10 /* of a disk, from which the plan states it */

struct disk_command {
    const char *argv[FIXED_ARGUMENTS_MAX + 2 * HOST_DISKS_MAX];
    unsigned count;
    char operands[HOST_DISKS_MAX][MACHINE_PATH_BYTES];
};

static void add_arguments(struct disk_command *c, const char *const words[])
{
    for (; *words != NULL; words++) {
        VS_ASSERT(c->count + 1 < sizeof(c->argv) / sizeof(c->argv[0]));
        c->argv[c->count++] = *words;
    }
}

const char *library_node_directory(const struct host_disk *d, char ret[MACHINE_PATH_BYTES])
{
    char hidden[PATH_MAX];

    if (d->content == DISK_FILES)
        snprintf(ret, MACHINE_PATH_BYTES, "%s/" NODE_DIR_HIDDEN, host_disk_directory(d));
    else
        snprintf(ret, MACHINE_PATH_BYTES, "%s", node_dir_resolve(host_disk_directory(d), hidden));
    return ret;
}

static int make_directory(struct standalone *s, const char *path)
{
    return standalone_run(s, "mkdir", "-p", "--", path);
}

/* ---- the forecast ---- */

/* A scheme that survives less than the default is for the user to choose. */
static const struct vs_json *choose_scheme(const struct vs_json *plan)
{
    const struct vs_json *usual = vs_json_first(vs_json_get(plan, "schemes"));

    for (const struct vs_json *scheme = usual; scheme != NULL; scheme = vs_json_next(scheme))
        if (strcmp(cli_text(scheme, "redundancy"), cli_text(plan, "recommended")) == 0 &&
            cli_number(scheme, "survives") >= cli_number(usual, "survives"))
            return scheme;
    return usual;
}

static void take_plan(struct standalone *s, const struct vs_json *plan)
{
    const struct vs_json *scheme = choose_scheme(plan);
    char size[CLI_SIZE_BYTES];
    bool is_default = true, fits = true;

    (void)vs_json_get_bool(scheme, "default", &is_default);
    (void)vs_json_get_bool(scheme, "fits", &fits);
    s->is_too_small = !fits;
    s->capacity_bytes = cli_number(scheme, "capacity_bytes");
    snprintf(s->answers.scheme, sizeof(s->answers.scheme), "%s",
             is_default ? "" : cli_text(scheme, "redundancy"));
    cli_size(s->capacity_bytes, size);
    if (cli_number(scheme, "survives") == 0)
        snprintf(s->forecast, sizeof(s->forecast), "%s; if one disk fails, ALL VIDEOS ARE LOST",
                 size);
    else
        snprintf(s->forecast, sizeof(s->forecast),
                 "%s; survives the loss of any %llu of %llu disks", size,
                 cli_number(scheme, "survives"), cli_number(plan, "disks"));
}

int library_forecast(struct standalone *s)
{
    VS_AUTO_FREE struct disk_command *c = calloc(1, sizeof(*c));
    CLI_AUTO_JSON struct vs_json *plan = NULL;
    char data[CLI_SIZE_BYTES];
    uint64_t used_bytes = 0;

    if (c == NULL)
        return standalone_fail(s, "out of memory");
    add_arguments(c, PROGRAM_ARGV("vstackfs", "plan", "--json"));
    for (unsigned i = 0; i < s->disks->count; i++) {
        const struct host_disk *d = &s->disks->disks[i];

        if (d->role != DISK_FOR_LIBRARY)
            continue;
        snprintf(c->operands[i], MACHINE_PATH_BYTES, "%" PRIu64 "KiB", d->bytes >> 10);
        add_arguments(c, PROGRAM_ARGV(d->is_mounted ? host_disk_directory(d) : c->operands[i]));
        used_bytes += d->used_bytes;
    }
    snprintf(data, sizeof(data), "%" PRIu64 "KiB", used_bytes >> 10);
    if (used_bytes > 0)
        add_arguments(c, PROGRAM_ARGV("--data", data));
    if (program_run_json(c->argv, &plan, s->why) < 0)
        return -EINVAL;
    take_plan(s, plan);
    return 0;
}

/* ---- disks that are too large for the others ---- */

/* Return the capacity if no disk were larger than `limit_bytes`; 0 if that is not known. */
static uint64_t capacity_with_limit(const struct standalone *s, uint64_t limit_bytes)
{
    VS_AUTO_FREE struct disk_command *c = calloc(1, sizeof(*c));
    CLI_AUTO_JSON struct vs_json *plan = NULL;
    char why[VS_WHY_BYTES];

    if (c == NULL)
        return 0;
    add_arguments(c, PROGRAM_ARGV("vstackfs", "plan", "--json"));
    for (unsigned i = 0; i < s->disks->count; i++) {
        const struct host_disk *d = &s->disks->disks[i];
        const uint64_t bytes = d->bytes < limit_bytes ? d->bytes : limit_bytes;

        if (d->role != DISK_FOR_LIBRARY)
            continue;
        snprintf(c->operands[i], MACHINE_PATH_BYTES, "%" PRIu64 "KiB", bytes >> 10);
        add_arguments(c, PROGRAM_ARGV(c->operands[i]));
    }
    if (program_run_json(c->argv, &plan, why) < 0)
        return 0;
    for (const struct vs_json *scheme = vs_json_first(vs_json_get(plan, "schemes")); scheme != NULL;
         scheme = vs_json_next(scheme))
        if (s->answers.scheme[0] == '\0' ||
            strcmp(cli_text(scheme, "redundancy"), s->answers.scheme) == 0)
            return cli_number(scheme, "capacity_bytes");
    return 0;
}

/* Find the least size, in hundredths of the largest disk, with which the planner still gets the
 * whole capacity. So the result follows its rules of placement. */
static uint64_t find_used_bytes_max(const struct standalone *s, uint64_t largest_bytes)
{
    const uint64_t whole = capacity_with_limit(s, largest_bytes);
    const uint64_t wanted = whole - whole / 1000; /* The planner rounds. */
    unsigned too_small = 0, enough = 100;

    while (whole > 0 && enough - too_small > 1) {
        const unsigned middle = (too_small + enough) / 2;

        if (capacity_with_limit(s, largest_bytes / 100 * middle) >= wanted)
            enough = middle;
        else
            too_small = middle;
    }
    return largest_bytes / 100 * enough;
}

static void print_unused_shares(const struct standalone *s)
{
    const struct host_disk *const end = s->disks->disks + s->disks->count;
    uint64_t largest = 0, smallest = UINT64_MAX, used;

    for (const struct host_disk *d = s->disks->disks; d < end; d++) {
        if (d->role != DISK_FOR_LIBRARY)
            continue;
        largest = d->bytes > largest ? d->bytes : largest;
        smallest = d->bytes < smallest ? d->bytes : smallest;
    }
    if (smallest > largest / 100 * (100 - UNUSED_PERCENT_MIN))
        return;
    used = find_used_bytes_max(s, largest);
    for (const struct host_disk *d = s->disks->disks; d < end; d++) {
        unsigned percent;

        if (d->role != DISK_FOR_LIBRARY || d->bytes <= used)
            continue;
        percent = (unsigned)((d->bytes - used) * 100 / d->bytes);
        if (percent >= UNUSED_PERCENT_MIN)
            standalone_print_line("", "%u %% of %s stays unused until you add more large disks",
                                  percent, d->name);
    }
}

/* ---- the library ---- */

static bool library_differs(const struct standalone *s)
{
    char why[VS_WHY_BYTES];

    if (!s->has_library || mount_settings_differ(s) || accounts_need_renumbering(s))
        return true;
    return unit_control("is-enabled", NULL, MOUNT_UNIT, why) < 0 ||
           unit_control("is-active", NULL, MOUNT_UNIT, why) < 0;
}

static void library_print_plan(const struct standalone *s)
{
    char present[MOUNT_POINT_PATH_BYTES];

    if (!s->has_library)
        standalone_print_line("library", "%s: %s", s->mountpoint, s->forecast);
    else if (mount_point_of(s->data, present))
        standalone_print_line("library", "%s is mounted again, which stops playback and uploads",
                              s->mountpoint);
    else
        standalone_print_line("library", "%s is mounted, now and at every boot", s->mountpoint);
    if (!s->has_library)
        print_unused_shares(s);
    if (s->key_file[0] != '\0')
        standalone_print_line("", "encrypted; %s unlocks it at boot", s->key_file);
    if (!s->has_library && s->answers.scheme[0] != '\0')
        standalone_print_line("", "with the scheme %s, so that your files fit", s->answers.scheme);
    if (s->is_too_small)
        standalone_print_line("", "your files will not all fit; add a disk, or see vstackfs plan");
}

/* An interrupted setup may have left its short mount, alive or dead. */
static int unmount_library(struct standalone *s)
{
    char present[MOUNT_POINT_PATH_BYTES];
    const int r = unit_control("stop", NULL, MOUNT_UNIT, s->why);

    if (r < 0 || !mount_point_of(s->data, present))
        return r;
    return standalone_run(s, "vstackfs", "umount", present);
}

static int mount_briefly(struct standalone *s)
{
    VS_AUTO_FREE struct disk_command *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return standalone_fail(s, "out of memory");
    if (unmount_library(s) < 0 || make_directory(s, s->mountpoint) < 0)
        return -EIO;
    add_arguments(c, PROGRAM_ARGV("vstackfs", "mount", "--data", s->data, s->mountpoint));
    if (s->secrets.passphrase[0] != '\0')
        add_arguments(c, PROGRAM_ARGV("--key-file", "-"));
    else if (s->key_file[0] != '\0')
        add_arguments(c, PROGRAM_ARGV("--key-file", s->key_file));
    if (s->has_library)
        add_arguments(c, PROGRAM_ARGV("--existing"));
    else if (s->key_file[0] != '\0')
        add_arguments(c, PROGRAM_ARGV("--encrypt"));
    VS_ASSERT(s->has_library || disk_choice_count(s->disks, DISK_FOR_LIBRARY, ~0u) > 0);
    for (unsigned i = 0; !s->has_library && i < s->disks->count; i++) {
        const struct host_disk *d = &s->disks->disks[i];

        if (d->role != DISK_FOR_LIBRARY)
            continue;
        VS_ASSERT(d->is_mounted);
        (void)data_path_make(library_node_directory(d, c->operands[i])); /* The mount checks it. */
        add_arguments(c, PROGRAM_ARGV("--disk", c->operands[i]));
    }
    return program_run(c->argv, s->secrets.passphrase, NULL, s->why);
}

/* A restart, unlike a stop and a start, brings back the services that require the library. */
static int library_apply(struct standalone *s)
{
    int r = 0;

    if (!s->has_library || s->key_file[0] != '\0')
        r = mount_briefly(s);
    else if (accounts_await_renumbering(s))
        (void)mount_briefly(s); /* It has no time limit. If it fails, the unit tries. */
    if (r == 0 && s->secrets.passphrase[0] != '\0')
        r = machine_save_text(s->key_file, s->secrets.passphrase, 0600, s->why);
    if (r == 0)
        r = mount_settings_save(s);
    if (r < 0)
        return r;
    if (unit_control("is-active", NULL, MOUNT_UNIT, s->why) == 0)
        (void)unit_control("restart", NULL, MOUNT_UNIT, s->why); /* The start reports an error. */
    else if (unmount_library(s) < 0)
        return -EIO;
    s->outcome = "mounted, now and at every boot";
    return unit_start(MOUNT_UNIT, s->why);
}

const struct step step_library = { .name = "library",
                                   .is_essential = true,
                                   .differs = library_differs,
                                   .print_plan = library_print_plan,
                                   .print_kept = mount_settings_print_kept,
                                   .apply = library_apply };

/* ---- further disks ---- */

static bool is_to_be_added(const struct standalone *s, const struct host_disk *d)
{
    char node[MACHINE_PATH_BYTES];

    if (!s->has_library || d->role != DISK_FOR_LIBRARY)
        return false;
    return d->content != DISK_NODE || !node_is_served(library_node_directory(d, node));
}

static bool nodes_differ(const struct standalone *s)
{
    for (unsigned i = 0; i < s->disks->count; i++)
        if (is_to_be_added(s, &s->disks->disks[i]))
            return true;
    return false;
}

static void nodes_print_plan(const struct standalone *s)
{
    char node[MACHINE_PATH_BYTES];

    for (const struct host_disk *d = s->disks->disks; d < s->disks->disks + s->disks->count; d++)
        if (is_to_be_added(s, d))
            standalone_print_line("nodes", "the library uses %s", library_node_directory(d, node));
}

/* `node add` takes back a node of this library, and refuses one of another. */
static int nodes_apply(struct standalone *s)
{
    char node[MACHINE_PATH_BYTES];

    for (const struct host_disk *d = s->disks->disks; d < s->disks->disks + s->disks->count; d++) {
        if (!is_to_be_added(s, d))
            continue;
        (void)data_path_make(library_node_directory(d, node)); /* The command checks it. */
        if (standalone_run(s, "vstackfs", "node", "add", node, "--mount", s->mountpoint) < 0)
            return -EIO;
        s->outcome = "added";
    }
    return 0;
}

const struct step step_nodes = {
    .name = "nodes", .differs = nodes_differ, .print_plan = nodes_print_plan, .apply = nodes_apply
};
