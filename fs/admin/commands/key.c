/* vstackfs key ls | add | remove SLOT: the secrets that open an encrypted store. Each is in a slot
 * of its own; changing them writes no film.
 *
 * Happy path: this command does all that needs a secret, and the mount stores the slots. A change
 * is done when the nodes have it, because salvage reads the slots there. Failure: nothing was
 * changed, or the message says that only the metadata has the change. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/crypt/key_source.h"
#include "common/os/min_timeout.h"
#include "fs/admin/commands/cli.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NODES_WAIT_NS (15 * VS_NS_PER_S)
#define NODES_POLL_US 100000

/* Ask the mount for its slots. With `now` it replaces them, if they are still `was`. Returns the
 * exit code. */
static int ask(const char *mount, const char *was, const char *now, char **ret, bool *ret_on_nodes)
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request("keys", "was", was, "keys", now, NULL),
                                 *answer = NULL;
    int r = cli_command_ask(mount, cmd, &answer);
    const char *text = vs_json_get_text(answer, "keys");

    if (r == 0 && text == NULL)
        r = cli_fail_answer(mount);
    if (r == 0 && ret != NULL)
        *ret = strdup(text);
    *ret_on_nodes = false;
    (void)vs_json_get_bool(answer, "on_nodes", ret_on_nodes);
    return r;
}

/* Replace the slots, and wait until the nodes have them. Returns the exit code. */
static int store(const char *mount, const char *was, const char *now)
{
    const int64_t deadline_ns = vs_now_ns(&vs_clock_system) + vs_timeout_ns(NODES_WAIT_NS);
    bool is_on_nodes;
    int r = ask(mount, was, now, NULL, &is_on_nodes);

    if (r != 0)
        return r;
    while (r == 0 && !is_on_nodes && vs_now_ns(&vs_clock_system) < deadline_ns) {
        usleep(NODES_POLL_US);
        r = ask(mount, NULL, NULL, NULL, &is_on_nodes);
    }
    if (r == 0 && is_on_nodes)
        return 0;
    return cli_fail(
        "the keys were changed in the metadata, but not yet on the nodes, where recovery "
        "reads them; keep the previous keys until `vstackfs key ls` no longer warns, "
        "and check the nodes with `vstackfs status`");
}

static int list(const struct cli_args *a, const struct key_slots *s)
{
    CLI_AUTO_JSON struct vs_json *all = vs_json_array();
    char when[CLI_SIZE_BYTES];

    for (unsigned i = 0; i < s->count; i++) {
        struct vs_json *one = vs_json_object();

        if (!a->json)
            printf("slot %llu, created %s\n", (unsigned long long)s->at[i].number,
                   cli_date((int64_t)s->at[i].made_s, when));
        vs_json_set_u64(one, "slot", s->at[i].number);
        vs_json_set_u64(one, "made_s", s->at[i].made_s);
        vs_json_add(all, one);
    }
    return a->json ? cli_print_json(all) : 0;
}

/* Add a slot: the present secret opens the key, and the new one wraps it. */
static int add(const struct cli_args *a, struct key_slots *s)
{
    struct key_source now = { .file = a->key_file, .may_ask = isatty(STDIN_FILENO) == 1 };
    struct key_source fresh = { .file = a->new_key_file, .may_ask = now.may_ask };
    struct crypt_key *key = crypt_key_new(NULL);
    char why[VS_WHY_BYTES] = "out of memory";
    int r = key != NULL ? key_source_read(&now, false, why) : -ENOMEM;

    if (r == 0) {
        r = key_source_open(&now, s, key);
        vs_why_printf(why, "%s%s",
                      r == -EACCES
                          ? "the current key does not open the library; nothing was changed"
                          : vs_err_text(r),
                      key_source_hint(&now));
    }
    if (r >= 0)
        r = key_source_read(&fresh, true, why);
    if (r == 0) {
        r = key_slots_add(s, &fresh.secret, KEY_CHOSEN, key,
                          (uint64_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S));
        vs_why_printf(why, "%s",
                      r == -EEXIST    ? "the new key already opens the library; nothing was changed"
                      : r == -ENOBUFS ? "all key slots are in use; remove a key first"
                                      : vs_err_text(r));
    }
    key_source_wipe(&now);
    key_source_wipe(&fresh);
    crypt_key_free(key);
    return r < 0 ? cli_fail("%s", why) : 0;
}

