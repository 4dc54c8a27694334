/* person: adds, changes and removes one person (people.h). */
#include "common/base/assert.h"
#include "common/base/utf8.h"
#include "common/text/name_fold.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/host/samba.h"
#include "fs/admin/people/impl.h"
#include "fs/web/link_list.h"
#include <string.h>

#define PASSWORD_BYTES_MIN 8
#define PASSWORD_BYTES_MAX 200 /* smbpasswd cuts a line after 255. */

/* ---- checks ---- */

static int check_password(struct household *h, const char *password)
{
    const size_t len = strlen(password);

    if (len < PASSWORD_BYTES_MIN || len > PASSWORD_BYTES_MAX)
        return household_fail(h, "a password must have %d to %d characters; choose another one",
                              PASSWORD_BYTES_MIN, PASSWORD_BYTES_MAX);
    for (size_t at = 0, bytes; at < len; at += bytes) {
        uint32_t code;

        bytes = vs_utf8_char((const uint8_t *)password + at, len - at, &code);
        if (bytes == 0 || code < ' ')
            return household_fail(h, "a password must be UTF-8 without control characters");
    }
    return 0;
}

/* The mount refuses what is no directory, or is in the inbox. */
static int check_folders(struct household *h, const struct person_request *request)
{
    char path[PATH_MAX];

    for (unsigned i = 0; i < request->folder_count; i++) {
        if (grants_folder_path(h->mountpoint, request->folders[i].inode, path, h->why) < 0)
            return -EINVAL;
        for (unsigned k = 0; k < i; k++)
            if (request->folders[k].inode == request->folders[i].inode)
                return household_fail(h, "%.300s is named twice", path);
    }
    return 0;
}

static int check_takeover(struct household *h, const struct person_request *request,
                          const struct account *a, const struct user *web)
{
    const bool is_unix_user = a->exists && !a->is_ours && !a->is_person;
    const bool is_web_user = web->role != 0 && !web->is_person;
    const char *name = request->name;

    if (!is_unix_user && !is_web_user)
        return 0;
    if (request->is_from_page)
        return household_fail(h, "this machine has an account %s already; choose another name",
                              name);
    if (request->may_take_over)
        return 0;
    if (!is_unix_user)
        return vs_explain(-EEXIST, h->why,
                          "%s is a user of the web interface, and would get the new password, "
                          "lose all sessions and links, and see only the granted folders",
                          name);
    return vs_explain(-EEXIST, h->why,
                      "%s is a user of this machine, and would get the new password for Samba and "
                      "the web interface; a login stays as it is, and is not limited by the grants",
                      name);
}

/* The page compares names without case and accents. */
static int check_web_name(struct household *h, const char *name)
{
    char folded[NAME_FOLD_BYTES];
    struct users users;
    int r = 0;

    (void)users_load(h->users_file, &users, h->why); /* The caller has read it. */
    for (size_t i = 0; i < users.count; i++) {
        name_fold(users.v[i].name, folded);
        if (strcmp(folded, name) == 0 && strcmp(users.v[i].name, name) != 0)
            r = household_fail(h, "the web interface has a user %s; choose another name",
                               users.v[i].name);
    }
    users_close(&users);
    return r;
}

static int check_addition(struct household *h, const struct person_request *request,
                          const struct account *a, const struct user *web)
{
    const char *name = request->name;

    if (a->is_person && web->is_person)
        return household_fail(h,
                              "%s exists already; see 'vstackfs user change' and 'vstackfs user "
                              "password'",
                              name);
    if (a->is_service)
        return household_fail(h, "%s is an account of the system; choose another name", name);
    if (a->has_library)
        return household_fail(h,
                              "%s is in the group " MACHINE_GROUP ", which has the whole "
                              "library; choose another name",
                              name);
    if (web->role == USER_ADMINISTER)
        return household_fail(h, "%s administers the web interface; choose another name", name);
    if (check_web_name(h, name) < 0)
        return -EINVAL;
    return check_takeover(h, request, a, web);
}

static int check_known(struct household *h, const struct person_request *request,
                       const struct account *a, const struct user *web)
{
    const char *name = request->name;
    const bool has_grants = household_has_grants_for(h, name);
    const bool is_known = a->is_person || has_grants || web->is_person;

    if (request->action == PERSON_REMOVE && (is_known || a->is_ours))
        return 0;
    if (!is_known)
        return household_fail(h, "there is no person %s; 'vstackfs user' lists them", name);
    if ((!a->is_person && !account_is_due(name)) || (web->role != 0 && !web->is_person))
        return household_fail(h,
                              "another account has the name %s; to take it over, use 'vstackfs "
                              "user add'",
                              name);
    return 0;
}

/* A Samba account opens every share that does not say whom it admits. */
static int check_other_shares(struct household *h, const struct person_request *request)
{
    const bool sets_password = request->action == PERSON_ADD || request->password != NULL;
    char share[SHARE_NAME_BYTES];
    int r;

    if (!sets_password || samba_has_account(request->name))
        return 0;
    r = shares_find_unrestricted(h, share);
    if (r <= 0)
        return r;
    return household_fail(
        h,
        "%s could open your Samba share [%s], which admits every account; " SHARES_RESTRICT_ADVICE,
        request->name, share);
}

