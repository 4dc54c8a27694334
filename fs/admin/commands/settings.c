/* vstackfs redundancy and vstackfs prices: settings that are kept in the metadata. */
#include "common/base/cleanup.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/work_wait.h"
#include "meta/model/redundancy.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#define SETTING "user.vstack.redundancy"

/* The setting of this file or folder itself. False: it is in no V-Stack mount. */
static bool setting_of(const char *path, char text[24])
{
    ssize_t len = getxattr(path, SETTING, text, 23);

    if (len < 0)
        return false;
    text[len] = '\0';
    return true;
}

/* Find what counts for `path`: its own setting, or that of the nearest folder above it that has
 * one. *ret_from: where it is set, in `path`, which is cut there; NULL: nowhere. */
static void setting_find(char *path, char text[24], const char **ret_from)
{
    char *slash;

    *ret_from = path;
    while (strcmp(text, "auto") == 0) {
        slash = strrchr(path, '/');
        if (slash == NULL || slash == path) {
            *ret_from = NULL;
            return;
        }
        *slash = '\0';
        if (!setting_of(path, text)) { /* above the mount */
            snprintf(text, 24, "auto");
            *ret_from = NULL;
            return;
        }
    }
}

int cli_redundancy_get(struct cli_args *a)
{
    VS_AUTO_FREE char *path = realpath(a->rest[0], NULL);
    char text[24];
    const char *from;
    struct vs_json *j;

    if (path == NULL)
        return cli_fail("%s: %s", a->rest[0], strerror(errno));
    if (!setting_of(path, text))
        return cli_fail("%s: not in a V-Stack mount", a->rest[0]);
    setting_find(path, text, &from);
    if (a->json) {
        j = vs_json_object();
        vs_json_set_text(j, "redundancy", text);
        if (from != NULL)
            vs_json_set_text(j, "set_for", from);
        cli_print_json(j);
        vs_json_free(j);
    } else if (from == NULL) {
        puts("auto: erasure-coded; replicated while it is popular");
    } else {
        printf("%s, set for ", text);
        cli_print_escaped(from);
        putchar('\n');
    }
    return 0;
}

/* Why the mount has refused a form. */
static int explain(const char *path, const char *form, int err)
{
    struct vs_form set = { .place = VS_PLACE_ANY };
    bool is_bucket;

    if (redundancy_set_parse(form, strlen(form), &set) < 0)
        return cli_fail(
            "%s: not a redundancy scheme; use auto, replicate:N (up to 5 copies) or rs:K+M (data + "
            "parity, up to 12+4), optionally followed by @disk or @bucket",
            form);
    is_bucket = set.place == VS_PLACE_BUCKET;
    if (err == EOPNOTSUPP)
        return cli_fail("%s: needs %d %s that fail independently, and there are fewer; nothing was "
                        "changed; vstackfs node add %s adds one",
                        form, set.red.k + set.red.m, is_bucket ? "buckets" : "disks or machines",
                        is_bucket ? "s3://BUCKET --endpoint URL" : "DIR");
    if (err == EPERM && redundancy_is_single_parity(&set.red))
        return cli_fail(
            "%s: survives the loss of only one disk; nothing was changed; to accept this, "
            "add --yes, which sets single_parity=yes for the library",
            form);
    if (err == EPERM)
        return cli_fail(
            "%s: would tolerate fewer disk failures than the default scheme; nothing was changed",
            form);
    return cli_fail("%s: %s", path, strerror(err));
}

static bool is_single_parity(const char *form)
{
    struct vs_form set;

    return redundancy_set_parse(form, strlen(form), &set) == 0 &&
           redundancy_is_single_parity(&set.red);
}

/* Record the consent to single parity in the library of `path`. Returns the exit code. */
static int allow_single_parity(const char *path)
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request("redundancy-config", NULL);
    struct vs_json *set = vs_json_object();
    char mount[CLI_PATH_BYTES];

    vs_json_set_text(set, "single_parity", "yes");
    vs_json_set(cmd, "set", set);
    if (!cli_mount_of(path, mount))
        return cli_fail("%s: not in a V-Stack mount", path);
    return cli_command_ask(mount, cmd, NULL);
}

static int set_scheme(const char *path, const char *form)
{
    return setxattr(path, SETTING, form, strlen(form), 0) < 0 ? errno : 0;
}

