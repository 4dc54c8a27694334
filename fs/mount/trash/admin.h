/* admin: the commands of the trash that only root and the owner of the mount may give
 * (fs/mount/trash/request.h). trash_run() has checked that.
 *
 * After an error `why` may be a sentence. Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_ADMIN_H
#define VS_FS_MOUNT_TRASH_ADMIN_H

#include "fs/mount/trash/plan.h"

/* These two need the records of the plan, unless all of the trash is emptied. */
int trash_admin_release(struct plan *p, struct vs_json *response);
int trash_admin_empty(struct plan *p, struct vs_json *response, char *why);

/* Anybody may use these two to read the setting. */
int trash_admin_config(struct plan *p, struct vs_json *response, char *why);
int trash_admin_policy(struct plan *p, struct vs_json *response, char *why);

int trash_admin_discard(struct plan *p);
int trash_admin_expect(struct plan *p);
/* The response has "is_collecting" if expired content is still being deleted. */
int trash_admin_catch_up(struct plan *p, struct vs_json *response);

#endif
