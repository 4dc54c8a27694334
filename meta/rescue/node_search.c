/* node_search: lists candidate directories, wakes their disks together, and identifies each. */
#include "meta/rescue/node_search.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/http/identity.h"
#include "common/os/mount_table.h"
#include "meta/rescue/wake.h"
#include "node/directory/node_dir.h"
#include "node/disk/store.h"
#include "node/remote/standalone.h"
#include "node/s3/s3_store.h"
#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#define SIBLING_LEVELS 2

/* ---- one place ---- */

static bool is_remote(const char *place)
{
    return s3_place_is(place) || http_origin_host(place) != NULL;
}

int node_identify(const char *place, struct vs_id *ret_cluster, struct vs_id *ret_uuid,
                  char why[VS_WHY_BYTES])
{
    struct chunk_store *store;
    struct vs_io *io;
    int r;

    if (s3_place_is(place))
        return s3_store_identify(place, ret_cluster, ret_uuid, why);
    if (is_remote(place)) {
        r = store_standalone_open(&store, place, ret_cluster, ret_uuid);
        if (r == 0)
            chunk_store_stop(store);
    } else {
        r = vs_io_posix_new(&io, place);
        if (r == 0) {
            r = sb_store_identify(io, ret_cluster, ret_uuid);
            vs_io_free(io);
        }
    }
    return r < 0 ? vs_explain(r, why, "%s", vs_err_text(r)) : 0;
}

/* NFS and SMB also refuse a lease with EAGAIN when the server has delegated nothing. */
static bool is_local_file(int fd)
{
    struct statfs fs;

    if (fstatfs(fd, &fs) < 0)
        return false;
    return fs.f_type != NFS_SUPER_MAGIC && fs.f_type != CIFS_SUPER_MAGIC &&
           fs.f_type != SMB2_SUPER_MAGIC;
}

/* An open store keeps store.id open for writing, and then the kernel grants no read lease. */
bool node_is_served(const char *dir)
{
    VS_AUTO_FD int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    VS_AUTO_FD int fd = openat(dir_fd, "store.id", O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    /* An open during the lease sends a signal. SIGURG is ignored by default, unlike SIGIO. */
    if (fd < 0 || fcntl(fd, F_SETSIG, SIGURG) < 0)
        return false;
    return fcntl(fd, F_SETLEASE, F_RDLCK) < 0 && errno == EAGAIN && is_local_file(fd);
}

/* Without this evidence, a directory that cannot be read is not reported as a node. */
static bool has_node_files(const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *e;
    bool found = false;

    while (dir != NULL && !found && (e = readdir(dir)) != NULL)
        found = strcmp(e->d_name, "store.id") == 0 || strncmp(e->d_name, "sb-", 3) == 0;
    if (dir != NULL)
        closedir(dir);
    return found;
}

static bool is_listed(const struct node_search *s, const char *place, const struct stat *st)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct found_node *n = &s->nodes[i];
        const bool is_same_directory =
            st->st_ino != 0 && n->inode == st->st_ino && n->device == st->st_dev;

        if (is_same_directory || strcmp(n->path, place) == 0)
            return true;
    }
    return false;
}

static int node_append(struct node_search *s, struct found_node node, const char *place,
                       const char *why)
{
    if (s->count == NODE_SEARCH_MAX)
        return -ENOBUFS;
    if (vs_array_room(s->nodes, s->count, s->cap) < 0)
        return -ENOMEM;
    node.path = strdup(place);
    if (node.status < 0)
        node.why = strdup(why);
    if (node.path == NULL || (node.status < 0 && node.why == NULL)) {
        free(node.path);
        free(node.why);
        return -ENOMEM;
    }
    s->nodes[s->count++] = node;
    return 1;
}

int node_search_place(struct node_search *s, const char *place)
{
    const bool is_directory = !is_remote(place);
    struct found_node node = { .status = 0 };
    struct stat st = { .st_ino = 0 };
    char why[VS_WHY_BYTES] = "";

    if (is_directory && (stat(place, &st) < 0 || !has_node_files(place)))
        return 0;
    if (is_listed(s, place, &st))
        return 1;
    node.status = node_identify(place, &node.cluster, &node.uuid, why);
    if (is_directory && node.status == -ENOENT)
        return 0;
    if (node.status < 0)
        node = (struct found_node){ .status = node.status };
    node.device = st.st_dev;
    node.inode = st.st_ino;
    return node_append(s, node, place, why);
}

void node_search_close(struct node_search *s)
{
    for (size_t i = 0; i < s->count; i++) {
        free(s->nodes[i].path);
        free(s->nodes[i].why);
    }
    free(s->nodes);
    *s = (struct node_search){ .count = 0 };
}

/* ---- lists of candidates ---- */

struct path_list {
    char **paths;
    size_t count, cap;
    int error; /* of the first path that could not be added */
};

static void path_list_add(struct path_list *l, const char *parent, const char *name,
                          const char *rest)
{
    int parent_len = (int)strlen(parent);
    char *path;

    while (name[0] != '\0' && parent_len > 0 && parent[parent_len - 1] == '/')
        parent_len--;
    if (vs_array_room(l->paths, l->count, l->cap) < 0 ||
        asprintf(&path, "%.*s%s%s%s", parent_len, parent, name[0] != '\0' ? "/" : "", name, rest) <
            0)
        l->error = -ENOMEM;
    else
        l->paths[l->count++] = path;
}

