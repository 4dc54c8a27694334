/* Statements that members of a cluster sign. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/ca.h"
#include "common/cluster/signature.h"
#include "tests/support/temp_dir.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define STATEMENT "chunk 7 was deleted"

static char dir[TEMP_DIR_BYTES];

/* Be the member `name` of the cluster `ca` from now on. */
static void become(const char *ca, const char *name, int64_t born_s)
{
    char path[TEMP_DIR_BYTES + 16], folder[CLUSTER_CA_PATH_BYTES], why[VS_WHY_BYTES];

    snprintf(path, sizeof(path), "%s/%s", dir, ca);
    assert_int_equal(cluster_ca_make(path, born_s, why), 0);
    assert_int_equal(cluster_ca_member(path, name, born_s, 0, folder, why), 0);
    assert_int_equal(http_identity_load(folder, name, why), 0);
}

static int64_t now_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

static int setup(void **state)
{
    (void)state;
    temp_dir_make(dir);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    temp_dir_remove(dir);
    return 0;
}

static int check(const char *text, struct http_member *signer)
{
    uint8_t bytes[SIGNED_BYTES_MAX];
    size_t len;
    int r = signature_check(text, bytes, &len, signer);

    if (r == 0) {
        assert_int_equal(len, sizeof(STATEMENT));
        assert_memory_equal(bytes, STATEMENT, len);
    }
    return r;
}

static void another_member_reads_the_statement_and_who_signed_it(void **state)
{
    struct http_member signer;
    char *text;

    (void)state;
    become("ca", "meta/1", now_s());
    assert_int_equal(signature_make(STATEMENT, sizeof(STATEMENT), &text), 0);
    assert_true(signature_is_text(text, strlen(text)));
    become("ca", "node/n1", now_s());
    assert_int_equal(check(text, &signer), 0);
    assert_string_equal(signer.name, "meta/1");
    assert_int_equal(signer.role, HTTP_ROLE_META);
    become("other", "node/n1", now_s());
    assert_int_equal(check(text, &signer), -EACCES);
    free(text);
}

static void a_changed_or_combined_statement_is_refused(void **state)
{
    struct http_member signer;
    char *text, *other, *mixed;
    size_t len;

    (void)state;
    become("ca", "meta/1", now_s());
    assert_int_equal(signature_make(STATEMENT, sizeof(STATEMENT), &text), 0);
    assert_int_equal(signature_make("another one", 11, &other), 0);
    assert_true(asprintf(&mixed, "%.*s%s", (int)strcspn(text, "."), text, strchr(other, '.')) > 0);
    assert_int_equal(check(mixed, &signer), -EACCES);
    len = strlen(text);
    for (size_t i = 0; i < len; i += 7) {
        char was = text[i];

        text[i] = was == 'A' ? 'B' : 'A';
        assert_int_equal(check(text, &signer), -EACCES);
        text[i] = '\0';
        assert_int_equal(check(text, &signer), -EACCES);
        text[i] = was;
    }
    assert_int_equal(check(text, &signer), 0);
    assert_int_equal(check("..", &signer), -EACCES);
    free(text);
    free(other);
    free(mixed);
}

static void a_signer_whose_certificate_has_ended_is_refused(void **state)
{
    struct http_member signer;
    char *text;

    (void)state;
    become("old", "meta/1", now_s() - INT64_C(36500) * 86400);
    assert_int_equal(signature_make(STATEMENT, sizeof(STATEMENT), &text), 0);
    assert_int_equal(check(text, &signer), -EACCES);
    free(text);
}

static void a_signer_whose_certificate_was_revoked_is_refused(void **state)
{
    char path[TEMP_DIR_BYTES + 16], why[VS_WHY_BYTES], *text, *revoked;
    struct http_member signer;

    (void)state;
    become("lost", "meta/1", now_s());
    assert_int_equal(signature_make(STATEMENT, sizeof(STATEMENT), &text), 0);
    become("lost", "node/n1", now_s());
    assert_int_equal(check(text, &signer), 0);
    snprintf(path, sizeof(path), "%s/lost", dir);
    assert_int_equal(cluster_ca_revoke(path, "meta/1", now_s(), &revoked, why), 0);
    assert_int_equal(http_identity_reload(revoked, why), 1);
    assert_int_equal(check(text, &signer), -EACCES);
    free(revoked);
    free(text);
}

static void only_text_that_a_header_may_have_is_taken(void **state)
{
    (void)state;
    assert_true(signature_is_text("aZ09+/=.", 8));
    assert_false(signature_is_text("", 0));
    assert_false(signature_is_text("a\r\nb", 4));
    assert_false(signature_is_text("a\0b", 3));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_member_reads_the_statement_and_who_signed_it),
        cmocka_unit_test(a_changed_or_combined_statement_is_refused),
        cmocka_unit_test(a_signer_whose_certificate_has_ended_is_refused),
        cmocka_unit_test(a_signer_whose_certificate_was_revoked_is_refused),
        cmocka_unit_test(only_text_that_a_header_may_have_is_taken),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
