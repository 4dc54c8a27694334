/* erase: collects the facts for the rule, asks, and zeroes what the format needs. */
#include "fs/admin/disks/erase.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/node_set.h"
#include "common/os/mount_table.h"
#include "fs/admin/disks/format.h"
#include "fs/admin/disks/fstab.h"
#include "fs/admin/disks/layout.h"
#include "fs/admin/disks/look.h"
#include "fs/admin/disks/parity.h"
#include "fs/admin/support/command.h"
#include "fs/admin/support/question.h"
#include "fs/mount/start/store.h"
#include <glob.h>
#include <inttypes.h>
#include <linux/blkpg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#define END_BYTES      (8 * DISK_MIB) /* LUKS2 has the farthest signature, at 4 MiB. */
#define PARTITIONS_MAX 256            /* of the kernel */
#define NAME_BYTES     64

struct disk_erasure {
    struct disk_format format;
    struct disk_look look;
    struct layout_extents extents;
    struct erase_facts facts;
    struct parity_group parity_of; /* if the disk was looked into as their parity */
    bool is_confirmed;
};

static void erasure_free(struct disk_erasure *e)
{
    if (e != NULL)
        disk_format_close(&e->format);
    free(e);
}

void disk_erasures_close(struct disk_list *list)
{
    for (unsigned i = 0; list != NULL && i < list->count; i++)
        erasure_free(vs_take(&list->disks[i].erasure));
}

/* ---- other processes ---- */

static bool find_in_sysfs(dev_t device, char ret[PATH_MAX])
{
    char link[NAME_BYTES];

    snprintf(link, sizeof(link), "/sys/dev/block/%u:%u", major(device), minor(device));
    return realpath(link, ret) != NULL;
}

/* The link is read first, because stat() would wait for a file in a mount that hangs. */
static bool is_open_for_writing(const char *descriptor, const char *disk_in_sysfs)
{
    char target[PATH_MAX] = "";
    struct stat st;

    if (readlink(descriptor, target, sizeof(target) - 1) < 0 ||
        !mount_table_is_below(target, "/dev"))
        return false;
    if (lstat(descriptor, &st) < 0 || (st.st_mode & S_IWUSR) == 0)
        return false;
    if (stat(descriptor, &st) < 0 || !S_ISBLK(st.st_mode) || !find_in_sysfs(st.st_rdev, target))
        return false;
    return mount_table_is_below(target, disk_in_sysfs);
}

/* O_EXCL does not notice a virtual machine or dd that has the disk, or one of its partitions. */
static int check_no_other_writer(const struct disk_claim *c, char *why)
{
    char disk[PATH_MAX], own[NAME_BYTES];
    struct stat st;
    glob_t found;
    int r = 0;

    if (fstat(c->fd, &st) < 0 || !find_in_sysfs(st.st_rdev, disk) ||
        glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, &found) != 0)
        return vs_explain(-EIO, why, "cannot find out whether it is in use");
    snprintf(own, sizeof(own), "/proc/%d/fd/%d", (int)getpid(), c->fd);
    for (size_t i = 0; r == 0 && i < found.gl_pathc; i++)
        if (strcmp(found.gl_pathv[i], own) != 0 && is_open_for_writing(found.gl_pathv[i], disk))
            r = vs_explain(-EBUSY, why, "in use: it is open as %s", found.gl_pathv[i]);
    globfree(&found);
    return r;
}

/* ---- the library ---- */

static const struct vs_json *first_node(const struct vs_json *status)
{
    return vs_json_first(vs_json_get(status, "nodes"));
}

static struct erase_library identify_library(const struct vs_json *status,
                                             struct vs_id down_nodes[NODES_MAX])
{
    struct erase_library library = { .down_nodes = down_nodes };
    struct vs_id uuid;

    for (const struct vs_json *node = first_node(status); node != NULL; node = vs_json_next(node)) {
        const char *dir = cli_text(node, vs_json_get(node, "data") != NULL ? "data" : "path");

        if (cli_state_is(node, "up") && dir[0] == '/' && !library.is_identified)
            library.is_identified = data_store_identify(dir, &library.id, &uuid) == 0;
        if (!cli_state_is(node, "down"))
            continue;
        if (library.down_count == NODES_MAX || vs_id_from_text(cli_text(node, "uuid"), &uuid) < 0)
            return (struct erase_library){ .is_identified = false };
        down_nodes[library.down_count++] = uuid;
    }
    return library;
}

