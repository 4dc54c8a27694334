/* vstackfs folder: shows and changes the settings of folders (docs/guide/FOLDERS.md).
 *
 * Every word is checked before anything is changed. The scheme goes first, because only setting it
 * shows whether the library allows it. */
#include "common/base/cleanup.h"
#include "common/os/conf.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/copy/trash.h"
#include "fs/mount/folders/setting.h"
#include "meta/model/trash_subtree.h"
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define UNCHANGED "; nothing was changed"

enum key { KEY_LIMIT, KEY_TRASH, KEY_SCHEME, KEY_MIRROR, KEY_DISKS, KEYS };

static const struct {
    const char *name;
    const char *member; /* of a folder in the mount's response */
} keys[KEYS] = {
    [KEY_LIMIT] = { "limit", "limit" },        [KEY_TRASH] = { "trash", "trash" },
    [KEY_SCHEME] = { "scheme", "redundancy" }, [KEY_MIRROR] = { "mirror", "mirror" },
    [KEY_DISKS] = { "disks", "disks" },
};

struct request {
    const struct cli_args *args;
    char mount[CLI_PATH_BYTES];
    const char *path; /* from the root of the library */
    uint64_t inode;
    const char *values[KEYS]; /* NULL: it stays */
    char limit[CLI_SIZE_BYTES];
};

/* ---- the words ---- */

static enum key key_of(const char *word)
{
    const size_t len = strcspn(word, "=");
    enum key key = 0;

    while (key < KEYS && (strlen(keys[key].name) != len || memcmp(word, keys[key].name, len) != 0))
        key++;
    return word[len] == '=' ? key : KEYS;
}

/* The mount checks the other values, and takes a limit in bytes. */
static int read_words(struct request *q)
{
    const char *policy;
    uint64_t bytes;

    for (int i = 1; i < q->args->rest_count; i++) {
        const char *word = q->args->rest[i];
        const enum key key = key_of(word);

        if (key == KEYS)
            return cli_fail("%s: expected limit=, trash=, scheme=, mirror= or disks=" UNCHANGED,
                            word);
        if (q->values[key] != NULL)
            return cli_fail("%s is given twice" UNCHANGED, keys[key].name);
        q->values[key] = strchr(word, '=') + 1;
    }
    policy = q->values[KEY_TRASH];
    if (policy != NULL && trash_policy_parse(policy, strlen(policy)) < 0)
        return cli_fail("trash must be auto, hold, no-hold, off or inherit" UNCHANGED);
    if (q->values[KEY_LIMIT] != NULL && vs_conf_size(q->values[KEY_LIMIT], &bytes) == 0) {
        snprintf(q->limit, sizeof(q->limit), "%" PRIu64, bytes);
        q->values[KEY_LIMIT] = q->limit;
    }
    return 0;
}

/* ---- changing ---- */

/* The limit is compared with the usage only once, because that may take a walk. */
static int send_settings(const struct request *q, bool is_dry_run)
{
    CLI_AUTO_JSON struct vs_json *command = cli_request("folder", NULL);
    struct vs_json *set = vs_json_object();

    for (enum key key = 0; key < KEYS; key++)
        if (q->values[key] != NULL && folder_key_parse(keys[key].name) >= 0)
            vs_json_set_text(set, keys[key].name, q->values[key]);
    vs_json_set(command, "set", set);
    vs_json_set_u64(command, "inode", q->inode);
    vs_json_set_bool(command, "dry_run", is_dry_run);
    vs_json_set_bool(command, "force", q->args->force || !is_dry_run);
    return cli_command_ask(q->mount, command, NULL);
}

static int set_policy(const struct request *q)
{
    const char *policy = q->values[KEY_TRASH];
    struct trash_request t = { .verb = TRASH_POLICY,
                               .days = trash_policy_parse(policy, strlen(policy)) };
    CLI_AUTO_JSON struct vs_json *response = NULL;

    if ((size_t)snprintf(t.path, sizeof(t.path), "%s", q->path) < sizeof(t.path))
        response = copy_trash_ask(q->mount, &t);
    return response != NULL ? 0 : cli_fail("%s: the trash policy was not set", q->args->rest[0]);
}

static int change_folder(const struct request *q)
{
    const struct cli_args *a = q->args;
    int code = send_settings(q, true);

    if (code == 0 && q->values[KEY_SCHEME] != NULL)
        code = cli_redundancy_change(a->rest[0], q->values[KEY_SCHEME], a->yes);
    if (code == 0 && q->values[KEY_TRASH] != NULL)
        code = set_policy(q);
    return code == 0 ? send_settings(q, false) : code;
}

