/* account: the Unix accounts of people. A person is a listed member of MACHINE_PEOPLE_GROUP. An
 * account that V-Stack has made also has it as its primary group, and has no login.
 *
 * No account is ever deleted: the next useradd would get its id, and with it the person's files.
 *
 * Threads: one; calls block. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_PEOPLE_ACCOUNT_H
#define VS_FS_ADMIN_PEOPLE_ACCOUNT_H

#include "common/base/err.h"
#include "common/base/json.h"
#include <stdint.h>

#define ACCOUNT_ID_NONE (UINT32_MAX - 1) /* Nobody has it. */

struct account {
    bool exists;
    bool is_ours;   /* V-Stack has made it. */
    bool is_person; /* and was not removed since */
    bool is_service;
    bool has_library; /* as a member of MACHINE_GROUP */
    uint32_t uid, gid;
};

struct account account_find(const char *name);
/* Return an array with the names of all people. */
struct vs_json *account_list_people(void);
/* Return whether a new person can have this user id. */
bool account_id_is_free(uint32_t uid);
/* Return the id of MACHINE_GROUP, or ACCOUNT_ID_NONE. */
uint32_t account_library_gid(void);

/* Make `name` a person. A missing account is created, with `uid` if that is free. */
int account_enrol(const char *name, uint32_t uid, char why[VS_WHY_BYTES]);
int account_retire(const char *name, char why[VS_WHY_BYTES]);

#endif
