/* control: the files of `.vstack/`, and `.ignore` in the inbox.
 *
 * .vstack/status   JSON, made when its name is looked up
 * .vstack/inbox    JSON, made when its name is looked up
 * .vstack/live     JSON for those who ask every second, see fs/mount/report/live.h
 * .vstack/metrics  the figures of `live` as Prometheus text, see fs/mount/report/metrics.h
 * .vstack/trash    takes commands for the trash from any user, see fs/mount/trash/request.h
 * .vstack/history  JSON: the metrics of the last hour, see fs/mount/report/history.h
 * .vstack/snapshots  is not listed, and is served by fs/mount/fuse/snapshot.h
 * .vstack/control  write one JSON command, then read the JSON answer on the same descriptor:
 *                  {"command":"inbox-publish","name":"film.mkv"}, {"command":"inbox-cancel",...}
 *                  {"command":"backup","path":"/elsewhere/FILE"}
 *                  {"command":"gc"}: list what collecting would remove; with "yes":true remove it;
 *                  "prepare":true instead lets rebuilt metadata write its first snapshot
 *                  {"command":"drill","faults":["n1=dead"],"seconds":60}: see
 * fs/mount/report/drill.h; the drill ends with {"command":"drill-end"}, or when the file is closed
 *                  {"command":"verify","inode":N,"from":OFFSET}: have the stores check the bytes
 *                  of a file for a moment; the answer has "next" until all are checked
 *                  {"command":"scrub","id":"n1"}: start a scrub; without "id", on all disks
 *                  {"command":"keys"}: the key slots of an encrypted store, as text, or ""; with
 *                  "was" and "keys" the second text replaces the first one; "on_nodes" in the
 *                  response says whether the nodes have the slots
 *                  {"command":"alert-test"}, {"command":"alert-result"}: see
 * fs/mount/alerts/alert.h
 *                  {"command":"wait-media"}: wait until every closed video is described
 *                  {"command":"run-workers"}: see fs/mount/report/run_workers.h
 *                  the commands of fs/mount/report/control_folder.h and control_node.h
 * Only root and the owner of the mount may open `control`. */
#include "fs/mount/report/control.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/log.h"
#include "fs/mount/alerts/alert.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "fs/mount/report/backup.h"
#include "fs/mount/report/control_command.h"
#include "fs/mount/report/control_folder.h"
#include "fs/mount/report/control_gc.h"
#include "fs/mount/report/control_node.h"
#include "fs/mount/report/drill.h"
#include "fs/mount/report/history.h"
#include "fs/mount/report/inbox_report.h"
#include "fs/mount/report/live.h"
#include "fs/mount/report/metrics.h"
#include "fs/mount/report/run_workers.h"
#include "fs/mount/report/status.h"
#include "fs/mount/report/verify.h"
#include "fs/mount/write/file_repair.h"
#include "meta/client/root_attr.h"
#include "meta/inventory/store_domains.h"
#include "meta/prices/prices.h"
#include "meta/tiering/redundancy_config.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define IGNORE_TIME_S          946684800  /* 2000-01-01 */
#define CONTROL_TEXT_BYTES_MAX (1u << 30) /* a listing of the trash can be long */
#define CONTROL_MEDIA_WAIT_NS  (60 * VS_NS_PER_S)

enum control_file_index {
    CONTROL_STATUS = 0,
    CONTROL_INBOX = 1,
    CONTROL_COMMAND = 2,
    CONTROL_LIVE = 3,
    CONTROL_METRICS = 4,
    CONTROL_TRASH = 5,
    CONTROL_HISTORY = 6,
};

static control_text_fn control_status, control_inbox, control_live, control_metrics,
    control_history;

static const struct {
    const char *name;
    uint32_t mode;
    control_text_fn *make; /* makes the text; NULL: the file has none */
} control_files[] = {
    [CONTROL_STATUS] = { "status", S_IFREG | 0444, control_status },
    [CONTROL_INBOX] = { "inbox", S_IFREG | 0444, control_inbox },
    [CONTROL_COMMAND] = { "control", S_IFREG | 0600, NULL },
    [CONTROL_LIVE] = { "live", S_IFREG | 0444, control_live },
    [CONTROL_METRICS] = { "metrics", S_IFREG | 0444, control_metrics },
    [CONTROL_TRASH] = { TRASH_FILE_NAME, S_IFREG | 0444, NULL },
    [CONTROL_HISTORY] = { "history", S_IFREG | 0444, control_history },
};

#define CONTROL_FILES (sizeof(control_files) / sizeof(control_files[0]))