static unsigned count_removed_nodes(const struct disk_look *look, const struct vs_json *status)
{
    struct vs_id down_nodes[NODES_MAX];
    struct erase_library library;
    unsigned count = 0;

    if (look->node_count == 0)
        return 0;
    library = identify_library(status, down_nodes);
    for (unsigned i = 0; i < look->node_count; i++)
        count += erase_node_is_removed(&look->nodes[i], &library);
    return count;
}

static bool lists_serial(const struct vs_json *status, const char *serial)
{
    for (const struct vs_json *node = first_node(status); node != NULL; node = vs_json_next(node))
        if (strcmp(cli_text(node, "serial"), serial) == 0)
            return true;
    return false;
}

/* ---- offering ---- */

static bool has_only_removed_nodes(const struct host_disk *d, const struct vs_json *status)
{
    VS_AUTO_FREE struct disk_look *look = malloc(sizeof(*look));
    struct disk_claim claim;
    char why[VS_WHY_BYTES];
    int r;

    if (look == NULL || disk_claim_open(&claim, d->device, d->sequence, false, why) < 0)
        return false;
    r = disk_look_into(&claim, &(struct look_request){}, look, why);
    disk_claim_close(&claim);
    return r == 0 && look->node_count > 0 && count_removed_nodes(look, status) == look->node_count;
}

void disk_erasure_offer(struct disk_list *list, const struct vs_json *status)
{
    for (struct host_disk *d = list->disks; d < list->disks + list->count; d++) {
        const bool may_be_removed_node = d->content == DISK_NODE && d->has_unique_serial;

        if (!d->is_used)
            continue;
        if (d->content == DISK_REFUSED && d->has_unique_serial)
            d->content = DISK_USED;
        else if (d->content == DISK_REFUSED)
            host_disk_add_note(d, "no unique serial number");
        else if (may_be_removed_node && has_only_removed_nodes(d, status))
            host_disk_describe(d, DISK_USED, "a node that this library has removed");
    }
}

/* ---- asking ---- */

static bool is_in_fstab(const struct host_disk *d, const struct disk_look *look)
{
    char mount_point[DISK_PATH_BYTES];

    for (const struct look_volume *v = look->volumes; v < look->volumes + look->volume_count; v++)
        if (fstab_has_tag("UUID", v->uuid) || fstab_has_tag("LABEL", v->label))
            return true;
    return fstab_find_mount_point(d, mount_point);
}

/* A file system that cannot be read may be all that is left of some videos. But one disk of a
 * parity group has no file system, and if all the others are readable, it is this one. */
static int look_into_disk(struct disk_erasure *e, const struct disk_list *list,
                          const struct host_disk *d, const struct vs_json *status, char *why)
{
    struct look_request request = { .library = vs_json_get_text(status, "mountpoint") };
    const struct parity_group group = parity_find_group(list, d);
    const int r = disk_look_into(&e->format.claim, &request, &e->look, why);

    if (r != -EUCLEAN || parity_find_suspect(list, &group) != d)
        return r;
    e->parity_of = group;
    request.parity_uuid = d->fs_uuid;
    return disk_look_into(&e->format.claim, &request, &e->look, why);
}

/* After a failure, the facts that are missing refuse. */
static int collect_facts(struct disk_erasure *e, const struct disk_list *list,
                         const struct host_disk *d, const struct erasure_request *request,
                         char *why)
{
    struct disk_claim *c = &e->format.claim;
    struct erase_facts *facts = &e->facts;

    facts->is_owner_asked = request->may_ask;
    facts->has_unique_serial = d->has_unique_serial;
    if (disk_claim_open(c, d->device, d->sequence, !request->is_dry_run, why) < 0 ||
        check_no_other_writer(c, why) < 0)
        return -EBUSY;
    facts->is_unused = true;
    if (look_into_disk(e, list, d, request->status, why) < 0)
        return -EIO;
    if (d->fs_uuid[0] != '\0' && disk_look_find(&e->look, d->fs_uuid) == NULL)
        return vs_explain(-EIO, why, "its %s was listed, but cannot be found", d->fs_type);
    facts->is_fully_read = true;
    facts->has_mirror = e->look.has_mirror;
    facts->node_count = e->look.node_count;
    facts->removed_node_count = count_removed_nodes(&e->look, request->status);
    facts->is_listed_as_node = lists_serial(request->status, d->serial);
    facts->is_in_fstab = is_in_fstab(d, &e->look);
    return 0;
}

