/* meta_same: compares structs of the metadata by field. */
#include "tests/support/meta_same.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void assert_same_time(const struct ns_time *a, const struct ns_time *b)
{
    assert_int_equal(a->s, b->s);
    assert_int_equal(a->ns, b->ns);
}

void assert_same_attr(const struct ns_attr *a, const struct ns_attr *b)
{
    assert_int_equal(a->ino, b->ino);
    assert_int_equal(a->generation, b->generation);
    assert_int_equal(a->mode, b->mode);
    assert_int_equal(a->uid, b->uid);
    assert_int_equal(a->gid, b->gid);
    assert_int_equal(a->nlink, b->nlink);
    assert_int_equal(a->rdev, b->rdev);
    assert_int_equal(a->size, b->size);
    assert_int_equal(a->data_bytes, b->data_bytes);
    assert_int_equal(a->stored_bytes, b->stored_bytes);
    assert_int_equal(a->version, b->version);
    assert_int_equal(a->mirror, b->mirror);
    assert_int_equal(a->parent, b->parent);
    assert_int_equal(a->flags, b->flags);
    assert_int_equal(a->content, b->content);
    assert_same_time(&a->atime, &b->atime);
    assert_same_time(&a->mtime, &b->mtime);
    assert_same_time(&a->ctime, &b->ctime);
    assert_same_time(&a->btime, &b->btime);
}

void assert_same_answer(const struct ns_answer *a, const struct ns_answer *b)
{
    assert_int_equal(a->status, b->status);
    assert_int_equal(a->first, b->first);
    assert_int_equal(a->session, b->session);
    assert_int_equal(a->published, b->published);
    assert_int_equal(a->dir, b->dir);
    assert_int_equal(a->name_len, b->name_len);
    assert_memory_equal(a->name, b->name, a->name_len);
    assert_same_attr(&a->attr, &b->attr);
    assert_same_attr(&a->replaced, &b->replaced);
}

void assert_same_dirent(const struct ns_dirent *a, const struct ns_dirent *b)
{
    assert_int_equal(a->cookie, b->cookie);
    assert_int_equal(a->name_len, b->name_len);
    assert_memory_equal(a->name, b->name, a->name_len);
    assert_same_attr(&a->attr, &b->attr);
}

void assert_same_node(const struct ns_node *a, const struct ns_node *b)
{
    assert_int_equal(a->node, b->node);
    assert_int_equal(a->state, b->state);
    assert_int_equal(a->capacity_bytes, b->capacity_bytes);
    assert_int_equal(vs_id_cmp(&a->uuid, &b->uuid), 0);
    assert_string_equal(a->name, b->name);
    assert_string_equal(a->domain, b->domain);
    assert_string_equal(a->path, b->path);
}

void assert_same_stats(const struct meta_stats *a, const struct meta_stats *b)
{
    assert_int_equal(a->files, b->files);
    assert_int_equal(a->directories, b->directories);
    assert_int_equal(a->symlinks, b->symlinks);
    assert_int_equal(a->logical_bytes, b->logical_bytes);
    assert_int_equal(a->stored_bytes, b->stored_bytes);
    assert_int_equal(a->chunks, b->chunks);
    assert_int_equal(a->applied_slot, b->applied_slot);
    assert_int_equal(a->first_slot, b->first_slot);
    assert_int_equal(a->synced_batches, b->synced_batches);
    assert_int_equal(a->released_waiting, b->released_waiting);
    assert_string_equal(a->brake, b->brake);
}
