/* disk_set: the physical disks that hold one node (common/os/device.h). Pure. */
#ifndef VS_COMMON_BASE_DISK_SET_H
#define VS_COMMON_BASE_DISK_SET_H

#include <stdbool.h>
#include <stdint.h>

#define DISK_SET_MAX 16

struct disk_set {
    unsigned count; /* 0: unknown */
    uint64_t id[DISK_SET_MAX];
};

static inline bool disk_set_has(const struct disk_set *s, uint64_t id)
{
    for (unsigned n = 0; n < s->count; n++)
        if (s->id[n] == id)
            return true;
    return false;
}

/* Add a disk, unless the set has it or is full. */
static inline void disk_set_add(struct disk_set *s, uint64_t id)
{
    if (s->count < DISK_SET_MAX && !disk_set_has(s, id))
        s->id[s->count++] = id;
}

#endif
