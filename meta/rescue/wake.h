/* wake: spins up the disks of several store directories together, before code that reads one after
 * the other. Nothing here can fail: a disk that was not woken spins up at its first use. */
#ifndef VS_META_RESCUE_WAKE_H
#define VS_META_RESCUE_WAKE_H

#include "common/os/exec.h"

/* Start a read from the disk of `dir`, which is copied. What is not a directory, such as a URL, is
 * ignored. *exec is NULL before the first call; vs_exec_stop(*exec) waits for all reads. */
void wake_disk(struct vs_exec **exec, const char *dir);

#endif
