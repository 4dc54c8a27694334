/* The file of users: read, checked, changed. */
#include "fs/web/users.h"

#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/base/rand.h"
#include "common/os/conf.h"
#include "common/os/text_file.h"
#include "common/text/edited_file.h"
#include "common/text/name_fold.h"
#include "common/text/normal_form.h"
#include "fs/web/sandbox/own_files.h"
#include "fs/web/sandbox/unix_user.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_NAME          "web-users"
#define FILE_BYTES_MAX     (1u << 20)
#define SIBLING_BYTES_MAX  (4u << 20)
#define LINE_BYTES         640 /* of all lines of one user */
#define WORDS              9
#define PASSWORD_BYTES_MIN 8
#define PASSWORD_BYTES_MAX 1024

/* 32 MiB, and about 0.3 s on a processor of 2020 (OWASP, Password Storage Cheat Sheet). */
#define NEW_COST                                                                                   \
    {                                                                                              \
        .log_n = 15, .r = 8, .p = 3                                                                \
    }

static const char *const role_words[] = {
    [USER_WATCH] = "watch", [USER_UPLOAD] = "upload", [USER_ADMINISTER] = "administer"
};

const char *user_role_word(enum user_role role)
{
    return role_words[role];
}

enum user_role user_role_parse(const char *word)
{
    for (enum user_role role = USER_WATCH; role <= USER_ADMINISTER; role++)
        if (strcmp(role_words[role], word) == 0)
            return role;
    return 0;
}

/* Write the default path for root. A program in PREFIX/bin uses PREFIX/etc/vstack if that exists,
 * as it does after `make install` with a private prefix. */
static void system_users_path(char ret[USERS_PATH_BYTES])
{
    VS_AUTO_FREE char *prefix = realpath("/proc/self/exe", NULL);
    char *bin = NULL;

    if (prefix != NULL) {
        *strrchr(prefix, '/') = '\0';
        bin = strrchr(prefix, '/');
    }
    if (bin != NULL && strcmp(bin, "/bin") == 0) {
        int len;

        *bin = '\0';
        len = snprintf(ret, USERS_PATH_BYTES, "%s/etc/vstack/", prefix);
        if (strcmp(prefix, "/usr") != 0 && strcmp(prefix, "/usr/local") != 0 &&
            (size_t)len + sizeof(FILE_NAME) <= USERS_PATH_BYTES && access(ret, F_OK) == 0) {
            memcpy(ret + len, FILE_NAME, sizeof(FILE_NAME));
            return;
        }
    }
    snprintf(ret, USERS_PATH_BYTES, "/etc/vstack/" FILE_NAME);
}

void users_default_path(char ret[USERS_PATH_BYTES])
{
    const char *xdg = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

    if (getuid() == 0 || home == NULL || home[0] != '/')
        system_users_path(ret);
    else if (xdg != NULL && xdg[0] == '/')
        snprintf(ret, USERS_PATH_BYTES, "%s/vstack/" FILE_NAME, xdg);
    else
        snprintf(ret, USERS_PATH_BYTES, "%s/.config/vstack/" FILE_NAME, home);
}

/* ---- the text ---- */

/* A name is a word, so that a line of the file has a known number of them. */
static bool name_is_valid(const char *name)
{
    size_t len = strlen(name);

    for (size_t i = 0; i < len; i++)
        if ((unsigned char)name[i] <= ' ' || name[i] == '\x7f')
            return false;
    return len > 0 && len < USER_NAME_BYTES;
}

/* Cut a line into words, in place. Returns their number; more than WORDS are WORDS + 1. The second
 * word is a name, which may look like a comment. */
static unsigned words_of(char *line, char *words[WORDS])
{
    unsigned count = 0;
    char *rest = line, *word;

    while ((word = strtok_r(NULL, EDITED_FILE_BLANKS, &rest)) != NULL) {
        if (count >= 2 && edited_file_is_comment(word))
            break;
        if (count == WORDS)
            return WORDS + 1;
        words[count++] = word;
    }
    return count;
}

static bool hex_is(const char *text, uint8_t *bytes, size_t len)
{
    return strlen(text) == 2 * len && vs_hex_bytes(text, bytes, len) == 0;
}

