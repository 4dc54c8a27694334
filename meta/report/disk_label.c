/* disk_label: one attribute of the root directory per node. */
#include "meta/report/disk_label.h"
#include "common/base/cleanup.h"
#include "common/base/disk_json.h"
#include "meta/client/root_attr.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

/* The fence takes attributes that begin with NS_REPAIR_XATTR for background work, so recording a
 * label does not end a drill (meta/model/fence_state.c). */
#define LABEL_XATTR_PREFIX NS_REPAIR_XATTR ".disk."
#define LABEL_NAME_BYTES   (NS_XATTR_NAME_BYTES_MAX + 1)

/* A node without a label gets an empty one. */
static int read_label(struct meta_client *meta, const char *name, struct disk_condition *ret)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = NS_INO_ROOT,
                          .name = name,
                          .name_len = strlen(name),
                          .allow_stale = true };
    struct vs_json *j = NULL;
    const int r = meta_call(meta, &q);

    if (r == 0)
        (void)vs_json_parse((const char *)q.bytes.data, q.bytes.len, &j);
    disk_condition_from_json(j, ret);
    vs_json_free(j);
    vs_buf_close(&q.bytes);
    return r == -ENODATA ? 0 : r;
}

void disk_label_recall(struct meta_client *meta, const char *node, struct disk_condition *c)
{
    struct disk_condition recorded;
    char name[LABEL_NAME_BYTES];

    snprintf(name, sizeof(name), LABEL_XATTR_PREFIX "%s", node);
    if (c->serial[0] != '\0' || read_label(meta, name, &recorded) < 0 || recorded.serial[0] == '\0')
        return;
    memcpy(c->model, recorded.model, sizeof(c->model));
    memcpy(c->serial, recorded.serial, sizeof(c->serial));
}

int disk_label_record(struct meta_client *meta, const struct vs_clock *clock, const char *node,
                      const struct disk_condition *c)
{
    VS_AUTO_FREE char *text = NULL;
    struct disk_condition recorded;
    char name[LABEL_NAME_BYTES];
    struct vs_json *j;
    int r;

    snprintf(name, sizeof(name), LABEL_XATTR_PREFIX "%s", node);
    r = read_label(meta, name, &recorded);
    if (r < 0 || strcmp(recorded.serial, c->serial) == 0)
        return r;
    if (c->serial[0] == '\0')
        return root_attr_write(meta, clock, name, "", 0, 0);
    j = vs_json_object();
    vs_json_set_text(j, "model", c->model);
    vs_json_set_text(j, "serial", c->serial);
    text = vs_json_print(j, false);
    vs_json_free(j);
    if (text == NULL)
        return -ENOMEM;
    return root_attr_write(meta, clock, name, text, strlen(text), 0);
}
