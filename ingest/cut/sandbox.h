/* sandbox: takes from the calling process every right that parsing a film does not need.
 *
 * A film can be made to take control of its parser. In the sandbox the parser keeps its memory, two
 * pipes to the parent and the clock. There are three walls: limits of resources (setrlimit),
 * Landlock, and a list of allowed system calls (seccomp). Any other system call ends the process,
 * but a few that libraries try in vain, such as openat, only fail. THREAT_MODEL.md has more.
 *
 * Failure: without seccomp no film may be parsed. Without Landlock the other walls hold. With
 * sanitizers, which need files and more system calls, only the limits apply. */
#ifndef VS_INGEST_CUT_SANDBOX_H
#define VS_INGEST_CUT_SANDBOX_H

#include <stdint.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANDBOX_HAS_SANITIZER true
#else
#define SANDBOX_HAS_SANITIZER false
#endif

/* Enter the sandbox for ever. Only the descriptors CUTTER_FD_IN and CUTTER_FD_OUT stay open. False:
 * the system calls could not be limited, so end this process. */
bool cutter_sandbox_enter(void);
/* The same for a decoder that cannot work without threads. They are confined, too. */
bool cutter_sandbox_enter_with_threads(void);

/* Take away all files, and the network if the kernel is new enough. False: there is no Landlock.
 * cutter_sandbox_enter() does this, too. */
bool cutter_sandbox_landlock(void);

/* Log once for this process which wall the kernel lacks. */
void cutter_sandbox_report(void);

/* ---- shared with the web server's sandbox (fs/web/sandbox/sandbox.h) ---- */

long sandbox_landlock_version(void); /* less than 1: there is none */
/* cutter_sandbox_landlock(), but keep `rights` below a directory, and the right to send signals. */
bool sandbox_landlock_except(int dir_fd, uint64_t rights);
bool sandbox_has_seccomp(void);
/* Add the rules for new threads, but no new processes, to a filter of libseccomp. */
void sandbox_allow_threads(void *filter);

#endif
