/* parity: Gaussian elimination over the bits of the UUIDs. */
#include "fs/admin/disks/parity.h"
#include "common/base/assert.h"
#include <string.h>

#define UUID_BITS  128
#define GROUP_MIN  4 /* three data disks and their parity */
#define DIGIT_BITS 4

/* The XOR of the UUIDs of some disks. */
struct combination {
    unsigned __int128 uuid;
    bool has_disk[HOST_DISKS_MAX];
};

/* False: the disk has no file system of its own with such a UUID. */
static bool combination_init(struct combination *c, const struct disk_list *list, unsigned index)
{
    static const char digits[] = "0123456789abcdef";
    const struct host_disk *d = &list->disks[index];
    unsigned bits = 0;

    *c = (struct combination){ .uuid = 0 };
    c->has_disk[index] = true;
    for (const char *letter = d->fs_uuid; *letter != '\0'; letter++) {
        const char *digit = strchr(digits, *letter);

        if (digit == NULL)
            continue;
        c->uuid = c->uuid << DIGIT_BITS | (unsigned)(digit - digits);
        bits += DIGIT_BITS;
    }
    return d->fs_device[0] != '\0' && bits == UUID_BITS;
}

/* basis[N] has N as its highest bit, or is zero. Returns the highest bit that is left, or -1. */
static int combination_reduce(struct combination *c, const struct combination basis[UUID_BITS])
{
    for (int bit = UUID_BITS - 1; bit >= 0; bit--) {
        if ((c->uuid >> bit & 1) == 0)
            continue;
        if (basis[bit].uuid == 0)
            return bit;
        c->uuid ^= basis[bit].uuid;
        for (unsigned i = 0; i < HOST_DISKS_MAX; i++)
            c->has_disk[i] ^= basis[bit].has_disk[i];
    }
    return -1;
}

struct parity_group parity_find_group(const struct disk_list *list, const struct host_disk *d)
{
    const unsigned own = (unsigned)(d - list->disks);
    struct combination basis[UUID_BITS] = {}, c;
    struct parity_group group = {};

    VS_ASSERT(own < list->count);
    for (unsigned i = 0; i < list->count; i++) {
        int bit;

        if (i == own || !combination_init(&c, list, i))
            continue;
        bit = combination_reduce(&c, basis);
        if (bit >= 0)
            basis[bit] = c;
    }
    if (!combination_init(&c, list, own) || combination_reduce(&c, basis) >= 0)
        return group;
    for (unsigned i = 0; i < list->count; i++) {
        if (!c.has_disk[i])
            continue;
        if (group.count == PARITY_GROUP_MAX)
            return (struct parity_group){};
        group.members[group.count++] = i;
    }
    return group.count >= GROUP_MIN ? group : (struct parity_group){};
}

const struct host_disk *parity_find_suspect(const struct disk_list *list,
                                            const struct parity_group *group)
{
    const struct host_disk *suspect = NULL;

    for (unsigned i = 0; i < group->count; i++) {
        const struct host_disk *d = &list->disks[group->members[i]];
        const bool is_readable = d->is_mounted || d->was_read;

        if (is_readable && !d->is_parity)
            continue;
        if (suspect != NULL)
            return NULL;
        suspect = d;
    }
    return suspect;
}
