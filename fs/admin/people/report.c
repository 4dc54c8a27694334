/* report: who may do what, and where this machine differs from the grants (people.h). */
#include "fs/admin/host/machine_record.h"
#include "fs/admin/host/samba.h"
#include "fs/admin/people/impl.h"
#include <string.h>

#define FOR_EACH_NAME(item, names)                                                                 \
    for (const struct vs_json *(item) = vs_json_first(names); (item) != NULL;                      \
         (item) = vs_json_next(item))

static void add_name(struct vs_json *names, const char *name)
{
    FOR_EACH_NAME (known, names)
        if (strcmp(vs_json_text(known), name) == 0)
            return;
    vs_json_add_text(names, name);
}

/* Return everybody who has an account, a grant or a password as a person. */
static struct vs_json *list_names(struct household *h)
{
    struct vs_json *names = account_list_people();
    struct users users;

    FOR_EACH_GRANT (g, h)
        add_name(names, g->grant.name);
    (void)users_load(h->users_file, &users, h->why); /* Then everybody needs a password. */
    for (size_t i = 0; i < users.count; i++)
        if (users.v[i].is_person)
            add_name(names, users.v[i].name);
    users_close(&users);
    return names;
}

static bool needs_password(struct household *h, const char *name)
{
    struct user web;

    if (household_find_web_user(h, name, &web) < 0 || !web.is_person)
        return true;
    return samba_is_installed() && !samba_has_account(name);
}

/* ---- the list ---- */

static struct vs_json *describe_person(struct household *h, const char *name)
{
    struct vs_json *person = vs_json_object(), *grants = vs_json_array();
    const struct account a = account_find(name);
    char share[SHARE_NAME_BYTES];

    FOR_EACH_GRANT (g, h) {
        struct vs_json *j;

        if (strcmp(g->grant.name, name) != 0)
            continue;
        j = vs_json_object();
        vs_json_set_u64(j, "inode", g->folder);
        vs_json_set_text(j, "path", g->path);
        vs_json_set_text(j, "access", grant_access_word(g->grant.access));
        if (a.is_person && shares_find_name(h, g->folder, share))
            vs_json_set_text(j, "share", share);
        vs_json_add(grants, j);
    }
    vs_json_set_text(person, "name", name);
    vs_json_set(person, "grants", grants);
    vs_json_set_bool(person, "needs_password", needs_password(h, name));
    vs_json_set_bool(person, "is_system_account", a.exists && !a.is_ours);
    return person;
}

void household_describe(struct household *h, const char *name, struct vs_json *result)
{
    struct vs_json *names = list_names(h), *people = vs_json_array(), *warnings = vs_json_array();

    FOR_EACH_NAME (known, names)
        vs_json_add(people, describe_person(h, vs_json_text(known)));
    vs_json_free(names);
    FOR_EACH_GRANT (g, h)
        if (name != NULL && strcmp(g->grant.name, name) == 0)
            closed_folders_warn(h, g, warnings);
    vs_json_set(result, "people", people);
    vs_json_set(result, "warnings", warnings);
}

/* ---- the comparison ---- */

static bool has_former_ids(const struct household *h, const char *name)
{
    FOR_EACH_GRANT (g, h)
        if (strcmp(g->grant.name, name) == 0 &&
            grant_with_present_ids(&g->grant).uid != g->grant.uid)
            return true;
    return false;
}

static void compare_person(struct household *h, const char *name, void *arg,
                           household_difference_fn *fn)
{
    const struct account a = account_find(name);
    char what[VS_WHY_BYTES], fix[VS_WHY_BYTES] = HOUSEHOLD_FIX;

    if (account_is_due(name) && household_has_grants_for(h, name)) {
        snprintf(what, sizeof(what), "%s has grants, but no account", name);
    } else if (has_former_ids(h, name)) {
        snprintf(what, sizeof(what), "the grants of %s have the id of another account", name);
    } else if (!a.is_person) {
        snprintf(what, sizeof(what), "%s has grants or a password, but is no person here", name);
        snprintf(fix, sizeof(fix), "sudo vstackfs user remove %s", name);
    } else if (a.has_library) {
        snprintf(what, sizeof(what),
                 "%s is in the group " MACHINE_GROUP ", which has the whole "
                 "library",
                 name);
        snprintf(fix, sizeof(fix), "sudo gpasswd --delete %s " MACHINE_GROUP, name);
    } else if (needs_password(h, name)) {
        snprintf(what, sizeof(what), "%s needs a new password", name);
        snprintf(fix, sizeof(fix), "sudo vstackfs user password %s", name);
    } else {
        return;
    }
    fn(arg, what, fix);
}

static void compare_other_shares(struct household *h, void *arg, household_difference_fn *fn)
{
    char share[SHARE_NAME_BYTES], what[VS_WHY_BYTES];

    if (shares_find_unrestricted(h, share) <= 0)
        return;
    snprintf(what, sizeof(what), "people can open your Samba share [%s]; " SHARES_RESTRICT_ADVICE,
             share);
    fn(arg, what, "sudoedit " SAMBA_CONF);
}

void household_compare(struct household *h, void *arg, household_difference_fn *fn)
{
    struct vs_json *names = list_names(h);
    int differs;

    FOR_EACH_NAME (name, names)
        compare_person(h, vs_json_text(name), arg, fn);
    if (vs_json_first(names) != NULL)
        compare_other_shares(h, arg, fn);
    vs_json_free(names);
    differs = shares_differ(h);
    if (differs < 0)
        fn(arg, "Samba rejects its configuration, so people have no shares", "testparm -s");
    else if (differs > 0)
        fn(arg, "the Samba shares of people differ from the grants", HOUSEHOLD_FIX);
}
