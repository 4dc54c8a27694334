/* settings: each call reads the machine's files anew, because setup may have run meanwhile. */
#include "fs/admin/standalone/settings.h"
#include "common/base/cleanup.h"
#include "common/os/device.h"
#include "common/os/text_file.h"
#include "fs/admin/disks/choice.h"
#include "fs/admin/disks/prepare.h"
#include "fs/admin/standalone/impl.h"
#include "fs/mount/alerts/alert_send.h"
#include "fs/mount/point/mount_unit.h"
#include "node/drive/smart.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

#define LAST_HOUR 23

typedef int settings_fn(struct standalone *s, const void *arg);

static const struct cli_args no_arguments = { .rest_count = 0 };

bool settings_apply_to(const char *mountpoint)
{
    char path[MACHINE_PATH_BYTES];

    return geteuid() == 0 && access(machine_config_path(path, "setup.conf"), F_OK) == 0 &&
           mount_unit_has_mount(mountpoint);
}

static int change_settings(settings_fn *change, const void *arg, char *why)
{
    VS_AUTO_FD int lock = machine_lock(why);
    struct standalone *s;
    int r;

    if (lock < 0)
        return lock;
    s = standalone_new(&no_arguments);
    if (s == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    s->has_library = true; /* It is mounted, perhaps as a cluster by now. */
    r = change(s, arg);
    memcpy(why, s->why, VS_WHY_BYTES);
    standalone_free(s);
    return r;
}

/* ---- describing ---- */

static void describe_mirror_disk(const char *path, struct vs_json *mirror)
{
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct device_identity device;
    struct smart_disk disk;
    char why[VS_WHY_BYTES];
    struct statvfs st;

    if (fd < 0 || fstatvfs(fd, &st) < 0 || unit_check_mounted(path, why) < 0)
        return;
    vs_json_set_u64(mirror, "total_bytes", (uint64_t)st.f_blocks * st.f_frsize);
    vs_json_set_u64(mirror, "used_bytes", (uint64_t)(st.f_blocks - st.f_bfree) * st.f_frsize);
    device_identify(fd, &device);
    device.names[strcspn(device.names, " ")] = '\0';
    smart_disk_init(&disk, "", device.names);
    vs_json_set_text(mirror, "model", disk.model);
    vs_json_set_text(mirror, "serial", disk.serial);
}

static struct vs_json *describe_mirror(const struct standalone *s)
{
    struct vs_json *mirror = vs_json_object();

    vs_json_set_u64(mirror, "hour", s->answers.mirror_hour);
    vs_json_set_bool(mirror, "edited", mirror_is_edited(s));
    vs_json_set_bool(mirror, "decrypts", mirror_must_decrypt(s));
    vs_json_set_bool(mirror, "encrypted", mirror_encrypts(s));
    vs_json_set_bool(mirror, "takes_turns", mirror_takes_turns(s));
    if (s->answers.mirror[0] == '\0')
        return mirror;
    vs_json_set_text(mirror, "path", s->answers.mirror);
    vs_json_set_bool(mirror, "running",
                     unit_property_has(MIRROR_SERVICE, "ActiveState", "activating"));
    vs_json_set_bool(mirror, "failed", unit_property_has(MIRROR_SERVICE, "ActiveState", "failed"));
    describe_mirror_disk(s->answers.mirror, mirror);
    return mirror;
}

static struct vs_json *describe_alerts(struct standalone *s)
{
    struct vs_json *alerts = vs_json_object();
    VS_AUTO_FREE char *text = NULL;
    char path[MACHINE_PATH_BYTES];
    struct alert_url url;
    size_t len;

    vs_json_set_bool(alerts, "edited", alerts_are_customized(s));
    if (text_file_load(alerts_url_file(path), QUESTION_ANSWER_BYTES, &text, &len) == 0 &&
        alert_url_check(&url, path, text, s->why) == 0)
        vs_json_set_text(alerts, "origin", url.origin);
    return alerts;
}

int settings_describe(struct vs_json *result, char why[VS_WHY_BYTES])
{
    struct standalone *s = standalone_new(&no_arguments);

    if (s == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    vs_json_set(result, "mirror", describe_mirror(s));
    vs_json_set(result, "alerts", describe_alerts(s));
    standalone_free(s);
    return 0;
}

/* ---- the mirror ---- */

static int apply_mirror(struct standalone *s)
{
    if (mirror_is_edited(s))
        return standalone_fail(s, "the files of this mirror were edited by hand; change it there");
    if (s->answers.mirror[0] == '\0')
        return standalone_fail(s, "choose a disk for the mirror first");
    if (standalone_save_answers(s) < 0)
        return -EIO;
    return step_mirror.apply(s);
}

/* A disk that the user has mounted may still need its line in /etc/fstab. */
static int set_mirror(struct standalone *s, const void *directory)
{
    const struct disk_wish wish = { DISK_FOR_MIRROR, DISK_OFFER(DISK_EMPTY), 1 };

    free(vs_take(&s->disks));
    if (standalone_check_path(s, directory) < 0 || disk_list_new(&s->disks, s->why) < 0)
        return -EINVAL;
    if (disk_choice_by_path(s->disks, directory, &wish, s->why) < 0 ||
        disks_plan(s->disks, s->why) < 0)
        return -EINVAL;
    if (disks_need_preparation(s->disks) && disks_prepare(s->disks, s->why) < 0)
        return -EIO;
    snprintf(s->answers.mirror, sizeof(s->answers.mirror), "%s", (const char *)directory);
    return apply_mirror(s);
}

int settings_set_mirror(const char *directory, char why[VS_WHY_BYTES])
{
    return change_settings(set_mirror, directory, why);
}

static int set_mirror_hour(struct standalone *s, const void *hour)
{
    s->answers.mirror_hour = (unsigned)*(const uint64_t *)hour;
    return apply_mirror(s);
}

int settings_set_mirror_hour(uint64_t hour, char why[VS_WHY_BYTES])
{
    if (hour > LAST_HOUR)
        return vs_explain(-EINVAL, why, "the hour must be from 0 to %d", LAST_HOUR);
    return change_settings(set_mirror_hour, &hour, why);
}

static int run_mirror(struct standalone *s, const void *arg)
{
    (void)arg;
    if (s->answers.mirror[0] == '\0')
        return standalone_fail(s, "choose a disk for the mirror first");
    return unit_control("start", "--no-block", MIRROR_SERVICE, s->why);
}

int settings_run_mirror(char why[VS_WHY_BYTES])
{
    return change_settings(run_mirror, NULL, why);
}

/* ---- alerts ---- */

/* Send to `url`, or if that is NULL, to the present address. */
static int send_notice(const struct standalone *s, const char *url, const char *event,
                       const char *sentence, char *why)
{
    CLI_AUTO_JSON struct vs_json *alert = vs_json_object();
    char path[MACHINE_PATH_BYTES], text[2 * VS_WHY_BYTES];
    VS_AUTO_FREE char *json = NULL;
    struct alert_url receiver;
    int r;

    snprintf(text, sizeof(text), "V-Stack %s:%s %s", s->host, s->mountpoint, sentence);
    vs_json_set_text(alert, "event", event);
    vs_json_set_text(alert, "host", s->host);
    vs_json_set_text(alert, "mountpoint", s->mountpoint);
    vs_json_set_text(alert, "text", text);
    json = vs_json_print(alert, false);
    if (json == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    r = alert_url_open(&receiver, "alert", url, alerts_url_file(path), why);
    if (r < 0)
        return r;
    r = alert_url_post(&receiver, json, why);
    alert_url_close(&receiver);
    return r;
}

int settings_notify(const char *event, const char *sentence, char why[VS_WHY_BYTES])
{
    char path[MACHINE_PATH_BYTES];
    struct standalone *s;
    int r;

    if (access(alerts_url_file(path), F_OK) < 0 || alert_url_file_is_none(path))
        return 0;
    s = standalone_new(&no_arguments);
    if (s == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    r = send_notice(s, NULL, event, sentence, why);
    standalone_free(s);
    return r;
}

static int set_alert_url(struct standalone *s, const void *url)
{
    char path[MACHINE_PATH_BYTES], error[VS_WHY_BYTES];

    if (alerts_are_customized(s))
        return standalone_fail(s, "the alerts were set by hand; change them in %s", s->mount_conf);
    if (send_notice(s, url, "address", "sends its alerts here from now on. This is a test.",
                    error) < 0)
        return standalone_fail(s, "the test was not delivered, so nothing was changed: %.900s",
                               error);
    /* An address is often changed because the previous one no longer works. */
    if (!alerts_file_has(url))
        (void)send_notice(s, NULL, "address",
                          "no longer sends its alerts here. If you did not change that in its web "
                          "page, somebody else has an administrator's password.",
                          error);
    if (machine_save_text(alerts_url_file(path), url, 0600, s->why) < 0)
        return -EIO;
    return standalone_run(s, "vstackfs", "restart", s->mountpoint);
}

int settings_set_alert_url(const char *url, char why[VS_WHY_BYTES])
{
    return change_settings(set_alert_url, url, why);
}
