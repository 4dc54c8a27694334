/* restore_settings: applies the settings of a mirror (fs/admin/copy/mirror_settings.h).
 *
 * A setting that may protect less, such as the policy `off` or any redundancy scheme, is applied
 * only to what the restore has made. */
#include "common/base/cleanup.h"
#include "fs/admin/copy/mirror_settings.h"
#include "fs/admin/copy/restore.h"
#include "fs/admin/copy/restore_folder.h"
#include "fs/admin/copy/trash.h"
#include "fs/mount/report/xattrs.h"
#include "meta/model/trash_subtree.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#define KEEPS_OWN "the library keeps its present setting"
#define REFUSED   "the library refuses it"

/* The settings of one file or directory, or of the whole library. */
struct comparison {
    struct copy *c;
    const struct copy_entry *entry;
    const struct vs_json *wanted, *present;
};

static void report_left_out(const struct comparison *s, const char *name, const char *value,
                            const char *reason)
{
    char text[VS_WHY_BYTES];

    vs_why_printf(text, "%s %s: %s", name, value, reason);
    copy_report(s->c, COPY_SETTING, s->entry, text);
}

/* Return the value to apply, or NULL. */
static const char *value_to_apply(const struct comparison *s, const char *key, const char *name,
                                  bool is_harmless)
{
    const char *wanted = vs_json_get_text(s->wanted, key),
               *present = vs_json_get_text(s->present, key);

    if (wanted == NULL || (present != NULL && strcmp(present, wanted) == 0))
        return NULL;
    if (present == NULL && is_harmless)
        return wanted;
    report_left_out(s, name, wanted, KEEPS_OWN);
    return NULL;
}

/* ---- files and directories ---- */

static bool set_policy(const struct comparison *s, const char *policy)
{
    const char *folder = restore_folder(s->c), *path = s->entry->path;
    const char *slash = folder[0] != '\0' && path[0] != '\0' ? "/" : "";
    struct trash_request q = { .verb = TRASH_POLICY,
                               .days = trash_policy_parse(policy, strlen(policy)) };
    CLI_AUTO_JSON struct vs_json *response = NULL;

    if (q.days >= 0 &&
        (size_t)snprintf(q.path, sizeof(q.path), "%s%s%s", folder, slash, path) < sizeof(q.path))
        response = copy_trash_ask(s->c->library.mount, &q);
    return response != NULL;
}

static void apply_own(const struct comparison *s, int fd, bool is_new, bool may_hold)
{
    const bool is_hold = strcmp(cli_text(s->wanted, "trash"), "hold") == 0;
    const char *policy =
        value_to_apply(s, "trash", "trash policy", is_new || (is_hold && may_hold));
    const char *scheme = value_to_apply(s, "redundancy", "redundancy", is_new);

    restore_folder_settings(s->c, s->entry, fd, s->wanted, is_new);
    if (policy != NULL && !set_policy(s, policy))
        report_left_out(s, "trash policy", policy, REFUSED);
    if (scheme != NULL && fsetxattr(fd, XATTRS_REDUNDANCY, scheme, strlen(scheme), 0) < 0)
        report_left_out(s, "redundancy", scheme,
                        errno == EOPNOTSUPP ? "the library has too few nodes for it" : REFUSED);
}

void restore_own_settings(struct copy *c, const struct copy_entry *e, int fd, bool is_new)
{
    struct stat st;
    VS_AUTO_FD int copy = copy_open_source(c, e, &st);
    CLI_AUTO_JSON struct vs_json *wanted = mirror_settings_load(copy, SETTINGS_OF_COPY),
                                 *present = NULL;

    if (wanted == NULL)
        return;
    present = mirror_settings_load(fd, SETTINGS_OF_INODE);
    apply_own(&(struct comparison){ c, e, wanted, present }, fd, is_new, true);
}

/* ---- the library ---- */

