/* view_node: the node ids of the directories of views (fs/mount/fuse/view.h).
 *
 * An id has a kind, a tag and a number. They lie between the inodes and the inbox nodes.
 *
 *   kind                    tag                              number
 *   VIEW_WRITE, VIEW_READ   a hash of the folder and person  inode of the directory
 *   VIEW_PAST               slot of a struct view_past       inode of the directory
 *   VIEW_FRAME              enum view_frame                  see there
 *
 * Only the slots are state. The kernel gets ESTALE for one that was reused, or that an earlier
 * worker has made, and looks the path up again.
 *
 * One session per process. Threads: any. */
#ifndef VS_FS_MOUNT_FUSE_VIEW_NODE_H
#define VS_FS_MOUNT_FUSE_VIEW_NODE_H

#include <stdint.h>

enum view_kind { VIEW_WRITE, VIEW_READ, VIEW_PAST, VIEW_FRAME };

/* The directories around the views, which are not stored, and what their number is. */
enum view_frame {
    FRAME_FOLDERS,          /* .vstack/folders */
    FRAME_FOLDER,           /* .vstack/folders/INODE; the inode */
    FRAME_FOLDER_SNAPSHOTS, /* .vstack/folders/INODE/snapshots; the inode */
    FRAME_PEOPLE,           /* .vstack/people */
    FRAME_PERSON,           /* .vstack/people/UID.NAME; the uid */
    FRAME_PERSON_CONTROL,   /* .vstack in it; the uid */
    FRAME_PERSON_SNAPSHOTS, /* .vstack/snapshots in it; the uid */
    FRAME_PERSON_SNAPSHOT,  /* one of these; a slot without a folder */
};

/* A snapshot as one view shows it. */
struct view_past {
    uint64_t folder;
    uint64_t point; /* its node id without an inode (fs/mount/trash/snapshot/point.h) */
    uint32_t uid;   /* 0 in `.vstack/folders` */
};

bool view_owns(uint64_t node);
enum view_kind view_node_kind(uint64_t node);
uint32_t view_node_tag(uint64_t node);
uint64_t view_node_number(uint64_t node);
/* Whether it is a directory of the library as it is now. */
bool view_node_is_live(uint64_t node);
bool view_number_fits(uint64_t number);

/* The numbers of these functions must fit. */

/* The top of the view of `folder` for a person, or with `uid` 0 in `.vstack/folders`. */
uint64_t view_node_top(uint64_t folder, uint32_t uid, bool is_writable);
uint64_t view_node_past_top(const struct view_past *past);
uint64_t view_node_frame(enum view_frame frame, uint64_t number);
/* Another directory of the view that has `node`. */
uint64_t view_node_beside(uint64_t node, uint64_t ino);

/* Return the inode that counts the kernel's lookups of any node id. */
uint64_t view_node_counted(uint64_t node);

/* Forget all slots. The new ones differ from those of recent workers with other numbers. */
void view_slots_reset(uint32_t worker_number);
/* Find or make the slot of a snapshot. */
uint32_t view_slot_of(const struct view_past *past);
/* False: it is no longer known. */
bool view_slot_find(uint64_t slot, struct view_past *ret);

#endif
