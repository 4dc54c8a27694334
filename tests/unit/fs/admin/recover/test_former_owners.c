/* What a recovery adds to the record of the former machine. */
#include "fs/admin/recover/former_owners.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include "meta/names/read.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

static void add_inode(struct kv *ns, uint64_t ino, uint32_t mode, uint32_t uid, uint32_t gid)
{
    const struct ns_inode i = { .attr = { .ino = ino, .mode = mode, .uid = uid, .gid = gid } };
    const struct ns_key key = ns_key_u64(NS_T_INODE, ino);

    assert_int_equal(ns_write_record(ns, &key, &i), 0);
}

/* The library has a deleted file of the user 1001, and its top belongs to the group 1005. */
static void assert_marked(const char *record, uint32_t top_mode, const char *expected_start)
{
    struct vs_buf text = { 0 };
    struct kv *ns;

    assert_int_equal(kv_mem_new(&ns), 0);
    add_inode(ns, NS_INO_ROOT, S_IFDIR | top_mode, 0, 1005);
    add_inode(ns, NS_INO_FIRST, S_IFREG | 0600, 1001, 0);
    assert_int_equal(vs_buf_append(&text, record, strlen(record), SIZE_MAX), 0);
    assert_int_equal(former_owners_mark(ns, &text), 0);
    assert_true(text.len > strlen(expected_start));
    assert_memory_equal(text.data, expected_start, strlen(expected_start));
    vs_buf_close(&text);
    kv_close(ns);
}

static void only_accounts_with_files_are_marked(void **state)
{
    (void)state;
    assert_marked("{\"users\":[{\"id\":1005},{\"id\":1001}],\"groups\":[{\"id\":1001}]}", 02775,
                  "{\"users\":[{\"id\":1005},{\"id\":1001,\"has_files\":true}],"
                  "\"groups\":[{\"id\":1001}],\"recovery\":");
}

static void a_record_without_accounts_gets_the_group_that_setup_has_made(void **state)
{
    (void)state;
    assert_marked("{\"user\":\"anna\"}", 02775,
                  "{\"user\":\"anna\",\"groups\":[{\"name\":\"media\",\"id\":1005,"
                  "\"has_files\":true}],\"recovery\":");
    assert_marked("{\"user\":\"anna\"}", 0755, "{\"user\":\"anna\",\"recovery\":");
    assert_marked("{\"options\":[]}", 02775, "{\"options\":[],\"recovery\":");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_accounts_with_files_are_marked),
        cmocka_unit_test(a_record_without_accounts_gets_the_group_that_setup_has_made),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
