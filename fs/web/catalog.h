/* catalog: the names of the library in memory, sorted and folded, for searches and links.
 *
 * Happy path: catalog_refresh() compares the change time of each directory, and reads only those
 * that have changed. Searches use the previous state meanwhile, and never wait for the mount.
 * Failure modes: a directory that is gone or unreadable counts as empty; after CATALOG_NAMES_MAX
 * names the catalog is incomplete.
 *
 * Threads: any. */
#ifndef VS_FS_WEB_CATALOG_H
#define VS_FS_WEB_CATALOG_H

#include <limits.h>
#include <pthread.h>
#include <stdint.h>

#define CATALOG_NAMES_MAX 1000000

struct catalog_entry {
    char *name;
    const char *key;         /* name_fold() of the name, in the same allocation */
    struct catalog_dir *dir; /* NULL for a file */
    uint64_t inode;
};

/* The names that the web interface shows in one directory, in the order of name_order(). */
struct catalog_dir {
    struct catalog_entry *v;
    size_t count, cap;
    size_t hidden; /* names that were left out by catalog_shows() */
    uint64_t ino;
    int64_t changed_ns; /* its ctime */
    bool is_settled;    /* any further change will alter the ctime */
};

/* False for hidden files and sidecars. The inbox is left out as well. It is false for images too,
 * although catalog_dir_read() lists those that are no artwork of a video or folder. */
bool catalog_shows(const char *name);

/* Read one directory below `folder` (fs/web/web.h). Subdirectories stay empty. Close *ret also
 * after an error. With `all`, catalog_shows() does not apply. */
int catalog_dir_read(int folder, const char *path, bool all, struct catalog_dir *ret);
void catalog_dir_close(struct catalog_dir *d);

/* A Live Photo is a camera's photo and a clip of a few seconds with the same stem. If `name` in the
 * open directory is one of them, write the name of the other. A clip of unknown length is none. */
bool catalog_find_other_half(int dir, const char *name, char ret[NAME_MAX + 1]);

struct catalog {
    pthread_mutex_t refresh_lock; /* held for a whole refresh; taken before `lock` */
    int64_t refreshed_ns;         /* start of the last successful refresh; under refresh_lock */
    pthread_rwlock_t lock;        /* changing `root` needs both locks, reading it either */
    struct catalog_dir root;
    _Atomic bool is_incomplete;
};

void catalog_init(struct catalog *c);
void catalog_close(struct catalog *c);

/* Include every change that was made before this call. It reads with the server's permissions,
 * or with those of a person. */
int catalog_refresh(struct catalog *c, int folder);

/* Call `fn` for each entry, in the order of their paths. `parent` is the path of `dir`, its
 * directory. A refresh waits for `fn`; a negative result ends the walk, and is returned. */
typedef int catalog_fn(void *arg, const char *parent, const struct catalog_dir *dir,
                       const struct catalog_entry *e);
int catalog_each(struct catalog *c, void *arg, catalog_fn *fn);

/* The catalog of the library, and one for each person, whose paths are those of their own folder.
 */
struct catalogs {
    struct catalog library;
    pthread_mutex_t lock;          /* guards `people` */
    struct person_catalog *people; /* They stay until the process exits. */
};

void catalogs_init(struct catalogs *all);
/* Return the catalog of the thread's caller; NULL without memory. */
struct catalog *catalogs_get(struct catalogs *all);

#endif
