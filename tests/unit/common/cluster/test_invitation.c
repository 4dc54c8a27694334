/* The file with which a machine joins a cluster. */
#include "common/base/err.h"
#include "common/cluster/invitation.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct invitation sample(void)
{
    struct invitation i = { .ca = strdup("the ca"),
                            .cert = strdup("a cert"),
                            .key = strdup("a key") };

    assert_int_equal(http_member_parse("node/n3", &i.member), 0);
    i.cluster.cluster.b[0] = 7;
    i.cluster.metas_count = 1;
    i.cluster.metas[0] = (struct cluster_member){ .id = "1", .url = "https://10.0.0.1:7101" };
    i.cluster.nodes_count = 1;
    i.cluster.nodes[0] = (struct cluster_member){ .id = "n1", .url = "https://10.0.0.2:7001" };
    memcpy(i.cluster.tls, "/etc", 5);
    return i;
}

static void an_invitation_is_read_as_it_was_written(void **state)
{
    struct invitation i = sample(), back;
    char why[VS_WHY_BYTES] = "", *text = NULL;

    (void)state;
    assert_int_equal(invitation_print(&i, &text, why), 0);
    assert_string_equal(why, "");
    assert_int_equal(invitation_parse(&back, text, strlen(text), why), 0);
    assert_string_equal(back.member.name, "node/n3");
    assert_string_equal(back.ca, i.ca);
    assert_string_equal(back.cert, i.cert);
    assert_string_equal(back.key, i.key);
    assert_string_equal(back.cluster.metas[0].url, i.cluster.metas[0].url);
    invitation_close(&back);

    /* every text that is cut off */
    for (size_t len = 0; len + 1 < strlen(text); len++)
        assert_int_equal(invitation_parse(&back, text, len, why), -EINVAL);
    invitation_close(&i);
    free(text);
}

static void other_texts_are_refused_with_a_sentence(void **state)
{
    static const char *const texts[] = {
        "",
        "{}",
        "[]",
        "{\"version\":1}",
        "{\"version\":1,\"member\":\"root/x\",\"ca\":\"\",\"certificate\":\"\",\"key\":\"\"}",
        "{\"version\":1,\"member\":\"node/../x\",\"ca\":\"\",\"certificate\":\"\",\"key\":\"\","
        "\"cluster\":{}}",
    };
    char why[VS_WHY_BYTES] = "";
    struct invitation i;

    (void)state;
    for (size_t n = 0; n < sizeof(texts) / sizeof(texts[0]); n++) {
        assert_int_equal(invitation_parse(&i, texts[n], strlen(texts[n]), why), -EINVAL);
        assert_non_null(strstr(why, "vstackfs cluster invite"));
    }
    assert_int_equal(invitation_parse(&i, "{\"version\":2}", 13, why), -EINVAL);
    assert_non_null(strstr(why, "another version"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_invitation_is_read_as_it_was_written),
        cmocka_unit_test(other_texts_are_refused_with_a_sentence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
