/* record: the values in the key-value store namespace/; meta/model/schema.h has its keys. Each
 * begins with a format byte. Encoders append to a buffer. Decoders accept any bytes and return a
 * valid record, -VS_ECORRUPT, or -VS_ENEWER for a newer format. Pure. docs/FORMAT.md has every
 * byte. */
#ifndef VS_META_MODEL_RECORD_H
#define VS_META_MODEL_RECORD_H

#include "common/cluster/member_set.h"
#include "meta/model/fields.h"
#include "meta/model/schema.h"
#include "meta/model/types.h"

/* Table STATE: a single record, which is written with every entry. */
struct ns_state {
    struct vs_id cluster; /* uuid of the cluster; zero before the CLUSTER entry */
    uint64_t slot;        /* highest slot of the journal that was applied */
    uint64_t next_ino, next_cookie, next_session, next_seq;
    uint64_t files;       /* linked inodes that are neither a directory nor a symlink */
    uint64_t directories; /* directories, the root and the inbox included */
    uint64_t symlinks;
    uint64_t logical_bytes, stored_bytes, chunks; /* sums over all linked inodes */
    uint64_t released;                            /* ids that the garbage collector must delete */
    /* whether the store was ever given keys (NS_KEYS_XATTR); it makes older versions refuse it */
    bool encrypted;
    bool has_acls; /* an ACL was stored at some time, so older versions must refuse the library */
    bool has_format_12; /* likewise for an entry of that cluster format */
    bool has_format_13; /* likewise; it implies `has_format_12` */
    uint64_t first_run; /* 0: there has been no run (meta/history/lineage.h) */
    uint64_t run;       /* the current one; 0 also between a salvage and the next RUN */
    uint64_t run_slot;  /* its last slot that is not a no-op */
};

/* Table RUN. The state record has the last slot of the current run. */
struct ns_run {
    uint64_t first_slot; /* 0: it is a run of another history, which a salvage has merged */
    uint64_t last_slot;
};

/* Table INODE: the attributes that clients see, and fields that only the rules of the journal
 * need. */
struct ns_inode {
    struct ns_attr attr;
    /* for a directory: cookie of its entry in the directory attr.parent; otherwise 0 */
    uint64_t cookie;
    uint64_t chunks;           /* number of data chunks of the content */
    uint32_t xattr_list_bytes; /* names of the extended attributes, with a NUL after each */
    uint32_t xattr_bytes;      /* values of the extended attributes */
    struct stamp stamp;        /* of the last entry that has set the change time */
};

/* Table NAME: the inode that a name in a directory means. */
struct ns_link {
    uint64_t ino, cookie;
};

/* Table COOKIE: one entry of a directory listing. */
struct ns_item {
    uint64_t ino;
    uint32_t type; /* type of the inode, as the S_IFMT bits */
    uint8_t name_len;
    char name[NS_NAME_BYTES_MAX];
};

/* Table SESSION: an open upload session. A closed session has no record. */
struct ns_session {
    uint16_t pid;
    uint32_t inc;
    struct ns_time opened, extended;
    uint64_t last_first, last_count; /* its newest range of ids */
    uint32_t range_count;
    uint64_t mount; /* mount that opened it; 0 when there is none */
    /* number of keep-alives: each OPEN, EXTEND and TOUCH is one; 0 in records from before they were
     * counted */
    uint64_t keepalives;
};

/* Table MOUNT: a live mount. */
struct ns_mount {
    uint64_t keepalives; /* number of its keep-alives */
    /* The mount reads nothing that was replaced before this slot, except content of the inodes in
     * `pins`. 0 when unknown. */
    uint64_t caught_up_slot;
    /* inodes whose replaced content it still reads, as little-endian u64; owned by the caller */
    const void *pins;
    size_t pins_len; /* length of `pins` in bytes, at most 8 * NS_MOUNT_PINS_MAX */
};

/* Table RELEASED: the slot of the entry that released the id, and the inode that had it as content.
 * The record is empty if no mount can be reading that content. */
struct ns_released {
    uint64_t slot, ino;
};

/* Table RETRY: the last request of a client, and its answer. */
struct ns_retry {
    uint64_t request;
    struct ns_answer answer;
    /* slot of that request and its time in seconds since 1970; both 0 before cluster format 4 */
    uint64_t slot, time_s;
};

/* Table MEMBERS: a set of metadata replicas, and whether its epoch is open. */
struct ns_members {
    bool is_open;
    struct member_set set;
};

/* Encode or decode a record of a table (enum ns_table) with the struct above. VIEWS has a struct
 * views (meta/model/views.h); SESSION_IDS, NUMBERS, ABORTED_IDS, BASE and WRITER have a uint64_t.
 * After an error the decoded record must not be used. */
int ns_record_encode(unsigned table, const void *record, struct vs_buf *ret);
int ns_record_decode(unsigned table, const void *bytes, size_t len, void *record);

/* Parts that answers and entries share with records. They have no format byte. An invalid time or
 * kind of content is an error. */
void ns_attr_fields(struct vs_fields *f, struct ns_attr *a);
void ns_time_fields(struct vs_fields *f, struct ns_time *t);
/* The fields of a node's record in the first format. `n` must be zeroed before it is read. */
vs_fields_fn ns_node_fields;

/* Values of the tables CONTENT and MEDIA: bytes, then the version of the content. By the version a
 * reader knows whether the attributes and the content that it has read belong together. Decoding
 * returns the length of the bytes, or -VS_ECORRUPT. */
int ns_versioned_encode(const void *bytes, size_t len, uint64_t version, struct vs_buf *ret);
int64_t ns_versioned_decode(const void *bytes, size_t len, uint64_t *ret_version);

#endif
