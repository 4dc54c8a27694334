/* choice: the table of disks, and the two ways to name one. */
#include "fs/admin/disks/choice.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/decimal.h"
#include "common/os/device.h"
#include "common/os/mount_table.h"
#include "fs/admin/disks/content.h"
#include "fs/admin/support/command.h"
#include "node/directory/node_dir.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#define SEPARATORS " ,\t"

static bool has_content(const struct host_disk *d, unsigned contents)
{
    return (contents & DISK_OFFER(d->content)) != 0;
}

unsigned disk_choice_count(const struct disk_list *list, enum disk_role role, unsigned contents)
{
    unsigned count = 0;

    for (unsigned i = 0; i < list->count; i++)
        count += list->disks[i].role == role && has_content(&list->disks[i], contents);
    return count;
}

static int check_suitable(const struct host_disk *d, const struct disk_wish *wish, char *why)
{
    VS_ASSERT((wish->contents & DISK_OFFER(DISK_REFUSED)) == 0);
    if (d->role != DISK_UNUSED)
        return vs_explain(-EINVAL, why, "the disk %s is chosen twice", d->name);
    if (d->content == DISK_REFUSED)
        return vs_explain(-EINVAL, why, "cannot use %s (%s). " DISK_REUSE_ADVICE, d->name, d->note);
    if (!has_content(d, wish->contents))
        return vs_explain(-EINVAL, why, "cannot use %s for this (%s); choose another disk", d->name,
                          d->note);
    return 0;
}

/* ---- the table ---- */

struct widths {
    int model, port, name;
};

static void widen(int *width, const char *text)
{
    if ((int)strlen(text) > *width)
        *width = (int)strlen(text);
}

static void print_row(const struct widths *w, const char *number, const struct host_disk *d)
{
    char size[CLI_SIZE_BYTES];

    printf("%3s  %-*s %10s  %-*s  %-*s  ", number, w->model, d->model, cli_size(d->bytes, size),
           w->port, d->port, w->name, d->name);
    cli_print_escaped(d->note);
    putchar('\n');
}

void disk_choice_print(const struct disk_list *list, unsigned offer)
{
    struct widths w = { (int)strlen("model"), (int)strlen("port"), (int)strlen("serial") };
    char text[CLI_SIZE_BYTES];
    unsigned number = 0;

    for (unsigned i = 0; i < list->count; i++) {
        widen(&w.model, list->disks[i].model);
        widen(&w.port, list->disks[i].port);
        widen(&w.name, list->disks[i].name);
    }
    printf("     %-*s %10s  %-*s  %-*s  content\n", w.model, "model", "size", w.port, "port",
           w.name, "serial");
    for (unsigned i = 0; i < list->count; i++) {
        if (!has_content(&list->disks[i], offer))
            continue;
        snprintf(text, sizeof(text), "%u", ++number);
        print_row(&w, text, &list->disks[i]);
    }
    for (unsigned i = 0; i < list->count; i++)
        if (!has_content(&list->disks[i], offer))
            print_row(&w, "-", &list->disks[i]);
    putchar('\n');
}

void disk_choice_print_unmounted_nodes(const struct disk_list *list)
{
    for (const struct host_disk *d = list->disks; d < list->disks + list->count; d++)
        if (d->content == DISK_NODE && !d->is_mounted)
            printf("%s is not mounted. If this library lacks it, bring it back with its data:\n"
                   "  vstackfs node add %s\n\n",
                   d->name, d->device);
}

/* ---- by numbers ---- */

/* Set ret[N] to the index of disk N. Returns the highest number. */
static unsigned number_disks(const struct disk_list *list, unsigned offer,
                             unsigned ret[HOST_DISKS_MAX + 1])
{
    unsigned number = 0;

    for (unsigned i = 0; i < list->count; i++)
        if (has_content(&list->disks[i], offer))
            ret[++number] = i;
    return number;
}

void disk_choice_suggest(const struct disk_list *list, unsigned offer, enum disk_role role,
                         unsigned contents, char ret[DISK_CHOICE_BYTES])
{
    bool is_suggested[HOST_DISKS_MAX + 2] = { false };
    unsigned index[HOST_DISKS_MAX + 1];
    const unsigned highest = number_disks(list, offer, index);
    size_t len = 0;

    static_assert(DISK_CHOICE_BYTES >= HOST_DISKS_MAX * sizeof("256"), "each number fits");
    for (unsigned n = 1; n <= highest; n++) {
        const struct host_disk *d = &list->disks[index[n]];
        const bool is_new_usb = strcmp(d->port, "USB") == 0 && has_content(d, DISK_OFFER_NEW);

        if (role == DISK_FOR_LIBRARY && is_new_usb)
            continue;
        is_suggested[n] = d->role == DISK_UNUSED && has_content(d, contents);
    }
    snprintf(ret, DISK_CHOICE_BYTES, DISK_CHOICE_NONE);
    for (unsigned n = 1; n <= highest; n++) {
        const bool is_inside_range = is_suggested[n - 1] && is_suggested[n + 1];

        if (!is_suggested[n] || is_inside_range)
            continue;
        if (len > 0)
            ret[len++] = is_suggested[n - 1] ? '-' : ' ';
        len += (size_t)snprintf(ret + len, DISK_CHOICE_BYTES - len, "%u", n);
    }
}

static bool parse_numbers(const char *text, unsigned highest, bool ret[HOST_DISKS_MAX + 1])
{
    for (text += strspn(text, SEPARATORS); *text != '\0'; text += strspn(text, SEPARATORS)) {
        uint64_t first, last;

        if (vs_decimal(&text, HOST_DISKS_MAX, &first) < 0)
            return false;
        last = first;
        if (*text == '-') {
            text++;
            if (vs_decimal(&text, HOST_DISKS_MAX, &last) < 0)
                return false;
        }
        if (first == 0 || first > last || last > highest)
            return false;
        while (first <= last)
            ret[first++] = true;
    }
    return true;
}

