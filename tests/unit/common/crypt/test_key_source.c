/* key_source: the same secret comes out of a file, a pipe and a credential; a file that others can
 * read is refused. */
#include "common/crypt/key_source.h"
#include "tests/support/temp_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct rig {
    char dir[TEMP_DIR_BYTES], path[TEMP_DIR_BYTES + 32], why[VS_WHY_BYTES];
};

static int setup(void **state)
{
    struct rig *x = calloc(1, sizeof(*x));

    temp_dir_make(x->dir);
    snprintf(x->path, sizeof(x->path), "%s/" KEY_CREDENTIAL, x->dir);
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct rig *x = *state;

    temp_dir_remove(x->dir);
    free(x);
    return 0;
}

static void file_write(const struct rig *x, const char *text, mode_t mode)
{
    int fd;

    unlink(x->path); /* only root could write over a read-only file */
    fd = open(x->path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(fchmod(fd, mode), 0);
    close(fd);
}

/* Read the secret of `file` and compare it with this text. */
static void reads_as(struct rig *x, const char *file, const char *text)
{
    struct key_source s = { .file = file };
    struct key_secret want;

    assert_int_equal(key_source_read(&s, true, x->why), 0);
    key_secret_make(&want, text, strlen(text));
    assert_string_equal(s.secret.text, want.text);
    key_source_wipe(&s);
    assert_int_equal(s.secret.text[0], '\0');
}

static void a_newline_at_the_end_does_not_count(void **state)
{
    struct rig *x = *state;

    file_write(x, "a passphrase\n", 0600);
    reads_as(x, x->path, "a passphrase");
    file_write(x, "a passphrase", 0400);
    reads_as(x, x->path, "a passphrase");
    file_write(x, "two\nlines\n\n", 0600);
    reads_as(x, x->path, "two\nlines\n");
}

static int open_with(struct rig *x, const struct key_slots *slots, const char *text)
{
    struct key_source s = { .file = x->path };
    struct crypt_key got;

    file_write(x, text, 0600);
    assert_int_equal(key_source_read(&s, false, x->why), 0);
    snprintf(x->why, sizeof(x->why), "%s", key_source_hint(&s));
    return key_source_open(&s, slots, &got);
}

/* A cheap slot, wrapped as docs/FORMAT.md describes it. */
static struct key_slots slots_for(const char *secret_text)
{
    struct key_slots slots = { .at = { { .number = 1, .cost = { 4, 1, 1 } } }, .count = 1 };
    struct crypt_key own, key = { { 7 } };
    struct key_secret secret;

    key_secret_make(&secret, secret_text, strlen(secret_text));
    assert_int_equal(secret_hash(secret.text, slots.at[0].salt, &slots.at[0].cost, own.bytes), 0);
    assert_int_equal(crypt_encrypt(&own, &(struct vs_id){ { 0 } }, key.bytes, CRYPT_KEY_BYTES,
                                   slots.at[0].wrapped),
                     0);
    return slots;
}

#define BOM "\xef\xbb\xbf"

static void crlf_and_a_bom_do_not_matter_on_either_side(void **state)
{
    static const char *const made[] = { "passphrase", "passphrase\r", BOM "passphrase",
                                        BOM "passphrase\r" };
    static const char *const files[] = { "passphrase", "passphrase\n", "passphrase\r\n",
                                         BOM "passphrase\n", BOM "passphrase\r\n" };
    struct rig *x = *state;
    struct key_slots slots;

    for (size_t m = 0; m < sizeof(made) / sizeof(made[0]); m++) {
        slots = slots_for(made[m]);
        for (size_t f = 0; f < sizeof(files) / sizeof(files[0]); f++)
            assert_int_equal(open_with(x, &slots, files[f]), 0);
        assert_int_equal(open_with(x, &slots, "passphras\r\n"), -EACCES);
    }
    assert_int_equal(open_with(x, &slots, "\xff\xfepassphrase"), -EACCES);
    assert_non_null(strstr(x->why, "UTF-16"));
    assert_int_equal(open_with(x, &slots, "two\r\nlines\r\n"), -EACCES);
    assert_non_null(strstr(x->why, "CRLF"));
    assert_int_equal(open_with(x, &slots, "passphrase\n\n"), -EACCES);
    assert_non_null(strstr(x->why, "blank line"));
    assert_int_equal(open_with(x, &slots, "# mine\npassphrase\n"), -EACCES);
    assert_non_null(strstr(x->why, "comment"));
    assert_int_equal(open_with(x, &slots, "\"passphrase\"\n"), -EACCES);
    assert_non_null(strstr(x->why, "quotes"));
    slots = slots_for("two\r\nlines\r");
    assert_int_equal(open_with(x, &slots, "two\r\nlines\r\n"), 0);
}

static void an_accent_may_be_composed_or_not(void **state)
{
    static const char *const made[] = { "caf\xc3\xa9 th\xc3\xa9",
                                        BOM "cafe\xcc\x81 the\xcc\x81\r" };
    static const char mixed[] = "cafe\xcc\x81 th\xc3\xa9", latin1[] = "caf\xe9 th\xe9";
    struct rig *x = *state;
    struct key_slots slots;

    for (size_t m = 0; m < 2; m++) {
        slots = slots_for(made[m]);
        assert_int_equal(open_with(x, &slots, made[1 - m]), 0);
        assert_int_equal(open_with(x, &slots, mixed), 0);
        assert_int_equal(open_with(x, &slots, "cafe and the"), -EACCES);
    }
    /* Bytes in no normal form still open their own slot. */
    slots = slots_for(mixed);
    assert_int_equal(open_with(x, &slots, mixed), 0);
    slots = slots_for(latin1);
    assert_int_equal(open_with(x, &slots, latin1), 0);
}

static void two_secrets_come_from_two_lines(void **state)
{
    static const char text[] = "first secret\nsecond secret\n";
    struct rig *x = *state;
    int ends[2], stdin_fd = dup(STDIN_FILENO);

    assert_int_equal(pipe(ends), 0);
    assert_int_equal(write(ends[1], text, strlen(text)), strlen(text));
    close(ends[1]);
    dup2(ends[0], STDIN_FILENO);
    close(ends[0]);
    reads_as(x, "-", "first secret");
    reads_as(x, "-", "second secret");
    dup2(stdin_fd, STDIN_FILENO);
    close(stdin_fd);
}

static void without_a_file_systemd_is_asked(void **state)
{
    struct rig *x = *state;
    struct key_source s = { .file = NULL };

    unsetenv("CREDENTIALS_DIRECTORY");
    assert_int_equal(key_source_read(&s, false, x->why), -ENOKEY);
    assert_non_null(strstr(x->why, "--key-file"));
    setenv("CREDENTIALS_DIRECTORY", x->dir, 1);
    assert_int_equal(key_source_read(&s, false, x->why), -ENOKEY);
    file_write(x, "from the TPM", 0440);
    reads_as(x, NULL, "from the TPM");
    unsetenv("CREDENTIALS_DIRECTORY");
}

static void what_cannot_be_a_key_is_refused(void **state)
{
    struct rig *x = *state;
    struct key_source s = { .file = x->path };

    assert_int_equal(key_source_read(&s, false, x->why), -ENOENT);
    file_write(x, "a passphrase", 0640);
    assert_int_equal(key_source_read(&s, false, x->why), -EACCES);
    assert_non_null(strstr(x->why, "chmod 600"));
    file_write(x, "\n", 0600);
    assert_int_equal(key_source_read(&s, false, x->why), -EINVAL);
    file_write(x, "short", 0600);
    assert_int_equal(key_source_read(&s, true, x->why), -EINVAL);
    assert_int_equal(key_source_read(&s, false, x->why), 0);
    s.is_read = false;
    assert_int_equal(truncate(x->path, KEY_FILE_BYTES_MAX + 1), 0);
    assert_int_equal(key_source_read(&s, false, x->why), -EMSGSIZE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_newline_at_the_end_does_not_count),
        TEST(crlf_and_a_bom_do_not_matter_on_either_side),
        TEST(an_accent_may_be_composed_or_not),
        TEST(two_secrets_come_from_two_lines),
        TEST(without_a_file_systemd_is_asked),
        TEST(what_cannot_be_a_key_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
