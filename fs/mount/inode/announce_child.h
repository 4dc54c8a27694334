/* announce_child: the process that makes system calls on the mount that started it, to cause
 * inotify events.
 *
 * It is executed as `vstackfs --announcer MOUNTPOINT` and has no descriptor of /dev/fuse: a process
 * that holds one and waits for its own mount cannot be killed. It reads orders from ANNOUNCE_FD_IN,
 * carries them out one by one, answers each with a byte, and ends when the pipe is closed.
 *
 * None of its calls changes anything: the mount recognises the process id and answers as if the
 * call had been carried out (fs/mount/fuse/announce.c). */
#ifndef VS_FS_MOUNT_INODE_ANNOUNCE_CHILD_H
#define VS_FS_MOUNT_INODE_ANNOUNCE_CHILD_H

#include <stdint.h>

#define ANNOUNCE_FD_IN      0
#define ANNOUNCE_FD_OUT     1
#define ANNOUNCE_PATH_BYTES 4096

enum announce_kind {
    ANNOUNCE_FILE = 1, /* a file was created */
    ANNOUNCE_DIR,
    ANNOUNCE_LINK,
    ANNOUNCE_GONE,    /* a name was removed */
    ANNOUNCE_CONTENT, /* the content of a file was changed */
    ANNOUNCE_ATTR,    /* the attributes of a file were changed */
};

/* One order, as it is sent through the pipe. */
struct announce_order {
    uint32_t kind;                 /* enum announce_kind */
    char dir[ANNOUNCE_PATH_BYTES]; /* relative to the mount point; "" is the mount point itself */
    char name[256];
};

int announce_child_main(int argc, char **argv);

#endif