static void print_parity(const struct disk_list *list, const struct host_disk *d,
                         const struct parity_group *group)
{
    if (group->count == 0)
        return;
    puts("    it seems to be the parity of these disks, which are readable:");
    for (unsigned i = 0; i < group->count; i++)
        if (&list->disks[group->members[i]] != d)
            printf("      %s\n", list->disks[group->members[i]].name);
}

static void print_content(const struct host_disk *d, const struct disk_look *look,
                          const struct vs_json *status)
{
    char text[DISK_NOTE_BYTES], size[CLI_SIZE_BYTES];

    printf("\n%s (%s%s%s) holds:\n", d->name, d->model, d->model[0] != '\0' ? ", " : "",
           cli_size(d->bytes, size));
    for (const struct look_volume *v = look->volumes; v < look->volumes + look->volume_count; v++) {
        if (v == look->volumes && v->kind[0] == '\0') /* The others describe it. */
            continue;
        printf("  %s\n", look_volume_describe(v, text));
        if (v->files > 0 && status != NULL && vs_json_get(status, "mountpoint") == NULL)
            puts("    they were not compared with the library, which is not mounted here");
        else if (v->files > 0)
            printf("    the library has %" PRIu64 " of them, by path and size\n",
                   v->files_in_library);
    }
    if (look->node_count > 0)
        puts("  a node that this library has removed");
}

/* Disks of one batch often differ only in the middle of their numbers. */
static int ask_for_serial(const struct disk_list *list, const struct host_disk *d, char *why)
{
    char typed[QUESTION_ANSWER_BYTES];

    if (!question_ask("To erase it, type the last 4 or more characters of its serial number", "no",
                      typed) ||
        !erase_serial_matches(d->serial, typed))
        return vs_explain(-EINVAL, why, "that is not the end of its serial number");
    for (const struct host_disk *other = list->disks; other < list->disks + list->count; other++)
        if (other != d && erase_serial_matches(other->serial, typed))
            return vs_explain(-EINVAL, why, "%s ends in the same way; type more of it",
                              other->serial);
    return 0;
}

static int get_consent(struct disk_erasure *e, const struct disk_list *list,
                       const struct host_disk *d, const struct erasure_request *request, char *why)
{
    const int r = collect_facts(e, list, d, request, why);
    const char *refusal = erase_find_refusal(&e->facts);

    if (r < 0)
        return r;
    if (refusal != NULL)
        return vs_explain(-EPERM, why, "%s", refusal);
    print_content(d, &e->look, request->status);
    print_parity(list, d, &e->parity_of);
    puts("Erasing destroys all of this, for good.");
    if (ask_for_serial(list, d, why) < 0)
        return -EINVAL;
    e->is_confirmed = true;
    return 0;
}

int disk_erasure_ask(const struct disk_list *list, struct host_disk *d,
                     const struct erasure_request *request, char why[VS_WHY_BYTES])
{
    struct disk_erasure *e = calloc(1, sizeof(*e));
    char reason[VS_WHY_BYTES] = "out of memory";

    if (e == NULL || get_consent(e, list, d, request, reason) < 0) {
        erasure_free(e);
        return vs_explain(-EPERM, why,
                          "%s is not erased (%.700s); nothing was changed. See \"Erase a used "
                          "disk\" in docs/guide/SETUP.md.",
                          d->name, reason);
    }
    d->erasure = e;
    d->content = DISK_USED;
    d->fs_device[0] = '\0';
    d->used_bytes = 0;
    return 0;
}

/* ---- writing ---- */