static int control_text_add(struct vs_buf *to, struct vs_json *j)
{
    VS_AUTO_FREE char *text = j != NULL ? vs_json_print(j, true) : NULL;
    int r;

    vs_json_free(j);
    if (text == NULL)
        return -ENOMEM;
    r = vs_buf_append(to, text, strlen(text), CONTROL_TEXT_BYTES_MAX);
    return r < 0 ? r : vs_buf_append(to, "\n", 1, CONTROL_TEXT_BYTES_MAX);
}

static int control_status(struct vsfs *fs, const struct report_reader *reader, struct vs_buf *ret)
{
    int r;
    struct vs_json *j = status_json(fs, reader, &r);

    return r < 0 ? r : control_text_add(ret, j);
}

static int control_inbox(struct vsfs *fs, const struct report_reader *reader, struct vs_buf *ret)
{
    return control_text_add(ret, inbox_report_json(fs, reader));
}

static int control_live(struct vsfs *fs, const struct report_reader *reader, struct vs_buf *ret)
{
    int r;
    struct vs_json *j = live_json(fs, reader, &r);

    return r < 0 ? r : control_text_add(ret, j);
}

static int control_history(struct vsfs *fs, const struct report_reader *reader, struct vs_buf *ret)
{
    (void)reader;
    return control_text_add(ret, history_json(fs));
}

static int control_metrics(struct vsfs *fs, const struct report_reader *reader, struct vs_buf *ret)
{
    struct vs_metrics_text t = { .buf = ret };
    int r;
    struct vs_json *j = live_json(fs, &reader_outside, &r);

    (void)reader;
    if (r < 0)
        return r;
    metrics_write(&t, j);
    vs_json_free(j);
    return t.err;
}

/* Return the function that makes the text of this file; NULL if the file has no such text. */
static control_text_fn *control_maker(uint64_t ino)
{
    uint64_t index = control_number(ino) - CONTROL_INO_FIRST;

    return index < CONTROL_FILES ? control_files[index].make : NULL;
}

static bool name_is(const char *name, size_t len, const char *what)
{
    return len == strlen(what) && memcmp(name, what, len) == 0;
}

bool control_has_name(uint64_t parent, const char *name, size_t len)
{
    if (control_owns(parent))
        return true;
    if (parent == NS_INO_ROOT)
        return name_is(name, len, CONTROL_DIR_NAME);
    return parent == NS_INO_INBOX && name_is(name, len, CONTROL_IGNORE_NAME);
}

bool control_has_ignore(const struct vsfs *fs)
{
    return vs_now_ns(fs->clock) >= fs->ignore_removed_until_ns;
}

/* Set the attributes that do not depend on the text of the file. */
static int control_attr(struct vsfs *fs, uint64_t ino, struct ns_attr *ret)
{
    uint64_t index = control_number(ino) - CONTROL_INO_FIRST;
    struct ns_time now = vsfs_now(fs);

    *ret = (struct ns_attr){ .ino = ino,
                             .generation = 1,
                             .nlink = 1,
                             .uid = getuid(),
                             .gid = getgid(),
                             .atime = now,
                             .mtime = now,
                             .ctime = now,
                             .btime = now };
    if (ino == CONTROL_INO_DIR) {
        ret->mode = S_IFDIR | 0555;
        ret->nlink = 2;
    } else if (ino == CONTROL_INO_IGNORE) {
        /* Constant times, because backup programs report a file that changes while it is read. */
        ret->mode = S_IFREG | 0644;
        ret->uid = fs->ignore_uid != 0 ? fs->ignore_uid : ret->uid;
        ret->atime = ret->mtime = ret->ctime = ret->btime = (struct ns_time){ .s = IGNORE_TIME_S };
    } else if (index < CONTROL_FILES) {
        ret->mode = control_files[index].mode;
    } else {
        return -ENOENT;
    }
    return 0;
}

/* Set the attributes that depend on the text, and release the text. */
static void control_text_attr(struct control_text *t, struct ns_attr *ret)
{
    ret->ino = t->ino;
    ret->size = ret->data_bytes = t->bytes.len;
    ret->atime = ret->mtime = ret->ctime = ret->btime = t->made;
    control_text_put(t);
}

int control_getattr(struct vsfs *fs, const struct report_reader *reader, uint64_t ino,
                    struct ns_attr *ret)
{
    control_text_fn *make = control_maker(ino);
    struct control_text *t;
    int r = control_attr(fs, ino, ret);

