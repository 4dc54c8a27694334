/* Types of the namespace: attributes, journal entries, and the answers to them.
 *
 * The namespace changes only by journal entries. Each is validated when it is applied, and is one
 * atomic batch. This header is all that a mount, a node and a command need to know of them.
 *
 * Pure. */
#ifndef VS_META_MODEL_TYPES_H
#define VS_META_MODEL_TYPES_H

#include "common/base/ec.h"
#include "common/base/id.h"
#include "common/base/sha.h"
#include "meta/model/attr.h"
#include "meta/model/ns_entry.h"
#include <stddef.h>
#include <stdint.h>

/* The result of a PUBLISH. */
enum ns_published {
    NS_PUBLISHED_MOVED = 1,
    /* The library has a file of that name with the same content, so the new one was unlinked. */
    NS_PUBLISHED_SAME = 2,
    NS_PUBLISHED_NUMBERED = 3, /* The name was taken, so the file is called "name (2).ext". */
    NS_PUBLISHED_REPLACED = 4,
};

/* The answer to an entry. */
struct ns_answer {
    int status;          /* 0, or the negative errno that the man page of the call names */
    struct ns_attr attr; /* the created or changed inode, after the change */
    struct ns_attr
        replaced; /* the inode that was replaced or unlinked; its `ino` is 0 if none was */
    /* RESERVE: first inode number; SESSION_OPEN, SESSION_EXTEND: sequence number of the first id;
     * NODE_PUT: number of the node; SESSION_TOUCH: number of sessions; MOUNT: number of keep-alives
     * that the mount has sent */
    uint64_t first;
    uint64_t session;  /* SESSION_OPEN: number of the new session */
    uint8_t published; /* PUBLISH: enum ns_published */
    /* PUBLISH: directory in which the file is now, under `name`; CREATE and RENAME of a directory
     * in the inbox: directory that contains its published counterpart; 0: it has none */
    uint64_t dir;
    char name[NS_NAME_BYTES_MAX];
    uint8_t name_len;
};

/* One entry of a directory. Entries are listed in the order of their cookies, which never change.
 */
struct ns_dirent {
    uint64_t cookie;
    /* `ino` and the type in `mode` are always set, other fields only if attributes were requested
     */
    struct ns_attr attr;
    uint8_t name_len;
    char name[NS_NAME_BYTES_MAX];
};

#endif
