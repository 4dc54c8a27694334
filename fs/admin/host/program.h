/* program: runs another program to its end, without a shell, and collects its output.
 *
 * Failure: -ECHILD if it exits with an error or is killed; another code if it cannot be started.
 *
 * Threads: any; calls block. */
#ifndef VS_FS_ADMIN_HOST_PROGRAM_H
#define VS_FS_ADMIN_HOST_PROGRAM_H

#include "common/base/err.h"
#include "common/base/json.h"

#define PROGRAM_OUTPUT_BYTES_MAX (64u << 20)
#define PROGRAM_ARGV(...)        ((const char *const[]){ __VA_ARGS__, NULL })

/* argv[0] is a path, or a name in PATH or in the system's sbin directories. "vstackfs" is this
 * program itself.
 *
 * input       its standard input, which may be a secret; NULL for none
 * ret_output  its standard output without the last newlines, for the caller to free; may be NULL
 * why         on failure, the command and its standard error */
int program_run(const char *const argv[], const char *input, char **ret_output,
                char why[VS_WHY_BYTES]);
/* The same for a program that prints JSON. If it does, its exit status does not matter. */
int program_run_json(const char *const argv[], struct vs_json **ret, char why[VS_WHY_BYTES]);

bool program_exists(const char *name);

#endif