/* A shorter retention would delete what the trash has, and the trash is never turned off. */
static void apply_days(const struct comparison *s)
{
    const unsigned long long wanted = cli_number(s->wanted, "days"),
                             present = cli_number(s->present, "days");
    const bool is_unused = s->c->target.is_empty &&
                           cli_number(vs_json_get(s->c->library.status, "trash"), "files") == 0;
    const struct trash_request q = { .verb = TRASH_CONFIG, .days = (int32_t)wanted };
    CLI_AUTO_JSON struct vs_json *response = NULL;
    char value[32];

    if (wanted == present)
        return;
    if (wanted <= TRASH_DAYS_MAX && (wanted > present || (is_unused && wanted > 0)))
        response = copy_trash_ask(s->c->library.mount, &q);
    snprintf(value, sizeof(value), "days=%llu", wanted);
    if (response == NULL)
        report_left_out(s, "trash config", value, KEEPS_OWN);
}

/* This takes `members`. */
static bool send_settings(const struct comparison *s, const char *command, struct vs_json *members)
{
    CLI_AUTO_JSON struct vs_json *request = cli_request(command, NULL);

    vs_json_set(request, "set", members);
    return cli_command_ask(s->c->library.mount, request, NULL) == 0;
}

/* The rules are words of the form KEY=VALUE. They depend on each other, so all apply or none. */
static void apply_rules(const struct comparison *s)
{
    const char *rules = value_to_apply(s, "rules", "redundancy config", true);
    VS_AUTO_FREE char *words = rules != NULL ? strdup(rules) : NULL;
    struct vs_json *members;

    if (words == NULL)
        return;
    members = vs_json_object();
    for (char *rest = words, *value; (value = strsep(&rest, " ")) != NULL;) {
        const char *key = strsep(&value, "=");

        if (value != NULL)
            vs_json_set_text(members, key, value);
    }
    if (!send_settings(s, "redundancy-config", members))
        report_left_out(s, "redundancy config", rules, REFUSED);
}

static void apply_prices(const struct comparison *s)
{
    const char *prices = value_to_apply(s, "prices", "prices", true);
    struct vs_json *members;

    if (prices == NULL)
        return;
    if (vs_json_parse(prices, strlen(prices), &members) < 0 || !send_settings(s, "prices", members))
        report_left_out(s, "prices", prices, REFUSED);
}

static void apply_inbox(const struct comparison *s)
{
    VS_AUTO_FD int saved = copy_open_directory(
        s->c->sources->fd, COPY_MIRROR_DIRECTORY "/" SETTINGS_INBOX_NAME, false);
    VS_AUTO_FD int inbox = copy_open_directory(s->c->destinations->fd, SETTINGS_INBOX_NAME, false);
    char value[64], why[VS_WHY_BYTES] = KEEPS_OWN;
    struct stat st;

    if (saved < 0 || fstat(saved, &st) < 0 || copy_attributes_match(saved, &st, inbox))
        return;
    if (s->c->target.is_empty && copy_attributes(saved, &st, inbox, why) == 0)
        return;
    snprintf(value, sizeof(value), "owner %u:%u, mode %o", st.st_uid, st.st_gid,
             st.st_mode & ALLPERMS);
    report_left_out(s, "inbox", value, why);
}

void restore_library_settings(struct copy *c)
{
    CLI_AUTO_JSON struct vs_json *wanted = mirror_settings_load(c->sources->fd, SETTINGS_OF_MIRROR);
    CLI_AUTO_JSON struct vs_json *present =
        mirror_settings_load(c->destinations->fd, SETTINGS_OF_LIBRARY);
    const struct comparison s = { c, c->first, wanted, present };
    const bool is_root = restore_folder(c)[0] == '\0';

    if (wanted == NULL || present == NULL) {
        copy_report(c, COPY_SETTING, c->first,
                    "the library's settings are not in the mirror, or cannot be read; set the "
                    "trash's retention and policies, the redundancy schemes and the inbox's owner "
                    "again");
        return;
    }
    if (is_root && c->target.was_mirrored) {
        apply_days(&s);
        apply_rules(&s);
        apply_prices(&s);
        apply_inbox(&s);
    }
    apply_own(&s, c->destinations->fd, c->target.is_empty && (c->target.was_mirrored || !is_root),
              c->target.is_empty || c->target.was_mirrored);
}
