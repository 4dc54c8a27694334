/* plan_disks: turns the operands of `vstackfs plan` into a list of empty disks.
 *
 * Happy path: a size is a new disk, a directory stands for its whole file system, and a mount
 * reports the disks of its library. Failure modes: an operand is none of these, or the mount has no
 * layout (fs/mount/report/schemes.h). */
#include "common/base/decimal.h"
#include "common/os/device.h"
#include "fs/admin/commands/plan.h"
#include "fs/mount/report/schemes.h"
#include "node/disk/reserve.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SIZE_BYTES_MAX UINT64_C(1000000000000000)

int plan_size_parse(const char *text, uint64_t *ret)
{
    static const char units[] = "KMGTP";
    const char *unit;
    uint64_t whole, unit_bytes = 1;
    double value, place = 0.1;
    const int r = vs_decimal(&text, SIZE_BYTES_MAX, &whole);

    if (r < 0)
        return r;
    value = (double)whole;
    if (*text == '.')
        for (text++; *text >= '0' && *text <= '9'; text++) {
            value += (*text - '0') * place;
            place /= 10;
        }
    unit = *text != '\0' ? strchr(units, *text++) : NULL;
    if (unit == NULL || (*text != '\0' && strcmp(text, "B") != 0 && strcmp(text, "iB") != 0))
        return -EINVAL;
    for (const char *u = units; u <= unit; u++)
        unit_bytes *= *text == 'i' ? 1024 : 1000;
    value *= (double)unit_bytes;
    if (value > (double)SIZE_BYTES_MAX)
        return -ERANGE;
    *ret = (uint64_t)(value + 0.5);
    return 0;
}

static int store_add(struct plan_disks *d, struct statfs_store store, uint64_t physical)
{
    if (d->count == NODES_MAX)
        return cli_fail("a library has at most %d disks", NODES_MAX);
    d->physical[d->count] = physical;
    d->stores[d->count++] = store;
    return 0;
}

/* An identity that no other store has. */
static uint64_t new_identity(const struct plan_disks *d)
{
    return UINT64_MAX - d->count;
}

/* Add the disks of "20T" or "12x20T". Returns the exit code, or -1 if the text is no size. */
static int sizes_add(struct plan_disks *d, const char *operand)
{
    const char *text = operand;
    uint64_t count, bytes;
    int r;

    if (vs_decimal(&text, UINT32_MAX, &count) < 0 || *text++ != 'x') {
        text = operand;
        count = 1;
    }
    r = plan_size_parse(text, &bytes);
    if (r == -EINVAL)
        return -1;
    if (r < 0 || count == 0 || bytes < 1000000)
        return cli_fail("%s: give at least one disk, of 1M to 1P", operand);
    bytes -= bytes / 100 * RESERVE_PERCENT_DEFAULT;
    for (; r == 0 && count > 0; count--) {
        const uint64_t id = new_identity(d);

        r = store_add(d, (struct statfs_store){ id, id, bytes, 0 }, id);
    }
    return r;
}

/* What is on the file system now is the data that the library has to take. */
static int directory_add(struct plan_disks *d, const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct device_identity device;
    uint64_t used, space, reserve;
    bool is_counted = false;
    struct statvfs st;

    if (fd < 0 || fstatvfs(fd, &st) < 0) {
        cli_fail("%s: %s; give a directory, or a size such as 20T or 12x20T", path,
                 strerror(errno));
        if (fd >= 0)
            close(fd);
        return 1;
    }
    device_identify(fd, &device);
    close(fd);
    used = st.f_blocks > st.f_bfree ? (uint64_t)(st.f_blocks - st.f_bfree) * st.f_frsize : 0;
    space = used + (uint64_t)st.f_bavail * st.f_frsize;
    reserve = (uint64_t)st.f_blocks * st.f_frsize / 100 * RESERVE_PERCENT_DEFAULT;
    if (space <= reserve)
        return cli_fail("%s: its file system reports no size; give the size instead", path);
    for (unsigned i = 0; i < d->count; i++)
        is_counted = is_counted || d->stores[i].device == device.pool;
    d->has_data = true;
    d->data_bytes += is_counted ? 0 : used;
    return store_add(d, (struct statfs_store){ new_identity(d), device.pool, space - reserve, 0 },
                     device.disks.count > 0 ? device.disks.id[0] : device.pool);
}

static int library_add(struct plan_disks *d)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(d->mount);
    const struct vs_json *space = vs_json_get(status, "space");
    const struct vs_json *layout = vs_json_get(space, "layout");
    const struct vs_json *n = vs_json_first(vs_json_get(layout, "nodes"));
    int r = 0;

    if (space == NULL)
        return status == NULL ? 1 : cli_fail("%s", cli_text(status, "advice"));
    if (n == NULL)
        return cli_fail("%s: no plan while a node is not up, or with a bucket; give the sizes "
                        "of the disks instead",
                        d->mount);
    for (; r == 0 && n != NULL; n = vs_json_next(n))
        r = store_add(d,
                      (struct statfs_store){ cli_number(n, "domain"), cli_number(n, "device"),
                                             cli_number(n, "bytes"), cli_number(n, "machine") },
                      cli_number(n, "disk"));
    (void)vs_json_get_bool(layout, "narrow", &d->is_narrow);
    d->configured = schemes_configured(space);
    d->chunks = cli_number(space, "chunks");
    d->chunk_bytes = cli_number(space, "bytes");
    /* The chunks include the trash, which yields, and the files include their holes. */
    d->data_bytes = cli_number(space, "file_bytes");
    if (d->data_bytes > d->chunk_bytes)
        d->data_bytes = d->chunk_bytes;
    d->has_data = true;
    return r;
}

static int operand_add(struct plan_disks *d, const char *operand)
{
    char mount[CLI_PATH_BYTES];
    const int r = sizes_add(d, operand);
    bool is_library;

    if (r >= 0)
        return r;
    is_library = cli_mount_of(operand, mount);
    if (d->mount[0] != '\0' || (is_library && d->has_data))
        return cli_fail("%s: a library can only be combined with sizes, such as 20T", operand);
    if (!is_library)
        return directory_add(d, operand);
    memcpy(d->mount, mount, sizeof(mount));
    return library_add(d);
}

int plan_disks_find(const struct cli_args *a, struct plan_disks *ret)
{
    char mount[CLI_PATH_BYTES];
    int r = 0;

    if (a->rest_count == 0 && a->mount == NULL && cli_only_mount(mount) == 0)
        return cli_fail("give the sizes of the disks, such as: vstackfs plan 20T 20T 8T 4T 4T");
    if (a->rest_count == 0 || a->mount != NULL)
        r = cli_mount(a, ret->mount) ? library_add(ret) : 1;
    for (int i = 0; r == 0 && i < a->rest_count; i++)
        r = operand_add(ret, a->rest[i]);
    if (r != 0 || a->data == NULL)
        return r;
    ret->has_data = true;
    return plan_size_parse(a->data, &ret->data_bytes) < 0
               ? cli_fail("--data %s: give a size of up to 1P with its unit, such as 35T", a->data)
               : 0;
}
