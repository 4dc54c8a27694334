/* destination: finds the directory and the name that a restored file gets, and plans the
 * directories that this needs.
 *
 * Happy path: the file returns into its own directory, wherever that is now. A deleted directory
 * comes back under its recorded name, unless another one has that. If a directory has moved into
 * the inbox or a hidden one, such as a desktop's trash, a new one takes its place.
 * Failure: the `dir` of a place is 0. Threads: one. */
#ifndef VS_FS_MOUNT_TRASH_DESTINATION_H
#define VS_FS_MOUNT_TRASH_DESTINATION_H

#include "fs/mount/trash/plan.h"

/* Set `p`, and pair it with destinations_close(). */
struct destinations {
    struct plan *p;
    void *claims; /* tsearch(3) tree of the names that the plan makes or frees */
};

struct name_owner {
    uint64_t ino; /* 0: the name is free */
    bool is_dir;
    bool is_planned; /* An action of this plan gives it the name. */
};

void destinations_close(struct destinations *all);

/* Return the place that corresponds to a recorded one now. */
struct trash_place destination_of(struct destinations *all, const struct trash_place *recorded);
/* Return a recorded place with the path that destination_of() would give it, but plan nothing. The
 * result may point into `path`. */
struct trash_place destination_present_place(struct plan *p, const struct trash_place *recorded,
                                             char path[TRASH_PATH_BYTES_MAX]);
/* Return the directory at `to`. If there is none, plan to put `ino` there, or one like it. */
uint64_t destination_directory(struct destinations *all, const struct trash_place *to,
                               uint64_t ino);
struct name_owner destination_owner(struct destinations *all, const struct trash_place *at);

/* Make the action that restores what the record keeps. Its status says whether that can be done. */
struct action destination_action(struct plan *p, const struct trash_record *t,
                                 const struct trash_place *to);
/* Give the action the first free name like "episode (2).mkv". */
void destination_number(struct destinations *all, struct action *a);
/* Add an action that makes a name. */
void destination_add(struct destinations *all, struct action a);
/* Note that an action will take this name away. */
void destination_vacate(struct destinations *all, const struct trash_place *at);
/* Plan to give the file at this place a numbered name. False: it must keep its name. */
bool destination_displace(struct destinations *all, const struct trash_place *at,
                          const struct ns_attr *file);

/* Plan to restore what was deleted along with the video that had this place:
 * fs/mount/trash/sidecars.c. */
void sidecars_restore(struct destinations *all, const struct trash_record *removal,
                      const struct trash_place *video);

#endif
