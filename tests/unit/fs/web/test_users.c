/* The file of users: what is read, what is refused, and how it changes. */
#include "common/os/text_file.h"
#include "common/text/edited_file.h"
#include "fs/web/users.h"
#include "tests/support/temp_dir.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#define KEY  "links 00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff\n"
#define SALT "00112233445566778899aabbccddeeff"
#define HASH SALT SALT

static int parse(const char *text)
{
    char why[VS_WHY_BYTES];
    struct users u;
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    int r;

    assert_int_equal(edited_file_init(&f, "users", text, strlen(text), why), 0);
    r = users_parse(&f, &u, why);
    users_close(&u);
    return r;
}

static void the_file_works_as_editors_save_it(void **state)
{
    static const char text[] =
        UTF8_BOM "# the family\r\n\r\nlinks " HASH " # secret\r\n"
                 "  user\t#1 watch scrypt 4 8 1 " SALT " " HASH " ; the first\r\nunix #1 anna\r\n";
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    char why[VS_WHY_BYTES];
    struct users u;

    (void)state;
    assert_int_equal(edited_file_init(&f, "users", text, strlen(text), why), 0);
    assert_int_equal(users_parse(&f, &u, why), 0);
    assert_int_equal(u.count, 1);
    assert_string_equal(u.v[0].name, "#1");
    assert_string_equal(u.v[0].unix_user, "anna");
    users_close(&u);
}

static void an_accent_may_be_composed_or_not(void **state)
{
    static const char *const forms[] = { "caf\xc3\xa9 au lait", "cafe\xcc\x81 au lait" };
    struct user user = { .cost = { 4, 8, 1 } };

    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(secret_hash(forms[i], user.salt, &user.cost, user.hash), 0);
        assert_true(user_has_password(&user, forms[0]));
        assert_true(user_has_password(&user, forms[1]));
        assert_false(user_has_password(&user, "cafe au lait"));
    }
}