static bool user_from_words(char *words[WORDS], struct user *ret)
{
    uint64_t cost[3];

    for (unsigned i = 0; i < 3; i++)
        if (vs_conf_number(words[4 + i], 0, UINT32_MAX, &cost[i]) < 0)
            return false;
    *ret = (struct user){ .role = user_role_parse(words[2]),
                          .cost = { (uint32_t)cost[0], (uint32_t)cost[1], (uint32_t)cost[2] } };
    snprintf(ret->name, sizeof(ret->name), "%s", words[1]);
    return name_is_valid(words[1]) && ret->role != 0 && strcmp(words[3], "scrypt") == 0 &&
           secret_cost_is_valid(&ret->cost) && hex_is(words[7], ret->salt, sizeof(ret->salt)) &&
           hex_is(words[8], ret->hash, sizeof(ret->hash));
}

static int add(struct users *u, const struct user *user)
{
    if (u->count == USERS_MAX)
        return -ENOSPC;
    if (vs_array_room(u->v, u->count, u->cap) < 0)
        return -ENOMEM;
    u->v[u->count++] = *user;
    return 0;
}

static int line_take(struct users *u, char *line, bool *has_key)
{
    char *words[WORDS];
    const unsigned count = words_of(line, words);
    struct user user;

    if (count == 2 && strcmp(words[0], "links") == 0 && !*has_key) {
        *has_key = true;
        return hex_is(words[1], u->link_key, SECRET_BYTES) ? 0 : -EINVAL;
    }
    if (count == 3 && strcmp(words[0], "unix") == 0) {
        struct user *known = users_find(u, words[1]);

        if (known == NULL || !name_is_valid(words[2]))
            return -EINVAL;
        snprintf(known->unix_user, sizeof(known->unix_user), "%s", words[2]);
        return 0;
    }
    if (count == 2 && strcmp(words[0], "person") == 0) {
        struct user *known = users_find(u, words[1]);

        if (known == NULL || known->role == USER_ADMINISTER)
            return -EINVAL;
        known->is_person = true;
        return 0;
    }
    if (count != WORDS || strcmp(words[0], "user") != 0 || !user_from_words(words, &user) ||
        users_find(u, user.name) != NULL)
        return -EINVAL;
    return add(u, &user);
}

int users_parse(struct edited_file *f, struct users *ret, char why[VS_WHY_BYTES])
{
    bool has_key = false;
    char *line;

    *ret = (struct users){ .count = 0 };
    while ((line = edited_file_next_entry(f)) != NULL) {
        const int r = line_take(ret, line, &has_key);

        if (r == -EINVAL)
            return edited_file_mistake(f, why, "not a valid user entry; correct or remove it");
        if (r < 0)
            return vs_explain(r, why, "%.300s:%u: %s", f->name, f->line, vs_err_text(r));
    }
    if (!has_key)
        return vs_explain(
            -EINVAL, why,
            "%.300s: the line \"links KEY\" is missing; restore it, or remove the file", f->name);
    return 0;
}

/* Returns text on the heap; NULL when out of memory. */
static char *print(const struct users *u)
{
    size_t size = (u->count + 1) * LINE_BYTES, at;
    char *text = malloc(size), salt[2 * SECRET_SALT_BYTES + 1], hash[2 * SECRET_BYTES + 1];

    if (text == NULL)
        return NULL;
    vs_hex(u->link_key, SECRET_BYTES, hash);
    at = (size_t)snprintf(text, size, "links %s\n", hash);
    for (size_t i = 0; i < u->count; i++) {
        const struct user *user = &u->v[i];

        vs_hex(user->salt, sizeof(user->salt), salt);
        vs_hex(user->hash, sizeof(user->hash), hash);
        at += (size_t)snprintf(text + at, size - at, "user %s %s scrypt %u %u %u %s %s\n",
                               user->name, user_role_word(user->role), user->cost.log_n,
                               user->cost.r, user->cost.p, salt, hash);
        if (user->unix_user[0] != '\0')
            at +=
                (size_t)snprintf(text + at, size - at, "unix %s %s\n", user->name, user->unix_user);
        if (user->is_person)
            at += (size_t)snprintf(text + at, size - at, "person %s\n", user->name);
    }
    return text;
}

/* ---- the file ---- */