    if (r < 0 || make == NULL || ino == control_number(ino))
        return r;
    r = control_text_get(fs, reader, ino, make, false, &t);
    if (r == 0)
        control_text_attr(t, ret);
    return vs_err_to_errno(r);
}

static int control_find(struct vsfs *fs, const struct report_reader *reader, uint64_t ino,
                        struct ns_attr *ret)
{
    control_text_fn *make = control_maker(ino);
    struct control_text *t;
    int r = control_attr(fs, ino, ret);

    /* If the text cannot be made, the name still exists, and the open reports the error. */
    if (r == 0 && make != NULL &&
        control_text_new(fs, reader, ino, CONTROL_INO_STEP, make, &t) == 0)
        control_text_attr(t, ret);
    return r;
}

int control_check_name(uint64_t parent, const char *name, size_t len, bool fresh)
{
    if (control_has_name(parent, name, len))
        return snapshot_owns(parent) ? -EROFS : -EPERM;
    if (fresh && parent == NS_INO_INBOX &&
        (name_is(name, len, "inbox") || name_is(name, len, CONTROL_DIR_NAME)))
        return -EINVAL; /* After a publish the file would have this reserved name in the root. */
    return 0;
}

int control_lookup(struct vsfs *fs, const struct report_reader *reader, uint64_t parent,
                   const char *name, size_t len, struct ns_attr *ret)
{
    if (parent == CONTROL_INO_DIR) {
        for (uint64_t i = 0; i < CONTROL_FILES; i++)
            if (name_is(name, len, control_files[i].name))
                return control_find(fs, reader, CONTROL_INO_FIRST + i, ret);
        return -ENOENT;
    }
    if (!control_has_name(parent, name, len) || control_owns(parent) ||
        (parent == NS_INO_INBOX && !control_has_ignore(fs)))
        return -ENOENT;
    return control_getattr(fs, reader, parent == NS_INO_ROOT ? CONTROL_INO_DIR : CONTROL_INO_IGNORE,
                           ret);
}

int control_readdir(struct vsfs *fs, uint64_t ino, struct ns_dirent *ret, unsigned max)
{
    unsigned n = 0;

    if (ino != CONTROL_INO_DIR)
        return -ENOTDIR;
    for (; n < CONTROL_FILES && n < max; n++) {
        ret[n].cookie = n + 1;
        ret[n].name_len = (uint8_t)strlen(control_files[n].name);
        memcpy(ret[n].name, control_files[n].name, ret[n].name_len);
        control_attr(fs, CONTROL_INO_FIRST + n, &ret[n].attr);
    }
    return (int)n;
}

static int control_say(struct control_file *f, struct vs_json *j)
{
    VS_LOCK_SCOPE(&f->lock);
    f->text.len = 0;
    return control_text_add(&f->text, j);
}

/* Give an open file its text. If the lookup could not make one, it returned the plain inode number,
 * and the text is made for this open file alone. So it is if the number is that of another
 * reader's text, as a file handle can be. */
static int control_open_text(struct vsfs *fs, const struct report_reader *reader,
                             struct control_file *f, control_text_fn *make)
{
    const bool is_reopened = reader == NULL;
    int r;

    if (is_reopened)
        reader = &reader_outside;
    if (f->ino == control_number(f->ino))
        return make(fs, reader, &f->text);
    r = control_text_get(fs, reader, f->ino, make, true, &f->made);
    if (r < 0)
        return r;
    if (!is_reopened && !report_reader_equals(&f->made->reader, reader)) {
        control_text_put(vs_take(&f->made));
        return make(fs, reader, &f->text);
    }
    return vs_buf_append(&f->text, f->made->bytes.data, f->made->bytes.len, CONTROL_TEXT_BYTES_MAX);
}

int control_open(struct vsfs *fs, const struct report_reader *reader, uint64_t ino,
                 struct control_file **ret)
{
    control_text_fn *make = control_maker(ino);
    struct control_file *f;
    struct ns_attr attr;
    int r = control_attr(fs, ino, &attr);

    if (r < 0)
        return r;
    f = calloc(1, sizeof(*f));
    if (f == NULL)
        return -ENOMEM;
    f->ino = ino;
    pthread_mutex_init(&f->lock, NULL);
    if (make != NULL)
        r = control_open_text(fs, reader, f, make);
    if (r < 0) {
        control_close(f);
        return vs_err_to_errno(r);
    }
    *ret = f;
    return 0;
}

bool control_is_direct(const struct control_file *f)
{
    return f->made == NULL;
}

