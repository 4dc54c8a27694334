/* step_alerts: stores the address for alerts, which is a secret, and has the mount send a test.
 *
 * The mount always has the option for the file, so that a new address needs no unmount. Without an
 * address, the file says "none". */
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/standalone/impl.h"
#include "fs/mount/alerts/alert_send.h"
#include <string.h>

const char *alerts_url_file(char ret[MACHINE_PATH_BYTES])
{
    return machine_config_path(ret, "alert-url");
}

bool alerts_are_customized(const struct standalone *s)
{
    char own[MACHINE_PATH_BYTES], given[DISK_PATH_BYTES];

    if (mount_option_find(s, "alert-url-file", given))
        return strcmp(given, alerts_url_file(own)) != 0;
    return mount_option_was_added(s, "alert-url-file") || mount_option_find(s, "alert-url", NULL);
}

bool alerts_file_has(const char *text)
{
    VS_AUTO_FREE char *present = NULL;
    char path[MACHINE_PATH_BYTES];
    size_t len;

    return text_file_load(alerts_url_file(path), QUESTION_ANSWER_BYTES, &present, &len) == 0 &&
           strcmp(present, text) == 0;
}

static bool alerts_differ(const struct standalone *s)
{
    char path[MACHINE_PATH_BYTES];

    if (alerts_are_customized(s))
        return false;
    if (access(alerts_url_file(path), F_OK) < 0 || mount_option_is_due(s, "alert-url-file"))
        return true;
    return s->secrets.alert_url[0] != '\0' && !alerts_file_has(s->secrets.alert_url);
}

/* Only the origin of the address is shown, because its path is the secret. */
static void alerts_print_plan(const struct standalone *s)
{
    char why[VS_WHY_BYTES];
    struct alert_url url;

    if (s->secrets.alert_url[0] == '\0')
        standalone_print_line("alerts", "the present address is tested");
    else if (alert_url_check(&url, "input", s->secrets.alert_url, why) == 0)
        standalone_print_line("alerts", "to %s", url.origin);
    else
        standalone_print_line("alerts", "none, so you will not hear of a failed disk");
}

static void alerts_print_kept(const struct standalone *s)
{
    if (alerts_are_customized(s))
        standalone_print_line("kept", "your settings for alerts in %s", s->mount_conf);
}

static int alerts_prepare(struct standalone *s)
{
    char path[MACHINE_PATH_BYTES];

    if (s->secrets.alert_url[0] == '\0')
        return 0;
    return machine_save_text(alerts_url_file(path), s->secrets.alert_url, 0600, s->why);
}

/* A new worker reads the file again, and playback goes on. */
static int alerts_apply(struct standalone *s)
{
    char path[MACHINE_PATH_BYTES];

    if (alerts_are_customized(s))
        return 0;
    if (s->has_library && standalone_run(s, "vstackfs", "restart", s->mountpoint) < 0)
        return -EIO;
    if (alert_url_file_is_none(alerts_url_file(path)))
        return 0;
    if (standalone_run(s, "vstackfs", "alert", "test", "--mount", s->mountpoint) < 0)
        return -EIO;
    s->has_sent_alert = true;
    s->outcome = "a test was sent";
    return 0;
}

const struct step step_alerts = { .name = "alerts",
                                  .differs = alerts_differ,
                                  .print_plan = alerts_print_plan,
                                  .print_kept = alerts_print_kept,
                                  .prepare = alerts_prepare,
                                  .apply = alerts_apply };
