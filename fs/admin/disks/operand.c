/* operand: a disk with a node is accepted, so that a command can be repeated, and a node can come
 * back. The command itself decides whether it is the right one. */
#include "fs/admin/disks/operand.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "fs/admin/disks/choice.h"
#include "fs/admin/disks/erase.h"
#include "fs/admin/disks/prepare.h"
#include "fs/admin/host/config_dir.h"
#include "fs/admin/support/command.h"
#include "fs/admin/support/question.h"
#include <stdio.h>
#include <sys/stat.h>

#define OFFER_ANY (DISK_OFFER_NEW | DISK_OFFER(DISK_USED))

static bool may_erase(const struct disk_operands *o)
{
    return o->status != NULL && !o->is_confirmed && cli_can_ask();
}

static const struct host_disk *first_chosen(const struct disk_list *list)
{
    unsigned i = 0;

    while (i < list->count && list->disks[i].role == DISK_UNUSED)
        i++;
    VS_ASSERT(i < list->count);
    return &list->disks[i];
}

static bool ask_for_consent(const struct disk_operands *o)
{
    const char *verb = disks_count_blank(o->list) > 0 ? "Format" : "Use";

    if (disks_count_erased(o->list) > 0)
        verb = "Erase";
    if (disk_choice_count(o->list, DISK_FOR_LIBRARY, ~0u) == 1)
        return question_confirm("%s %s and %s?", verb, first_chosen(o->list)->name, o->purpose);
    disks_print_plan(o->list);
    return question_confirm("Prepare these disks and %s?", o->purpose);
}

static int confirm_and_prepare(struct disk_operands *o, bool is_named)
{
    const char *done = disks_count_blank(o->list) > 0 ? "checked again, formatted and " : "";
    char why[VS_WHY_BYTES];

    if (disks_count_erased(o->list) > 0)
        done = "erased, formatted and ";
    if (disks_plan(o->list, why) < 0)
        return cli_fail("%s", why);
    if (is_named && !disks_need_preparation(o->list))
        return 0;
    if (!o->is_confirmed && !cli_can_ask()) {
        disks_print_plan(o->list);
        return cli_fail("nothing was changed; to carry this out, add --yes");
    }
    if (!o->is_confirmed && !ask_for_consent(o))
        return cli_fail("nothing was changed");
    if (disks_prepare(o->list, why) < 0)
        return cli_fail("%s", why);
    if (disk_choice_count(o->list, DISK_FOR_LIBRARY, ~0u) == 1)
        printf("The disk is %smounted at %s\n", done, first_chosen(o->list)->mount_point);
    else
        printf("The disks are %smounted\n", done);
    return 0;
}

static int prepare_chosen(struct disk_operands *o, bool is_named)
{
    const struct erasure_request request = { .status = o->status, .may_ask = may_erase(o) };
    const unsigned written = DISK_OFFER(DISK_BLANK) | DISK_OFFER(DISK_USED);
    char why[VS_WHY_BYTES];
    int code = 0;

    if (disk_choice_count(o->list, DISK_FOR_LIBRARY, written) > 0 && o->check_purpose != NULL)
        code = o->check_purpose(o->arg, first_chosen(o->list));
    for (struct host_disk *d = o->list->disks; d < o->list->disks + o->list->count; d++) {
        const bool is_to_be_erased = d->role != DISK_UNUSED && d->content == DISK_USED;

        if (code == 0 && is_to_be_erased && disk_erasure_ask(o->list, d, &request, why) < 0)
            code = cli_fail("%s", why);
    }
    if (code == 0)
        code = confirm_and_prepare(o, is_named);
    disk_erasures_close(o->list);
    return code;
}

/* Returns the descriptor of the lock, which keeps two commands from choosing one mount point. */
static int lock_and_list(struct disk_operands *o)
{
    char why[VS_WHY_BYTES];
    int lock;

    if (geteuid() != 0)
        return -cli_fail("only root can prepare a disk; run this command with sudo");
    (void)mkdir(machine_config_dir(), 0755); /* Locking reports an error. */
    lock = machine_lock(why);
    if (lock >= 0 && disk_list_new(&o->list, why) == 0)
        return lock;
    if (lock >= 0)
        close(lock);
    return -cli_fail("%s", why);
}

int disk_operands_resolve(struct disk_operands *o, const char *paths[], unsigned count)
{
    const struct disk_wish wish = { DISK_FOR_LIBRARY, OFFER_ANY | DISK_OFFER(DISK_NODE), 1 };
    VS_AUTO_FD int lock = -1;
    char why[VS_WHY_BYTES];

    for (unsigned i = 0; i < count; i++) {
        int index;

        if (!disk_choice_is_device(paths[i]))
            continue;
        if (lock < 0)
            lock = lock_and_list(o);
        if (lock < 0)
            return 1;
        if (may_erase(o))
            disk_erasure_offer(o->list, o->status);
        index = disk_choice_by_path(o->list, paths[i], &wish, why);
        if (index < 0)
            return cli_fail("%s", why);
        paths[i] = o->list->disks[index].mount_point; /* disks_plan() fills it in. */
    }
    if (lock < 0)
        return 0;
    return prepare_chosen(o, true);
}

int disk_operands_ask(struct disk_operands *o, const char **ret_path)
{
    const struct disk_wish wish = { DISK_FOR_LIBRARY, OFFER_ANY, 1 };
    char answer[QUESTION_ANSWER_BYTES] = "1", why[VS_WHY_BYTES] = "no disk was chosen";
    VS_AUTO_FD int lock = -1;
    unsigned offered;

    if (o->is_confirmed || !cli_can_ask())
        return cli_fail("missing DIR: name a directory or a blank disk, or run this command on a "
                        "terminal and without --yes to choose from a list");
    lock = lock_and_list(o);
    if (lock < 0)
        return 1;
    if (may_erase(o) && disk_choice_count(o->list, DISK_UNUSED, DISK_OFFER_NEW) == 0)
        disk_erasure_offer(o->list, o->status);
    disk_choice_print(o->list, OFFER_ANY);
    disk_choice_print_unmounted_nodes(o->list);
    offered = disk_choice_count(o->list, DISK_UNUSED, OFFER_ANY);
    if (offered == 0)
        return cli_fail("no disk is blank or empty; connect a new one. " DISK_REUSE_ADVICE);
    if (offered > 1 && !question_ask("Number of the disk", DISK_CHOICE_NONE, answer))
        return cli_fail("nothing was changed");
    if (disk_choice_by_numbers(o->list, OFFER_ANY, answer, &wish, why) != 1)
        return cli_fail("%s; nothing was changed", why);
    *ret_path = first_chosen(o->list)->mount_point;
    return prepare_chosen(o, false);
}
