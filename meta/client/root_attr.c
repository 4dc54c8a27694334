/* root_attr: reads and writes attributes of the root folder. */
#include "meta/client/root_attr.h"
#include "common/base/err.h"
#include <string.h>

int root_attr_read(struct meta_client *meta, const char *name, struct vs_buf *ret)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = NS_INO_ROOT,
                          .name = name,
                          .name_len = strlen(name),
                          .stale_if_down = true };
    int r = meta_call(meta, &q);

    *ret = q.bytes;
    return r == -ENODATA ? 0 : r;
}

int root_attr_write(struct meta_client *meta, const struct vs_clock *clock, const char *name,
                    const void *text, size_t len, uint32_t flags)
{
    struct ns_entry e = { .kind = len > 0 ? NS_E_SETXATTR : NS_E_REMOVEXATTR,
                          .flags = flags,
                          .ino = NS_INO_ROOT,
                          .name = name,
                          .name_len = strlen(name),
                          .value = text,
                          .value_len = len };
    int r = meta_change(meta, clock, &e, NULL);

    return r == -ENODATA ? 0 : r;
}
