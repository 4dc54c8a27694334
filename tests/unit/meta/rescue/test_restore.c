/* meta_restore: a backup gives a directory that opens, with all that was in it, under a proposer id
 * that was never used; anything less than a whole backup gives nothing. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/model/manifest.h"
#include "meta/model/place_value.h"
#include "meta/model/tail_record.h"
#include "meta/replica/history_gate.h"
#include "meta/replica/replica.h"
#include "meta/rescue/backup.h"
#include "meta/rescue/restore.h"
#include "tests/support/temp_dir.h"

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

struct fixture {
    char dir[TEMP_DIR_BYTES];
    char file[TEMP_DIR_BYTES + 16], into[TEMP_DIR_BYTES + 16];
    struct meta_client *meta;
    struct vs_id id; /* a register */
    uint64_t ino;    /* "film" */
    off_t bytes;     /* of the backup */
};

static struct ns_answer change(struct meta_client *meta, struct ns_entry *e)
{
    struct meta_req r = { .op = META_CHANGE, .entry = e };

    e->now.s = 1;
    assert_int_equal(meta_call(meta, &r), 0);
    return r.answer;
}

static int write_bytes(void *arg, const void *bytes, size_t len)
{
    return write(*(int *)arg, bytes, len) == (ssize_t)len ? 0 : -EIO;
}

static struct ns_answer open_session(struct fixture *f, uint64_t mount)
{
    struct ns_entry open = { .kind = NS_E_SESSION_OPEN, .count = 1, .mount = mount };

    return change(f->meta, &open);
}

/* Return the inode of a new file with the content of the session. */
static uint64_t commit_file(struct fixture *f, const char *name, uint64_t session)
{
    struct ns_entry e = {
        .kind = NS_E_CREATE,
        .parent = NS_INO_ROOT,
        .name = name,
        .name_len = strlen(name),
        .attr = { .mode = S_IFREG | 0644 },
        .content = { .kind = NS_CONTENT_CHUNKS, .session = session, .size = 1, .data_bytes = 1 }
    };
    struct mf_segment_ref segment = { .id = vs_id_make(1, 1, 1, VS_ID_SEGMENT), .count = 1 };
    const struct mf_head head = {
        .size = 1, .chunk_count = 1, .segments = &segment, .segment_count = 1
    };
    struct vs_buf bytes = { 0 };
    uint64_t ino;

    assert_int_equal(mf_head_encode(&head, &bytes), 0);
    e.content.bytes = bytes.data;
    e.content.bytes_len = bytes.len;
    ino = change(f->meta, &e).attr.ino;
    vs_buf_close(&bytes);
    return ino;
}

static struct vs_id make_register(struct fixture *f, uint64_t seq, uint64_t session)
{
    struct place_value v = { .state = PLACE_LIVE,
                             .session = session,
                             .generation = 1,
                             .chunk_bytes = 1,
                             .red = { VS_RED_REPLICATE, 1, 0 },
                             .frag = { { .node = 1, .generation = 1 } } };
    struct vs_buf value = { 0 };
    struct meta_reg reg = { .status = 0 };
    struct meta_req req = { .op = META_REG_CREATE, .regs = &reg, .reg_count = 1 };

    assert_int_equal(place_value_encode(&v, &value), 0);
    reg.id = vs_id_make(f->meta->pid, f->meta->inc, seq, VS_ID_CHUNK);
    reg.value = value.data;
    reg.value_len = value.len;
    assert_int_equal(meta_call(f->meta, &req), 0);
    vs_buf_close(&reg.current);
    vs_buf_close(&value);
    return reg.id;
}

