/* machine: what this machine does for a fair measurement: its CPU time, cold caches, warm memory,
 * and which process serves a mount. Linux only.
 *
 * Threads: any. */
#ifndef VS_FS_ADMIN_BENCH_MACHINE_H
#define VS_FS_ADMIN_BENCH_MACHINE_H

#include <stdint.h>
#include <sys/types.h>

#define MACHINE_TYPE_BYTES 64

struct machine_mount {
    pid_t pid;                     /* the process that serves the folder; 0: none was found */
    char type[MACHINE_TYPE_BYTES]; /* of the file system: "ext4", "fuse.vstackfs" */
};

/* CPU seconds that were used until now. */
struct machine_cpu {
    double all;   /* by everything on this machine, the kernel included */
    double mount; /* by the process of the mount, and its children that have ended */
};

/* Find out what `dir` is on. */
void machine_find_mount(struct machine_mount *m, const char *dir);
struct machine_cpu machine_cpu_used(const struct machine_mount *m);

/* Drop what the kernel has of all files and names. False: only root may. */
bool machine_drop_caches(void);
/* Drop what the kernel has of this file's bytes, as far as it is on the disk. */
void machine_drop_file(const char *path);

/* Have the kernel touch so much memory, and free it. A virtual machine may have to ask its host for
 * free memory first, which takes longer than what is measured. */
void machine_warm_memory(uint64_t bytes);

#endif
