/* sandbox: takes from the calling process every right that parsing a film does not need.
 *
 * A film can be made to take control of its parser. In the sandbox the parser keeps its memory, two
 * pipes to the parent and the clock. There are three walls: limits of resources (setrlimit),
 * Landlock, and a list of allowed system calls (seccomp). Any other system call ends the process,
 * but a few that libraries try in vain, such as openat, only fail. SECURITY.md has the list.
 *
 * Failure: without seccomp no film may be parsed. Without Landlock the other walls hold. With
 * sanitizers, which need files and more system calls, only the limits apply. */
#ifndef VS_INGEST_CUT_SANDBOX_H
#define VS_INGEST_CUT_SANDBOX_H

#include <stdbool.h>

/* Enter the sandbox for ever. Only the descriptors CUTTER_FD_IN and CUTTER_FD_OUT stay open. False:
 * the system calls could not be limited, so end this process. */
bool cutter_sandbox_enter(void);

/* Take away all files, and the network if the kernel is new enough. False: there is no Landlock.
 * cutter_sandbox_enter() does this, too. */
bool cutter_sandbox_landlock(void);

/* Log once for this process which wall the kernel lacks. */
void cutter_sandbox_report(void);

#endif
