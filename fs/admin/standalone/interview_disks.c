/* interview_disks: which disks are for the library, and which for the mirror. */
#include "fs/admin/disks/choice.h"
#include "fs/admin/disks/erase.h"
#include "fs/admin/disks/look.h"
#include "fs/admin/disks/prepare.h"
#include "fs/admin/standalone/impl.h"
#include "fs/mount/point/mount_point.h"
#include <stdio.h>
#include <string.h>

#define FOR_LIBRARY (DISK_OFFER_NEW | DISK_OFFER(DISK_FILES) | DISK_OFFER(DISK_USED))
#define FOR_MIRROR  (DISK_OFFER_NEW | DISK_OFFER(DISK_MIRROR))

/* An interrupted creation has left nodes without data. The mount checks that they are its own. */
static unsigned unfinished_nodes(const struct standalone *s)
{
    return s->has_unfinished_creation ? DISK_OFFER(DISK_NODE) : 0;
}

static unsigned offer_of(const struct standalone *s)
{
    return FOR_LIBRARY | DISK_OFFER(DISK_MIRROR) | unfinished_nodes(s);
}

/* Repeat the question until its answer is valid. Returns the number of disks. */
static int ask_for_disks(struct standalone *s, const char *question, const char *usual,
                         const struct disk_wish *wish, char answer[QUESTION_ANSWER_BYTES])
{
    while (question_ask(question, usual, answer)) {
        int count = 0;

        if (strcmp(answer, ANSWER_UNCHANGED) != 0)
            count = disk_choice_by_numbers(s->disks, offer_of(s), answer, wish, s->why);
        if (count >= 0)
            return count;
        (void)cli_fail("%s", s->why);
    }
    return standalone_fail(s, "nothing was changed");
}

static int choose_library_disks(struct standalone *s)
{
    struct disk_wish wish = { DISK_FOR_LIBRARY, FOR_LIBRARY | unfinished_nodes(s), HOST_DISKS_MAX };
    char usual[DISK_CHOICE_BYTES], answer[QUESTION_ANSWER_BYTES];

    if (s->args->disk_count > 0) {
        wish.contents |= DISK_OFFER(DISK_NODE); /* so that a script can run again */
        for (unsigned i = 0; i < s->args->disk_count; i++)
            if (disk_choice_by_path(s->disks, s->args->disks[i], &wish, s->why) < 0)
                return -EINVAL;
        return 0;
    }
    if (!s->may_ask || disk_choice_count(s->disks, DISK_UNUSED, wish.contents) == 0)
        return 0;
    if (s->has_library)
        return ask_for_disks(s, "Disks to add to the library", ANSWER_NONE, &wish, answer);
    disk_choice_suggest(s->disks, offer_of(s), DISK_FOR_LIBRARY,
                        DISK_OFFER_NEW | unfinished_nodes(s), usual);
    return ask_for_disks(s, "Disks for the library", usual, &wish, answer);
}

/* Returns 1 to keep them, and 0 to erase the disk. */
static int ask_to_keep_files(struct standalone *s, const struct host_disk *d)
{
    char question[DISK_PATH_BYTES + 64], answer[QUESTION_ANSWER_BYTES];

    snprintf(question, sizeof(question), "Files of %s: \"keep\" or \"erase\"", d->name);
    while (question_ask(question, "keep", answer)) {
        if (strcasecmp(answer, "keep") == 0)
            return 1;
        if (strcasecmp(answer, "erase") == 0)
            return 0;
    }
    return standalone_fail(s, "nothing was changed");
}

static int settle_used_disks(struct standalone *s, enum disk_role role,
                             const struct vs_json *status)
{
    const struct erasure_request request = { .status = status,
                                             .may_ask = s->may_ask,
                                             .is_dry_run = s->args->dry_run };

    for (struct host_disk *d = s->disks->disks; d < s->disks->disks + s->disks->count; d++) {
        int keeps = d->content != DISK_USED;

        if (d->role != role)
            continue;
        if (d->content == DISK_FILES && !d->is_mounted)
            keeps = ask_to_keep_files(s, d);
        if (keeps < 0 || (keeps == 0 && disk_erasure_ask(s->disks, d, &request, s->why) < 0))
            return -EINVAL;
    }
    return 0;
}

/* Return NULL if there is no library. One that is not mounted has an empty status. */
static struct vs_json *read_library_status(const struct standalone *s)
{
    char present[MOUNT_POINT_PATH_BYTES];
    struct vs_json *status = NULL;

    if (!s->has_library)
        return NULL;
    if (mount_point_of(s->data, present))
        status = cli_read_status(present);
    return status != NULL ? status : vs_json_object();
}

/* A disk is suggested only if it is the obvious one. */
static void suggest_mirror(const struct standalone *s, char ret[DISK_CHOICE_BYTES])
{
    const unsigned contents = s->has_library ? DISK_OFFER(DISK_MIRROR) : DISK_OFFER_NEW;

    if (s->has_library && s->answers.mirror[0] != '\0')
        snprintf(ret, DISK_CHOICE_BYTES, ANSWER_UNCHANGED);
    else if (disk_choice_count(s->disks, DISK_UNUSED, contents) == 1)
        disk_choice_suggest(s->disks, offer_of(s), DISK_FOR_MIRROR, contents, ret);
    else
        snprintf(ret, DISK_CHOICE_BYTES, ANSWER_NONE);
}

