/* card_folder: chooses the library folder for the waiting files of a card. For card.c alone.
 *
 * Threads: ops threads that have the lease of the card. The functions wait for the metadata. */
#ifndef VS_FS_MOUNT_INBOX_CARD_FOLDER_H
#define VS_FS_MOUNT_INBOX_CARD_FOLDER_H

#include "fs/mount/inbox/parts.h"

/* A file or directory of a card. */
struct card_entry {
    struct inbox_name at;
    struct ns_attr attr;
    size_t parent; /* index of its directory */
    /* of a directory: its counterpart in the folder that was compared last, or 0 */
    uint64_t library_dir;
    uint64_t source_dir;       /* of a directory: where in the inbox its files are published from */
    struct ns_attr new_source; /* of `source_dir` if it was made for this card; otherwise zeroed */
    struct inbox_look look;    /* of a file: the result of the last comparison */
};

struct card {
    struct vsfs *fs;
    struct inbox_dir top;
    const struct inbox_settle *urgent; /* the file that cannot wait, or NULL */
    int64_t next_card_ns;  /* files that changed from this time of day on are left; 0: none are */
    struct vs_buf entries; /* struct card_entry: `top` first, a directory before its names */
    size_t listed;         /* index of the directory that is being read */
    struct ns_attr newest; /* the file that has changed last; all zero if there is none */
    bool has_writers, has_interrupted;
};

static inline struct card_entry *card_entry(const struct card *c, size_t n)
{
    return (struct card_entry *)(void *)c->entries.data + n;
}

static inline size_t card_entry_count(const struct card *c)
{
    return c->entries.len / sizeof(struct card_entry);
}

/* Find the best folder, and leave the entries compared with it. Returns its enum card_fit. -EEXIST:
 * there is none. */
int card_choose(struct card *c, unsigned *ret_number);
/* Record on a directory of the inbox which folder gets its files. -ENOLCK: the lease is lost. */
int card_number_store(struct vsfs *fs, uint64_t dir, unsigned number);

#endif
