/* file_xattrs: keeps the extended attributes of uncommitted files. */
#include "fs/mount/tree/file_xattrs.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

struct file_xattr {
    size_t len;  /* length of the value */
    char name[]; /* the name with its NUL, then the value */
};

struct file_xattrs {
    struct file_xattr *items[FILE_XATTRS_MAX];
    unsigned count;
    size_t bytes; /* sum of all names and values */
};

static const char *xattr_value(const struct file_xattr *a)
{
    return a->name + strlen(a->name) + 1;
}

/* Return the link to an attribute, or NULL if it is not set. */
static struct file_xattr **xattr_find(struct file_xattrs *x, const char *name)
{
    for (unsigned n = 0; x != NULL && n < x->count; n++)
        if (strcmp(x->items[n]->name, name) == 0)
            return &x->items[n];
    return NULL;
}

int file_xattrs_set(struct file_xattrs **x, const char *name, const void *value, size_t len,
                    int flags)
{
    struct file_xattr **at = xattr_find(*x, name), *a;
    size_t name_len = strlen(name), before = at != NULL ? name_len + (*at)->len : 0;

    if (at != NULL && (flags & XATTR_CREATE))
        return -EEXIST;
    if (at == NULL && (flags & XATTR_REPLACE))
        return -ENODATA;
    if (*x == NULL)
        *x = calloc(1, sizeof(**x));
    if (*x == NULL)
        return -ENOMEM;
    if ((at == NULL && (*x)->count == FILE_XATTRS_MAX) ||
        (*x)->bytes - before + name_len + len > FILE_XATTRS_BYTES_MAX)
        return -ENOSPC;
    a = malloc(sizeof(*a) + name_len + 1 + len);
    if (a == NULL)
        return -ENOMEM;
    a->len = len;
    memcpy(a->name, name, name_len + 1);
    memcpy(a->name + name_len + 1, value, len);
    if (at != NULL)
        free(*at);
    else
        at = &(*x)->items[(*x)->count++];
    *at = a;
    (*x)->bytes += name_len + len - before;
    return 0;
}

int file_xattrs_get(struct file_xattrs *x, const char *name, struct vs_buf *ret)
{
    struct file_xattr **at = xattr_find(x, name);

    if (at == NULL)
        return -ENODATA;
    return vs_buf_append(ret, xattr_value(*at), (*at)->len, NS_XATTR_VALUE_BYTES_MAX);
}

int file_xattrs_list(const struct file_xattrs *x, struct vs_buf *ret)
{
    int r = 0;

    for (unsigned n = 0; x != NULL && n < x->count && r == 0; n++)
        r = vs_buf_append(ret, x->items[n]->name, strlen(x->items[n]->name) + 1,
                          NS_XATTR_VALUE_BYTES_MAX);
    return r;
}

int file_xattrs_remove(struct file_xattrs *x, const char *name)
{
    struct file_xattr **at = xattr_find(x, name);

    if (at == NULL)
        return -ENODATA;
    x->bytes -= strlen(name) + (*at)->len;
    free(*at);
    *at = x->items[--x->count];
    return 0;
}

void file_xattrs_free(struct file_xattrs *x)
{
    for (unsigned n = 0; x != NULL && n < x->count; n++)
        free(x->items[n]);
    free(x);
}

int file_xattrs_commit(struct vsfs *fs, struct inode *i)
{
    struct file_xattrs *x;
    int r = 0;

    /* setxattr takes this lock, too. Otherwise an older value could overwrite its newer one. */
    VS_LOCK_SCOPE(&i->names);
    pthread_mutex_lock(&i->lock);
    x = i->provisional ? NULL : i->xattrs;
    pthread_mutex_unlock(&i->lock);

    for (unsigned n = 0; x != NULL && n < x->count && r == 0; n++) {
        struct ns_entry e = { .kind = NS_E_SETXATTR,
                              .ino = i->ino,
                              .name = x->items[n]->name,
                              .name_len = strlen(x->items[n]->name),
                              .value = xattr_value(x->items[n]),
                              .value_len = x->items[n]->len };

        r = vsfs_change(fs, &e, NULL);
    }
    if (x == NULL || r < 0)
        return r;
    pthread_mutex_lock(&i->lock); /* Readers use the list until the metadata has all attributes. */
    i->xattrs = NULL;
    pthread_mutex_unlock(&i->lock);
    file_xattrs_free(x);
    return 0;
}