/* A mirror cannot keep the files of its disk. The numbers of the list stay the same. */
static void offer_other_disks_for_erasure(struct disk_list *list)
{
    for (struct host_disk *d = list->disks; d < list->disks + list->count; d++) {
        const bool may_be_erased = d->is_used && d->has_unique_serial;

        if (d->role == DISK_UNUSED && d->content == DISK_FILES && may_be_erased)
            d->content = DISK_USED;
    }
}

static int choose_mirror_disk(struct standalone *s)
{
    struct disk_wish wish = { DISK_FOR_MIRROR, FOR_MIRROR, 1 };
    char usual[DISK_CHOICE_BYTES], typed[QUESTION_ANSWER_BYTES];
    const char *answer = s->args->mirror;
    int r = 0;

    if (answer != NULL && strcmp(answer, ANSWER_NONE) != 0)
        return disk_choice_by_path(s->disks, answer, &wish, s->why);
    if (answer == NULL && s->has_former_mirror)
        return 0;
    wish.contents |= DISK_OFFER(DISK_USED); /* never by an option */
    if (answer == NULL && s->may_ask &&
        disk_choice_count(s->disks, DISK_UNUSED, wish.contents) > 0) {
        suggest_mirror(s, usual);
        r = ask_for_disks(s, "Disk for a nightly mirror, or \"none\"", usual, &wish, typed);
        answer = typed;
    }
    if (r >= 0 && answer != NULL && strcasecmp(answer, ANSWER_NONE) == 0)
        s->answers.mirror[0] = '\0';
    return r;
}

/* The mirror's disk of an interrupted run is still empty, and may get the other role now. */
static int note_mirror(struct standalone *s)
{
    char *mirror = s->answers.mirror, former[DISK_PATH_BYTES];

    memcpy(former, mirror, sizeof(former));
    for (const struct host_disk *d = s->disks->disks; d < s->disks->disks + s->disks->count; d++) {
        if (d->role == DISK_FOR_MIRROR)
            snprintf(mirror, DISK_PATH_BYTES, "%s", host_disk_directory(d));
        if (d->role == DISK_FOR_LIBRARY && strcmp(mirror, host_disk_directory(d)) == 0)
            mirror[0] = '\0';
    }
    if (s->args->mirror_hour != CLI_NOT_GIVEN)
        s->answers.mirror_hour = (unsigned)s->args->mirror_hour;
    if (mirror[0] == '\0')
        return s->args->take_turns ? standalone_fail(s, "--take-turns needs --mirror") : 0;
    if (s->has_library && former[0] != '\0' && strcmp(former, mirror) != 0)
        s->adds_turn = s->args->take_turns ||
                       (s->may_ask &&
                        question_confirm(
                            "Let this disk take turns with %s, instead of replacing it?", former));
    return standalone_check_path(s, mirror);
}

static int explain_missing_disks(struct standalone *s)
{
    if (disk_choice_count(s->disks, DISK_UNUSED, FOR_LIBRARY) == 0)
        return standalone_fail(s, "no disk is blank or mounted; connect or mount some. For ZFS, "
                                  "LVM or LUKS, give --disk DIR.");
    if (s->may_ask)
        return standalone_fail(s, "no disk was chosen; nothing was changed");
    return standalone_fail(s, "name each disk of the library, as in --disk /dev/disk/by-id/NAME");
}

int interview_disks(struct standalone *s)
{
    const bool are_all_named = s->args->disk_count > 0 && s->args->mirror != NULL;
    const bool lacks_disks = !s->has_library && s->args->disk_count == 0;
    const bool offers_erasure = s->may_ask && s->args->disk_count == 0;
    CLI_AUTO_JSON struct vs_json *status = NULL;

    if (s->may_ask || !s->has_library || s->args->disk_count > 0) {
        disk_look_for_files(s->disks);
        interview_parity(s);
    }
    if (offers_erasure) {
        status = read_library_status(s);
        disk_erasure_offer(s->disks, status);
    }
    if (lacks_disks || (s->may_ask && !are_all_named)) {
        disk_choice_print(s->disks, offer_of(s));
        if (s->has_library)
            disk_choice_print_unmounted_nodes(s->disks);
        puts(DISK_REUSE_ADVICE "\n");
    }
    if (choose_library_disks(s) < 0)
        return -EINVAL;
    if (offers_erasure && settle_used_disks(s, DISK_FOR_LIBRARY, status) < 0)
        return -EINVAL;
    if (!s->has_library && disk_choice_count(s->disks, DISK_FOR_LIBRARY, ~0u) == 0)
        return explain_missing_disks(s);
    if (offers_erasure)
        offer_other_disks_for_erasure(s->disks);
    if (choose_mirror_disk(s) < 0 || settle_used_disks(s, DISK_FOR_MIRROR, status) < 0)
        return -EINVAL;
    if (disks_plan(s->disks, s->why) < 0 || note_mirror(s) < 0)
        return -EINVAL;
    if (s->has_library)
        return 0;
    return library_forecast(s);
}
