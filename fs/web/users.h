/* users: who may sign in to the web page, and the key of its links to single films, in one file:
 *
 *   links KEY
 *   user NAME ROLE scrypt LOG_N R P SALT HASH
 *   unix NAME UNIX_USER        optional, after the line of that user
 *   person NAME                optional, after that: the user sees only their grants
 *
 * KEY, SALT and HASH are hex digits. The file has the mode 0600, or it is refused.
 *
 * Threads: one at a time for one struct users. On failure `why` is a sentence for the user. */
#ifndef VS_FS_WEB_USERS_H
#define VS_FS_WEB_USERS_H

#include "common/base/err.h"
#include "common/base/json.h"
#include "common/crypt/secret.h"
#include "common/os/text_file.h"

#define USERS_MAX        1000
#define USERS_PATH_BYTES 4096
#define USER_NAME_BYTES  65
/* The first bytes of a salt stay when the password changes. They tell an account from an earlier
 * one of the same name. */
#define USER_ID_BYTES    8

/* What somebody may do. Each role may do what those before it may. */
enum user_role {
    USER_WATCH = 1,  /* see and play */
    USER_UPLOAD,     /* also store films */
    USER_ADMINISTER, /* everything */
};

struct user {
    char name[USER_NAME_BYTES];
    char unix_user[USER_NAME_BYTES]; /* whose file permissions apply; "": see caller_of_user() */
    enum user_role role;
    bool is_person; /* of `vstackfs user`: the name is that of the Unix user, and grants apply */
    struct secret_cost cost;
    uint8_t salt[SECRET_SALT_BYTES], hash[SECRET_BYTES];
};

struct users {
    uint8_t link_key[SECRET_BYTES];
    struct user *v;
    size_t count, cap;
};

/* Return "watch", "upload" or "administer"; and the role of such a word, or 0. */
const char *user_role_word(enum user_role role);
enum user_role user_role_parse(const char *word);

/* Write the path of the file that is used when nobody names one: for root /etc/vstack/web-users
 * (below the prefix of a private installation), else ~/.config/vstack/web-users. */
void users_default_path(char ret[USERS_PATH_BYTES]);

/* Read the entries of a file. -EINVAL: `why` names the line. Close `ret` in every case. */
struct edited_file;
int users_parse(struct edited_file *f, struct users *ret, char why[VS_WHY_BYTES]);

/* Load the file. -ENOENT: there is none, so nobody may sign in; -EACCES: others may read it. Close
 * `ret` in every case. */
int users_load(const char *path, struct users *ret, char why[VS_WHY_BYTES]);
void users_close(struct users *u);

/* Change the file: `change` gets its content, and what it leaves there is saved unless it returns a
 * negative errno. Other changes of the same file wait meanwhile. A file that is missing is made,
 * with a new key. */
typedef int users_change_fn(struct users *u, void *arg, char why[VS_WHY_BYTES]);
int users_change(const char *path, char why[VS_WHY_BYTES], users_change_fn *change, void *arg);

/* Change a file that belongs to the users file, and is named like it with `suffix`. `change` gets
 * its text ("" if it is missing), and returns the new one on the heap, or NULL to keep it. The file
 * gets the owner of the users file and the mode 0600. */
typedef char *users_edit_fn(const char *text, void *arg);
int users_edit_sibling(const char *users_file, const char *suffix, users_edit_fn *change,
                       void *arg);
/* Load such a file into *text, unless it still has the stamp *seen. Returns 1 if it was loaded, 0
 * if not, or an error; then *text is NULL. */
int users_load_sibling(const char *path, const char *suffix, struct text_file_stamp *seen,
                       char **text);

/* Find a user; NULL: there is none of this name. */
struct user *users_find(const struct users *u, const char *name);
/* Give the user `name` a password, and `role` unless that is 0. A new one is added, who watches
 * unless `role` says more. */
int users_set(struct users *u, const char *name, enum user_role role, const char *password,
              char why[VS_WHY_BYTES]);
/* Give a user another role. Sessions go on with it. This and the next refuse a person. */
int users_set_role(struct users *u, const char *name, enum user_role role, char why[VS_WHY_BYTES]);
/* Tie a user to an existing Unix user; "" unties. */
int users_set_unix_user(struct users *u, const char *name, const char *unix_user,
                        char why[VS_WHY_BYTES]);
int users_remove(struct users *u, const char *name, char why[VS_WHY_BYTES]);

/* Describe a user without the secrets. */
struct vs_json *user_json(const struct user *user);

/* Say whether the password is that of `user`. NULL is nobody: it takes the same time, and is false.
 * It takes the memory and time that the user's cost says. */
bool user_has_password(const struct user *user, const char *password);

#endif
