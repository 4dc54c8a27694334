/* log_file: standard error as a log that can be rotated: renamed, and reopened under its name.
 *
 * Happy path: the program remembers which file its standard error is; a signal handler or the main
 * thread calls log_file_reopen(), and the next line goes to a new file of that name. Failure:
 * standard error is no file (a terminal, a pipe, the journal), or the file cannot be opened: all
 * stays as it is, and no line is lost.
 *
 * Threads: log_file_open() and log_file_find() before the program starts another thread;
 * log_file_reopen() from any, also from a signal handler. */
#ifndef VS_COMMON_OS_LOG_FILE_H
#define VS_COMMON_OS_LOG_FILE_H

/* Make standard error append to the file `path` (an absolute path), which is created if missing.
 * Returns 0 or a negative errno. */
int log_file_open(const char *path);
/* If standard error is a file with a name, remember that name for log_file_reopen(). False: it is
 * none. */
bool log_file_find(void);
void log_file_reopen(void);

/* From now on SIGHUP reopens the log and no longer ends the program. */
void log_file_on_hangup(void);

#endif