int control_read(struct control_file *f, uint64_t offset, size_t len, struct vs_buf *ret)
{
    VS_LOCK_SCOPE(&f->lock);
    if (offset >= f->text.len)
        return 0;
    if (len > f->text.len - offset)
        len = f->text.len - offset;
    return vs_buf_append(ret, f->text.data + offset, len, CONTROL_TEXT_BYTES_MAX);
}

/* Begin the drill of this open file, or end it. */
static int control_drill(struct vsfs *fs, struct control_file *f, bool ends,
                         const struct vs_json *cmd, struct vs_json *answer, char *why)
{
    VS_LOCK_SCOPE(&f->lock);

    if (ends != (f->drill != NULL))
        return vs_explain(-EINVAL, why, "drill: %s",
                          ends ? "no drill was started on this file descriptor"
                               : "a drill was already started on this file descriptor");
    if (!ends)
        return drill_begin(fs, cmd, &f->drill, why);
    drill_end(f->drill, answer);
    f->drill = NULL;
    return 0;
}

static int control_verify(struct vsfs *fs, const struct control_command *c, struct vs_json *answer)
{
    struct verify_result result;
    int r = verify_file(fs, c->inode, c->from, &result);

    if (r < 0)
        return r;
    vs_json_set_u64(answer, "damaged", result.damaged);
    vs_json_set_u64(answer, "skipped", result.skipped);
    if (result.damage != NULL)
        vs_json_set(answer, "damage", result.damage);
    if (result.next > 0)
        vs_json_set_u64(answer, "next", result.next);
    return 0;
}

/* Answer with the settings of adaptive redundancy, after changing those in "set". */
static int control_redundancy(struct vsfs *fs, const struct vs_json *cmd, struct vs_json *answer,
                              char *why)
{
    const struct vs_json *set = vs_json_get(cmd, "set");
    const struct redundancy_domains domains = store_domains(&fs->stores).known;
    struct redundancy_rules rules;
    int r = set == NULL ? redundancy_config_read(fs->meta, &rules)
                        : redundancy_config_change(fs->meta, fs->clock, set, &domains, &rules, why);

    if (r == 0)
        vs_json_set(answer, "config", redundancy_config_json(&rules, &domains));
    return r;
}

/* Answer with the prices of the stores, after changing those in "set". */
static int control_prices(struct vsfs *fs, const struct vs_json *cmd, struct vs_json *answer,
                          char *why)
{
    const struct vs_json *set = vs_json_get(cmd, "set");
    struct prices p;
    int r =
        set == NULL ? prices_read(fs->meta, &p) : prices_change(fs->meta, fs->clock, set, &p, why);

    if (r == 0)
        vs_json_set(answer, "prices", prices_json(&p));
    return r;
}

/* Answer with the key slots of the store, after replacing them. They hold no secret, and this mount
 * learns none. */
static int control_keys(struct vsfs *fs, const struct vs_json *cmd, struct vs_json *answer,
                        char *why)
{
    const char *was = vs_json_get_text(cmd, "was"), *keys = vs_json_get_text(cmd, "keys");
    struct key_slots slots;
    struct vs_buf text = { 0 };
    int r = root_attr_read(fs->meta, NS_KEYS_XATTR, &text);

    if (r == 0 && keys != NULL) {
        if (text.len == 0 || was == NULL || strlen(was) != text.len ||
            memcmp(was, text.data, text.len) != 0)
            r = vs_explain(-EBUSY, why,
                           "the keys were changed concurrently; nothing was done: try again");
        else
            r = key_slots_parse(keys, strlen(keys), &slots);
        if (r == 0)
            r = root_attr_write(fs->meta, fs->clock, NS_KEYS_XATTR, keys, strlen(keys), 0);
    }
    if (r == 0 && keys != NULL)
        vs_json_set_text(answer, "keys", keys);
    else if (r == 0)
        vs_json_set_bytes(answer, "keys", text.len > 0 ? (const char *)text.data : "", text.len);
    if (r == 0 && text.len > 0 && fs->copy != NULL)
        vs_json_set_bool(answer, "on_nodes", meta_copy_has_keys(fs->copy));
    vs_buf_close(&text);
    return r;
}

static int control_repair(struct vsfs *fs, const struct control_command *c, struct vs_json *answer)
{
    const int r = file_repair(fs, c->inode, c->path);

    vs_json_set_bool(answer, "repaired", r == 0);
    return r == -EILSEQ ? 0 : r;
}