int users_load(const char *path, struct users *ret, char why[VS_WHY_BYTES])
{
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    struct stat st;
    int r;

    *ret = (struct users){ .count = 0 };
    r = text_file_stat(path, &st);
    if (r < 0)
        return vs_explain(r, why, "%.300s: %s", path, vs_err_text(r));
    if (!S_ISREG(st.st_mode) || (st.st_mode & 077) != 0)
        return vs_explain(-EACCES, why,
                          "%.200s may be read by others, so nobody can sign in; run: chmod 600 "
                          "%.200s",
                          path, path);
    r = edited_file_load(&f, path, FILE_BYTES_MAX, why);
    return r < 0 ? r : users_parse(&f, ret, why);
}

void users_close(struct users *u)
{
    free(u->v);
    *u = (struct users){ .count = 0 };
}

int users_change(const char *path, char why[VS_WHY_BYTES], users_change_fn *change, void *arg)
{
    VS_AUTO_FD int folder = own_files_lock(path);
    struct stat before;
    struct users u = { .count = 0 };
    int r = folder;

    if (r >= 0 && text_file_stat(path, &before) != -ENOENT)
        r = users_load(path, &u, why);
    else if (r >= 0)
        vs_rand_system(u.link_key, sizeof(u.link_key));
    else
        vs_explain(r, why, "%.300s: %s", path, vs_err_text(r));
    if (r >= 0)
        r = change(&u, arg, why);
    if (r >= 0) {
        VS_AUTO_FREE char *text = print(&u);

        r = text != NULL ? own_files_save(path, path, text) : -ENOMEM;
        if (r < 0)
            vs_explain(r, why, "%.300s cannot be written: %s", path, vs_err_text(r));
    }
    users_close(&u);
    return r;
}

int users_load_sibling(const char *path, const char *suffix, struct text_file_stamp *seen,
                       char **text)
{
    char name[USERS_PATH_BYTES + 16];
    struct text_file_stamp now;
    size_t len;
    int r;

    snprintf(name, sizeof(name), "%s%s", path, suffix);
    text_file_stamp(name, &now);
    if (*text != NULL && memcmp(&now, seen, sizeof(now)) == 0)
        return 0;
    *seen = now;
    free(vs_take(text));
    r = text_file_load(name, SIBLING_BYTES_MAX, text, &len);
    if (r == -ENOENT)
        *text = strdup("");
    return *text != NULL ? 1 : r;
}

int users_edit_sibling(const char *users_file, const char *suffix, users_edit_fn *change, void *arg)
{
    VS_AUTO_FD int folder = own_files_lock(users_file);
    VS_AUTO_FREE char *text = NULL;
    VS_AUTO_FREE char *changed = NULL;
    char sibling_path[USERS_PATH_BYTES + 16];
    struct text_file_stamp seen;
    struct stat owner;
    int r = folder < 0 ? folder : text_file_stat(users_file, &owner);

    if (r == 0)
        r = users_load_sibling(users_file, suffix, &seen, &text);
    changed = r == 1 ? change(text, arg) : NULL;
    if (changed == NULL)
        return r < 0 ? r : 0;
    snprintf(sibling_path, sizeof(sibling_path), "%s%s", users_file, suffix);
    return strlen(changed) > SIBLING_BYTES_MAX ? -EFBIG
                                               : own_files_save(users_file, sibling_path, changed);
}

/* ---- users ---- */

struct user *users_find(const struct users *u, const char *name)
{
    for (size_t i = 0; i < u->count; i++)
        if (strcmp(u->v[i].name, name) == 0)
            return &u->v[i];
    return NULL;
}

/* Find a user whose name differs only in case or accents. */
static const struct user *find_similar(const struct users *u, const char *name)
{
    char wanted[NAME_FOLD_BYTES], other[NAME_FOLD_BYTES];

    name_fold(name, wanted);
    for (size_t i = 0; i < u->count; i++) {
        name_fold(u->v[i].name, other);
        if (strcmp(wanted, other) == 0)
            return &u->v[i];
    }
    return NULL;
}

