/* form_list: the files and folders for which an owner has set a redundancy scheme, directly or for
 * a folder above them.
 *
 * Only names are read, and only below folders with a setting. The list takes 16 bytes per inode and
 * has no limit. A file has its own setting, else that of the nearest folder above it; of several
 * hard links, the one with the most parity counts.
 *
 * Failure: a folder that cannot be read is logged, and the list says that it is partial; then a
 * file that it does not name keeps its scheme.
 *
 * Threads: one at a time; reading waits for the metadata. */
#ifndef VS_META_TIERING_FORM_LIST_H
#define VS_META_TIERING_FORM_LIST_H

#include "meta/client/client.h"
#include "meta/model/redundancy.h"

struct form_item {
    uint64_t ino;
    struct vs_form set; /* kind VS_RED_NONE: there is no setting */
    bool is_in_inbox;   /* Its folder is only known when it is published. */
    bool is_unknown;    /* It is a version that is newer than the list. */
};

struct form_list {
    bool is_partial;
    struct vs_buf settings; /* of struct form_item, ascending: inodes with a setting of their own */
    struct vs_buf items;    /* of struct form_item, ascending, each inode once */
};

/* -VS_EDOWN, -ENOMEM. *ret is written on success only; close it. */
int form_list_read(struct form_list *ret, struct meta_client *meta);
void form_list_close(struct form_list *l); /* forgives zeroed and closed */

/* Return what applies to an inode; it is empty if the list does not name it. */
struct form_item form_list_find(const struct form_list *l, uint64_t ino);
/* Append the inodes (uint64_t) that have different settings in the two lists to `ret`. -ENOMEM. */
int form_list_compare(const struct form_list *a, const struct form_list *b, struct vs_buf *ret);

/* The next functions follow a change of the metadata. They return 1 if the list must be read again,
 * 0 if it is up to date, or -VS_EDOWN or -ENOMEM. */

/* `ino` got a name in the folder `dir`. Inodes whose setting changes by that are appended to
 * `changed`, and those that only leave the inbox to `published`. */
int form_list_named(struct form_list *l, struct meta_client *meta, uint64_t dir, uint64_t ino,
                    struct vs_buf *changed, struct vs_buf *published);
/* An extended attribute of `ino` has changed. */
int form_list_attributed(const struct form_list *l, struct meta_client *meta, uint64_t ino);
/* The trash keeps a version of some file as `ino`. */
int form_list_versioned(struct form_list *l, uint64_t ino);

#endif
