/* view_names: what programs know of the views of granted folders (docs/reference/VIEWS.md). */
#ifndef VS_FS_MOUNT_INODE_VIEW_NAMES_H
#define VS_FS_MOUNT_INODE_VIEW_NAMES_H

#include <inttypes.h>

#define VIEW_FOLDERS_NAME "folders" /* in `.vstack` */
#define VIEW_PEOPLE_NAME  "people"  /* in `.vstack` */
#define VIEW_FILES_NAME   "files"

/* For printf(3), with the mount point and the inode of the folder. */
#define VIEW_FILES_FORMAT     "%s/.vstack/" VIEW_FOLDERS_NAME "/%" PRIu64 "/" VIEW_FILES_NAME
#define VIEW_SNAPSHOTS_FORMAT "%s/.vstack/" VIEW_FOLDERS_NAME "/%" PRIu64 "/snapshots"
/* The folders of a person, from the mount point; with their uid and name. */
#define VIEW_PERSON_FORMAT    ".vstack/" VIEW_PEOPLE_NAME "/%" PRIu32 ".%s"

/* Each directory of a view has this attribute, "read" or "write". */
#define VIEW_ACCESS_XATTR "user.vstack.access"

#endif
