/* memory_size: how much memory this process may use.
 *
 * Threads: any. */
#ifndef VS_COMMON_OS_MEMORY_SIZE_H
#define VS_COMMON_OS_MEMORY_SIZE_H

#include <stdint.h>

/* Return the machine's memory in bytes, or the lowest limit of the control groups that this process
 * is in (cgroups(7), versions 1 and 2) if that is less. A limit that cannot be read is ignored.
 * `root` is put before the paths in /proc and /sys; only tests give another one than "". */
uint64_t memory_size(const char *root);

/* The default sizes of buffers are meant for this much memory or more. */
#define MEMORY_AMPLE_BYTES (UINT64_C(2) << 30)
/* With this much or less, saving memory matters more than saving page faults. */
#define MEMORY_TIGHT_BYTES (UINT64_C(512) << 20)

/* Compare the memory of this process with these. It is read once, here and in memory_scale(). */
bool memory_is_ample(void);
bool memory_is_tight(void);

/* Return `ample`, a default size or count, reduced in proportion if this process has less memory
 * than MEMORY_AMPLE_BYTES, but not below `least`. docs/reference/SIZING.md has the results. */
uint64_t memory_scale(uint64_t ample, uint64_t least);

#endif
