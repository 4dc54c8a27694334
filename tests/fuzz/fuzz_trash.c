/* Fuzz target: the ioctl on `.vstack/trash`, which every user of a mount may call. The first byte
 * chooses the caller, and the rest is the start of struct trash_request.
 *
 * Every request gets a JSON response, with a sentence if it fails. A dry run or a listing changes
 * nothing, nor does a user without write permission, who also sees no private names. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/json.h"
#include "common/base/log.h"
#include "fs/mount/trash/request.h"
#include "tests/support/fuse_rig.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#define OWNER        41000
#define STRANGER     42000
#define PRIVATE_NAME "hidden-from-strangers"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The library is made again only after a request that may have changed it. */
static struct fuse_rig *rig;
static uint64_t trash_node;
static char *first_listing;

/* Returns the text of the response. */
static char *call(uint32_t uid, const struct trash_request *q)
{
    struct fuse_ioctl_in in = { .cmd = TRASH_IOCTL, .in_size = sizeof(*q) };
    struct fuse_open_out file;
    char *text;
    int len;

    rig->uid = rig->gid = uid;
    VS_ASSERT(fuse_rig_open(rig, trash_node, O_RDONLY, &file) == 0);
    in.fh = file.fh;
    VS_ASSERT(fuse_rig_ask(rig, FUSE_IOCTL, trash_node, &in, sizeof(in), q, sizeof(*q)) == 0);
    len = fuse_rig_read(rig, trash_node, file.fh, 0, FUSE_RIG_BYTES / 2);
    VS_ASSERT(len > 0);
    text = strndup((const char *)rig->body, (size_t)len);
    VS_ASSERT(text != NULL && fuse_rig_release(rig, trash_node, file.fh) == 0);
    return text;
}

static char *list(void)
{
    return call(0, &(struct trash_request){ .verb = TRASH_LIST });
}

static uint64_t make_dir(uint64_t parent, const char *name, uint32_t mode)
{
    struct fuse_entry_out e;

    VS_ASSERT(fuse_rig_mkdir(rig, parent, name, mode, &e) == 0);
    return e.nodeid;
}

static void remove_name(uint32_t opcode, uint64_t parent, const char *name)
{
    VS_ASSERT(fuse_rig_ask(rig, opcode, parent, name, strlen(name) + 1, NULL, 0) == 0);
}

static void put_deleted(uint64_t parent, const char *name)
{
    fuse_rig_forget(rig, fuse_rig_put(rig, parent, name, "deleted"), 1);
    remove_name(FUSE_UNLINK, parent, name);
}

static void make_library(void)
{
    uint64_t videos;
    void *state;

    VS_ASSERT(fuse_rig_setup(&state) == 0);
    rig = state;
    trash_node = fuse_rig_node(rig, fuse_rig_node(rig, FUSE_ROOT_ID, ".vstack"), TRASH_FILE_NAME);
    free(call(0, &(struct trash_request){ .verb = TRASH_CONFIG, .days = 7 }));
    rig->uid = rig->gid = OWNER;
    videos = make_dir(FUSE_ROOT_ID, "videos", 0755);
    (void)fuse_rig_put(rig, videos, "kept", "kept");
    put_deleted(videos, "a");
    put_deleted(videos, "caf\xe9");
    put_deleted(make_dir(videos, "old", 0755), "b");
    remove_name(FUSE_RMDIR, videos, "old");
    put_deleted(make_dir(videos, "private", 0700), PRIVATE_NAME);
    first_listing = list();
    VS_ASSERT(strstr(first_listing, PRIVATE_NAME) != NULL);
}

static void remove_library(void)
{
    void *state = rig;

    if (rig == NULL)
        return;
    free(first_listing);
    VS_ASSERT(fuse_rig_teardown(&state) == 0);
    rig = NULL;
}

/* Returns whether the request has succeeded. */
static bool check_response(const char *text)
{
    struct vs_json *json;
    bool is_ok;

    VS_ASSERT(vs_json_parse(text, strlen(text), &json) == 0);
    VS_ASSERT(vs_json_get_bool(json, "ok", &is_ok) == 0);
    VS_ASSERT(is_ok == (vs_json_get_text(json, "error") == NULL));
    vs_json_free(json);
    return is_ok;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint32_t callers[] = { 0, OWNER, STRANGER };
    static bool removes_at_exit;
    struct trash_request q = { 0 };
    VS_AUTO_FREE char *response = NULL;
    VS_AUTO_FREE char *listing = NULL;
    bool is_read_only;
    uint32_t uid;

    if (size < 1)
        return 0;
    uid = callers[data[0] % 3];
    memcpy(&q, data + 1, size - 1 < sizeof(q) ? size - 1 : sizeof(q));
    vs_log_set_level(VS_LOG_ERROR);
    if (rig == NULL)
        make_library();
    if (!removes_at_exit) /* The rig has a temporary directory. */
        removes_at_exit = atexit(remove_library) == 0;
    response = call(uid, &q);
    if (uid == STRANGER && memmem(data, size, PRIVATE_NAME, strlen(PRIVATE_NAME)) == NULL)
        VS_ASSERT(strstr(response, PRIVATE_NAME) == NULL);
    is_read_only = uid == STRANGER || q.verb == TRASH_LIST ||
                   (q.is_dry_run != 0 && (q.verb == TRASH_RESTORE || q.verb == TRASH_UNDO));
    if (check_response(response) && !is_read_only) {
        remove_library();
        return 0;
    }
    listing = list();
    VS_ASSERT(strcmp(listing, first_listing) == 0);
    return 0;
}
