/* Identifies local users, and switches the file system identity of a thread. */
#include "fs/web/caller.h"
#include "common/base/cleanup.h"
#include "fs/web/sandbox/sandbox.h"
#include "fs/web/sandbox/unix_user.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/inet_diag.h>
#include <linux/limits.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>

#define GROUPS_MAX UNIX_USER_GROUPS_MAX
#define NO_GROUP   65534 /* of a uid without an account */
#define NOBODY     65534

#ifndef SYS_setgroups32
#define SYS_setgroups32 SYS_setgroups
#endif

const struct caller caller_server = { .kind = CALLER_SERVER };

static thread_local struct {
    struct caller caller;
    bool is_checked, is_refused;
    struct acl_user user;
    gid_t groups[GROUPS_MAX];
} current;

/* ---- who calls ---- */

static void copy_endpoint(const struct sockaddr_storage *sa, uint32_t address[4], uint16_t *port)
{
    const struct sockaddr_in *four = (const void *)sa;
    const struct sockaddr_in6 *six = (const void *)sa;

    *port = sa->ss_family == AF_INET ? four->sin_port : six->sin6_port;
    if (sa->ss_family == AF_INET)
        memcpy(address, &four->sin_addr, sizeof(four->sin_addr));
    else
        memcpy(address, &six->sin6_addr, sizeof(six->sin6_addr));
}

/* See sock_diag(7). */
struct caller caller_of_socket(int fd)
{
    VS_AUTO_FD int diag = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } request = { { sizeof(request), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0 },
                  { .sdiag_protocol = IPPROTO_TCP,
                    .id.idiag_cookie = { INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE } } };
    struct {
        struct nlmsghdr header;
        struct inet_diag_msg body;
    } response;
    struct inet_diag_sockid *id = &request.body.id;
    struct sockaddr_storage own = { 0 }, peer = { 0 };
    socklen_t own_len = sizeof(own), peer_len = sizeof(peer);
    const struct caller unknown = { .kind = CALLER_UNKNOWN };

    if (diag < 0 || getsockname(fd, (struct sockaddr *)&own, &own_len) < 0 ||
        getpeername(fd, (struct sockaddr *)&peer, &peer_len) < 0)
        return unknown;
    request.body.sdiag_family = (uint8_t)peer.ss_family;
    copy_endpoint(&peer, id->idiag_src, &id->idiag_sport);
    copy_endpoint(&own, id->idiag_dst, &id->idiag_dport);
    if (send(diag, &request, sizeof(request), 0) < 0 ||
        recv(diag, &response, sizeof(response), MSG_DONTWAIT) != (ssize_t)sizeof(response) ||
        response.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return unknown;
    /* A closed socket has no inode, and is reported as root's. Without a connection, the kernel
     * reports a listener on the same port. */
    if (response.body.idiag_inode == 0 || response.body.id.idiag_dport != id->idiag_dport)
        return unknown;
    if (response.body.idiag_uid == 0 || response.body.idiag_uid == geteuid())
        return caller_server;
    return (struct caller){ .kind = CALLER_UID, .uid = response.body.idiag_uid };
}

struct caller caller_of_name(const char *name)
{
    struct caller c = { .kind = name[0] != '\0' ? CALLER_NAME : CALLER_SERVER };

    snprintf(c.name, sizeof(c.name), "%s", name);
    return c;
}

struct caller caller_of_user(const struct user *user)
{
    const bool is_privileged = user->unix_user[0] == '\0' || strcmp(user->unix_user, "root") == 0;

    if (user->is_person) {
        struct caller person = caller_of_name(user->name);

        person.kind = CALLER_PERSON;
        return person;
    }
    if (is_privileged && user->role != USER_ADMINISTER)
        return (struct caller){ .kind = CALLER_GUEST };
    return caller_of_name(user->unix_user);
}

bool caller_equals(const struct caller *a, const struct caller *b)
{
    return a->kind == b->kind && a->uid == b->uid && strcmp(a->name, b->name) == 0 &&
           strcmp(a->link.id, b->link.id) == 0;
}

bool caller_has_link(const struct caller *c)
{
    return c->link.id[0] != '\0';
}

