/* report_reader: see the header. */
#include "fs/mount/fuse/report_reader.h"
#include <sys/param.h>
#include <unistd.h>

const struct report_reader *fuse_report_reader(const struct fuse_call *c, struct report_reader *ret)
{
    int count;

    if (c->who.uid == 0 || c->who.uid == getuid()) {
        *ret = reader_admin;
        return ret;
    }
    *ret = (struct report_reader){ .kind = READER_USER, .uid = c->who.uid, .gid = c->who.gid };
    count = fuse_req_getgroups(c->req, READER_GROUPS_MAX, ret->groups);
    if (count > 0)
        ret->group_count = (unsigned)MIN(count, READER_GROUPS_MAX);
    return ret;
}
