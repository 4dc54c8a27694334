/* vsfs: the struct of a mount, which all file-system operations use. fs/mount/start/vsfs_start.c
 * and fs/daemon/mount.c fill it.
 *
 * Threads and their work:
 *   FUSE loop threads   decode requests, append written bytes, start reads; never wait for a disk
 *   ops                 bounded pool: changes of the namespace, flush and commit, which wait
 *   exec                coding, hashing, timers
 *   stores, metadata    their own threads; completions reply to the kernel from there
 *
 * Lock order: inode->names, inode->lock, then the locks inside inode_table, provisional, inbox,
 * upload. No lock is held while calling the kernel (fuse_reply_*, notify) or across meta_call().
 * The exception is inode->names, which may be held across meta_call() and notify_attr(). */
#ifndef VS_FS_MOUNT_INODE_VSFS_H
#define VS_FS_MOUNT_INODE_VSFS_H

#include "common/base/clock.h"
#include "common/os/exec.h"
#include "common/os/timed_call.h"
#include "fs/mount/inode/vsfs_options.h"
#include "ingest/cut/cutter.h"
#include "ingest/put/upload.h"
#include "meta/client/client.h"
#include "meta/gc/collect.h"
#include "meta/repair/heal.h"
#include "node/store/store_set.h"
#include "sched/fetch/reader.h"

#define VSFS_OPS_THREADS    16
#define VSFS_CPU_THREADS    2
#define VSFS_INOS_RESERVE   4096 /* inode numbers that are reserved from the journal at a time */
/* time during which a change without an answer may still be carried out */
#define VSFS_LOST_ANSWER_NS (60 * VS_NS_PER_S)

struct fuse_session;
struct data_cluster;
struct data_metas;
struct inode;
struct inode_table;
struct provisional;
struct inbox;
struct alerts;
struct media_worker;
struct repacker;
struct checkpoints;
struct store_watch;
struct node_follow;
struct view_report;
struct meta_copy;
struct notify;
struct read_ahead;
struct disk_cache;
struct announce;
struct cache_guard;
struct dir_view;
struct listing_cache;
struct feed_follow;
struct mount_lease;
struct trash_keeper;
struct trash_alarms;
struct usage;

