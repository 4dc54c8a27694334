/* keys: each secret opens the store until its slot is removed, and the text of the slots may be
 * anything. */
#include "common/base/err.h"
#include "common/crypt/keys.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct key_secret secret_of(const char *text)
{
    struct key_secret s;

    key_secret_make(&s, text, strlen(text));
    return s;
}

static void any_secret_opens_until_its_slot_is_removed(void **state)
{
    struct key_secret first = secret_of("first secret"), second = secret_of("second secret");
    struct crypt_key *key = crypt_key_new(NULL), *copy = crypt_key_new(key), got;
    struct key_slots s = { .count = 0 };

    (void)state;
    assert_memory_equal(key, copy, sizeof(*key));
    assert_int_equal(key_slots_add(&s, &first, KEY_CHOSEN, key, 1), 0);
    assert_int_equal(key_slots_open(&s, &second, &got), -EACCES);
    assert_int_equal(key_slots_add(&s, &first, KEY_CHOSEN, key, 1), -EEXIST);
    assert_int_equal(key_slots_add(&s, &second, KEY_CHOSEN, key, 2), 0);
    assert_int_equal(key_slots_open(&s, &second, &got), 1);
    assert_memory_equal(&got, key, sizeof(got));
    assert_int_equal(key_slots_remove(&s, 3), -ENOENT);
    assert_int_equal(key_slots_remove(&s, 1), 0);
    assert_int_equal(key_slots_open(&s, &first, &got), -EACCES);
    assert_int_equal(key_slots_open(&s, &second, &got), 0);
    assert_int_equal(s.at[0].number, 2);
    assert_int_equal(key_slots_remove(&s, 2), -EBUSY);
    crypt_key_free(key);
    crypt_key_free(copy);
}

static void the_text_brings_the_slots_back_and_no_secret(void **state)
{
    struct key_secret secret = secret_of("a secret");
    struct crypt_key *key = crypt_key_new(NULL), got;
    struct key_slots s = { .count = 0 }, back;
    struct vs_buf text = { 0 };

    (void)state;
    assert_int_equal(key_slots_add(&s, &secret, KEY_CHOSEN, key, 1234), 0);
    assert_int_equal(key_slots_print(&s, &text), 0);
    assert_true(text.len < KEY_SLOTS_TEXT_MAX / KEY_SLOTS_MAX);
    assert_null(memmem(text.data, text.len, secret.text, 16));
    assert_int_equal(key_slots_parse(text.data, text.len, &back), 0);
    assert_int_equal(back.at[0].made_s, 1234);
    assert_int_equal(back.at[0].cost.log_n, 17);
    assert_int_equal(key_slots_open(&back, &secret, &got), 0);
    assert_memory_equal(&got, key, sizeof(got));
    for (size_t len = 0; len < text.len; len++)
        assert_int_equal(key_slots_parse(text.data, len, &back), -VS_ECORRUPT);
    vs_buf_close(&text);
    crypt_key_free(key);
}

static void other_texts_are_refused(void **state)
{
    static const char *const bad[] = {
        "{}",
        "[]",
        "{\"format\":1,\"slots\":[]}",
        "{\"format\":1,\"slots\":[{}]}",
        "{\"format\":1,\"slots\":[{\"slot\":1,\"made_s\":1,\"log_n\":30,\"r\":8,\"p\":1,"
        "\"salt\":\"00000000000000000000000000000000\",\"wrapped\":\"00\"}]}",
    };
    static const char newer[] = "{\"format\":2}";
    struct key_slots s;

    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        assert_int_equal(key_slots_parse(bad[i], strlen(bad[i]), &s), -VS_ECORRUPT);
    assert_int_equal(key_slots_parse(newer, strlen(newer), &s), -VS_ENEWER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_secret_opens_until_its_slot_is_removed),
        cmocka_unit_test(the_text_brings_the_slots_back_and_no_secret),
        cmocka_unit_test(other_texts_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
