/* step_people: makes the accounts and shares of people match the grants in the library
 * (fs/admin/people/people.h), as on a new system disk or after a restore from the mirror. */
#include "fs/admin/people/people.h"
#include "fs/admin/standalone/impl.h"
#include <string.h>
#include <unistd.h>

static void note_difference(void *has_any, const char *what, const char *fix)
{
    (void)what;
    if (strcmp(fix, HOUSEHOLD_FIX) == 0)
        *(bool *)has_any = true;
}

static void print_difference(void *arg, const char *what, const char *fix)
{
    (void)arg;
    if (strcmp(fix, HOUSEHOLD_FIX) == 0)
        standalone_print_line("people", "corrects this: %s", what);
}

static void print_remainder(void *arg, const char *what, const char *fix)
{
    (void)arg;
    standalone_print_line("people", "%s; run: %s", what, fix);
}

static void compare_if_mounted(void *arg, household_difference_fn *fn)
{
    struct household h;

    if (household_open(&h) == 0)
        household_compare(&h, arg, fn);
    household_close(&h);
}

/* The shares name inodes, which are other folders in a new library. */
static bool people_differ(const struct standalone *s)
{
    char path[MACHINE_PATH_BYTES];
    bool has_any = false;

    if (s->is_survey) /* Doctor compares them itself, and only if the mount responds. */
        return false;
    if (s->former != NULL)
        return true;
    if (!s->has_library)
        return access(machine_config_path(path, PEOPLE_SHARES_FILE), F_OK) == 0;
    compare_if_mounted(&has_any, note_difference);
    return has_any;
}

static void people_print_plan(const struct standalone *s)
{
    (void)s;
    compare_if_mounted(NULL, print_difference);
}

static int people_apply(struct standalone *s)
{
    struct household h;
    int r = household_open(&h);

    if (r == 0)
        r = household_apply_grants(&h);
    if (r == 0)
        household_compare(&h, NULL, print_remainder);
    else
        memcpy(s->why, h.why, VS_WHY_BYTES);
    household_close(&h);
    return r;
}

const struct step step_people = { .name = "people",
                                  .differs = people_differ,
                                  .print_plan = people_print_plan,
                                  .apply = people_apply };
