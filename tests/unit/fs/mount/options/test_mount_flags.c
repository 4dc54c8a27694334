/* Options of mount(8) as flags of mount(2), whose values these are. */
#include "fs/mount/options/mount_flags.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>

#include <cmocka.h>

static_assert(
    (int)MOUNT_FLAG_RDONLY == (int)MS_RDONLY && (int)MOUNT_FLAG_NOSUID == (int)MS_NOSUID &&
        (int)MOUNT_FLAG_NODEV == (int)MS_NODEV && (int)MOUNT_FLAG_NOEXEC == (int)MS_NOEXEC &&
        (int)MOUNT_FLAG_SYNC == (int)MS_SYNCHRONOUS && (int)MOUNT_FLAG_REMOUNT == (int)MS_REMOUNT &&
        (int)MOUNT_FLAG_DIRSYNC == (int)MS_DIRSYNC && (int)MOUNT_FLAG_NOATIME == (int)MS_NOATIME &&
        (int)MOUNT_FLAG_NODIRATIME == (int)MS_NODIRATIME &&
        (int)MOUNT_FLAG_RELATIME == (int)MS_RELATIME &&
        (int)MOUNT_FLAG_STRICTATIME == (int)MS_STRICTATIME &&
        (int)MOUNT_FLAG_LAZYTIME == (int)MS_LAZYTIME,
    "the flags are those of mount(2)");

/* The flags after these options, in this order. */
static unsigned long flags_of(const char *options)
{
    unsigned long flags = MOUNT_FLAGS_DEFAULT;
    char copy[256], *save = NULL;

    snprintf(copy, sizeof(copy), "%s", options);
    for (char *o = strtok_r(copy, ",", &save); o != NULL; o = strtok_r(NULL, ",", &save))
        if (!mount_flags_take(&flags, o))
            fail_msg("%s is not known", o);
    return flags;
}

static void the_last_of_opposites_wins(void **state)
{
    (void)state;
    assert_int_equal(flags_of("ro,suid,dev,noexec"), MS_RDONLY | MS_NOEXEC);
    assert_int_equal(flags_of("ro,rw,suid,nosuid,noexec,exec"), MS_NOSUID | MS_NODEV);
    assert_int_equal(flags_of("suid,dev,noatime,relatime"), MS_RELATIME);
    assert_int_equal(flags_of("suid,dev,relatime,noatime,nodiratime"), MS_NOATIME | MS_NODIRATIME);
    assert_int_equal(flags_of("suid,dev,sync,dirsync,async"), MS_DIRSYNC);
}

static void what_is_for_mount_itself_changes_nothing(void **state)
{
    (void)state;
    assert_int_equal(flags_of("defaults,noauto,user,users,owner,group,_netdev,nofail,comment=a"),
                     MOUNT_FLAGS_DEFAULT);
    assert_int_equal(flags_of("x-systemd.automount,X-mount.mkdir=755,user=karl"),
                     MOUNT_FLAGS_DEFAULT);
}

static void other_options_are_not_taken(void **state)
{
    static const char *const others[] = { "",  "RO",      "ro=1",         "noatimes",
                                          "x", "comment", "taken=replace" };
    unsigned long flags = 0;

    (void)state;
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        assert_false(mount_flags_take(&flags, others[i]));
    assert_int_equal(flags, 0);
}

static void libfuse_gets_what_it_knows(void **state)
{
    char text[MOUNT_FLAGS_TEXT_BYTES];

    (void)state;
    assert_int_equal(mount_flags_text(MOUNT_FLAGS_DEFAULT, true, text), 0);
    assert_string_equal(text, "");
    assert_int_equal(
        mount_flags_text(flags_of("ro,suid,dev,noexec,sync,dirsync,noatime"), true, text), 0);
    assert_string_equal(text, ",ro,suid,dev,noexec,sync,dirsync,noatime");
    assert_int_equal(mount_flags_text(flags_of("suid,dev,relatime"), false, text), 0);
    assert_string_equal(text, "");
    assert_int_equal(mount_flags_text(flags_of("nosymfollow,nodiratime,lazytime"), true, text),
                     MOUNT_FLAG_NOSYMFOLLOW | MS_NODIRATIME | MS_LAZYTIME);
    assert_string_equal(text, "");
}

static void a_label_is_quoted_and_escaped(void **state)
{
    char text[MOUNT_CONTEXTS_BYTES] = "", longest[MOUNT_CONTEXTS_BYTES] = "context=";

    (void)state;
    assert_true(mount_flags_add_context(text, "fscontext=a:b:c:s0"));
    assert_true(mount_flags_add_context(text, "context=\"a:b:c:s0:c1,c2\""));
    assert_false(mount_flags_add_context(text, "context="));
    assert_false(mount_flags_add_context(text, "context=\"a,suid"));
    assert_false(mount_flags_add_context(text, "context=\"a\",suid,\"b\""));
    memset(longest + 8, ',', sizeof(longest) / 2);
    assert_false(mount_flags_add_context(text, longest));
    assert_string_equal(text, ",fscontext=a:b:c:s0,context=\"a:b:c:s0:c1\\,c2\"");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_of_opposites_wins),
        cmocka_unit_test(what_is_for_mount_itself_changes_nothing),
        cmocka_unit_test(other_options_are_not_taken),
        cmocka_unit_test(a_label_is_quoted_and_escaped),
        cmocka_unit_test(libfuse_gets_what_it_knows),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
