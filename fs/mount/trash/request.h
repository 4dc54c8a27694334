/* request: a command for the trash, as the ioctl TRASH_IOCTL on `.vstack/trash` carries it. The
 * response is then the text of that open file, as JSON.
 *
 * It is an ioctl because Samba and NFS pass writes and extended attributes from their clients to
 * the mount, perhaps as root, but no ioctl. The kernel reports who the caller is. */
#ifndef VS_FS_MOUNT_TRASH_REQUEST_H
#define VS_FS_MOUNT_TRASH_REQUEST_H

#include <linux/ioctl.h>
#include <stdint.h>

enum trash_verb {
    TRASH_LIST = 1,
    TRASH_RESTORE = 2,
    TRASH_UNDO = 3,
    TRASH_RELEASE = 4, /* this and the following changes are for root and the owner of the mount */
    TRASH_EMPTY = 5,
    TRASH_CONFIG = 6,
    TRASH_POLICY = 7,
    TRASH_DISCARD = 8,      /* delete a name whose file has a full copy, past the trash */
    TRASH_CLOCK = 9,        /* the present time is right, although the log has later ones */
    TRASH_EXPECT = 10,      /* a mirror is about to delete this file, as its source has */
    TRASH_UNDO_DAMAGE = 11, /* like UNDO, but only for the files of the alarm */
    TRASH_CATCH_UP = 12,    /* expire as if it had run for `running_s`, and free the space */
};

struct trash_request {
    uint16_t verb; /* enum trash_verb */
    union {
        uint16_t may_widen; /* UNDO: restore owners, modes and ACLs even if they give more access */
        uint16_t only_alarm; /* RELEASE: leave the files that are held without an alarm */
    };
    uint32_t is_dry_run; /* RESTORE, UNDO */
    union {
        int64_t since_s;   /* UNDO */
        int64_t running_s; /* CATCH_UP */
        uint64_t first_id; /* RESTORE: see id_count */
        uint64_t inode;    /* DISCARD: what `path` must lead to; EXPECT: the file */
    };
    union {
        uint32_t since_ns; /* UNDO */
        uint32_t id_count; /* RESTORE: only so many entries from first_id on; 0: all entries */
    };
    union {
        /* CONFIG: the new retention; POLICY: the new enum trash_policy; negative: only report it */
        int32_t days;
        int32_t is_forced; /* UNDO: remove newer files even if something cannot come back */
    };
    char path[4096]; /* from the root of the library, without "." and ".."; "": all of it */
};

#define TRASH_IOCTL     _IOW('V', 0xb0, struct trash_request)
#define TRASH_FILE_NAME "trash"

#endif
