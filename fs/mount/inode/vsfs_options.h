/* vsfs_options: the options of a mount, from its command line. */
#ifndef VS_FS_MOUNT_INODE_VSFS_OPTIONS_H
#define VS_FS_MOUNT_INODE_VSFS_OPTIONS_H

#include "common/crypt/key_source.h"
#include "node/drive/scrub_schedule.h"
#include "node/store/store_set.h"

/* With -o backup, the checks that are not due wait so long. Most runs of a mirror end earlier, and
 * would only repeat their first pages. */
#define VSFS_BACKUP_DELAY_NS (60 * VS_NS_PER_S)

struct vsfs_options {
    const char *mountpoint; /* absolute path */
    /* absolute path; it has the metadata and, by default, the stores nodes/n1 .. n5 */
    const char *data_dir;
    const char *disks[STORE_SET_MAX]; /* paths from --disk, absolute; each is a node */
    unsigned disk_count;
    /* path from --cluster, absolute, for nodes on other machines; or NULL */
    const char *cluster_file;
    bool foreground;
    bool allow_other;
    bool existing;   /* option --existing: never create a library */
    bool read_only;  /* option -o ro */
    bool encrypt;    /* option --encrypt: a new store gets a key */
    bool is_backup;  /* option -o backup */
    bool random_key; /* option -o random-key */
    /* where the secret of an encrypted store comes from; NULL: the terminal is not asked */
    struct key_source *key_source;
    uint8_t read_policy; /* option -o read-policy, as enum fetch_policy */
    uint8_t taken;       /* option -o taken=keep-both|replace|refuse, as enum ns_taken */
    unsigned alias_s;    /* option -o alias=S, default 10 */
    unsigned commit_s;   /* option -o commit=S; 0 means the default */
    /* option -o staging=SIZE; 0 means a quarter of the free space at the start */
    uint64_t staging_bytes_max;
    uint64_t superblock_bytes; /* option --superblock-size; 0 means the default */
    unsigned reserve_percent;  /* option --reserve, default 5 */
    struct scrub_schedule scrub;
    unsigned repair_after_s;  /* option --repair-after in seconds; 0 means the default */
    size_t cache_bytes;       /* option -o cache=SIZE; 0 means by the memory limit */
    const char *cache_dir;    /* absolute path from --cache-dir; NULL: there is no disk cache */
    uint64_t cache_dir_bytes; /* option --cache-size; 0 means the default */
    size_t write_bytes;       /* option -o write-buffer=SIZE; 0 means the same */
    /* option -o lease=S, which must be the same for all mounts; 0 means the default */
    unsigned lease_s;
};

#endif
