/* machine_keeper: see the header. */
#include "fs/daemon/machine_keeper.h"
#include "common/base/cleanup.h"
#include "fs/admin/host/machine_record.h"
#include "fs/mount/inode/vsfs.h"
#include "meta/client/root_attr.h"
#include "meta/fence/id_fence.h"
#include <string.h>

#define FIRST_NS VS_NS_PER_S
#define PAUSE_NS (10 * VS_NS_PER_S)

static int record_save(struct meta_client *meta, const char *text)
{
    const size_t len = strlen(text);
    struct vs_buf stored = { 0 };
    int r = root_attr_read(meta, MACHINE_RECORD_XATTR, &stored);

    if (r == 0 && (stored.len != len || memcmp(stored.data, text, len) != 0))
        r = root_attr_write(meta, &vs_clock_system, MACHINE_RECORD_XATTR, text, len, 0);
    vs_buf_close(&stored);
    return r;
}

static void keeper_turn(struct vs_worker *w)
{
    struct machine_keeper *k = vs_container_of(w, struct machine_keeper, worker);
    struct vs_json *record = machine_record_make(k->fs->opt.data_dir);
    VS_AUTO_FREE char *text = NULL;

    if (record == NULL) /* The unit mounts another library, or none. */
        return;
    text = vs_json_print(record, false);
    vs_json_free(record);
    /* The change would make a drill take the library over. */
    if (text == NULL || !id_fence_is_open(k->fs->fence))
        return;
    if (k->saved != NULL && strcmp(k->saved, text) == 0)
        return;
    if (record_save(k->fs->meta, text) < 0)
        return;
    free(k->saved);
    k->saved = vs_take(&text);
}

void machine_keeper_start(struct machine_keeper *k, struct vsfs *fs)
{
    *k = (struct machine_keeper){ .fs = fs };
    if (geteuid() == 0 && fs->metas == NULL && !fs->opt.read_only)
        vs_worker_start(&k->worker, "machine", FIRST_NS, PAUSE_NS, keeper_turn);
}

void machine_keeper_stop(struct machine_keeper *k)
{
    vs_worker_stop(&k->worker);
    free(vs_take(&k->saved));
}
