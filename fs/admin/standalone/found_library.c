/* found_library: after a new installation, the disks still hold the videos. A second, empty library
 * would make their owner believe that they are gone, so setup only mounts the disks. */
#include "common/os/mount_table.h"
#include "fs/admin/disks/choice.h"
#include "fs/admin/disks/prepare.h"
#include "fs/admin/standalone/impl.h"
#include "meta/rescue/node_search.h"
#include <stdio.h>

/* This finds nodes on ZFS, LVM and LUKS, too. A trial on the system disk does not count. */
static unsigned count_mounted_nodes(const struct standalone *s, bool are_served)
{
    struct node_search search = { 0 };
    unsigned count = 0;

    (void)node_search_mounts(&search, MOUNT_TABLE_OWN); /* What it has found still counts. */
    for (size_t i = 0; i < search.count; i++) {
        const struct found_node *node = &search.nodes[i];

        if (node->status < 0 || mount_table_is_below(node->path, s->data))
            continue;
        if (!mount_table_is_on_system_disk(node->path))
            count += node_is_served(node->path) == are_served;
    }
    node_search_close(&search);
    return count;
}

static bool has_nodes(const struct standalone *s)
{
    return disk_choice_count(s->disks, DISK_UNUSED, DISK_OFFER(DISK_NODE)) > 0 ||
           count_mounted_nodes(s, false) > 0;
}

bool found_library_exists(const struct standalone *s)
{
    /* Starting the unit on a new installation creates such a library. */
    const bool is_on_system_disk =
        standalone_data_has(s, "nodes/n1") && !standalone_data_has(s, "mount-points");

    if (s->has_unfinished_creation)
        return false;
    if (s->has_library)
        return is_on_system_disk && has_nodes(s) && count_mounted_nodes(s, true) == 0;
    return has_nodes(s) || unit_was_started(MOUNT_UNIT, s->data);
}

static void choose_all_disks(struct disk_list *list)
{
    for (struct host_disk *d = list->disks; d < list->disks + list->count; d++) {
        /* After a power cut, a new node is only in the journal of its file system, which is not
         * read until that is mounted. */
        const bool may_hide_node = d->content == DISK_EMPTY && !d->is_mounted;

        if (d->content == DISK_NODE || may_hide_node)
            d->role = DISK_FOR_LIBRARY;
        else if (d->content == DISK_MIRROR)
            d->role = DISK_FOR_MIRROR;
    }
}

static void choose_named_disks(struct standalone *s)
{
    const struct disk_wish node = { DISK_FOR_LIBRARY, DISK_OFFER(DISK_NODE), 1 };
    const struct disk_wish mirror = { DISK_FOR_MIRROR, DISK_OFFER(DISK_MIRROR), 1 };

    /* A script for a new library also names blank disks. They are left alone. */
    for (unsigned i = 0; i < s->args->disk_count; i++)
        (void)disk_choice_by_path(s->disks, s->args->disks[i], &node, s->why);
    if (s->args->mirror != NULL)
        (void)disk_choice_by_path(s->disks, s->args->mirror, &mirror, s->why);
}

static int mount_disks(struct standalone *s)
{
    if (s->args->yes)
        choose_named_disks(s);
    else
        choose_all_disks(s->disks);
    if (disks_plan(s->disks, s->why) < 0)
        return -EINVAL;
    if (!disks_need_preparation(s->disks))
        return 0;
    puts("\nPlan");
    disks_print_plan(s->disks);
    if (s->args->dry_run)
        return 0;
    if (!s->args->yes && !question_confirm("\nMount these disks?"))
        return standalone_fail(s, "nothing was changed");
    return disks_prepare(s->disks, s->why);
}

static void print_next_steps(const struct standalone *s)
{
    const char *sudo = standalone_sudo();
    char data[DISK_PATH_BYTES + sizeof(" --data ")] = "";
    unsigned unmounted = 0;

    for (unsigned i = 0; i < s->disks->count; i++)
        unmounted += s->disks->disks[i].content == DISK_NODE && !s->disks->disks[i].is_mounted;
    if (unmounted > 0) {
        printf("\nTo mount all of its disks, run this on a terminal:\n  %svstackfs setup\n", sudo);
        return;
    }
    if (s->args->data != NULL)
        snprintf(data, sizeof(data), " --data %s", s->data);
    puts(
        "\nNext steps\n  1. If a disk of the library is missing, connect it, and run setup again.");
    puts("  2. Get the library back. This shows its plan first, and deletes nothing:");
    if (s->has_library)
        printf("       %ssystemctl stop " MOUNT_UNIT "\n", sudo);
    printf("       %svstackfs recover%s\n  3. Set up the rest:\n       %svstackfs setup%s\n", sudo,
           data, sudo, data);
    puts("\nFor a new library instead, see \"Start over\" in docs/guide/SETUP.md.");
}

int found_library_mount(struct standalone *s)
{
    if (count_mounted_nodes(s, true) > 0)
        return cli_fail("a library is running on these disks, and its metadata is not in %s; "
                        "unmount it, and give its directory with --data",
                        s->data);
    disk_choice_print(s->disks, 0);
    if (has_nodes(s))
        puts("These disks hold a V-Stack library, so setup creates no new one.");
    else
        printf("This machine had a library in %s, so setup creates no new one.\n", s->data);
    if (mount_disks(s) < 0)
        return cli_fail("%s", s->why);
    print_next_steps(s);
    return CLI_DEGRADED;
}
