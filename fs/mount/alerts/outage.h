/* outage: remembers that the receivers were notified of a library that cannot be mounted.
 *
 * A service manager repeats the start every few seconds. The record keeps that to one alert, and
 * lets the mount that finally starts report the end. It is an empty file in /run, or for other
 * users than root in /run/user/UID. Failure: without it, each start sends its own alert.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_ALERTS_OUTAGE_H
#define VS_FS_MOUNT_ALERTS_OUTAGE_H

bool outage_is_reported(const char *mountpoint);
void outage_note_reported(const char *mountpoint);
/* Delete the record, and say whether there was one. */
bool outage_end(const char *mountpoint);

#endif