struct vsfs {
    struct vsfs_options opt;
    const struct vs_clock *clock;
    int64_t started_ns; /* by `clock` */
    /* path of the pinned data directory (common/os/pinned_dir.h); NULL until it is open */
    const char *data_pinned;
    struct meta_client *meta;
    struct store_set stores;
    struct id_fence *fence;     /* stands before `meta` and `stores`; NULL for a viewer */
    struct data_cluster *nodes; /* connections to the nodes with --cluster; otherwise NULL */
    /* Connections to the replicas of the metadata, which other mounts use, too. NULL: the metadata
     * is in this process. */
    struct data_metas *metas;
    struct vs_exec *exec, *ops;
    struct chunk_reader *reader;
    struct read_ahead *ahead; /* NULL disables read-ahead */
    struct disk_cache *disk;  /* chunks on the disk of --cache-dir; may be NULL */
    struct disk_cache
        *probes;      /* the probe cache there (fs/mount/jobs/probe_cache.h); may be NULL */
    int disk_lock_fd; /* of its directory; valid with `disk` */
    struct cutter *cutter;
    struct upload_env *uploads;
    struct collect *collect;
    /* repairs lost fragments; NULL if the leader of the metadata replicas does */
    struct heal *heal;
    struct inode_table *inodes;
    struct provisional *provisional;
    struct inbox *inbox;
    struct alerts *alerts; /* owned by fs/daemon/mount.c */
    struct media_worker *media;
    struct repacker *repacker;       /* stores fragmented files again; may be NULL */
    struct checkpoints *checkpoints; /* commits open files periodically; may be NULL */
    struct store_watch *watch;
    struct trash_keeper *trash; /* expires the trash, and makes it yield; may be NULL */
    struct trash_alarms *trash_alarms;
    struct usage *usage; /* of the folders with a limit; may be NULL */
    /* counts the changes by this mount that may have put a name into a folder with a limit */
    _Atomic uint64_t moves;
    /* used if the replicas of the metadata are in other processes */
    struct node_follow *node_follow;
    struct view_report *view_report;
    struct meta_copy *copy; /* keeps copies of the metadata on the stores; may be NULL */
    struct notify *notify;  /* NULL until the file system is mounted */
    /* causes inotify events for changes without a system call; may be NULL */
    struct announce *announce;
    bool shared; /* whether other mounts may change the cluster */
    /* This mount may only read, because its certificate has the role of a viewer or its data
     * directory is read-only: `collect`, `heal`, `media` and `copy` are NULL, and `mount` is 0. */
    bool is_viewer;
    /* decides whether the kernel may cache an answer; NULL: it always may */
    struct cache_guard *guard;
    struct dir_view *dirs;          /* cached attributes of directories; NULL unless `shared` */
    struct listing_cache *listings; /* NULL: the kernel caches no listings */
    /* Until this time the change feed may have changes by this mount whose answers were lost. */
    _Atomic int64_t lost_answer_until_ns;
    _Atomic uint64_t feed_resets; /* number of times that changes by other mounts were missed */
    /* this mount knows all changes up to this slot of the journal; 0 when there is none */
    _Atomic uint64_t feed_slot;
    struct mount_lease *lease; /* NULL unless `shared` */
    /* programs here that hold a file lock (fs/mount/peers/lock_holders.h), and an exclusive one */
    _Atomic uint32_t lock_holders, exclusive_holders;
    _Atomic bool may_have_lost_locks; /* the lease has lapsed since they were last checked */
    /* a process that still holds a lost one, so that this mount can change nothing; 0: there is
     * none; -1: it is in another pid namespace */
    _Atomic int32_t lost_lock_pid;
    /* receives changes by other mounts; NULL unless `shared` and mounted */
    struct feed_follow *follow;
    struct fuse_session *se;        /* set once the file system is mounted */
    int staging_fd;                 /* directory for staging files, DATA/staging */
    uint64_t staging_used;          /* in bytes; changed atomically */
    _Atomic uint64_t written_bytes; /* taken from writers since the start */
    /* fs/mount/write/small_files.h: the decision, and the bytes of such files since the start */
    _Atomic bool small_files_go_to_nodes;
    _Atomic uint64_t small_file_bytes;
    /* so many bytes may be written until that time without a look at the free space
     * (fs/mount/write/admission.h) */
    _Atomic int64_t credit_bytes, credit_until_ns;
    /* counts the chunks for reports (fs/mount/report/evidence.h); NULL before the first one */
    struct census_keeper *census;
    struct timed_calls checks, disk_checks, change_checks, counts; /* fs/mount/report/evidence.h */
    _Atomic unsigned releases; /* of files that are closed, and that the mount is still closing */
    _Atomic int change_error;  /* of the last change, if the metadata could not carry it out */
    /* whether it was logged that the staging space is full; reset when half of it is free again */
    _Atomic bool staging_full_logged;
    struct vs_id cluster;
    struct crypt_key *key; /* encrypts what the stores keep; NULL: they keep it as it is */
    /* number of this mount in the metadata (fs/mount/peers/mount_id.h); 0 if no other mount uses
     * them */
    uint64_t mount;
    /* whether a replaced fragment could not be deleted (fs/mount/start/clean_mark.h) */
    _Atomic bool missed;
    int64_t audited_s; /* when the last audit of all stores began; 0 before the first one */
    _Atomic bool single_device; /* all stores are on one disk */
    /* owner of inbox/.ignore, and the time until which it counts as removed */
    _Atomic uint32_t ignore_uid;
    _Atomic int64_t ignore_removed_until_ns;
};

/* Return the current time in the form of the metadata. */
struct ns_time vsfs_now(const struct vsfs *fs);

/* Make one change of the journal and wait for it; only ops threads may call this. Returns the
 * status of the answer. */
int vsfs_change(struct vsfs *fs, const struct ns_entry *e, struct ns_answer *ret);

/* Call `fn` for each stored name of a directory, until it returns a value other than 0, which is
 * then the result. With `with_attr` e->attr is complete, otherwise it only has the inode and type.
 * This blocks. */
typedef int vsfs_name_fn(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg);
int vsfs_each_name(struct vsfs *fs, uint64_t dir, bool with_attr, vsfs_name_fn *fn, void *arg);

/* A list of the metadata whose items are pairs of numbers. The caller sets `fs` and `scan`. */
#define VSFS_PAIRS_PAGE 256
struct vsfs_pairs {
    struct vsfs *fs;
    enum meta_scan scan;
    struct vs_id after;                 /* the list begins after this pair */
    uint64_t first, second;             /* results */
    struct vs_id page[VSFS_PAIRS_PAGE]; /* private to vsfs.c from here on */
    uint32_t at, count;
    bool is_last;
};
/* 1: the next pair is in `first` and `second`; 0: there are no more. This blocks. */
int vsfs_next_pair(struct vsfs_pairs *p);
/* Find the pair whose first number is `first`. 1: *ret is its second number; 0: there is none. */
int vsfs_find_pair(struct vsfs *fs, enum meta_scan scan, uint64_t first, uint64_t *ret);

/* Create fs->listings, unless the running kernel cannot use it. The only error is -ENOMEM. */
int vsfs_start_listing_cache(struct vsfs *fs);

#endif
