/* interview_services: the key, the address for alerts, the user and the password. Each is checked
 * here, before any disk is formatted. */
#include "common/base/cleanup.h"
#include "common/crypt/key_source.h"
#include "common/os/mount_table.h"
#include "common/os/secret_input.h"
#include "common/text/edited_file.h"
#include "fs/admin/standalone/impl.h"
#include "fs/mount/alerts/alert_send.h"
#include "fs/web/users.h"
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define FIRST_USER_ID  1000
#define PROMPT_BYTES   256
#define KEY_FILES_MAX  100
#define SECRET_LEN_MIN 8   /* as for `web-user add` and for a key */
#define SECRET_LEN_MAX 255 /* smbpasswd cuts longer ones */

/* ---- secrets ---- */

static bool has_valid_length(const char *secret)
{
    return strlen(secret) >= SECRET_LEN_MIN && strlen(secret) <= SECRET_LEN_MAX;
}

static int ask_new_secret(struct standalone *s, const char *prompt, char ret[QUESTION_ANSWER_BYTES])
{
    for (;;) {
        const int r = secret_input_new(prompt, ret, QUESTION_ANSWER_BYTES);

        if (r == 0 && has_valid_length(ret))
            return 0;
        if (r < 0 && r != -EINVAL)
            return standalone_fail(s, "nothing was changed");
        if (r < 0)
            (void)cli_fail("the two differ");
        else
            (void)cli_fail("it must have %d to %d characters", SECRET_LEN_MIN, SECRET_LEN_MAX);
    }
}

/* Read all of a file, or only its first line. */
static int read_secret_file(struct standalone *s, const char *path, bool is_one_line,
                            char ret[QUESTION_ANSWER_BYTES])
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    const char *text;

    if (edited_file_load(&f, path, QUESTION_ANSWER_BYTES - 1, s->why) < 0)
        return -EINVAL;
    text = is_one_line ? edited_file_next_line(&f) : f.text;
    snprintf(ret, QUESTION_ANSWER_BYTES, "%s", text != NULL ? text : "");
    return 0;
}

/* ---- the key ---- */

/* A file with another passphrase may be the only key of some library, so it is never replaced. */
static int choose_passphrase_file(struct standalone *s)
{
    char present[QUESTION_ANSWER_BYTES];

    for (unsigned n = 1; n <= KEY_FILES_MAX; n++) {
        bool is_same;

        machine_config_path(s->key_file, "passphrase-%u", n);
        if (access(s->key_file, F_OK) < 0 && errno == ENOENT)
            return 0;
        is_same = read_secret_file(s, s->key_file, false, present) == 0 &&
                  strcmp(present, s->secrets.passphrase) == 0;
        explicit_bzero(present, sizeof(present));
        if (is_same)
            return 0;
    }
    return standalone_fail(s, "%s exists; give --key-file", s->key_file);
}

static bool is_temporary(const char *path)
{
    static const char *const directories[] = { "/tmp", "/var/tmp", "/run", "/dev" };

    for (size_t i = 0; i < sizeof(directories) / sizeof(directories[0]); i++)
        if (mount_table_is_below(path, directories[i]))
            return true;
    return false;
}

static int take_key_file(struct standalone *s)
{
    VS_AUTO_FREE char *real = realpath(s->args->key_file, NULL);
    struct key_source source = { .file = real };
    struct stat st;
    const bool is_file = real != NULL && stat(real, &st) == 0 && S_ISREG(st.st_mode);
    int r;

    if (!is_file || is_temporary(real))
        return standalone_fail(s, "--key-file must be an existing file that the mount can read at "
                                  "every boot, such as /root/vstack.key");
    r = standalone_check_path(s, real);
    if (r == 0)
        r = key_source_read(&source, !s->has_library, s->why);
    key_source_wipe(&source);
    snprintf(s->key_file, sizeof(s->key_file), "%s", real);
    return r;
}

/* A generated key would be lost with the system disk, and all videos with it. */
static int ask_passphrase(struct standalone *s)
{
    char *passphrase = s->secrets.passphrase;

    if (s->has_library) {
        if (secret_input("Passphrase of the library: ", passphrase, QUESTION_ANSWER_BYTES) < 0)
            return standalone_fail(s, "nothing was changed");
    } else {
        puts(
            "Write the passphrase down. If the system disk fails, nothing else opens your videos.");
        if (ask_new_secret(s, "New passphrase: ", passphrase) < 0)
            return -EINVAL;
    }
    return choose_passphrase_file(s);
}

static int choose_key(struct standalone *s)
{
    const struct cli_args *a = s->args;
    bool is_encrypted = a->encrypt;

    if (s->has_library)
        is_encrypted = standalone_data_has(s, "encrypted");
    else if (!is_encrypted && a->key_file == NULL && s->may_ask)
        is_encrypted = question_confirm("Encrypt the library? That cannot be added later.");
    if (!is_encrypted && (a->encrypt || a->key_file != NULL))
        return standalone_fail(s, "the library is not encrypted; only a new one can be, with "
                                  "--encrypt");
    if (!is_encrypted)
        return 0;
    if (s->has_library &&
        (mount_option_find(s, "key-file", NULL) || unit_mentions(MOUNT_UNIT, "=" KEY_CREDENTIAL)))
        return 0;
    if (a->key_file != NULL)
        return take_key_file(s);
    if (!s->may_ask)
        return standalone_fail(s, "an encrypted library needs --key-file FILE");
    return ask_passphrase(s);
}

