/* Log: one line per event, "subject: fact -> decision". Programs log at their boundary; libraries
 * return codes and use debug at most. Control characters in arguments are escaped, so a file name
 * cannot forge a line. Lines go to stderr, or to the file set by vs_log_to_fd(). The journal of
 * systemd gets their level, so that `journalctl -p warning` finds them.
 *
 * Threads: any. A line is written with one write(2). Programs ignore SIGPIPE, so that a closed log
 * pipe costs log lines and does not end the program. */
#ifndef VS_COMMON_BASE_LOG_H
#define VS_COMMON_BASE_LOG_H

#include <stddef.h>

enum vs_log_level { VS_LOG_ERROR, VS_LOG_WARN, VS_LOG_INFO, VS_LOG_DEBUG };

void vs_log_set_level(enum vs_log_level level); /* The default is VS_LOG_INFO. */
/* The caller keeps `fd` open. The default is 2, standard error. */
void vs_log_to_fd(int fd);
/* Offer each finished line to `fn` (common/os/log_queue.h). If it returns true, it has taken the
 * line, and passes it to vs_log_write(). */
typedef bool vs_log_queue_fn(const char *line, size_t len);
void vs_log_set_queue(vs_log_queue_fn *fn);
void vs_log_write(const char *line, size_t len);

void vs_log(enum vs_log_level level, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#define vs_error(...) vs_log(VS_LOG_ERROR, __VA_ARGS__)
#define vs_warn(...)  vs_log(VS_LOG_WARN, __VA_ARGS__)
#define vs_info(...)  vs_log(VS_LOG_INFO, __VA_ARGS__)
#define vs_debug(...) vs_log(VS_LOG_DEBUG, __VA_ARGS__)

#endif
