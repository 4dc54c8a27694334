/* verdict_trash: a hold of the trash, and a clock that is behind its log. They are added to any
 * other cause, because the damage may still be going on. */
#include "meta/report/verdict_impl.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The advice names the folder up to five times. A longer path is replaced by one above it. */
#define FOLDER_BYTES 100

static void begin_problem(struct verdict *v, const char *cause)
{
    if (v->state == VERDICT_OK)
        verdict_decide(v, VERDICT_DEGRADED, cause);
    else
        advise(v, "; ");
}

static const char *hold_reason(const struct verdict_facts *f)
{
    if (f->is_mass_change)
        return "an unusual share of the library was deleted or rewritten";
    if (f->is_policy_hold)
        return "files in a directory with the policy hold were deleted or rewritten";
    return "a video was replaced by one that looks damaged";
}

/* Write the path of the folder with the held files; "" if that is the whole library. */
static void find_folder(const struct verdict_facts *f, char ret[FOLDER_BYTES])
{
    size_t room, len;

    ret[0] = '\0';
    if (f->mountpoint == NULL || f->trash_held_in == NULL ||
        strlen(f->mountpoint) + 2 >= FOLDER_BYTES)
        return;
    room = FOLDER_BYTES - strlen(f->mountpoint) - 2;
    len = strlen(f->trash_held_in);
    while (len > room || (len > 0 && f->trash_held_in[len] != '/' && f->trash_held_in[len] != '\0'))
        len--;
    if (len > 0)
        snprintf(ret, FOLDER_BYTES, "%s/%.*s", f->mountpoint, (int)len, f->trash_held_in);
}

static void advise_command(struct verdict *v, const char *command, const char *folder,
                           const char *rest)
{
    advise(v, "`vstackfs %s%s", command, *folder != '\0' ? " " : "");
    advise_path(v, folder, strlen(folder));
    advise(v, "%s`", rest);
}

static void add_hold(const struct verdict_facts *f, struct verdict *v)
{
    char folder[FOLDER_BYTES], undo[64];

    begin_problem(v, "trash_hold");
    v->has_trash_hold = true;
    find_folder(f, folder);
    advise(v, "%s, so the trash holds %" PRIu64 " file%s%s%s; see ", hold_reason(f),
           f->trash_held_files, plural(f->trash_held_files), *folder != '\0' ? " of " : "", folder);
    advise_command(v, "trash ls", folder, "");
    /* The hold may be old, and an undo also removes what has arrived since. */
    snprintf(undo, sizeof(undo), "undo --dry-run --since @%" PRId64, f->trash_held_since_s);
    advise(v, ", then check ");
    advise_command(v, undo, folder, "");
    advise(v, " and run it without --dry-run, or accept the change with ");
    advise_command(v, "trash release", folder, "");
    if (*folder == '\0' || f->is_policy_hold)
        return;
    advise(v, "; if such changes are normal there, run ");
    advise_command(v, "trash policy", folder, " no-hold");
}

void verdict_add_trash(const struct verdict_facts *f, struct verdict *v)
{
    if (f->trash_held_files > 0)
        add_hold(f, v);
    if (f->clock_behind_s == 0)
        return;
    begin_problem(v, "clock_behind");
    advise(v,
           "the clock is %" PRId64 " hours behind the last change in the library; set it, or if it "
           "is right now, run `vstackfs trash config clock=now`",
           f->clock_behind_s / 3600);
}