static bool path_list_has(const struct path_list *l, const char *path)
{
    for (size_t i = 0; i < l->count; i++)
        if (strcmp(l->paths[i], path) == 0)
            return true;
    return false;
}

static void path_list_close(struct path_list *l)
{
    for (size_t i = 0; i < l->count; i++)
        free(l->paths[i]);
    free(l->paths);
}

static int may_be_visible_directory(const struct dirent *e)
{
    return e->d_name[0] != '.' && e->d_type != DT_REG;
}

/* Add `parent`/NAME`rest` for each NAME in `parent`. */
static void add_children(struct path_list *l, const char *parent, const char *rest)
{
    struct dirent **names;
    const int count = scandir(parent, &names, may_be_visible_directory, versionsort);

    for (int i = 0; i < count; i++) {
        path_list_add(l, parent, names[i]->d_name, rest);
        free(names[i]);
    }
    if (count >= 0)
        free(names);
}

/* Add the places in which V-Stack and its manual put the nodes of a directory. */
static void add_usual_places(struct path_list *l, const char *dir)
{
    VS_AUTO_FREE char *nodes = NULL;

    if (asprintf(&nodes, "%s/nodes", strcmp(dir, "/") == 0 ? "" : dir) < 0) {
        nodes = NULL;
        l->error = -ENOMEM;
        return;
    }
    add_children(l, nodes, "");
    path_list_add(l, dir, NODE_DIR_HIDDEN, "");
}

/* Look at all candidates, and close the list. */
static int search_list(struct node_search *s, struct path_list *l)
{
    struct vs_exec *exec = NULL;
    int seen = l->error;

    for (size_t i = 0; i < l->count; i++)
        wake_disk(&exec, l->paths[i]);
    vs_exec_stop(exec);
    for (size_t i = 0; seen >= 0 && i < l->count; i++) {
        const int r = node_search_place(s, l->paths[i]);

        seen = r < 0 ? r : seen + r;
    }
    path_list_close(l);
    return seen;
}

/* ---- searches ---- */

int node_search_path(struct node_search *s, const char *path)
{
    struct path_list l = { .count = 0 };
    const int r = node_search_place(s, path);

    if (r != 0)
        return r;
    add_usual_places(&l, path);
    add_children(&l, path, "");
    return search_list(s, &l);
}

int node_search_siblings(struct node_search *s, const char *path)
{
    VS_AUTO_FREE char *parent = strdup(path);
    struct path_list l = { .count = 0 };

    if (parent == NULL)
        return -ENOMEM;
    for (unsigned level = 0; level < SIBLING_LEVELS && parent[0] == '/'; level++) {
        const char *rest = path + strlen(parent);

        *strrchr(parent, '/') = '\0';
        add_children(&l, parent[0] != '\0' ? parent : "/", rest);
    }
    return search_list(s, &l);
}

struct mount_lists {
    struct path_list all, searched;
};

static bool may_hold_nodes(const char *type)
{
    static const char *const others[] = {
        "autofs",     "binfmt_misc", "bpf",       "cgroup",   "cgroup2", "configfs",
        "debugfs",    "devpts",      "devtmpfs",  "efivarfs", "fuse",    "fusectl",
        "hugetlbfs",  "mqueue",      "nfsd",      "nsfs",     "proc",    "pstore",
        "rpc_pipefs", "securityfs",  "selinuxfs", "squashfs", "sysfs",   "tracefs",
    };

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        if (strcmp(type, others[i]) == 0)
            return false;
    return strncmp(type, "fuse.", strlen("fuse.")) != 0;
}

static int note_mount(void *arg, const struct mount_line *mount)
{
    struct mount_lists *mounts = arg;

    path_list_add(&mounts->all, mount->path, "", "");
    if (may_hold_nodes(mount->type))
        path_list_add(&mounts->searched, mount->path, "", "");
    return mounts->all.error < 0 ? mounts->all.error : mounts->searched.error;
}

/* Another mount point below it is not entered: it has its own turn, or is to be skipped. */
static void add_file_system(struct path_list *l, const char *top, const struct path_list *mounts)
{
    struct path_list children = { .count = 0 };

    path_list_add(l, top, "", "");
    add_usual_places(l, top);
    add_children(&children, top, "");
    for (size_t i = 0; i < children.count; i++) {
        if (path_list_has(mounts, children.paths[i]))
            continue;
        path_list_add(l, children.paths[i], "", "");
        path_list_add(l, children.paths[i], "node", "");
        add_usual_places(l, children.paths[i]);
    }
    if (children.error < 0)
        l->error = children.error;
    path_list_close(&children);
}

int node_search_mounts(struct node_search *s, const char *mountinfo)
{
    struct mount_lists mounts = { .all.count = 0 };
    struct path_list l = { .count = 0 };
    struct vs_exec *exec = NULL;

    l.error = mount_table_each(mountinfo, NULL, note_mount, &mounts);
    for (size_t i = 0; i < mounts.searched.count; i++)
        wake_disk(&exec, mounts.searched.paths[i]);
    vs_exec_stop(exec);
    for (size_t i = 0; l.error == 0 && i < mounts.searched.count; i++)
        add_file_system(&l, mounts.searched.paths[i], &mounts.all);
    path_list_close(&mounts.all);
    path_list_close(&mounts.searched);
    return search_list(s, &l);
}
