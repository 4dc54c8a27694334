/* log_queue: writes the log on a thread of its own, so that a hung disk under the log file does not
 * stop every thread that logs.
 *
 * Happy path: vs_log() still returns after its line is written. Failure: once a write has taken
 * LOG_QUEUE_WAIT_MS, lines are queued without waiting. Those that do not fit into LOG_QUEUE_BYTES
 * are dropped, and their number is logged afterwards.
 *
 * Threads: any. The thread runs until the process exits; a forked child writes directly. */
#ifndef VS_COMMON_OS_LOG_QUEUE_H
#define VS_COMMON_OS_LOG_QUEUE_H

#define LOG_QUEUE_WAIT_MS 500 /* raised by VSTACK_MIN_TIMEOUT */
#define LOG_QUEUE_BYTES   (256u << 10)

/* Call this once. -EAGAIN: there is no thread, so lines are written directly as before. */
int log_queue_start(void);

#endif
