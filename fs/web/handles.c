/* Keeps the files of players open. */
#include "fs/web/handles.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/web/web.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define HANDLES_LOOK_S 5

/* Close what is over and not in use. Closing a file waits for the mount, so it is done without the
 * lock. */
static void close_over(struct handles *h)
{
    struct vs_list over = VS_LIST_INIT(over);
    struct handle *i;

    {
        VS_LOCK_SCOPE(&h->lock);
        vs_list_each (i, &h->all, link) {
            if (!i->is_over || i->users > 0)
                continue;
            vs_list_del(&i->link);
            vs_list_add(&over, &i->link);
            h->count--;
        }
    }
    vs_list_each (i, &over, link) {
        close(i->fd);
        free(i);
    }
}

static void close_idle(struct vs_worker *p)
{
    struct handles *h = vs_container_of(p, struct handles, close_idle);
    int64_t until_ns = vs_now_ns(&vs_clock_system) - HANDLES_IDLE_S * VS_NS_PER_S;
    struct handle *i;

    {
        VS_LOCK_SCOPE(&h->lock);
        vs_list_each (i, &h->all, link)
            i->is_over |= i->users == 0 && i->used_ns < until_ns;
    }
    close_over(h);
}

void handles_start(struct handles *h, struct vs_exec *exec)
{
    pthread_mutex_init(&h->lock, NULL);
    vs_list_init(&h->all);
    h->count = 0;
    vs_worker_start_on(&h->close_idle, exec, HANDLES_LOOK_S * VS_NS_PER_S,
                       HANDLES_LOOK_S * VS_NS_PER_S, close_idle);
}

void handles_end(struct handles *h, const char *view)
{
    struct handle *i;

    {
        VS_LOCK_SCOPE(&h->lock);
        vs_list_each (i, &h->all, link)
            i->is_over |= view == NULL || strcmp(i->view, view) == 0;
    }
    close_over(h);
}

void handles_stop(struct handles *h)
{
    vs_worker_stop(&h->close_idle);
    handles_end(h, NULL);
    pthread_mutex_destroy(&h->lock);
}

/* Find the film of a player, and count another request that uses it. The caller holds the lock. */
static struct handle *find_locked(struct handles *h, const char *view, const char *path)
{
    struct handle *i;

    vs_list_each (i, &h->all, link) {
        if (i->is_over || strcmp(i->view, view) != 0 || strcmp(i->path, path) != 0 ||
            !caller_equals(&i->caller, caller_current()))
            continue;
        i->users++;
        return i;
    }
    return NULL;
}

static struct handle *find(struct handles *h, const char *view, const char *path)
{
    VS_LOCK_SCOPE(&h->lock);

    return find_locked(h, view, path);
}

/* Add an open film, unless another request of its player has just opened it, too. Returns the one
 * to use. */
static struct handle *add(struct handles *h, struct handle *handle)
{
    VS_LOCK_SCOPE(&h->lock);
    struct handle *other =
        handle->view[0] != '\0' ? find_locked(h, handle->view, handle->path) : NULL;

    if (other != NULL)
        return other;
    handle->is_over = handle->view[0] == '\0' || h->count >= HANDLES_MAX;
    vs_list_add(&h->all, &handle->link);
    h->count++;
    return handle;
}

static bool is_same_file(int a, int b)
{
    struct stat x, y;

    return fstat(a, &x) == 0 && fstat(b, &y) == 0 && x.st_ino == y.st_ino;
}

/* Check that the caller could still open the file. A user's file may have been renamed or deleted.
 * A person's may have left their grants. */
static int check_still_readable(const struct web *w, const struct handle *handle)
{
    VS_AUTO_FD int fd = -1;

    if (caller_equals(caller_current(), &caller_server))
        return 0;
    fd = web_open(w, handle->path, O_PATH);
    if (fd < 0 && (caller_has_link(caller_current()) || caller_is_person()))
        return fd;
    if (caller_is_person() && !is_same_file(fd, handle->fd))
        return -ENOENT;
    return fd == -EACCES || web_check_access(handle->fd, R_OK) == -EACCES ? -EACCES : 0;
}

int handles_get(struct web *w, const char *view, const char *path, struct handle **ret)
{
    struct handles *h = &w->handles;
    bool is_shared = view != NULL && view[0] != '\0' && strlen(view) < HANDLES_VIEW_BYTES;
    struct handle *handle = is_shared ? find(h, view, path) : NULL;
    int fd;

    if (handle != NULL) {
        const int r = check_still_readable(w, handle);

        if (r < 0)
            handles_put(h, handle);
        else
            *ret = handle;
        return r;
    }
    /* O_NONBLOCK: a pipe of this name must not wait for a writer. */
    fd = web_open(w, path, O_RDONLY | O_NONBLOCK);
    if (fd < 0)
        return fd;
    handle = calloc(1, sizeof(*handle));
    if (handle == NULL) {
        close(fd);
        return -ENOMEM;
    }
    handle->fd = fd;
    handle->caller = *caller_current();
    handle->users = 1;
    handle->next = UINT64_MAX; /* The first request seeks, too. */
    snprintf(handle->view, sizeof(handle->view), "%s", is_shared ? view : "");
    snprintf(handle->path, sizeof(handle->path), "%s", path);
    *ret = add(h, handle);
    if (*ret != handle) {
        close(fd);
        free(handle);
    }
    return 0;
}

void handles_put(struct handles *h, struct handle *handle)
{
    bool is_over;

    {
        VS_LOCK_SCOPE(&h->lock);
        handle->users--;
        handle->used_ns = vs_now_ns(&vs_clock_system);
        is_over = handle->is_over;
    }
    if (is_over)
        close_over(h);
}
