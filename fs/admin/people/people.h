/* people: persons with one password, who see only the folders that were granted to them.
 *
 * The grants are in the library (fs/admin/host/grants.h). From them follow the Unix accounts
 * (account.h) and one Samba share for each folder. Only the passwords are nowhere else than in
 * Samba and in the file of the web users.
 *
 * Interruption: access is given last and taken away first, and each step can be done again, so the
 * same request continues. Failure: `why` is a sentence for the user.
 *
 * Threads: one; calls block. Whoever changes something holds machine_lock(). */
#ifndef VS_FS_ADMIN_PEOPLE_PEOPLE_H
#define VS_FS_ADMIN_PEOPLE_PEOPLE_H

#include "common/base/json.h"
#include "fs/admin/host/config_dir.h"
#include "fs/admin/host/grants.h"
#include "fs/web/users.h"

#define PEOPLE_SHARES_FILE "smb-people.conf" /* in /etc/vstack */
#define PERSON_FOLDERS_MAX 256               /* of one request */

struct household {
    char mountpoint[MACHINE_PATH_BYTES];
    char users_file[USERS_PATH_BYTES];
    struct folder_grants grants;
    char why[VS_WHY_BYTES];
};

/* Read the grants. -ENODEV: `vstackfs setup` has not set up this machine. Close `ret` in every
 * case. */
int household_open(struct household *ret);
void household_close(struct household *h);
/* Make the accounts, the ids in the grants, and the shares match the grants. */
int household_apply_grants(struct household *h);

enum person_action { PERSON_ADD = 1, PERSON_CHANGE, PERSON_REMOVE };

struct person_request {
    enum person_action action;
    const char *name;
    const char *password; /* NULL: it stays */
    struct {
        uint64_t inode;
        enum grant_access access; /* GRANT_NONE revokes */
    } folders[PERSON_FOLDERS_MAX];
    unsigned folder_count;
    bool revokes_others; /* of that person */
    bool is_from_page;   /* It changes only accounts that V-Stack has made. */
    bool may_take_over;  /* The user has agreed. */
};

/* Check all but the password, and change nothing. -EEXIST: it needs `may_take_over`, and `why`
 * says what that means. */
int person_check(struct household *h, const struct person_request *request);
/* Check the request, and carry it out. */
int person_apply(struct household *h, const struct person_request *request);

/* ---- report.c ---- */

/* Set "people" and "warnings" (docs/guide/PEOPLE.md). If `name` is not NULL, the warnings include
 * the subfolders that are closed to that person, which takes a walk of the granted folders. */
void household_describe(struct household *h, const char *name, struct vs_json *result);

/* Call `fn` wherever the accounts or the shares differ from the grants. `fix` is a command;
 * HOUSEHOLD_FIX if household_apply_grants() removes the difference. */
#define HOUSEHOLD_FIX "sudo vstackfs setup"
typedef void household_difference_fn(void *arg, const char *what, const char *fix);
void household_compare(struct household *h, void *arg, household_difference_fn *fn);

#endif
