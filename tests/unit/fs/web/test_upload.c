/* Uploads over HTTP into a folder that looks like a mount: a server with the routes of uploads
 * alone. */
#include "common/base/assert.h"
#include "common/base/json.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/web/upload.h"
#include "tests/support/raw_http.h"
#include "tests/support/temp_dir.h"
#include "tests/support/timing.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define PATH_BYTES 512

static struct {
    struct web web;
    struct http_server *server;
    uint16_t port;
    char dir[TEMP_DIR_BYTES];
} rig;

static const char *file(const char *name)
{
    static char path[TEMP_DIR_BYTES + PATH_BYTES];

    snprintf(path, sizeof(path), "%s/%s", rig.dir, name);
    return path;
}

static void write_text(const char *name, const char *text)
{
    FILE *f = fopen(file(name), "w");

    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

static void assert_text(const char *name, const char *text)
{
    char got[256] = "";
    FILE *f = fopen(file(name), "r");

    assert_non_null(f);
    got[fread(got, 1, sizeof(got) - 1, f)] = '\0';
    fclose(f);
    assert_string_equal(got, text);
}

static struct {
    pthread_t thread;
    bool is_started;
    char waiting[PATH_MAX], part[PATH_MAX], list[PATH_MAX];
    const char *name, *path;
} inbox;

/* Report the file when it has arrived, because only then its inode number is known. */
static void *inbox_main(void *arg)
{
    struct stat st;
    FILE *f;

    for (unsigned n = 0; stat(inbox.waiting, &st) < 0; n++) {
        VS_ASSERT(n < HANG_MS);
        usleep(1000);
    }
    f = fopen(inbox.part, "w");
    VS_ASSERT(f != NULL);
    fprintf(f,
            "{\"files\":[],\"results\":[{\"name\":\"%s\",\"path\":\"%s\",\"inode\":%ju,"
            "\"what\":\"%s\"}]}",
            inbox.name, inbox.path, (uintmax_t)st.st_ino, INBOX_SAME_TEXT);
    VS_ASSERT(fclose(f) == 0 && rename(inbox.part, inbox.list) == 0);
    return arg;
}

static void inbox_join(void)
{
    if (inbox.is_started)
        pthread_join(inbox.thread, NULL);
    inbox.is_started = false;
}

/* What the inbox of a mount would say of the file `name`, whose content the library has at `path`.
 */
static void published(const char *name, const char *path)
{
    inbox_join();
    write_text(path, "");
    write_text(".vstack/inbox", "{\"files\":[],\"results\":[]}");
    snprintf(inbox.waiting, sizeof(inbox.waiting), "%s/%s", file("inbox"), name);
    snprintf(inbox.part, sizeof(inbox.part), "%s", file(".vstack/inbox.part"));
    snprintf(inbox.list, sizeof(inbox.list), "%s", file(".vstack/inbox"));
    inbox.name = name;
    inbox.path = path;
    assert_int_equal(pthread_create(&inbox.thread, NULL, inbox_main, NULL), 0);
    inbox.is_started = true;
}

static int setup(void **state)
{
    struct http_server_config config = { .listen = "127.0.0.1:0",
                                         .routes = web_upload_routes,
                                         .arg = &rig.web };
    char why[VS_WHY_BYTES];
    struct stat st;

    (void)state;
    temp_dir_make(rig.dir);
    assert_int_equal(mkdir(file("inbox"), 0755), 0);
    assert_int_equal(mkdir(file(".vstack"), 0755), 0);
    assert_int_equal(stat(rig.dir, &st), 0);
    rig.web.mountpoint = rig.dir;
    rig.web.device = st.st_dev;
    assert_int_equal(vs_exec_start(&rig.web.exec, "web", 2), 0);
    config.route_count = web_upload_routes_count;
    assert_int_equal(http_server_start(&rig.server, &config, why), 0);
    rig.port = http_server_port(rig.server);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    inbox_join();
    http_server_stop(rig.server, 1000);
    vs_exec_stop(rig.web.exec);
    temp_dir_remove(rig.dir);
    return 0;
}

/* Send a request and return its status. `ret` is the answer's JSON, which the caller frees; NULL:
 * it is not wanted. */
static int ask(struct vs_json **ret, const char *request, const char *body)
{
    struct raw_answer a;
    int status = raw_ask(rig.port, &a, "%s HTTP/1.1\r\nHost: h\r\nContent-Length: %zu\r\n\r\n%s",
                         request, strlen(body), body);

    if (ret != NULL)
        assert_int_equal(vs_json_parse(a.body, a.body_bytes, ret), 0);
    raw_answer_close(&a);
    return status;
}

/* Begin an upload and return its id. */
static const char *begin(const char *request)
{
    static char id[WEB_UPLOAD_ID_BYTES];
    struct vs_json *j;

    assert_int_equal(ask(&j, request, ""), 200);
    assert_string_equal(vs_json_get_text(j, "state"), "receiving");
    snprintf(id, sizeof(id), "%s", vs_json_get_text(j, "id"));
    vs_json_free(j);
    return id;
}

static int piece(struct vs_json **ret, const char *id, unsigned offset, const char *body)
{
    char request[PATH_BYTES];

    snprintf(request, sizeof(request), "POST /upload/%s?offset=%u", id, offset);
    return ask(ret, request, body);
}

static void assert_offset(struct vs_json *j, uint64_t want)
{
    uint64_t got;

    assert_int_equal(vs_json_get_u64(j, "offset", &got), 0);
    assert_int_equal(got, want);
    vs_json_free(j);
}

static void a_film_arrives_in_pieces_and_gets_its_name_at_the_end(void **state)
{
    const char *id = begin("POST /upload?path=New/Folder/film.mkv&size=10&modified=1000000000500");
    char part[PATH_BYTES];
    struct vs_json *j;
    struct stat st;

    (void)state;
    snprintf(part, sizeof(part), "inbox/New/Folder/film.mkv.%s.part", id);
    assert_int_equal(piece(&j, id, 0, "0123"), 200);
    assert_offset(j, 4);
    assert_text(part, "0123");
    assert_int_equal(piece(&j, id, 0, "0123"), 409); /* the answer was lost, and it is sent again */
    assert_string_equal(vs_json_get_text(j, "code"), "offset");
    assert_offset(j, 4);
    assert_int_equal(piece(&j, id, 4, "4567890"), 400);
    assert_string_equal(vs_json_get_text(j, "code"), "size");
    assert_offset(j, 4);

    published("New/Folder/film.mkv", "elsewhere.mkv");
    assert_int_equal(piece(&j, id, 4, "456789"), 200);
    assert_string_equal(vs_json_get_text(j, "state"), "stored");
    assert_string_equal(vs_json_get_text(j, "path"), "elsewhere.mkv");
    assert_string_equal(vs_json_get_text(j, "note"), INBOX_SAME_TEXT);
    assert_offset(j, 10);
    assert_text("inbox/New/Folder/film.mkv", "0123456789");
    assert_int_equal(stat(file("inbox/New/Folder/film.mkv"), &st), 0);
    assert_int_equal(st.st_mtim.tv_sec, 1000000000);
    assert_int_equal(st.st_mtim.tv_nsec, 500000000);
    assert_int_equal(access(file(part), F_OK), -1);
}

static void a_small_film_is_one_request(void **state)
{
    struct vs_json *j;

    (void)state;
    published("small.mkv", "small.mkv");
    assert_int_equal(ask(&j, "POST /upload?path=small.mkv", "film"), 200);
    assert_string_equal(vs_json_get_text(j, "state"), "stored");
    vs_json_free(j);
    assert_text("inbox/small.mkv", "film");
    published("other.mkv", "other.mkv");
    assert_int_equal(ask(NULL, "POST /upload?path=inbox/other.mkv", "film"), 200);
    assert_text("inbox/other.mkv", "film");
}

static uint64_t offset_of(const char *id)
{
    char request[PATH_BYTES];
    struct vs_json *j;
    uint64_t offset;

    snprintf(request, sizeof(request), "GET /upload/status/%s", id);
    assert_int_equal(ask(&j, request, ""), 200);
    assert_int_equal(vs_json_get_u64(j, "offset", &offset), 0);
    vs_json_free(j);
    return offset;
}

/* Announce a piece of `len` bytes on a new connection. */
static int say_piece(const char *id, uint64_t offset, size_t len)
{
    int fd = raw_connect(rig.port, 0);

    raw_say(fd, "POST /upload/%s?offset=%llu HTTP/1.1\r\nHost: h\r\nContent-Length: %zu\r\n\r\n",
            id, (unsigned long long)offset, len);
    return fd;
}

static int send_piece(const char *id, uint64_t offset, const char *bytes, size_t len)
{
    int fd = say_piece(id, offset, len);
    struct raw_answer a;
    int status;

    (void)raw_send(fd, bytes, len);
    raw_read(fd, false, &a);
    status = a.status;
    raw_answer_close(&a);
    close(fd);
    return status;
}

/* The client's network has changed: the server does not know that the first connection is dead. */
static void a_piece_is_written_while_it_arrives_and_goes_on_over_another_connection(void **state)
{
    enum { SIZE = 1 << 20, SENT = 700 << 10 };
    const char *id = begin("POST /upload?path=cut.mkv&size=1048576");
    int fd = say_piece(id, 0, SIZE), status = 503;
    char *film = malloc(SIZE + 1);
    uint64_t at = 0;

    (void)state;
    assert_non_null(film);
    for (unsigned i = 0; i < SIZE; i++)
        film[i] = (char)('a' + i % 25);
    assert_true(raw_send(fd, film, SENT));
    for (unsigned n = 0; at == 0; n++) {
        assert_true(n < HANG_MS);
        usleep(1000);
        at = offset_of(id);
    }
    published("cut.mkv", "cut.mkv");
    for (unsigned n = 0; status == 503 || status == 409; n++) {
        assert_true(n < HANG_MS);
        at = offset_of(id);
        status = send_piece(id, at, film + at, SIZE - at);
    }
    assert_int_equal(status, 200);
    assert_in_range(at, 1, SENT);
    (void)raw_send(fd, film + SENT, SIZE - SENT); /* what comes late is not written */
    close(fd);
    fd = open(file("inbox/cut.mkv"), O_RDONLY | O_CLOEXEC);
    assert_int_equal(read(fd, film, SIZE + 1), SIZE);
    close(fd);
    for (unsigned i = 0; i < SIZE; i++)
        assert_int_equal(film[i], 'a' + i % 25);
    free(film);
}

/* It is durable, but not in the library, and the answer says why. */
static void what_the_inbox_keeps_is_said(void **state)
{
    struct vs_json *j;

    (void)state;
    write_text(".vstack/inbox", "{\"files\":[{\"name\":\"half.mkv\",\"state\":\"waiting\","
                                "\"reason\":\"looks unfinished\"}],\"results\":[]}");
    assert_int_equal(ask(&j, "POST /upload?path=half.mkv", "film"), 200);
    assert_string_equal(vs_json_get_text(j, "state"), "stored");
    assert_string_equal(vs_json_get_text(j, "path"), "inbox/half.mkv");
    assert_string_equal(vs_json_get_text(j, "note"), "It waits in the inbox: looks unfinished.");
    vs_json_free(j);
    write_text(".vstack/inbox",
               "{\"files\":[{\"name\":\"taken.mkv\",\"state\":\"waiting\"}],\"results\":[{\"name\":"
               "\"taken.mkv\",\"what\":\"name is taken, refused\",\"reason\":\"File exists\"}]}");
    assert_int_equal(ask(&j, "POST /upload?path=taken.mkv", "film"), 200);
    assert_string_equal(vs_json_get_text(j, "state"), "refused");
    assert_non_null(strstr(vs_json_get_text(j, "note"), "File exists"));
    vs_json_free(j);
}

/* As after a restart of the server: only the client knows the id. */
static void a_forgotten_upload_goes_on_with_its_id(void **state)
{
    struct vs_json *j;

    (void)state;
    write_text("inbox/old.mkv.00000000000000aa.part", "old ");
    assert_int_equal(ask(NULL, "GET /upload/status/00000000000000aa", ""), 404);
    assert_int_equal(ask(&j, "POST /upload?path=old.mkv&size=8&id=00000000000000aa", ""), 200);
    assert_offset(j, 4);
    assert_int_equal(ask(&j, "GET /upload/status/00000000000000aa", ""), 200);
    assert_offset(j, 4);
    assert_int_equal(ask(NULL, "POST /upload?path=new.mkv&size=8&id=00000000000000aa", ""), 409);
    published("old.mkv", "old.mkv");
    assert_int_equal(piece(&j, "00000000000000aa", 4, "film"), 200);
    assert_offset(j, 8);
    assert_text("inbox/old.mkv", "old film");
    /* Who did not get that answer learns it now. */
    assert_int_equal(ask(&j, "POST /upload?path=old.mkv&size=8&id=00000000000000aa", ""), 200);
    assert_string_equal(vs_json_get_text(j, "state"), "stored");
    vs_json_free(j);
    assert_int_equal(ask(NULL, "DELETE /upload/00000000000000aa", ""), 409);
}

static void what_was_given_up_is_removed(void **state)
{
    const char *id = begin("POST /upload?path=bad.mkv&size=10");
    char part[PATH_BYTES], request[PATH_BYTES];

    (void)state;
    snprintf(part, sizeof(part), "inbox/bad.mkv.%s.part", id);
    snprintf(request, sizeof(request), "DELETE /upload/%s", id);
    assert_int_equal(piece(NULL, id, 0, "bad"), 200);
    assert_int_equal(access(file(part), F_OK), 0);
    assert_int_equal(ask(NULL, request, ""), 204);
    assert_int_equal(piece(NULL, id, 3, "bad"), 404);
    for (unsigned n = 0; access(file(part), F_OK) == 0; n++) {
        assert_true(n < HANG_MS);
        usleep(1000);
    }
}

static void what_names_no_film_is_refused(void **state)
{
    static const char *const requests[] = {
        "POST /upload",
        "POST /upload?path=&size=1",
        "POST /upload?path=film.mkv",
        "POST /upload?path=film.mkv&size=-1",
        "POST /upload?path=film.mkv&size=1x",
        "POST /upload?path=film.mkv&size=99999999999999999999",
        "POST /upload?path=film.mkv&size=1&modified=now",
        "POST /upload?path=film.mkv&size=1&id=../../../etc/passwd",
        "POST /upload?path=film.mkv.part&size=1",
        "POST /upload?path=../film.mkv&size=1",
        "POST /upload?path=inbox&size=1",
        "POST /upload?path=inbox/inbox/film.mkv&size=1",
        "POST /upload?path=.ignore&size=1",
        "POST /upload?path=/film.mkv&size=1",
        "POST /upload?path=a//film.mkv&size=1",
        "POST /upload?path=a/&size=1",
        "POST /upload/0123456789abcdef",
    };
    struct vs_json *j;

    (void)state;
    for (unsigned i = 0; i < sizeof(requests) / sizeof(requests[0]); i++) {
        assert_int_equal(ask(&j, requests[i], ""), 400);
        assert_non_null(vs_json_get_text(j, "error"));
        vs_json_free(j);
    }
    assert_int_equal(ask(&j, "POST /upload?path=film.mkv&size=9000000000000000000", ""), 507);
    assert_string_equal(vs_json_get_text(j, "code"), "full");
    vs_json_free(j);
    assert_int_equal(symlink("/tmp", file("inbox/out")), 0);
    assert_int_not_equal(ask(NULL, "POST /upload?path=out/film.mkv&size=1", "x"), 200);
    assert_int_equal(access("/tmp/film.mkv", F_OK), -1);
}

/* A file leaves the inbox a moment before its result is listed. */
static void the_result_of_an_earlier_file_of_that_name_is_not_told(void **state)
{
    const struct web_upload_place p = { .web = &rig.web, .path = "twice" };
    struct web_upload_result result;

    (void)state;
    write_text(".vstack/inbox", "{\"files\":[],\"results\":[{\"name\":\"twice\",\"path\":\"twice\","
                                "\"inode\":20,\"what\":\"" INBOX_SAME_TEXT "\"}]}");
    assert_int_equal(web_upload_file_result(&p, 21, &result), 0);
    assert_int_equal(web_upload_file_result(&p, 20, &result), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_film_arrives_in_pieces_and_gets_its_name_at_the_end),
        cmocka_unit_test(a_small_film_is_one_request),
        cmocka_unit_test(a_piece_is_written_while_it_arrives_and_goes_on_over_another_connection),
        cmocka_unit_test(what_the_inbox_keeps_is_said),
        cmocka_unit_test(a_forgotten_upload_goes_on_with_its_id),
        cmocka_unit_test(what_was_given_up_is_removed),
        cmocka_unit_test(what_names_no_film_is_refused),
        cmocka_unit_test(the_result_of_an_earlier_file_of_that_name_is_not_told),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
