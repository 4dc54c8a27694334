/* disk_set: the physical disks that hold one node (common/os/device.h). Pure. */
#ifndef VS_COMMON_BASE_DISK_SET_H
#define VS_COMMON_BASE_DISK_SET_H

#include <stdint.h>
#include <string.h>

#define DISK_SET_MAX     16
#define DISK_NAMES_BYTES 160 /* of their names in the kernel, each followed by a blank */

enum disk_type {
    DISK_UNKNOWN, /* such as a virtual disk, a ZFS pool or a file server */
    DISK_HDD,
    DISK_SSD,
};

/* Return "hdd" or "ssd"; "" for DISK_UNKNOWN. */
static inline const char *disk_type_name(enum disk_type type)
{
    return type == DISK_HDD ? "hdd" : type == DISK_SSD ? "ssd" : "";
}

/* Return DISK_UNKNOWN for NULL and for any other name. */
static inline enum disk_type disk_type_from_name(const char *name)
{
    if (name != NULL && strcmp(name, "hdd") == 0)
        return DISK_HDD;
    return name != NULL && strcmp(name, "ssd") == 0 ? DISK_SSD : DISK_UNKNOWN;
}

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
