/* Which files are the certificate of a web page. tests/e2e/cases/web_tls.sh has a page that shows
 * it. */
#include "common/base/err.h"
#include "common/cluster/x509.h"
#include "common/http/site_cert.h"
#include "common/os/text_file.h"
#include "tests/support/temp_dir.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

static struct http_site_cert *opened; /* stays until the process ends */

struct rig {
    char dir[TEMP_DIR_BYTES], key[TEMP_DIR_BYTES + 16], chain[TEMP_DIR_BYTES + 16];
};

/* Write a new key and its certificate. */
static void make(const struct rig *rig)
{
    const struct x509_grant grant = { NULL, 0, INT64_C(1) << 32, "DNS:nas" };
    char *key, *request, *cert;

    assert_int_equal(x509_key_new(&key), 0);
    assert_int_equal(x509_request(key, &request), 0);
    assert_int_equal(x509_certify(NULL, key, request, &grant, &cert), 0);
    assert_int_equal(text_file_save(rig->key, key, 0600), 0);
    assert_int_equal(text_file_save(rig->chain, cert, 0644), 0);
    x509_key_free(key);
    free(request);
    free(cert);
}

static int setup(void **state)
{
    struct rig *rig = test_calloc(1, sizeof(*rig));

    temp_dir_make(rig->dir);
    snprintf(rig->key, sizeof(rig->key), "%s/" SITE_CERT_KEY, rig->dir);
    snprintf(rig->chain, sizeof(rig->chain), "%s/" SITE_CERT_CHAIN, rig->dir);
    *state = rig;
    return 0;
}

static int teardown(void **state)
{
    struct rig *rig = *state;

    temp_dir_remove(rig->dir);
    test_free(rig);
    return 0;
}

static void a_certificate_and_its_key_have_a_fingerprint(void **state)
{
    char why[VS_WHY_BYTES], print[SITE_CERT_PRINT_BYTES];
    struct rig *rig = *state;

    assert_int_equal(http_site_cert_open(&opened, rig->dir, why), -ENOENT);
    assert_non_null(strstr(why, "web-cert"));
    make(rig);
    assert_int_equal(http_site_cert_open(&opened, rig->dir, why), 0);
    http_site_cert_print(opened, print);
    assert_int_equal(strlen(print), 95);
    assert_int_equal(strspn(print, "0123456789ABCDEF:"), 95);
}

static void a_key_that_all_may_read_or_of_another_certificate_is_refused(void **state)
{
    char why[VS_WHY_BYTES], *former;
    struct rig *rig = *state;
    size_t len;

    make(rig);
    assert_int_equal(chmod(rig->key, 0644), 0);
    assert_int_equal(http_site_cert_open(&opened, rig->dir, why), -EACCES);
    assert_non_null(strstr(why, "chmod 600"));
    assert_int_equal(text_file_load(rig->key, X509_PEM_BYTES_MAX, &former, &len), 0);
    make(rig);
    assert_int_equal(text_file_save(rig->key, former, 0600), 0);
    assert_int_equal(http_site_cert_open(&opened, rig->dir, why), -EINVAL);
    free(former);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_certificate_and_its_key_have_a_fingerprint, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            a_key_that_all_may_read_or_of_another_certificate_is_refused, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
