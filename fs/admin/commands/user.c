/* vstackfs user: people, each with one password and only their own folders (fs/admin/people). */
#include "common/base/cleanup.h"
#include "common/os/mount_table.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/people/people.h"
#include "fs/admin/support/password.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static_assert(CLI_GRANTS_MAX <= PERSON_FOLDERS_MAX, "a request has space for all options");

#define HOUSEHOLD_AUTO __attribute__((cleanup(household_close)))

/* ---- the request ---- */

/* In a subfolder, "." could mean that folder or the whole library. */
static bool is_in_subfolder(const char *top)
{
    VS_AUTO_FREE char *here = getcwd(NULL, 0);

    return here != NULL && strcmp(here, top) != 0 && mount_table_is_below(here, top);
}

/* Returns the exit code. */
static int find_folder(const struct household *h, const char *given, uint64_t *ret_inode)
{
    VS_AUTO_FREE char *top = realpath(h->mountpoint, NULL), *real = NULL;
    char path[2 * CLI_PATH_BYTES], control[2 * CLI_PATH_BYTES];
    struct stat st, library;

    if (top == NULL || stat(top, &library) < 0)
        return cli_fail("%s: %s", h->mountpoint, strerror(errno));
    if (given[0] == '\0')
        return cli_fail("the name of a folder is empty; the whole library is '.'");
    if (given[0] != '/' && is_in_subfolder(top))
        return cli_fail("'%s' could be relative to this folder or to %s; give its absolute path",
                        given, top);
    if (given[0] == '/')
        snprintf(path, sizeof(path), "%s", given);
    else
        snprintf(path, sizeof(path), "%s/%s", top, given);
    real = realpath(path, NULL);
    if (real == NULL || stat(real, &st) < 0)
        return cli_fail("%s: %s", path, strerror(errno));
    if (!S_ISDIR(st.st_mode) || st.st_dev != library.st_dev)
        return cli_fail("%s is no folder of the library in %s", path, top);
    snprintf(control, sizeof(control), "%s/.vstack", top);
    if (mount_table_is_below(real, control))
        return cli_fail("%s cannot be granted; choose a folder of the library", real);
    *ret_inode = st.st_ino;
    return 0;
}

/* Returns the exit code. */
static int make_request(const struct cli_args *a, const struct household *h,
                        struct person_request *ret)
{
    *ret = (struct person_request){ .action = PERSON_CHANGE, .name = a->rest[0] };
    if (strcmp(a->subcommand, "add") == 0)
        ret->action = PERSON_ADD;
    if (strcmp(a->subcommand, "remove") == 0)
        ret->action = PERSON_REMOVE;
    for (unsigned i = 0; i < a->grant_count; i++) {
        if (find_folder(h, a->grants[i].folder, &ret->folders[i].inode) != 0)
            return 1;
        ret->folders[i].access = grant_access_parse(a->grants[i].option);
    }
    ret->folder_count = a->grant_count;
    return 0;
}

/* Returns the exit code. */
static int check_request(const struct cli_args *a, struct household *h,
                         struct person_request *request)
{
    const int r = person_check(h, request);

    if (r != -EEXIST)
        return r < 0 ? cli_fail("%s", h->why) : 0;
    fprintf(stderr, "%s.\n", h->why);
    request->may_take_over = true;
    return cli_require_consent(a->yes);
}

/* ---- output ---- */

static void print_person(const struct vs_json *person)
{
    const struct vs_json *grants = vs_json_get(person, "grants");
    const char *name = cli_text(person, "name");
    bool needs_password = false;

    (void)vs_json_get_bool(person, "needs_password", &needs_password);
    cli_print_escaped(name);
    if (needs_password)
        printf("  needs a password: vstackfs user password %s", name);
    puts(vs_json_count(grants) > 0 ? "" : "\n  no folders");
    for (const struct vs_json *g = vs_json_first(grants); g != NULL; g = vs_json_next(g)) {
        printf("  %-5s  ", cli_text(g, "access"));
        cli_print_escaped(cli_text(g, "path"));
        if (vs_json_get(g, "share") != NULL)
            printf("  (share %s)", cli_text(g, "share"));
        putchar('\n');
    }
}

/* Print everybody, or only the person `name`. Returns the exit code. */
static int print_people(const struct cli_args *a, struct household *h, const char *name)
{
    CLI_AUTO_JSON struct vs_json *report = vs_json_object();
    const struct vs_json *people, *item;

    household_describe(h, name, report);
    if (a->json)
        return cli_print_json(report);
    people = vs_json_get(report, "people");
    for (item = vs_json_first(people); item != NULL; item = vs_json_next(item))
        if (name == NULL || strcmp(cli_text(item, "name"), name) == 0)
            print_person(item);
    if (name == NULL && vs_json_count(people) == 0)
        puts("There are no people yet; add one: vstackfs user add NAME --read FOLDER");
    for (item = vs_json_first(vs_json_get(report, "warnings")); item != NULL;
         item = vs_json_next(item)) {
        cli_print_escaped(vs_json_text(item));
        putchar('\n');
    }
    return 0;
}

/* ---- the commands ---- */

/* Returns the exit code. */
static int open_household(const struct cli_args *a, struct household *h)
{
    VS_AUTO_FREE char *named = a->mount != NULL ? realpath(a->mount, NULL) : NULL, *own = NULL;

    if (household_open(h) < 0)
        return cli_fail("%s", h->why);
    own = realpath(h->mountpoint, NULL);
    if (a->mount != NULL && (named == NULL || own == NULL || strcmp(named, own) != 0))
        return cli_fail("only the library from 'vstackfs setup' has people: %s", h->mountpoint);
    return 0;
}

int cli_user_list(struct cli_args *a)
{
    HOUSEHOLD_AUTO struct household h = { .grants.count = 0 };

    return open_household(a, &h) != 0 ? 1 : print_people(a, &h, NULL);
}

/* The lock is taken after the questions, so the grants are read again. Returns the exit code. */
static int apply_request(struct household *h, const struct person_request *request)
{
    VS_AUTO_FD int lock = machine_lock(h->why);

    if (lock < 0)
        return cli_fail("%s", h->why);
    household_close(h);
    if (household_open(h) < 0 || person_apply(h, request) < 0)
        return cli_fail("%s", h->why);
    return 0;
}

int cli_user_change(struct cli_args *a)
{
    HOUSEHOLD_AUTO struct household h = { .grants.count = 0 };
    const bool is_addition = strcmp(a->subcommand, "add") == 0;
    const bool takes_folders = is_addition || strcmp(a->subcommand, "change") == 0;
    VS_AUTO_FREE char *password = NULL;
    struct person_request request;

    if (!takes_folders && a->grant_count > 0)
        return cli_fail("user %s takes no folders; see vstackfs user change --help", a->subcommand);
    if (takes_folders && a->grant_count == 0)
        return cli_fail("name a folder, such as with --read; see vstackfs user %s --help",
                        a->subcommand);
    if (open_household(a, &h) != 0 || make_request(a, &h, &request) != 0 ||
        check_request(a, &h, &request) != 0)
        return 1;
    if (is_addition || strcmp(a->subcommand, "password") == 0) {
        request.password = password = cli_read_password();
        if (password == NULL)
            return 1;
    }
    if (apply_request(&h, &request) != 0)
        return 1;
    if (request.action == PERSON_REMOVE && !a->json)
        printf("%s was removed; the files stay.\n", request.name);
    return print_people(a, &h, request.name);
}
