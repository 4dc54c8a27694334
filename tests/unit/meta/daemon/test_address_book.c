/* address_book: which address of a replica wins. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/daemon/address_book.h"

#include <stdio.h>
#include <string.h>

static struct address_book book;

/* Start replica 1 again with this command line; the result is in `book`. */
static void restart(const char *listen, const char *own, const char *second)
{
    static struct meta_options last;
    struct meta_options o = { .id = 1, .listen = listen, .peer_count = 1, .peer = { { .id = 2 } } };
    struct vs_json *saved = book.own_pid != 0 ? vs_json_object() : NULL;

    snprintf(o.url, sizeof(o.url), "%s", own);
    snprintf(o.peer[0].url, sizeof(o.peer[0].url), "%s", second);
    if (saved != NULL) {
        address_book_to_json(&book, saved);
        address_book_note_options(&book, &last, saved);
    }
    address_book_init(&book, &o, saved);
    vs_json_free(saved);
    last = o;
}

static bool hear(unsigned id, const char *url, unsigned moves)
{
    struct vs_json *j;
    char text[400];
    bool is_new;

    snprintf(text, sizeof(text), "{\"moved\":[{\"id\":%u,\"url\":\"%s\",\"moves\":%u}]}", id, url,
             moves);
    assert_int_equal(vs_json_parse(text, strlen(text), &j), 0);
    is_new = address_book_merge(&book, j);
    vs_json_free(j);
    return is_new;
}

static int setup(void **state)
{
    (void)state;
    book.own_pid = 0;
    restart("a:1", "http://a:1", "http://b:1");
    return 0;
}

static void a_changed_listen_address_is_a_move_once(void **state)
{
    (void)state;
    restart("a:1", "http://a:1", "http://b:1");
    assert_int_equal(book.count, 0);
    for (unsigned i = 0; i < 2; i++) {
        restart("c:1", "http://a:1", "http://b:1");
        assert_string_equal(book.entry[0].at.url, "http://c:1");
        assert_int_equal(address_book_moves(&book), 1);
    }
}

static void a_name_is_not_replaced_by_the_address_behind_it(void **state)
{
    (void)state;
    restart("10.0.0.1:1", "http://name:1", "http://b:1");
    restart("10.0.0.2:1", "http://name:1", "http://b:1");
    restart("0.0.0.0:1", "http://name:1", "http://b:1");
    assert_string_equal(book.entry[0].at.url, "http://name:1");
    assert_int_equal(address_book_moves(&book), 1);
}

static void the_entry_with_more_moves_wins(void **state)
{
    (void)state;
    assert_true(hear(2, "http://new:1", 2));
    assert_false(hear(2, "http://old:1", 1));
    assert_false(hear(2, "no url", 3));
    assert_false(hear(0, "http://x:1", 3));
    restart("a:1", "http://a:1", "http://b:1");
    assert_string_equal(book.entry[0].at.url, "http://new:1");
}

static void an_edited_command_line_wins_over_the_saved_address(void **state)
{
    (void)state;
    assert_true(hear(2, "http://saved:1", 1));
    for (unsigned i = 0; i < 2; i++) {
        restart("a:1", "http://a:1", "http://edited:1");
        assert_string_equal(book.entry[0].at.url, "http://edited:1");
    }
}

static void a_replica_corrects_what_others_know_of_it(void **state)
{
    (void)state;
    assert_true(hear(1, "http://former:1", 4));
    assert_string_equal(book.entry[0].at.url, "http://a:1");
    assert_int_equal(address_book_moves(&book), 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_changed_listen_address_is_a_move_once, setup),
        cmocka_unit_test_setup(a_name_is_not_replaced_by_the_address_behind_it, setup),
        cmocka_unit_test_setup(the_entry_with_more_moves_wins, setup),
        cmocka_unit_test_setup(an_edited_command_line_wins_over_the_saved_address, setup),
        cmocka_unit_test_setup(a_replica_corrects_what_others_know_of_it, setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