int users_set(struct users *u, const char *name, enum user_role role, const char *password,
              char why[VS_WHY_BYTES])
{
    struct user *known = users_find(u, name), user = { .cost = NEW_COST };
    const struct user *similar = known == NULL ? find_similar(u, name) : NULL;
    size_t len = strlen(password);
    int r;

    if (!name_is_valid(name))
        return vs_explain(-EINVAL, why,
                          "a name must have 1 to %d bytes and no spaces; choose another one",
                          USER_NAME_BYTES - 1);
    if (similar != NULL)
        return vs_explain(-EEXIST, why,
                          "the user %s exists already; use that name, or a different one",
                          similar->name);
    if (len < PASSWORD_BYTES_MIN || len > PASSWORD_BYTES_MAX)
        return vs_explain(-EINVAL, why,
                          "a password must have at least %d characters; choose a longer one",
                          PASSWORD_BYTES_MIN);
    snprintf(user.name, sizeof(user.name), "%s", name);
    user.role = role != 0 ? role : known != NULL ? known->role : USER_WATCH;
    if (known != NULL)
        memcpy(user.unix_user, known->unix_user, sizeof(user.unix_user));
    user.is_person = known != NULL && known->is_person;
    vs_rand_system(user.salt, sizeof(user.salt));
    if (known != NULL)
        memcpy(user.salt, known->salt, USER_ID_BYTES);
    r = secret_hash(password, user.salt, &user.cost, user.hash);
    if (r == 0 && known != NULL)
        *known = user;
    else if (r == 0)
        r = add(u, &user);
    return r == 0 ? 0 : vs_explain(r, why, "cannot save the user: %s", vs_err_text(r));
}

static int no_user(const char *name, char why[VS_WHY_BYTES])
{
    return vs_explain(-ENOENT, why, "there is no user %.64s; vstackfs web-user list shows all",
                      name);
}

static int refuse_person(const char *name, char why[VS_WHY_BYTES])
{
    return vs_explain(-EPERM, why, "%.64s has grants in place of a role; see vstackfs user", name);
}

int users_set_role(struct users *u, const char *name, enum user_role role, char why[VS_WHY_BYTES])
{
    struct user *user = users_find(u, name);

    if (user == NULL)
        return no_user(name, why);
    if (user->is_person)
        return refuse_person(name, why);
    user->role = role;
    return 0;
}

int users_set_unix_user(struct users *u, const char *name, const char *unix_user,
                        char why[VS_WHY_BYTES])
{
    struct user *user = users_find(u, name);
    struct unix_user found;

    if (user == NULL)
        return no_user(name, why);
    if (user->is_person)
        return refuse_person(name, why);
    if (unix_user[0] != '\0' &&
        (!name_is_valid(unix_user) || unix_user_find(unix_user, 0, &found) < 0))
        return vs_explain(-EINVAL, why, "there is no Unix user '%.64s' on this machine", unix_user);
    if (unix_user[0] != '\0' && found.uid == 0 && user->role != USER_ADMINISTER)
        return vs_explain(-EPERM, why,
                          "only an administrator can act as root; choose another Unix user");
    snprintf(user->unix_user, sizeof(user->unix_user), "%s", unix_user);
    return 0;
}

struct vs_json *user_json(const struct user *user)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "name", user->name);
    vs_json_set_text(j, "role", user_role_word(user->role));
    if (user->unix_user[0] != '\0')
        vs_json_set_text(j, "unix_user", user->unix_user);
    if (user->is_person)
        vs_json_set_bool(j, "person", true);
    return j;
}

int users_remove(struct users *u, const char *name, char why[VS_WHY_BYTES])
{
    struct user *user = users_find(u, name);

    if (user == NULL)
        return no_user(name, why);
    *user = u->v[--u->count];
    return 0;
}

static bool hash_matches(const struct user *user, const char *password)
{
    uint8_t hash[SECRET_BYTES];

    return secret_hash(password, user->salt, &user->cost, hash) == 0 &&
           secret_is_same(hash, user->hash, sizeof(hash));
}

bool user_has_password(const struct user *user, const char *password)
{
    static const struct user nobody = { .cost = NEW_COST };
    const struct user *who = user != NULL ? user : &nobody;
    const size_t len = strlen(password);
    bool matches = false;

    if (len > PASSWORD_BYTES_MAX)
        return false;
    for (enum normal_form form = 0; !matches && form < NORMAL_FORM_COUNT; form++) {
        size_t text_len;
        char *text = normal_form_copy(password, len, form, &text_len);

        if (text == NULL)
            return false;
        if (form == NORMAL_FORM_AS_GIVEN || strcmp(text, password) != 0)
            matches = hash_matches(who, text);
        explicit_bzero(text, text_len);
        free(text);
    }
    return matches && user != NULL;
}