static int setup(void **state)
{
    struct meta_replica_config config = {
        .create = true, .in_memory = true, .clock = &vs_clock_system, .cluster = { { 7 } }
    };
    struct ns_answer upload;
    struct fixture *f = calloc(1, sizeof(*f));
    struct meta_backup_result result;
    int fd;

    *state = f;
    temp_dir_make(f->dir);
    snprintf(f->file, sizeof(f->file), "%s/backup", f->dir);
    snprintf(f->into, sizeof(f->into), "%s/meta", f->dir);
    assert_int_equal(meta_replica_alone(&f->meta, &config), 0);
    upload = open_session(f, 0);
    f->id = make_register(f, upload.first, upload.session);
    f->ino = commit_file(f, "film", upload.session);
    fd = open(f->file, O_WRONLY | O_CREAT, 0600);
    assert_int_equal(meta_backup(f->meta, false, 5, write_bytes, &fd, &result), 0);
    f->bytes = lseek(fd, 0, SEEK_CUR);
    close(fd);
    assert_int_equal(result.registers, 1);
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    meta_client_stop(f->meta);
    temp_dir_remove(f->dir);
    free(f);
    return 0;
}

static int restore(struct fixture *f, uint16_t id, struct meta_restored *ret, char *why)
{
    const struct meta_restore_config config = { .path = f->file, .into = f->into, .id = id };

    return meta_restore(&config, ret, why);
}

static void a_restored_directory_has_it_all_and_goes_on_where_nobody_was(void **state)
{
    struct fixture *f = *state;
    struct meta_replica_config config = { .dir = f->into, .clock = &vs_clock_system };
    struct meta_req look = { .op = META_LOOKUP, .ino = NS_INO_ROOT, .name = "film", .name_len = 4 };
    struct meta_reg reg = { .id = f->id };
    struct meta_req read = { .op = META_REG_READ, .regs = &reg, .reg_count = 1 };
    struct meta_req stats = { .op = META_STATS };
    struct ns_entry e = { .kind = NS_E_CREATE,
                          .parent = NS_INO_ROOT,
                          .name = "new",
                          .name_len = 3,
                          .attr = { .mode = S_IFREG | 0644 } };
    char why[VS_WHY_BYTES];
    struct meta_restored restored;
    struct meta_client *meta;

    assert_int_equal(restore(f, 0, &restored, why), 0);
    assert_int_equal(restored.made_ns, 5);
    assert_int_equal(restore(f, 0, &restored, why), -EEXIST);
    assert_int_equal(meta_replica_alone(&meta, &config), 0);
    assert_int_not_equal(meta->pid, f->meta->pid);
    assert_int_equal(meta_call(meta, &look), 0);
    assert_int_equal(look.attr.ino, f->ino);
    assert_int_equal(meta_call(meta, &read), 0);
    assert_int_equal(reg.status, 0);
    vs_buf_close(&reg.current);
    assert_int_equal(meta_call(meta, &stats), 0);
    assert_non_null(strstr(stats.stats.brake, "restored"));
    assert_true(change(meta, &e).attr.ino > f->ino + 1000000);
    meta_client_stop(meta);
    assert_int_equal(meta_replica_alone(&meta, &config), 0); /* and once more */
    meta_client_stop(meta);
}

static void a_replica_keeps_its_number_and_comes_with_another_incarnation(void **state)
{
    struct fixture *f = *state;
    struct meta_replica_config config = { .dir = f->into, .clock = &vs_clock_system };
    char why[VS_WHY_BYTES];
    struct meta_restored restored;
    struct meta_client *meta;

    assert_int_equal(restore(f, 3, &restored, why), 0);
    assert_int_equal(meta_replica_alone(&meta, &config), 0);
    assert_int_equal(meta->pid, 3);
    assert_true(meta->inc > 1u << 24);
    meta_client_stop(meta);
}

static void less_than_a_whole_backup_gives_nothing(void **state)
{
    struct fixture *f = *state;
    char why[VS_WHY_BYTES];
    struct meta_restored restored;

    for (off_t at = 0; at < f->bytes; at += 7) {
        int fd = open(f->file, O_RDWR);
        uint8_t byte;

        assert_int_equal(pread(fd, &byte, 1, at), 1);
        byte ^= 0x10;
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
        assert_true(restore(f, 0, &restored, why) < 0);
        assert_int_equal(access(f->into, F_OK), -1);
        byte ^= 0x10;
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
        close(fd);
    }
    assert_int_equal(truncate(f->file, f->bytes - 1), 0);
    assert_int_equal(restore(f, 0, &restored, why), -VS_ECORRUPT);
    assert_non_null(strstr(why, "not a complete backup"));
    assert_int_equal(access(f->into, F_OK), -1);
}