int disk_erasure_lay_out(struct host_disk *d, char why[VS_WHY_BYTES])
{
    struct disk_erasure *e = d->erasure;
    char reason[VS_WHY_BYTES];
    int r = layout_make_image(&e->format.claim, &e->format.image, &e->extents, reason);

    if (r == 0 && !layout_covers_log(&e->extents))
        r = vs_explain(-EIO, reason, "mkfs.xfs has not cleared its log");
    if (r == 0) /* The owner may have taken hours to confirm. */
        r = check_no_other_writer(&e->format.claim, reason);
    if (r < 0)
        return vs_explain(r, why, "%s is not erased (%.900s); no disk was changed", d->name,
                          reason);
    return 0;
}

/* The new partition cannot be announced beside the old ones. */
static int forget_partitions(const struct disk_claim *c, char *why)
{
    for (int number = 1; number <= PARTITIONS_MAX; number++) {
        struct blkpg_partition partition = { .pno = number };
        struct blkpg_ioctl_arg request = { .op = BLKPG_DEL_PARTITION,
                                           .datalen = sizeof(partition),
                                           .data = &partition };

        if (ioctl(c->fd, BLKPG, &request) < 0 && errno != ENXIO)
            return vs_explain(-EBUSY, why, "the kernel keeps its partition %d: %s", number,
                              strerror(errno));
    }
    return 0;
}

static int write_zeros(struct disk_erasure *e, uint64_t start, uint64_t bytes, char *why)
{
    struct disk_claim *c = &e->format.claim;
    const uint64_t end = start + bytes;

    VS_ASSERT(e->is_confirmed && erase_find_refusal(&e->facts) == NULL);
    VS_ASSERT(end <= c->bytes);
    memset(c->buffer, 0, DISK_MIB);
    for (uint64_t at = start; at < end; at += DISK_MIB) {
        const size_t len = end - at < DISK_MIB ? end - at : DISK_MIB;

        /* The owner has seen this medium. */
        if (disk_claim_check_identity(c, why) < 0)
            return -ESTALE;
        if (TEMP_FAILURE_RETRY(pwrite(c->fd, c->buffer, len, (off_t)at)) != (ssize_t)len)
            return vs_explain(-EIO, why, "a write has failed: %s", strerror(errno));
    }
    return 0;
}

/* The partitions come before the table that leads to them. */
static int zero_volume_ends(struct disk_erasure *e, uint64_t head_bytes, uint64_t tail_bytes,
                            char *why)
{
    int r = 0;

    for (unsigned i = e->look.volume_count; r == 0 && i-- > 0;) {
        const struct look_volume *v = &e->look.volumes[i];
        const uint64_t head = v->bytes < head_bytes ? v->bytes : head_bytes;
        const uint64_t tail = v->bytes < tail_bytes ? v->bytes : tail_bytes;

        r = write_zeros(e, v->start, head, why);
        if (r == 0)
            r = write_zeros(e, v->start + v->bytes - tail, tail, why);
    }
    if (r == 0 && fsync(e->format.claim.fd) < 0)
        r = vs_explain(-EIO, why, "a write has failed: %s", strerror(errno));
    return r;
}

static int erase_and_format(struct disk_erasure *e, char *why)
{
    int r = forget_partitions(&e->format.claim, why);

    /* A file system that is damaged, and still has its signature, would be refused next time. */
    if (r == 0)
        r = zero_volume_ends(e, DISK_MIB, 0, why);
    if (r == 0)
        r = zero_volume_ends(e, END_BYTES, END_BYTES, why);
    for (unsigned i = 0; r == 0 && i < e->extents.count; i++)
        r = write_zeros(e, e->extents.all[i].start, e->extents.all[i].bytes, why);
    if (r == 0)
        r = disk_format_write_erased(&e->format, why);
    return r;
}

int disk_erasure_write(struct host_disk *d, char why[VS_WHY_BYTES])
{
    char reason[VS_WHY_BYTES];
    int r;

    VS_ASSERT(d->erasure->format.image.count > 0);
    r = erase_and_format(d->erasure, reason);
    snprintf(d->fs_uuid, sizeof(d->fs_uuid), "%s", d->erasure->format.uuid);
    erasure_free(vs_take(&d->erasure));
    if (r < 0)
        return vs_explain(r, why,
                          "cannot erase %s (%.900s); check its cables, and run this command again",
                          d->name, reason);
    return 0;
}