int cli_redundancy_change(const char *path, const char *form, bool has_yes)
{
    char text[24];
    int err;

    if (!setting_of(path, text))
        return cli_fail("%s: not in a V-Stack mount", path);
    err = set_scheme(path, form);
    if (err == EPERM && has_yes && is_single_parity(form)) {
        if (allow_single_parity(path) != 0)
            return 1;
        err = set_scheme(path, form);
    }
    return err != 0 ? explain(path, form, err) : 0;
}

int cli_redundancy_set(struct cli_args *a)
{
    const char *path = a->rest[0];
    char mount[CLI_PATH_BYTES];

    if (cli_redundancy_change(path, a->rest[1], a->yes) != 0)
        return 1;
    if (!a->json)
        puts("set; existing files are converted in the background; `vstackfs status` shows the "
             "progress");
    if (!a->json && !a->wait && cli_mount_of(path, mount))
        work_report_hold(&(struct cli_args){ .mount = mount }, "conversion waits");
    return a->wait ? work_wait_recode(a, path) : 0;
}

/* ---- KEY=VALUE ---- */

/* Change the settings that the arguments KEY=VALUE name, and print all: the member `name` of the
 * mount's answer to `command`. Returns the exit code. */
static int settings_run(const struct cli_args *a, const char *command, const char *name,
                        void (*print)(const struct vs_json *))
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request(command, NULL), *answer = NULL;
    struct vs_json *set = a->rest_count > 0 ? vs_json_object() : NULL;

    if (a->rest_count > 0)
        vs_json_set(cmd, "set", set);
    for (int i = 0; i < a->rest_count; i++) {
        const char *value = strchr(a->rest[i], '=');
        char key[32];

        if (value == NULL || (size_t)(value - a->rest[i]) >= sizeof(key))
            return cli_fail("%s: give KEY=VALUE, such as cold_days=14; nothing was changed",
                            a->rest[i]);
        snprintf(key, sizeof(key), "%.*s", (int)(value - a->rest[i]), a->rest[i]);
        vs_json_set_text(set, key, value + 1);
    }
    if (cli_command_ask(a->mount, cmd, &answer) != 0)
        return 1;
    if (a->json)
        return cli_print_json(vs_json_get(answer, name));
    print(vs_json_get(answer, name));
    return 0;
}

/* ---- the rules ---- */

static const struct {
    const char *key, *meaning;
} rules[] = {
    { "hot_above", "a file whose heat exceeds this is hot" },
    { "cold_at", "a file whose heat is at most this is cold ..." },
    { "cold_days", "... after this many days" },
    { "hot", "how hot files are stored" },
    { "cold", "how cold files are stored" },
    { "day_bytes", "daily limit on bytes written to convert files" },
    { "single_parity", "allow rs:K+1, which survives only one failed disk" },
    { "drain_failing", "move the data off a disk that reports its own failure" },
    { "redundant_storage", "every node is on RAID, and survives a failed disk" },
};

static void config_print(const struct vs_json *config)
{
    for (unsigned i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        const char *text = vs_json_get_text(config, rules[i].key);
        char line[64];

        if (text != NULL)
            snprintf(line, sizeof(line), "%s=%s", rules[i].key, text);
        else
            snprintf(line, sizeof(line), "%s=%llu", rules[i].key, cli_number(config, rules[i].key));
        printf("%-26s %s\n", line, rules[i].meaning);
    }
}

int cli_redundancy_config(struct cli_args *a)
{
    return settings_run(a, "redundancy-config", "config", config_print);
}

/* ---- prices ---- */

static const struct {
    const char *key, *meaning;
} prices[] = {
    { "write_1000", "per 1,000 writes" },
    { "read_1000", "per 1,000 reads" },
    { "out_gb", "per GB of egress" },
    { "month_gb", "per GB stored for a month" },
};

static void prices_print(const struct vs_json *j)
{
    char line[64];

    for (size_t i = 0; i < sizeof(prices) / sizeof(prices[0]); i++) {
        double v = 0;

        (void)vs_json_get_double(j, prices[i].key, &v);
        snprintf(line, sizeof(line), "%s=%.9g", prices[i].key, v);
        printf("%-26s %s\n", line, prices[i].meaning);
    }
    printf("currency=%s\n", cli_text(j, "currency"));
}

int cli_prices(struct cli_args *a)
{
    return settings_run(a, "prices", "prices", prices_print);
}
