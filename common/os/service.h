/* service: what the main functions of the daemons share: signals and limits before the first
 * thread, and the message that the daemon is ready.
 *
 * Threads: the main thread. */
#ifndef VS_COMMON_OS_SERVICE_H
#define VS_COMMON_OS_SERVICE_H

#include <signal.h>

/* Call it before the first thread starts. It allows as many descriptors as the hard limit, ignores
 * SIGPIPE, so that a write to a closed socket returns an error, and blocks SIGTERM, SIGINT and
 * SIGHUP: the main thread waits for these with *ret_waited. SIGHUP asks for log_file_reopen()
 * (common/os/log_file.h). */
void vs_service_begin(sigset_t *ret_waited);

/* Report that the daemon is ready. Standard output gets the line "WHO ready on HOST:PORT", with
 * HOST from `listen` ("HOST:PORT") and the port in use, and is flushed. systemd gets READY=1 and a
 * status that names `data`. */
void vs_service_ready(const char *who, const char *listen, unsigned port, const char *data);

#endif
