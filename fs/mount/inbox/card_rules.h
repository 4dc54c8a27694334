/* card_rules: recognises a *card*, a folder that programs treat as one document: that of a camera
 * card or a disc, or the bundle of an editor or a photo library. It also chooses its library
 * folder.
 *
 * Nothing tells the inbox that a copy has ended, so the waiting files may be a whole card, its
 * beginning, or its rest. The weaker the evidence for a folder, the longer the card waits for more.
 *
 * Pure. Threads: any. */
#ifndef VS_FS_MOUNT_INBOX_CARD_RULES_H
#define VS_FS_MOUNT_INBOX_CARD_RULES_H

#include <stddef.h>
#include <stdint.h>

#define CARD_WAIT_S      5 /* less than it takes to change a card */
#define CARD_REST_WAIT_S 60
#define CARD_PART_WAIT_S 3600

/* Say whether a directory of this name, with or without a number, is a card. */
bool card_is_folder_name(const char *name, size_t len);

/* The waiting files of a card, compared with one folder of the library. */
struct card_comparison {
    size_t card_files, folder_files;
    size_t common_files; /* The folder has them, or an interrupted copy of them. */
    bool completes_file; /* The folder has only an interrupted copy of one of them. */
    bool has_conflict;   /* One path has other content in the folder. */
    bool is_previous;    /* This directory of the inbox has last published into this folder. */
};

/* The folder with the highest value is chosen; among equals the one with the lowest number. */
enum card_fit {
    CARD_FIT_NONE,
    CARD_FIT_EMPTY,
    CARD_FIT_PART,      /* The folder has all files of the card, and more. */
    CARD_FIT_COMPLETES, /* The card has all files of the folder, and more. */
    CARD_FIT_EQUAL,
    CARD_FIT_REST, /* The files continue a copy that has paused. */
};
enum card_fit card_fit_of(const struct card_comparison *c);
/* Return how long the card must be idle before it is published into such a folder. */
int64_t card_wait_s(enum card_fit fit);

#endif
