/* clean_mark: reads and writes DATA/clean, which has a few lines of text:
 *
 *   audited 1795413161
 *   node 1
 *   node 2
 *   end */
#include "fs/mount/start/clean_mark.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "common/os/text_file.h"
#include "fs/mount/start/path.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define MARK_MAX_AGE_S (CLEAN_MARK_DAYS * INT64_C(86400))

int clean_mark_parse(const char *text, struct clean_mark *ret)
{
    int used = 0;

    ret->count = 0;
    if (sscanf(text, "audited %" SCNd64 "\n%n", &ret->audited_s, &used) != 1)
        return -1;
    for (text += used; strcmp(text, "end\n") != 0; text += used) {
        if (ret->count == STORE_SET_MAX ||
            sscanf(text, "node %" SCNu32 "\n%n", &ret->nodes[ret->count], &used) != 1)
            return -1;
        ret->count++;
    }
    return 0;
}

static bool mark_is_timely(const struct clean_mark *m, int64_t now_s)
{
    return m->audited_s <= now_s && now_s - m->audited_s < MARK_MAX_AGE_S;
}

int clean_mark_read(const struct vsfs *fs, struct clean_mark *ret)
{
    struct clean_mark m = { .count = 0 };
    VS_AUTO_FREE char *text = NULL;
    char path[DATA_PATH_BYTES];
    size_t len;
    int r;

    *ret = m;
    data_path_pinned(fs, CLEAN_MARK_NAME, path);
    r = text_file_load(path, CLEAN_MARK_TEXT_BYTES - 1, &text, &len);
    if (r == 0 && clean_mark_parse(text, &m) == 0 && mark_is_timely(&m, vsfs_now(fs).s))
        *ret = m;
    return r;
}

void clean_mark_take(const struct vsfs *fs, struct clean_mark *ret)
{
    /* The mark is removed before anything changes, so that the start after a crash finds none. */
    if (clean_mark_read(fs, ret) != -ENOENT && data_path_remove(fs, CLEAN_MARK_NAME) < 0)
        *ret = (struct clean_mark){ .count = 0 };
}

bool clean_mark_has(const struct clean_mark *m, uint32_t node)
{
    for (unsigned i = 0; i < m->count; i++)
        if (m->nodes[i] == node)
            return true;
    return false;
}

void clean_mark_print(const struct clean_mark *m, char ret[CLEAN_MARK_TEXT_BYTES])
{
    size_t len =
        (size_t)snprintf(ret, CLEAN_MARK_TEXT_BYTES, "audited %" PRId64 "\n", m->audited_s);

    for (unsigned i = 0; i < m->count; i++)
        len += (size_t)snprintf(ret + len, CLEAN_MARK_TEXT_BYTES - len, "node %" PRIu32 "\n",
                                m->nodes[i]);
    snprintf(ret + len, CLEAN_MARK_TEXT_BYTES - len, "end\n");
}

void clean_mark_put(const struct vsfs *fs, const struct clean_mark *m)
{
    char text[CLEAN_MARK_TEXT_BYTES], path[DATA_PATH_BYTES];

    clean_mark_print(m, text);
    data_path_pinned(fs, CLEAN_MARK_NAME, path);
    if (text_file_save(path, text, 0600) < 0)
        vs_info("mount: %s/" CLEAN_MARK_NAME " cannot be written -> the next start checks the "
                "fragments of every node",
                fs->opt.data_dir);
}