int person_check(struct household *h, const struct person_request *request)
{
    const char *name = request->name;
    struct account a;
    struct user web;

    if (!grant_name_is_valid(name))
        return household_fail(h,
                              "a name has up to %d small letters, digits and . _ -, and begins "
                              "with a letter",
                              GRANT_NAME_BYTES - 1);
    if (check_folders(h, request) < 0 || household_find_web_user(h, name, &web) < 0)
        return -EINVAL;
    a = account_find(name);
    if (request->is_from_page && a.exists && !a.is_ours)
        return household_fail(h,
                              "this machine has an account %s that V-Stack has not made; only "
                              "the command 'vstackfs user' can change it",
                              name);
    /* Samba would change the account of "Carl" in place of a new one for "carl". */
    if (!a.exists && request->action != PERSON_REMOVE && samba_is_installed() &&
        samba_has_account(name))
        return household_fail(h, "Samba has an account %s of another user; choose another name",
                              name);
    if (check_other_shares(h, request) < 0)
        return -EINVAL;
    if (request->action == PERSON_ADD)
        return check_addition(h, request, &a, &web);
    return check_known(h, request, &a, &web);
}

/* ---- the user of the page ---- */

static int set_web_password(struct users *users, void *arg, char why[VS_WHY_BYTES])
{
    const struct person_request *request = arg;
    struct user *user = users_find(users, request->name);

    if (user != NULL && !user->is_person)
        return vs_explain(-EEXIST, why, "the web user %s was added meanwhile", request->name);
    if (users_set(users, request->name, USER_UPLOAD, request->password, why) < 0)
        return -EINVAL;
    user = users_find(users, request->name);
    user->is_person = true;
    snprintf(user->unix_user, sizeof(user->unix_user), "%s", request->name);
    return 0;
}

static int remove_web_user(struct users *users, void *name, char why[VS_WHY_BYTES])
{
    return users_remove(users, name, why);
}

/* Remove the user of this name if it is a person, or else if it is none. */
static int remove_from_page(struct household *h, const char *name, bool is_person)
{
    struct user web;

    if (household_find_web_user(h, name, &web) < 0)
        return -EIO;
    if (web.role == 0 || web.is_person != is_person)
        return 0;
    if (users_change(h->users_file, h->why, remove_web_user, (void *)name) < 0)
        return -EIO;
    (void)link_list_forget_user(h->users_file, name); /* If they stay listed, they do not work. */
    return 0;
}

/* ---- changes ---- */

static bool names_folder(const struct person_request *request, uint64_t inode)
{
    for (unsigned i = 0; i < request->folder_count; i++)
        if (request->folders[i].inode == inode)
            return true;
    return false;
}

static int set_grants(struct household *h, const struct person_request *request)
{
    const bool revokes_others = request->revokes_others || request->action != PERSON_CHANGE;
    struct grant grant = { .access = GRANT_NONE };

    snprintf(grant.name, sizeof(grant.name), "%s", request->name);
    grant = grant_with_present_ids(&grant);
    FOR_EACH_GRANT (g, h) {
        const bool is_other =
            strcmp(g->grant.name, request->name) == 0 && !names_folder(request, g->folder);

        if (revokes_others && is_other && grants_set(h->mountpoint, g->folder, &grant, h->why) < 0)
            return -EIO;
    }
    for (unsigned i = 0; i < request->folder_count; i++) {
        grant.access = request->folders[i].access;
        if (grants_set(h->mountpoint, request->folders[i].inode, &grant, h->why) < 0)
            return -EIO;
    }
    return household_reload(h);
}

/* The page comes last: its user shows that an addition is complete. */
static int set_password(struct household *h, const struct person_request *request)
{
    if (samba_is_installed() && samba_set_password(request->name, request->password, h->why) < 0)
        return -EIO;
    return users_change(h->users_file, h->why, set_web_password, (void *)request);
}

/* A connection keeps the rights that it began with. */
static int disconnect(struct household *h, const char *name)
{
    return samba_is_installed() ? samba_disconnect(account_find(name).uid, h->why) : 0;
}

static int add_or_change(struct household *h, const struct person_request *request)
{
    /* Restored grants come first, so that a new account takes none of their ids. */
    if (household_apply_grants(h) < 0 || account_enrol(request->name, ACCOUNT_ID_NONE, h->why) < 0)
        return -EIO;
    if (request->may_take_over && remove_from_page(h, request->name, false) < 0)
        return -EIO;
    if (set_grants(h, request) < 0 || household_apply_grants(h) < 0)
        return -EIO;
    if (request->password != NULL && set_password(h, request) < 0)
        return -EIO;
    return disconnect(h, request->name);
}

/* The account is retired last, so that an interrupted removal is still listed. */
static int remove_person(struct household *h, const struct person_request *request)
{
    const char *name = request->name;
    const struct account a = account_find(name);
    const bool has_samba_account = samba_is_installed() && (a.is_person || a.is_ours);

    VS_ASSERT(request->folder_count == 0);
    if (remove_from_page(h, name, true) < 0)
        return -EIO;
    if (has_samba_account && (samba_remove_account(name, h->why) < 0 || disconnect(h, name) < 0))
        return -EIO;
    if (set_grants(h, request) < 0 || household_apply_grants(h) < 0)
        return -EIO;
    return account_retire(name, h->why);
}

int person_apply(struct household *h, const struct person_request *request)
{
    const int r = person_check(h, request);

    if (r < 0)
        return r;
    if (request->action == PERSON_REMOVE)
        return remove_person(h, request);
    if (request->action == PERSON_ADD && request->password == NULL)
        return household_fail(h, "a new person needs a password");
    if (request->password != NULL && check_password(h, request->password) < 0)
        return -EINVAL;
    return add_or_change(h, request);
}