static void every_line_is_a_user_or_the_key(void **state)
{
    static const char *const faults[] = {
        "",
        "links 00\n",
        "user anna watch scrypt 4 1 1 " SALT " " HASH "\n",
        KEY KEY,
        KEY "person anna\n",
        KEY "user anna administer scrypt 4 1 1 " SALT " " HASH "\nperson anna\n",
        KEY "user anna watch scrypt 4 1 1 " SALT "\n",
        KEY "user anna watch scrypt 4 1 1 " SALT " " HASH " more\n",
        KEY "user anna watch scrypt 4 1 1 " SALT " " SALT "\n",
        KEY "user anna root scrypt 4 1 1 " SALT " " HASH "\n",
        KEY "user anna watch plain 4 1 1 " SALT " " HASH "\n",
        KEY "user anna watch scrypt 40 1 1 " SALT " " HASH "\n",
        KEY "user anna watch scrypt 4 -1 1 " SALT " " HASH "\n",
        KEY "user anna watch scrypt 4 1 1 " SALT " " HASH "\nuser anna upload scrypt 4 1 1 " SALT
            " " HASH "\n",
    };

    (void)state;
    for (unsigned i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
        assert_int_equal(parse(faults[i]), -EINVAL);
    assert_int_equal(parse(KEY), 0);
    assert_int_equal(parse(KEY "\nuser anna watch scrypt 4 1 1 " SALT " " HASH), 0);
}

struct wish {
    const char *name, *password;
    enum user_role role;
};

static int set(struct users *u, void *arg, char why[VS_WHY_BYTES])
{
    const struct wish *w = arg;

    if (w->password != NULL)
        return users_set(u, w->name, w->role, w->password, why);
    return w->role != 0 ? users_set_role(u, w->name, w->role, why) : users_remove(u, w->name, why);
}

#define CHANGE(path, why, ...) users_change(path, why, set, &(struct wish){ __VA_ARGS__ })

static void passwords_and_roles_are_kept_in_a_private_file(void **state)
{
    char dir[TEMP_DIR_BYTES], path[TEMP_DIR_BYTES + 16], why[VS_WHY_BYTES];
    uint8_t key[SECRET_BYTES];
    struct user before;
    struct users u;
    struct stat st;
    char *text;
    size_t len;

    (void)state;
    temp_dir_make(dir);
    snprintf(path, sizeof(path), "%s/new/users", dir);
    assert_int_equal(users_load(path, &u, why), -ENOENT);
    assert_int_equal(CHANGE(path, why, "Jörg", "correct horse", 0), 0);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    assert_int_equal(text_file_load(path, 4096, &text, &len), 0);
    assert_null(strstr(text, "horse"));
    free(text);
    assert_int_equal(users_load(path, &u, why), 0);
    before = *users_find(&u, "Jörg");
    memcpy(key, u.link_key, sizeof(key));
    assert_null(users_find(&u, "Jör"));
    assert_int_equal(before.role, USER_WATCH);
    assert_true(user_has_password(&before, "correct horse"));
    users_close(&u);

    /* A new role leaves the password, and a new password the role; neither changes the key. */
    assert_int_equal(CHANGE(path, why, "Jörg", NULL, USER_UPLOAD), 0);
    assert_int_equal(users_load(path, &u, why), 0);
    assert_memory_equal(users_find(&u, "Jörg")->hash, before.hash, SECRET_BYTES);
    users_close(&u);
    assert_int_equal(CHANGE(path, why, "Jörg", "another horse", 0), 0);
    assert_int_equal(users_load(path, &u, why), 0);
    assert_int_equal(users_find(&u, "Jörg")->role, USER_UPLOAD);
    assert_memory_not_equal(users_find(&u, "Jörg")->salt, before.salt, SECRET_SALT_BYTES);
    assert_memory_equal(key, u.link_key, sizeof(key));
    users_close(&u);

    assert_int_equal(CHANGE(path, why, "Jörg", NULL, 0), 0);
    assert_int_equal(CHANGE(path, why, "Jörg", NULL, 0), -ENOENT);
    assert_int_equal(users_load(path, &u, why), 0);
    assert_int_equal(u.count, 0);
    users_close(&u);
    temp_dir_remove(dir);
}

static void only_the_right_password_is_right(void **state)
{
    struct user user = { .name = "anna", .cost = { .log_n = 4, .r = 1, .p = 1 } };

    (void)state;
    assert_int_equal(secret_hash("correct horse", user.salt, &user.cost, user.hash), 0);
    assert_true(user_has_password(&user, "correct horse"));
    assert_false(user_has_password(&user, "correct hors"));
    assert_false(user_has_password(&user, ""));
    assert_false(user_has_password(NULL, ""));
}

static void what_others_can_read_is_refused(void **state)
{
    char dir[TEMP_DIR_BYTES], path[TEMP_DIR_BYTES + 16], why[VS_WHY_BYTES];
    struct users u;

    (void)state;
    temp_dir_make(dir);
    snprintf(path, sizeof(path), "%s/users", dir);
    assert_int_equal(text_file_save(path, KEY, 0640), 0);
    assert_int_equal(users_load(path, &u, why), -EACCES);
    assert_non_null(strstr(why, "chmod 600"));
    assert_int_equal(CHANGE(path, why, "anna", "correct horse", 0), -EACCES);
    assert_int_equal(text_file_save(path, KEY "nonsense\n", 0600), 0);
    assert_int_equal(users_load(path, &u, why), -EINVAL);
    assert_non_null(strstr(why, "users:2: "));
    assert_int_equal(CHANGE(path, why, "anna", "correct horse", 0), -EINVAL);
    temp_dir_remove(dir);
}

static void weak_passwords_and_odd_names_are_refused(void **state)
{
    struct users u = { .count = 0 };
    char why[VS_WHY_BYTES], name[USER_NAME_BYTES + 1];

    (void)state;
    memset(name, 'a', sizeof(name));
    name[USER_NAME_BYTES] = '\0';
    assert_int_equal(users_set(&u, "anna", 0, "seven 7", why), -EINVAL);
    assert_int_equal(users_set(&u, "", 0, "correct horse", why), -EINVAL);
    assert_int_equal(users_set(&u, "anna b", 0, "correct horse", why), -EINVAL);
    assert_int_equal(users_set(&u, "anna\nuser", 0, "correct horse", why), -EINVAL);
    assert_int_equal(users_set(&u, name, 0, "correct horse", why), -EINVAL);
    assert_int_equal(u.count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_file_works_as_editors_save_it),
        cmocka_unit_test(an_accent_may_be_composed_or_not),
        cmocka_unit_test(every_line_is_a_user_or_the_key),
        cmocka_unit_test(passwords_and_roles_are_kept_in_a_private_file),
        cmocka_unit_test(only_the_right_password_is_right),
        cmocka_unit_test(what_others_can_read_is_refused),
        cmocka_unit_test(weak_passwords_and_odd_names_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