int disk_choice_by_numbers(struct disk_list *list, unsigned offer, const char *answer,
                           const struct disk_wish *wish, char why[VS_WHY_BYTES])
{
    bool is_chosen[HOST_DISKS_MAX + 1] = { false };
    unsigned index[HOST_DISKS_MAX + 1], count = 0;
    const unsigned highest = number_disks(list, offer, index);

    if (strcasecmp(answer, DISK_CHOICE_NONE) == 0)
        return 0;
    if (!parse_numbers(answer, highest, is_chosen))
        return vs_explain(-EINVAL, why, "use the numbers of the list, from 1 to %u", highest);
    for (unsigned n = 1; n <= highest; n++) {
        if (is_chosen[n] && check_suitable(&list->disks[index[n]], wish, why) < 0)
            return -EINVAL;
        count += is_chosen[n];
    }
    if (count > wish->count_max)
        return vs_explain(-EINVAL, why, "choose at most %u", wish->count_max);
    for (unsigned n = 1; n <= highest; n++)
        if (is_chosen[n])
            list->disks[index[n]].role = wish->role;
    return (int)count;
}

/* ---- by path ---- */

bool disk_choice_is_device(const char *path)
{
    struct stat st;

    if (stat(path, &st) == 0)
        return S_ISBLK(st.st_mode);
    return mount_table_is_below(path, "/dev") && !mount_table_is_below(path, "/dev/shm");
}

static bool is_device_number(const char *device, dev_t number)
{
    struct stat st;

    return stat(device, &st) == 0 && st.st_rdev == number;
}

static int find_device(const struct disk_list *list, const char *path, char *why)
{
    struct stat st;

    if (stat(path, &st) < 0)
        return vs_explain(-EINVAL, why, "%.300s: %s; see: ls /dev/disk/by-id", path,
                          strerror(errno));
    for (unsigned i = 0; i < list->count; i++)
        if (is_device_number(list->disks[i].device, st.st_rdev))
            return (int)i;
    return vs_explain(-EINVAL, why,
                      "%.300s is not a whole physical disk; name that, or a directory on a mounted "
                      "file system",
                      path);
}

static struct device_identity identify_directory(const char *path)
{
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct device_identity identity = { .pool = 0 };

    if (fd >= 0)
        device_identify(fd, &identity);
    return identity;
}

/* Nodes that fail together, or a mirror that fails with a node, would only look safe. */
static int check_separate_disk(const struct disk_list *list, const char *dir, char *why)
{
    const struct device_identity own = identify_directory(dir);

    if (mount_table_is_on_system_disk(dir))
        return vs_explain(-EINVAL, why, "%s is on the system disk; mount its disk first", dir);
    for (const struct host_disk *d = list->disks; d < list->disks + list->count; d++) {
        struct device_identity other;
        bool is_shared;

        if (d->role == DISK_UNUSED || !d->is_mounted)
            continue;
        other = identify_directory(host_disk_directory(d));
        is_shared = other.pool == own.pool;
        for (unsigned i = 0; i < own.disks.count; i++)
            is_shared = is_shared || disk_set_has(&other.disks, own.disks.id[i]);
        if (is_shared)
            return vs_explain(-EINVAL, why, "%s is on the same disk as %s; name each disk once",
                              dir, host_disk_directory(d));
    }
    return node_dir_check_disk(dir, why);
}

static int find_directory(struct disk_list *list, const char *path, char *why)
{
    struct mount_place place;
    struct host_disk *d;
    struct statvfs st;
    bool was_taken;
    unsigned i = 0;

    if (statvfs(path, &st) < 0 || !mount_table_locate(path, &place))
        return vs_explain(-EINVAL, why, "%.300s: %s; give a disk, or a directory on one", path,
                          strerror(errno));
    if (strlen(place.path) >= DISK_PATH_BYTES - sizeof("/" NODE_DIR_HIDDEN))
        return vs_explain(-EINVAL, why, "the path %.300s... is too long", path);
    if (check_separate_disk(list, place.path, why) < 0)
        return -EINVAL;
    while (i < list->count && strcmp(list->disks[i].mount_point, place.mount_point) != 0)
        i++;
    if (i == HOST_DISKS_MAX)
        return vs_explain(-EINVAL, why, "cannot list more than %d disks", HOST_DISKS_MAX);
    d = &list->disks[i];
    if (i == list->count) {
        list->count++;
        *d = (struct host_disk){ .is_mounted = true, .bytes = (uint64_t)st.f_blocks * st.f_frsize };
        memcpy(d->name, place.path, strlen(place.path) + 1);
        memcpy(d->mount_point, place.mount_point, strlen(place.mount_point) + 1);
    }
    memcpy(d->directory, place.path, strlen(place.path) + 1);
    was_taken = d->content == DISK_NODE || d->content == DISK_MIRROR;
    disk_content_read_directory(d);
    if (was_taken && (d->content == DISK_EMPTY || d->content == DISK_FILES))
        return vs_explain(-EINVAL, why,
                          "%s is on a disk that has a node or a mirror; choose another",
                          d->directory);
    return (int)i;
}

int disk_choice_by_path(struct disk_list *list, const char *path, const struct disk_wish *wish,
                        char why[VS_WHY_BYTES])
{
    const int index = disk_choice_is_device(path) ? find_device(list, path, why)
                                                  : find_directory(list, path, why);

    if (index < 0 || check_suitable(&list->disks[index], wish, why) < 0)
        return -EINVAL;
    list->disks[index].role = wish->role;
    return index;
}
