/* impl: what the files of people.h share. */
#ifndef VS_FS_ADMIN_PEOPLE_IMPL_H
#define VS_FS_ADMIN_PEOPLE_IMPL_H

#include "fs/admin/people/account.h"
#include "fs/admin/people/people.h"
#include "fs/admin/people/share_text.h"

#define VIEW_PATH_BYTES (MACHINE_PATH_BYTES + 64)

#define household_fail(h, ...) vs_explain(-EINVAL, (h)->why, __VA_ARGS__)

#define FOR_EACH_GRANT(g, h)                                                                       \
    for (const struct folder_grant *(g) = (h)->grants.v; (g) != (h)->grants.v + (h)->grants.count; \
         (g)++)

/* ---- household.c ---- */

int household_reload(struct household *h);
bool household_has_grants_for(const struct household *h, const char *name);
/* Return the grant with the ids that its name has on this machine. */
struct grant grant_with_present_ids(const struct grant *grant);
/* Return whether household_apply_grants() makes this name a person. */
bool account_is_due(const char *name);
/* `ret` is zeroed if the page has no such user. */
int household_find_web_user(struct household *h, const char *name, struct user *ret);

/* ---- shares.c ---- */

/* Find the name that the folder's share has now. */
bool shares_find_name(const struct household *h, uint64_t folder, char ret[SHARE_NAME_BYTES]);
/* Returns 1 if Samba's configuration has to change, 0 if not, or an error. */
int shares_differ(struct household *h);
int shares_save(struct household *h);
/* Returns 1 and the name of one of the owner's shares that admits people, 0, or an error. */
int shares_find_unrestricted(struct household *h, char ret[SHARE_NAME_BYTES]);
#define SHARES_RESTRICT_ADVICE                                                                     \
    "add the line 'invalid users = @" MACHINE_PEOPLE_GROUP "' to that section of " SAMBA_CONF

/* ---- closed_folders.c ---- */

/* Add a warning if the Unix permissions deny part of this grant. */
void closed_folders_warn(const struct household *h, const struct folder_grant *g,
                         struct vs_json *warnings);

#endif
