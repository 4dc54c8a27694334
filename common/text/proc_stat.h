/* proc_stat: the numbers in the text of /proc/PID/stat (proc_pid_stat(5)).
 *
 * Reading that file blocks while the process is in execve(). Pure. */
#ifndef VS_COMMON_TEXT_PROC_STAT_H
#define VS_COMMON_TEXT_PROC_STAT_H

#include <stdint.h>

#define PROC_STAT_BYTES_MAX 4096

enum proc_stat_field {
    PROC_STAT_FLAGS = 9,
    PROC_STAT_WCHAN = 35,
    PROC_STAT_EXIT_CODE = 52,
};

/* Bits of PROC_STAT_FLAGS, which are the kernel's PF_*. */
#define PROC_STAT_F_EXITING  0x4
#define PROC_STAT_F_SIGNALED 0x400

/* Returns 0 if the text lacks the field. */
uint64_t proc_stat_field(const char *stat, enum proc_stat_field field);

#endif
