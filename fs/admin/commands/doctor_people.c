/* Where the accounts and shares of people differ from the grants (fs/admin/people/people.h). */
#include "fs/admin/commands/doctor_impl.h"
#include "fs/admin/people/people.h"
#include "fs/mount/point/mount_unit.h"

static void report_difference(void *doctor, const char *what, const char *fix)
{
    doctor_found(doctor, "people", fix, "%s", what);
}

void doctor_check_people(struct doctor *d, const char *mount)
{
    struct household h;

    if (!mount_unit_has_mount(mount))
        return;
    if (household_open(&h) == 0)
        household_compare(&h, d, report_difference);
    household_close(&h);
}