/* Find the ids of `c`, whose supplementary groups go into `groups`. */
static int look_up(const struct caller *c, gid_t groups[GROUPS_MAX], struct acl_user *ret)
{
    struct unix_user user;
    int r;

    *ret = (struct acl_user){ .uid = geteuid(), .gid = getegid(), .groups = groups };
    if (c->kind == CALLER_SERVER)
        return 0;
    if (c->kind == CALLER_GUEST) {
        /* A library that was never given to a group has root's, which is not for guests. */
        ret->uid = NOBODY;
        ret->gid = c->library_gid != 0 ? c->library_gid : NO_GROUP;
        return 0;
    }
    r = c->kind != CALLER_UNKNOWN ? unix_user_find(c->name, c->uid, &user) : -EACCES;
    if (r < 0) {
        ret->uid = c->uid;
        ret->gid = NO_GROUP;
        return c->kind == CALLER_UID && r == -ENOENT ? 0 : -EACCES;
    }
    memcpy(groups, user.groups, sizeof(user.groups));
    *ret = (struct acl_user){ user.uid, user.gid, groups, (size_t)user.group_count, false };
    if (c->kind != CALLER_PERSON)
        return 0;
    if (c->library_gid != 0) /* as Samba's `force group` does */
        ret->gid = c->library_gid;
    /* Only the kernel's checks confine a person, and they do not apply to root. */
    return geteuid() == 0 && user.uid != 0 ? 0 : -EACCES;
}

bool caller_can_write(const struct caller *c)
{
    gid_t groups[GROUPS_MAX];
    struct acl_user user;

    if (geteuid() == 0 || c->kind == CALLER_GUEST)
        return true;
    return look_up(c, groups, &user) == 0 && user.uid == geteuid();
}

/* ---- acting as the caller ---- */

/* The system call changes only this thread, unlike setgroups() of the C library. */
static bool switch_ids(const struct acl_user *user)
{
    bool has_groups = syscall(SYS_setgroups32, user->group_count, user->groups) == 0;

    setfsgid(user->gid);
    setfsuid(user->uid);
    return has_groups && (gid_t)setfsgid((gid_t)-1) == user->gid &&
           (uid_t)setfsuid((uid_t)-1) == user->uid;
}

int caller_assume(const struct caller *c)
{
    bool is_root = geteuid() == 0;
    int r;

    /* Users are looked up with the server's rights. */
    if (is_root)
        (void)switch_ids(&(struct acl_user){ .uid = 0, .gid = getegid() });
    current.caller = *c;
    r = look_up(c, current.groups, &current.user);
    current.is_checked = r < 0 || (!is_root && current.user.uid != geteuid());
    if (r == 0 && is_root && current.user.uid != 0 && !switch_ids(&current.user)) {
        current.is_checked = true;
        r = -EACCES;
    }
    current.is_refused = r < 0;
    return r;
}

const struct caller *caller_current(void)
{
    return &current.caller;
}

bool caller_is_person(void)
{
    return current.caller.kind == CALLER_PERSON;
}

const struct acl_user *caller_ids(void)
{
    return &current.user;
}

/* ---- checks in place of the kernel's ---- */

bool caller_is_checked(void)
{
    return current.is_checked;
}

int caller_check_file(int fd, unsigned access)
{
    VS_AUTO_FREE void *acl = NULL;
    struct ns_attr attr;
    struct stat st;
    char link[WEB_FD_PATH_BYTES];
    ssize_t len;

    if (!current.is_checked)
        return 0;
    acl = malloc(XATTR_SIZE_MAX);
    if (current.is_refused || acl == NULL || fstat(fd, &st) < 0)
        return -EACCES;
    web_fd_path(fd, link); /* fgetxattr(2) refuses O_PATH. */
    len = getxattr(link, ACL_ACCESS_XATTR, acl, XATTR_SIZE_MAX);
    if (len < 0 && errno != ENODATA && errno != EOPNOTSUPP)
        return -EACCES;
    attr = (struct ns_attr){ .mode = st.st_mode, .uid = st.st_uid, .gid = st.st_gid };
    return acl_permits(&current.user, &attr, acl, len > 0 ? (size_t)len : 0, access) ? 0 : -EACCES;
}

int caller_check_parents(int dir, const char *path)
{
    int r = caller_check_file(dir, X_OK);

    for (const char *end = path; r == 0 && (end = strchr(end, '/')) != NULL; end++) {
        VS_AUTO_FREE char *parent = strndup(path, (size_t)(end - path) + 1);
        VS_AUTO_FD int fd = parent != NULL ? openat(dir, parent, O_PATH | O_CLOEXEC) : -1;

        r = fd < 0 ? -errno : caller_check_file(fd, X_OK);
    }
    return r;
}
