/* trash_xattrs: the extended attributes of NS_INO_TRASH, through which clients read the trash.
 *
 * A record that does not exist gives -ENOENT, and an unknown name -ENODATA. */
#ifndef VS_META_MODEL_TRASH_XATTRS_H
#define VS_META_MODEL_TRASH_XATTRS_H

#define TRASH_PAGE_BYTES (256u << 10) /* A page ends with the item that reaches this size. */

#define TRASH_READ_STATE   "state"   /* the encoded record */
#define TRASH_READ_LIBRARY "library" /* the same (meta/model/trash_subtree.h) */
#define TRASH_READ_CLOCK   "clock"   /* the same (meta/model/trash_guard.h) */
/* Followed by the decimal number of a directory: it exists if that is in the table `n`. */
#define TRASH_READ_ARCHIVE "archive."
/* The encoded records of meta/model/trash_age.h. The second is followed by a decimal inode. */
#define TRASH_READ_WITNESS "witness"
#define TRASH_READ_AGE     "age."

/* These lists take a decimal number, after which the page begins. */
#define TRASH_READ_LOG     "log."     /* encoded records, each as a blob */
#define TRASH_READ_PENDING "pending." /* inodes (u64) of the table `f` that are not judged yet */

/* "records.7+1+20" is a page of the log with only the records 7, 8 and 28, as far as they exist. */
#define TRASH_READ_RECORDS "records."

#endif