/* Without a limit, Time Machine keeps backups until the library is full. */
static int check_time_machine(const struct request *q, const char *folder)
{
    VS_AUTO_FREE char *present = NULL;
    const char *limit = q->values[KEY_LIMIT];
    uint64_t bytes;

    if (limit == NULL && cli_get_attr(folder, keys[KEY_LIMIT].name, &present) >= 0)
        limit = present;
    if (limit == NULL || folder_limit_parse(limit, &bytes) < 0)
        return cli_fail("--time-machine needs a limit, such as limit=2T" UNCHANGED);
    return cli_time_machine_check(folder);
}

static int share_for_time_machine(const struct request *q, const char *folder)
{
    if (cli_time_machine_share(q->mount, folder) != 0)
        return 1;
    if (!q->args->json)
        puts("shared as TimeMachine; choose it in the Time Machine settings of each Mac");
    return 0;
}

static void offer_time_machine(const struct request *q, const char *folder)
{
    char quoted[CLI_QUOTED_BYTES];
    const bool is_named_so = fnmatch("*time*machine*", strrchr(folder, '/'), FNM_CASEFOLD) == 0;

    if (!is_named_so || q->args->json || q->limit[0] == '\0')
        return;
    fputs("To share it for Time Machine, run: vstackfs folder ", stdout);
    cli_print_escaped(cli_quote(folder, quoted));
    puts(" trash=off --time-machine");
}

/* ---- showing ---- */

static void print_folder(const char *mount, const struct vs_json *folder)
{
    const char *path = cli_text(folder, "path"), *limit = vs_json_get_text(folder, "limit");
    char size[CLI_SIZE_BYTES];
    uint64_t limit_bytes;

    cli_print_escaped(mount);
    if (path[0] != '\0')
        putchar('/');
    cli_print_escaped(path);
    printf(": %s", cli_size(cli_number(folder, "used_bytes"), size));
    if (limit != NULL && folder_limit_parse(limit, &limit_bytes) == 0)
        printf(" of at most %s", cli_size(limit_bytes, size));
    for (enum key key = KEY_LIMIT + 1; key < KEYS; key++) {
        const char *value = vs_json_get_text(folder, keys[key].member);

        if (value == NULL)
            continue;
        printf("  %s=", keys[key].name);
        cli_print_escaped(value);
    }
    putchar('\n');
}

static int show_folder(const struct request *q)
{
    CLI_AUTO_JSON struct vs_json *command = cli_request("folder", NULL), *response = NULL;

    vs_json_set_u64(command, "inode", q->inode);
    vs_json_set_bool(command, "usage", true);
    if (cli_command_ask(q->mount, command, &response) != 0)
        return 1;
    if (q->args->json)
        return cli_print_json(vs_json_get(response, "folder"));
    print_folder(q->mount, vs_json_get(response, "folder"));
    return 0;
}

static int list_folders(const struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *command = cli_request("folders", NULL), *response = NULL;
    const struct vs_json *folders;
    char mount[CLI_PATH_BYTES];

    vs_json_set_bool(command, "usage", true);
    if (!cli_mount(a, mount) || cli_command_ask(mount, command, &response) != 0)
        return 1;
    folders = vs_json_get(response, "folders");
    if (a->json)
        return cli_print_json(folders);
    for (const struct vs_json *f = vs_json_first(folders); f != NULL; f = vs_json_next(f))
        print_folder(mount, f);
    if (vs_json_count(folders) == 0)
        puts("no folder has a setting; see vstackfs folder --help");
    return 0;
}

int cli_folder(struct cli_args *a)
{
    struct request q = { .args = a };
    VS_AUTO_FREE char *real = NULL;
    struct stat st;

    if (a->rest_count == 0 && a->time_machine)
        return cli_fail("--time-machine needs a folder");
    if (a->rest_count == 0)
        return list_folders(a);
    real = realpath(a->rest[0], NULL);
    if (real == NULL || stat(real, &st) < 0)
        return cli_fail("%s: %s", a->rest[0], strerror(errno));
    if (!cli_mount_of(real, q.mount))
        return cli_fail("%s: not in a V-Stack mount", a->rest[0]);
    q.path = real + strlen(q.mount);
    q.path += q.path[0] == '/';
    /* A directory of a snapshot may have the number of the present one. */
    if (!S_ISDIR(st.st_mode) || strncmp(q.path, ".vstack/", strlen(".vstack/")) == 0)
        return cli_fail("%s: not a folder of the library", a->rest[0]);
    q.inode = st.st_ino;
    if (read_words(&q) != 0 || (a->time_machine && check_time_machine(&q, real) != 0))
        return 1;
    if ((a->rest_count > 1 && change_folder(&q) != 0) || show_folder(&q) != 0)
        return 1;
    if (a->time_machine)
        return share_for_time_machine(&q, real);
    offer_time_machine(&q, real);
    return 0;
}
