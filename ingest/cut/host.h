/* host: the process that has libavformat loaded, and forks a child for each file.
 *
 * Loading the library takes 0.1 s of processor time, a fork 1 ms. The host is started for the first
 * film and ends with its mount; it never reads a byte of a film. If it dies, the next film starts
 * another one.
 *
 * Threads: any; calls wait for each other. */
#ifndef VS_INGEST_CUT_HOST_H
#define VS_INGEST_CUT_HOST_H

#include <pthread.h>
#include <sys/types.h>

#define CUTTER_FORMAT_BYTES 32 /* room for libavformat's name of a container */
#define CUTTER_NO_LIBRARY   3  /* exit code of a host that could not load libavformat */

struct cutter_host {
    int patience_s; /* timeout of a request; it may be changed before the first one */
    char program[256];
    pthread_mutex_t lock;
    pid_t pid;    /* 0 when the host was not started; -1 if another process has started it */
    int lifeline; /* then its closing stops the host */
    int fd;       /* socket to the host */
};

/* `program` is executed with --cutter; it is /proc/self/exe. */
void cutter_host_init(struct cutter_host *h, const char *program);
/* For a process that cannot run programs: `start` has another one do it, and returns the lifeline.
 * Call this before any thread starts. */
typedef int cutter_host_start_fn(int *ret_socket);
void cutter_host_delegate(cutter_host_start_fn *start);
/* Stop the host and wait until it has ended. */
void cutter_host_stop(struct cutter_host *h);

/* Start the host, if it does not run, so that the next child need not wait for it. */
int cutter_host_prepare(struct cutter_host *h);

/* Start a child whose descriptors CUTTER_FD_IN and CUTTER_FD_OUT are `in` and `out`. Returns its
 * pidfd. */
int cutter_host_fork(struct cutter_host *h, const char *format, int in, int out);

/* The main function of the host. Each child ends with the result of run(format). */
int cutter_host_main(int (*run)(const char *format));

#endif
