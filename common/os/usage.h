/* usage: prints the help of a command from its table (common/os/conf.h), within 80 columns.
 * packaging/man.sh makes the man pages from this layout. Threads: the main thread. */
#ifndef VS_COMMON_OS_USAGE_H
#define VS_COMMON_OS_USAGE_H

#include "common/os/conf.h"

void vs_usage_print(const struct conf_command *c);

/* If `argv` has --help, -h or --version, print what it asks for and return true. */
bool vs_usage_answer(const struct conf_command *c, int argc, char **argv);

#endif