static struct history_id restored_history(struct fixture *f, const char *name, uint16_t id)
{
    struct meta_restored restored;
    struct history_id history;
    char why[VS_WHY_BYTES];

    snprintf(f->into, sizeof(f->into), "%s/%s", f->dir, name);
    assert_int_equal(restore(f, id, &restored, why), 0);
    assert_int_equal(history_file_load(f->into, &history), 0);
    return history;
}

static void only_different_replicas_of_one_backup_share_a_history(void **state)
{
    struct fixture *f = *state;
    const struct history_id never_rebuilt = { 0 };
    const struct history_id one = restored_history(f, "1", 1), two = restored_history(f, "2", 2);
    const struct history_id two_again = restored_history(f, "2-again", 2);
    struct meta_backup_result result;
    struct history_id later;
    int fd = open(f->file, O_WRONLY | O_TRUNC);

    assert_int_equal(meta_backup(f->meta, false, 6, write_bytes, &fd, &result), 0);
    close(fd);
    later = restored_history(f, "3", 3);
    assert_true(history_id_matches(&one, &two));
    assert_false(history_id_matches(&two, &two_again));
    assert_false(history_id_matches(&one, &later));
    assert_false(history_id_matches(&one, &never_rebuilt));
}

static int register_status(struct meta_client *meta, struct vs_id id)
{
    struct meta_reg reg = { .id = id };
    struct meta_req read = { .op = META_REG_READ, .regs = &reg, .reg_count = 1 };

    assert_int_equal(meta_call(meta, &read), 0);
    vs_buf_close(&reg.current);
    return reg.status;
}

static void only_uncommitted_chunks_are_left_out(void **state)
{
    struct fixture *f = *state;
    const struct meta_replica_config config = { .dir = f->into, .clock = &vs_clock_system };
    const struct ns_answer log = open_session(f, NS_MOUNT_TAIL);
    const struct ns_answer upload = open_session(f, 0);
    const struct ns_answer video = open_session(f, 0);
    const struct vs_id log_record = make_register(f, log.first, log.session);
    const struct vs_id upload_chunk = make_register(f, upload.first, upload.session);
    /* A chunk from another history can have the session number of this history's metadata log. */
    const struct vs_id video_chunk = make_register(f, video.first, log.session);
    /* Its upload has begun after the backup read the namespace. */
    const struct vs_id later_chunk = make_register(f, video.first + 1, video.session + 1);
    struct meta_backup_result result;
    struct meta_restored restored;
    struct meta_client *meta;
    char why[VS_WHY_BYTES];
    int fd = open(f->file, O_WRONLY | O_TRUNC);

    commit_file(f, "video", video.session);
    assert_int_equal(meta_backup(f->meta, false, 6, write_bytes, &fd, &result), 0);
    close(fd);
    assert_int_equal(restore(f, 0, &restored, why), 0);
    assert_int_equal(meta_replica_alone(&meta, &config), 0);
    assert_int_equal(register_status(meta, log_record), -ENOENT);
    assert_int_equal(register_status(meta, upload_chunk), -ENOENT);
    assert_int_equal(register_status(meta, later_chunk), -ENOENT);
    assert_int_equal(register_status(meta, video_chunk), 0);
    meta_client_stop(meta);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_uncommitted_chunks_are_left_out, setup, teardown),
        cmocka_unit_test_setup_teardown(
            a_restored_directory_has_it_all_and_goes_on_where_nobody_was, setup, teardown),
        cmocka_unit_test_setup_teardown(
            a_replica_keeps_its_number_and_comes_with_another_incarnation, setup, teardown),
        cmocka_unit_test_setup_teardown(less_than_a_whole_backup_gives_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(only_different_replicas_of_one_backup_share_a_history,
                                        setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
