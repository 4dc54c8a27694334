/* alert_mail: an alert as an e-mail, which the system's sendmail(8) sends.
 *
 * No I/O apart from the search for that program. Threads: any. */
#ifndef VS_FS_MOUNT_ALERTS_ALERT_MAIL_H
#define VS_FS_MOUNT_ALERTS_ALERT_MAIL_H

#define ALERT_MAIL_SCHEME "mailto:"

/* Say whether this is one plain NAME@HOST, which is neither an option, a file nor a program for
 * sendmail, and cannot end a header. */
bool alert_mail_is_address(const char *text);
/* Return the path of sendmail, or NULL if none is installed. */
const char *alert_mail_find_program(void);
/* Make the message for the alert `json`. The caller frees *ret. -ENOMEM. */
int alert_mail_make(const char *address, const char *json, char **ret);

#endif
