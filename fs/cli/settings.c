/* Settings of the store, which its metadata keeps.
 *
 * vstackfs redundancy get PATH | set PATH FORM: how a file, or all that is in a folder, is to be
 * stored. Without a setting the store decides, by how often the file is watched.
 *
 * vstackfs redundancy config [KEY=VALUE...]: by which rules the store decides.
 *
 * vstackfs prices [KEY=VALUE...]: what requests to the stores and bytes on them cost, for
 * vstackfs status --cost. */
#include "common/base/cleanup.h"
#include "fs/cli/cli.h"
#include "meta/model/format.h"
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

static int redundancy_get(const struct cli_args *a)
{
    VS_AUTO_FREE char *path = realpath(a->rest[1], NULL);
    char text[24];
    const char *from;
    struct vs_json *j;

    if (path == NULL)
        return cli_fail("%s: %s", a->rest[1], strerror(errno));
    if (!setting_of(path, text))
        return cli_fail("%s: not in a V-Stack mount", a->rest[1]);
    setting_find(path, text, &from);
    if (a->json) {
        j = vs_json_object();
        vs_json_set_text(j, "redundancy", text);
        if (from != NULL)
            vs_json_set_text(j, "set_for", from);
        cli_print_json(j);
        vs_json_free(j);
    } else if (from == NULL) {
        puts("auto: erasure-coded; whole copies while it is watched much");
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
    char or_version[128] = "";
    bool is_bucket;

    if (redundancy_set_parse(form, strlen(form), &set) < 0)
        return cli_fail(
            "%s: no form; there are auto, replicate:3 (whole copies, up to 5) and "
            "rs:3+2 (data + parity, up to 12+4), both also with @disk or @bucket behind",
            form);
    is_bucket = set.place == VS_PLACE_BUCKET;
    if (set.red.k > FORMAT_1_K_MAX)
        snprintf(or_version, sizeof(or_version),
                 ". If there are enough, upgrade all replicas to V-Stack %s or later",
                 format_version(2));
    if (err == EOPNOTSUPP)
        return cli_fail("%s: needs %d %s that fail independently, and there are fewer; nothing was "
                        "changed; vstackfs node add %s adds one%s",
                        form, set.red.k + set.red.m, is_bucket ? "buckets" : "disks or machines",
                        is_bucket ? "s3://BUCKET --endpoint URL" : "DIR", or_version);
    if (err == EPERM)
        return cli_fail("%s: would survive the loss of fewer disks than files do without it; "
                        "nothing was changed",
                        form);
    return cli_fail("%s: %s", path, strerror(err));
}

static int redundancy_set(const struct cli_args *a)
{
    const char *path = a->rest[1], *form = a->rest[2];
    char text[24];

    if (!setting_of(path, text))
        return cli_fail("%s: not in a V-Stack mount", path);
    if (setxattr(path, SETTING, form, strlen(form), 0) < 0)
        return explain(path, form, errno);
    if (!a->json)
        puts("set; what is stored already is changed in the background: vstackfs status --json "
             "says how much is left, as .repair.chunks_to_recode");
    return 0;
}

/* ---- KEY=VALUE ---- */

/* Make the member "set" of the command from the arguments KEY=VALUE. Returns the exit code. */
static int settings_add(const struct cli_args *a, int first, struct vs_json *cmd)
{
    struct vs_json *set = vs_json_object();

    vs_json_set(cmd, "set", set);
    for (int i = first; i < a->rest_count; i++) {
        const char *value = strchr(a->rest[i], '=');
        char key[32];

        if (value == NULL || (size_t)(value - a->rest[i]) >= sizeof(key))
            return cli_fail("%s: give KEY=VALUE, such as cold_days=14; nothing was changed",
                            a->rest[i]);
        snprintf(key, sizeof(key), "%.*s", (int)(value - a->rest[i]), a->rest[i]);
        vs_json_set_text(set, key, value + 1);
    }
    return 0;
}

/* Read the settings that this command of the mount is for, after changing those that the arguments
 * from `first` on name, as KEY=VALUE. Returns the exit code; on 0 the caller frees *ret. */
static int settings_ask(const struct cli_args *a, int first, const char *command,
                        struct vs_json **ret)
{
    struct vs_json *cmd;
    char mount[CLI_PATH_BYTES];
    int r = 0;

    if (!cli_mount(a, mount))
        return 1;
    cmd = vs_json_object();
    vs_json_set_text(cmd, "command", command);
    if (a->rest_count > first)
        r = settings_add(a, first, cmd);
    if (r == 0)
        r = cli_command_ask(mount, cmd, ret);
    vs_json_free(cmd);
    return r;
}

/* ---- the rules ---- */

static const struct {
    const char *key, *meaning;
} rules[] = {
    { "hot_above", "a file whose heat exceeds this is hot" },
    { "cold_at", "a file whose heat is at most this is cold ..." },
    { "cold_days", "... after so many days" },
    { "hot", "how hot files are stored" },
    { "cold", "how cold files are stored" },
    { "day_bytes", "bytes written at most in a day to change how files are stored" },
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

static int redundancy_config(const struct cli_args *a)
{
    struct vs_json *answer = NULL;
    int r = settings_ask(a, 1, "redundancy-config", &answer);

    if (r == 0 && a->json)
        r = cli_print_json(vs_json_get(answer, "config"));
    else if (r == 0)
        config_print(vs_json_get(answer, "config"));
    vs_json_free(answer);
    return r;
}

int cli_redundancy(int argc, char **argv)
{
    struct cli_args a;

    if (!cli_parse(&a, argc, argv))
        return 1;
    if (a.rest_count == 2 && strcmp(a.rest[0], "get") == 0)
        return redundancy_get(&a);
    if (a.rest_count == 3 && strcmp(a.rest[0], "set") == 0)
        return redundancy_set(&a);
    if (a.rest_count > 0 && strcmp(a.rest[0], "config") == 0)
        return redundancy_config(&a);
    return cli_fail(
        "vstackfs redundancy get PATH, set PATH auto|replicate:N|rs:K+M[@disk|@bucket], or "
        "config [KEY=VALUE...]");
}

/* ---- prices ---- */

static const struct {
    const char *key, *meaning;
} prices[] = {
    { "write_1000", "for 1,000 writes" },
    { "read_1000", "for 1,000 reads" },
    { "out_gb", "for a GB that the stores send" },
    { "month_gb", "for a GB that is stored for a month" },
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

int cli_prices(int argc, char **argv)
{
    struct vs_json *answer = NULL;
    struct cli_args a;
    int r;

    if (!cli_parse(&a, argc, argv))
        return 1;
    r = settings_ask(&a, 0, "prices", &answer);
    if (r == 0 && a.json)
        r = cli_print_json(vs_json_get(answer, "prices"));
    else if (r == 0)
        prices_print(vs_json_get(answer, "prices"));
    vs_json_free(answer);
    return r;
}
