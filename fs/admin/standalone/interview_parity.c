/* interview_parity: which disk is the parity of others (fs/admin/disks/parity.h). Only its owner
 * knows for certain, and until then the files of none of them are offered. */
#include "fs/admin/disks/erase_rule.h"
#include "fs/admin/disks/parity.h"
#include "fs/admin/standalone/impl.h"
#include <stdio.h>
#include <string.h>

#define ANSWER_UNKNOWN "unknown"

static struct host_disk *member_of(const struct standalone *s, const struct parity_group *group,
                                   unsigned i)
{
    return &s->disks->disks[group->members[i]];
}

static bool has_parity(const struct standalone *s, const struct parity_group *group)
{
    for (unsigned i = 0; i < group->count; i++)
        if (member_of(s, group, i)->is_parity)
            return true;
    return false;
}

/* Return the only member whose name ends in this way, or NULL. */
static const struct host_disk *find_member(const struct standalone *s,
                                           const struct parity_group *group, const char *typed)
{
    const struct host_disk *found = NULL;

    for (unsigned i = 0; i < group->count; i++) {
        if (!erase_serial_matches(member_of(s, group, i)->name, typed))
            continue;
        if (found != NULL)
            return NULL;
        found = member_of(s, group, i);
    }
    return found;
}

/* NULL: the owner does not know. The suspect is not the usual answer, because it may be a data disk
 * that was not unmounted cleanly. */
static const struct host_disk *ask_for_parity(const struct standalone *s,
                                              const struct parity_group *group,
                                              const struct host_disk *suspect)
{
    char answer[QUESTION_ANSWER_BYTES];

    puts("One of these disks is the parity of the others, and has no files of its own:");
    for (unsigned i = 0; i < group->count; i++) {
        const struct host_disk *d = member_of(s, group, i);

        printf("  %s%s\n", d->name, d == suspect ? ", the only one that was not readable" : "");
    }
    while (question_ask("Serial number that Unraid shows for \"Parity\"", ANSWER_UNKNOWN, answer)) {
        const struct host_disk *parity = find_member(s, group, answer);

        if (parity != NULL || strcasecmp(answer, ANSWER_UNKNOWN) == 0) {
            putchar('\n');
            return parity;
        }
        (void)cli_fail("type the end of one of these numbers, or \"" ANSWER_UNKNOWN "\"");
    }
    return NULL;
}

/* A script erases nothing, and names the disks that it keeps, so for it a suspect is enough. */
static void settle_group(struct standalone *s, const struct parity_group *group)
{
    const struct host_disk *parity = parity_find_suspect(s->disks, group);

    if (s->may_ask)
        parity = ask_for_parity(s, group, parity);
    for (unsigned i = 0; i < group->count; i++) {
        struct host_disk *d = member_of(s, group, i);
        const bool holds_library = d->content == DISK_NODE || d->content == DISK_MIRROR;

        d->is_parity = d == parity;
        if (holds_library)
            continue;
        if (d->is_parity) {
            host_disk_describe(d, DISK_REFUSED, "not blank: the parity of %u other disks",
                               group->count - 1);
            d->used_bytes = 0;
        } else if (parity == NULL) {
            host_disk_describe(d, DISK_REFUSED,
                               "one of %u disks is parity; name it on a terminal, or disconnect it",
                               group->count);
            d->is_used = false; /* It is not offered for erasing either. */
        }
    }
}

void interview_parity(struct standalone *s)
{
    for (const struct host_disk *d = s->disks->disks; d < s->disks->disks + s->disks->count; d++) {
        struct parity_group group;

        if (d->content != DISK_FILES)
            continue;
        group = parity_find_group(s->disks, d);
        if (group.count > 0 && !has_parity(s, &group))
            settle_group(s, &group);
    }
}