/* Check that the user has a secret for one of the remaining slots, unless --yes vouches for it. */
static int check_remaining(const struct cli_args *a, const struct key_slots *s)
{
    struct key_source source = { .file = a->key_file, .may_ask = isatty(STDIN_FILENO) == 1 };
    char why[VS_WHY_BYTES] = "out of memory";
    struct crypt_key *key;
    int r;

    if (source.file == NULL && a->yes)
        return 0;
    if (source.file == NULL && !source.may_ask)
        return cli_fail("without one of the remaining keys, all files are lost; nothing was "
                        "changed. Show that you have one with --key-file, or add --yes");
    if (source.file == NULL)
        fputs("Enter a passphrase that remains in use, or give --key-file.\n", stderr);
    key = crypt_key_new(NULL);
    r = key != NULL ? key_source_read(&source, false, why) : -ENOMEM;
    if (r == 0) {
        r = key_source_open(&source, s, key);
        vs_why_printf(why, "%s; nothing was changed",
                      r == -EACCES ? "this key opens none of the remaining slots" : vs_err_text(r));
    }
    key_source_wipe(&source);
    crypt_key_free(key);
    return r < 0 ? cli_fail("%s", why) : 0;
}

static int drop(const struct cli_args *a, struct key_slots *s)
{
    const char *slot = a->rest[0];
    char *end;
    int r = key_slots_remove(s, strtoull(slot, &end, 10));

    if (r == -EBUSY && *end == '\0')
        return cli_fail(
            "slot %s is the last one, and without it nothing could be read; add another "
            "key first: vstackfs key add",
            slot);
    if (r < 0 || *end != '\0')
        return cli_fail("%s: there is no such slot; vstackfs key ls lists them", slot);
    return check_remaining(a, s);
}

static int change(const struct cli_args *a, const char *mount, const char *was, struct key_slots *s)
{
    struct vs_buf text = { 0 };
    int r = a->rest_count == 0 ? add(a, s) : drop(a, s);

    if (r != 0)
        return r;
    if (key_slots_print(s, &text) < 0 || vs_buf_append(&text, "", 1, SIZE_MAX) < 0)
        r = cli_fail("out of memory");
    else
        r = store(mount, was, (const char *)text.data);
    vs_buf_close(&text);
    if (r == 0 && a->rest_count == 0)
        printf("slot %llu was added\n", (unsigned long long)s->at[s->count - 1].number);
    else if (r == 0)
        printf("slot %s was removed; its key now opens only earlier backups\n", a->rest[0]);
    return r;
}

int cli_key(struct cli_args *a)
{
    VS_AUTO_FREE char *text = NULL;
    const char *mount = a->mount;
    struct key_slots slots;
    bool is_on_nodes;
    int r = ask(mount, NULL, NULL, &text, &is_on_nodes);

    if (r != 0)
        return r;
    if (text == NULL || text[0] == '\0')
        return cli_fail("%s is not encrypted; vstackfs --encrypt creates an encrypted library",
                        mount);
    r = key_slots_parse(text, strlen(text), &slots);
    if (r < 0)
        return cli_fail("the keys of %s cannot be used: %s", mount, vs_err_text(r));
    if (strcmp(a->subcommand, "ls") != 0)
        return change(a, mount, text, &slots);
    if (!is_on_nodes)
        (void)cli_fail("warning: the nodes may not have these keys yet; keep the previous keys");
    return list(a, &slots);
}