/* ---- alerts ---- */

static int ask_alert_url(struct standalone *s, const char *usual)
{
    char *url = s->secrets.alert_url;
    struct alert_url parsed;

    while (question_ask(
        "Address for alerts (e-mail, ntfy, Gotify, Discord, Slack or a webhook), or \"none\"",
        usual, url)) {
        if (usual != NULL && strcmp(url, ANSWER_UNCHANGED) == 0) {
            url[0] = '\0';
            return 0;
        }
        if (strcmp(url, ALERT_URL_NONE) == 0 || alert_url_check(&parsed, "input", url, s->why) == 0)
            return 0;
        if (strchr(url, '@') != NULL)
            (void)cli_fail("%s", s->why);
        else
            (void)cli_fail("that is not an address such as anna@example.org or "
                           "https://ntfy.example.org/TOPIC");
    }
    return standalone_fail(s, "nothing was changed");
}

static int choose_alert_url(struct standalone *s)
{
    const char *file = s->args->alert_url_file;
    char path[MACHINE_PATH_BYTES];
    const bool has_file = access(alerts_url_file(path), F_OK) == 0;
    struct alert_url parsed;

    if (alerts_are_customized(s))
        return 0;
    if (file == NULL && s->may_ask)
        return ask_alert_url(s, has_file ? ANSWER_UNCHANGED : NULL);
    if (file == NULL && has_file)
        return 0;
    if (file == NULL || strcmp(file, ANSWER_NONE) == 0) {
        snprintf(s->secrets.alert_url, sizeof(s->secrets.alert_url), ALERT_URL_NONE);
        return 0;
    }
    if (read_secret_file(s, file, false, s->secrets.alert_url) < 0)
        return -EINVAL;
    return alert_url_check(&parsed, file, s->secrets.alert_url, s->why);
}

/* ---- the user ---- */

static int take_user(struct standalone *s, const char *name)
{
    const struct passwd *user = getpwnam(name);

    if (strcmp(name, ANSWER_NONE) == 0) {
        s->answers.user[0] = '\0';
        return 0;
    }
    if (user == NULL || name[0] == '-' || strlen(name) >= USER_NAME_BYTES)
        return standalone_fail(s, "this machine has no user '%.64s'; adduser creates one", name);
    if (user->pw_uid == 0)
        return standalone_fail(s, "name an ordinary user, not root");
    snprintf(s->answers.user, sizeof(s->answers.user), "%.*s", USER_NAME_BYTES, name);
    return 0;
}

static int choose_user(struct standalone *s)
{
    const char *caller = getenv("SUDO_USER");
    char usual[STANDALONE_WORD_BYTES], answer[QUESTION_ANSWER_BYTES];
    const struct passwd *first;

    if (s->args->user != NULL)
        return take_user(s, s->args->user);
    if (getpwnam(s->answers.user) != NULL)
        return 0;
    s->answers.user[0] = '\0';
    if (!s->may_ask || (caller != NULL && take_user(s, caller) == 0))
        return 0;
    first = getpwuid(FIRST_USER_ID);
    snprintf(usual, sizeof(usual), "%s", first != NULL ? first->pw_name : ANSWER_NONE);
    while (question_ask("User for the web page and the share, or \"none\"", usual, answer)) {
        if (take_user(s, answer) == 0)
            return 0;
        (void)cli_fail("%s", s->why);
    }
    return standalone_fail(s, "nothing was changed");
}

static int choose_password(struct standalone *s)
{
    const bool is_for_page = page_needs_password(s), is_for_share = share_needs_password(s);
    const char *purpose = is_for_page ? "the web page" : "the share";
    char prompt[PROMPT_BYTES], *password = s->secrets.password;

    if (s->args->password_file != NULL && s->answers.user[0] == '\0')
        return standalone_fail(s, "--password-file needs --user");
    if (!is_for_page && !is_for_share)
        return 0;
    if (is_for_page && is_for_share)
        purpose = "the web page and the share";
    if (s->args->password_file != NULL) {
        if (read_secret_file(s, s->args->password_file, true, password) < 0)
            return -EINVAL;
        if (has_valid_length(password))
            return 0;
        return standalone_fail(s, "the password must have %d to %d characters", SECRET_LEN_MIN,
                               SECRET_LEN_MAX);
    }
    if (s->args->dry_run)
        return 0;
    if (!s->may_ask)
        return standalone_fail(s, "%s needs a password for %s; give --password-file FILE",
                               s->answers.user, purpose);
    snprintf(prompt, sizeof(prompt), "New password for %s, for %s: ", s->answers.user, purpose);
    return ask_new_secret(s, prompt, password);
}

int interview_services(struct standalone *s)
{
    int r = choose_key(s);

    if (r == 0)
        r = choose_alert_url(s);
    if (r == 0)
        r = choose_user(s);
    if (r == 0)
        r = share_choose_name(s);
    if (r == 0)
        r = page_choose_port(s);
    if (r == 0)
        r = choose_password(s);
    return r;
}