static int control_do(struct vsfs *fs, struct control_file *f, const struct control_command *c,
                      const struct vs_json *cmd, struct vs_json *answer, char why[VS_WHY_BYTES])
{
    switch (c->verb) {
    case CONTROL_NODE_REPLACE:
    case CONTROL_NODE_ADD:
    case CONTROL_NODE_STATE:
        return control_node_change(fs, c, cmd, answer, why);
    case CONTROL_NODE_CHECK:
        return control_node_check(fs, c->id, answer, why);
    case CONTROL_INBOX_PUBLISH:
        return inbox_publish(fs, c->name);
    case CONTROL_INBOX_CANCEL:
        return inbox_cancel(fs, c->name);
    case CONTROL_BACKUP:
        return backup_run(fs, c->path, answer);
    case CONTROL_GC:
        return control_gc(fs, c->yes, cmd, answer, why);
    case CONTROL_DRILL:
    case CONTROL_DRILL_END:
        return control_drill(fs, f, c->verb == CONTROL_DRILL_END, cmd, answer, why);
    case CONTROL_VERIFY:
        return control_verify(fs, c, answer);
    case CONTROL_REPAIR:
        return control_repair(fs, c, answer);
    case CONTROL_SCRUB:
        return verify_start_scrub(fs, c->id, answer, why);
    case CONTROL_NODE_ACKNOWLEDGE:
        return verify_acknowledge(&fs->stores, c->id, why);
    case CONTROL_REDUNDANCY:
        return control_redundancy(fs, cmd, answer, why);
    case CONTROL_PRICES:
        return control_prices(fs, cmd, answer, why);
    case CONTROL_KEYS:
        return control_keys(fs, cmd, answer, why);
    case CONTROL_ALERT_TEST:
    case CONTROL_ALERT_RESULT:
        alerts_test(fs->alerts, c->verb == CONTROL_ALERT_TEST, answer);
        return 0;
    case CONTROL_WAIT_MEDIA:
        return run_workers_media(fs, CONTROL_MEDIA_WAIT_NS);
    case CONTROL_RUN_WORKERS:
        return run_workers(fs, why);
    case CONTROL_FOLDER:
    case CONTROL_FOLDERS:
    case CONTROL_RESTORING:
        return control_folder_run(fs, c, cmd, answer, why);
    }
    return -EINVAL;
}

static int control_run(struct vsfs *fs, struct control_file *f, const struct vs_json *cmd,
                       struct vs_json *answer, char why[VS_WHY_BYTES])
{
    struct control_command c = { .word = "" };
    int r;

    why[0] = '\0';
    r = control_command_read(cmd, &c, why);
    if (r == 0 && f->is_of_page && !control_command_is_for_page(&c, cmd))
        r = vs_explain(-EPERM, why, "the web server may not use the command %s", c.word);
    if (r == 0)
        r = control_do(fs, f, &c, cmd, answer, why);
    if (r < 0 && why[0] == '\0')
        vs_why_printf(why, "%.300s: %s", c.name != NULL ? c.name : c.word, vs_err_text(r));
    return r;
}

int64_t control_write(struct vsfs *fs, struct control_file *f, const void *bytes, size_t len)
{
    char why[VS_WHY_BYTES];
    struct vs_json *cmd = NULL, *answer;
    int r;

    if (control_number(f->ino) != CONTROL_INO_FIRST + CONTROL_COMMAND)
        return -EPERM;
    answer = vs_json_object();
    r = vs_json_parse(bytes, len, &cmd);
    if (r < 0)
        vs_why_printf(why, "not a JSON command");
    else
        r = control_run(fs, f, cmd, answer, why);
    vs_json_free(cmd);
    vs_json_set_bool(answer, "ok", r >= 0);
    if (r < 0)
        vs_json_set_text(answer, "error", why);
    r = control_say(f, answer);
    return r < 0 ? r : (int64_t)len;
}

bool control_is_trash(uint64_t ino)
{
    return control_number(ino) == CONTROL_INO_FIRST + CONTROL_TRASH;
}

int control_trash(struct vsfs *fs, struct trash_index *index, struct control_file *f,
                  const struct trash_caller *who, const struct trash_request *q)
{
    struct vs_json *response = vs_json_object();
    char why[VS_WHY_BYTES];
    int r = trash_run(fs, index, who, q, response, why);

    vs_json_set_bool(response, "ok", r >= 0);
    if (r < 0)
        vs_json_set_text(response, "error", why);
    return control_say(f, response);
}

void control_close(struct control_file *f)
{
    if (f == NULL)
        return;
    drill_end(f->drill, NULL);
    vs_buf_close(&f->text);
    control_text_put(f->made);
    pthread_mutex_destroy(&f->lock);
    free(f);
}
