/* What a mount does at this moment: files that are being written, beside the state of all. */
#include "common/base/err.h"
#include "common/os/min_timeout.h"
#include "fs/mount/report/live.h"
#include "tests/support/names_rig.h"
#include "tests/support/timing.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct vs_json *live(struct names_rig *r)
{
    struct vs_json *j;
    int e = 1;

    r->fs->opt.mountpoint = "/mnt/videos";
    r->fs->opt.data_dir = "/data";
    j = live_json(r->fs, &reader_admin, &e);
    assert_int_equal(e, 0);
    return j;
}

static uint64_t number(const struct vs_json *j, const char *key)
{
    uint64_t v = 0;

    assert_int_equal(vs_json_get_u64(j, key, &v), 0);
    return v;
}

static void a_file_is_an_upload_until_it_is_closed(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, NS_INO_ROOT, "film.mkv");
    struct vs_json *j;
    const struct vs_json *u;

    names_rig_write(r, f, 0, "seven b");
    j = live(r);
    assert_string_equal(vs_json_get_text(j, "state"), "ok");
    assert_int_equal(number(j, "uploads_count"), 1);
    assert_int_equal(number(j, "streams_count"), 0);
    assert_int_equal(number(j, "written_bytes"), 7);
    u = vs_json_first(vs_json_get(j, "uploads"));
    assert_string_equal(vs_json_get_text(u, "path"), "film.mkv");
    assert_int_equal(number(u, "size"), 7);
    vs_json_free(j);
    assert_int_equal(names_rig_close_file(r, f), 0);
    j = live(r);
    assert_int_equal(number(j, "uploads_count"), 0);
    assert_int_equal(vs_json_count(vs_json_get(j, "uploads")), 0);
    vs_json_free(j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(a_file_is_an_upload_until_it_is_closed),
    };

    vs_min_timeout_set_ms(HANG_MS);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
