/* sd_notify: tell systemd what state the program is in, if it asked for that (sd_notify(3): a
 * datagram to the socket named by NOTIFY_SOCKET). Without systemd nothing happens. */
#ifndef VS_COMMON_OS_SD_NOTIFY_H
#define VS_COMMON_OS_SD_NOTIFY_H

/* `state`: "READY=1", "STOPPING=1", "STATUS=sentence", or several such lines. 1: sent; 0: systemd
 * did not ask; negative errno. Threads: any. */
int vs_sd_notify(const char *state);

/* Return the exit status for a start that only a user can make succeed. Under systemd that is
 * EX_CONFIG, after which the units do not retry; elsewhere it is 1, like that of any refusal. */
int sd_notify_refusal_status(void);

#endif
