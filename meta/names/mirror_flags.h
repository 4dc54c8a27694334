/* mirror_flags: flags of entries by which a directory of the inbox gets its counterpart in the
 * library later (meta/names/mirror.c), because its name is private so far.
 *
 * Pure. */
#ifndef VS_META_NAMES_MIRROR_FLAGS_H
#define VS_META_NAMES_MIRROR_FLAGS_H

/* `flags` of a CREATE: make no counterpart. */
#define NS_CREATE_UNPUBLISHED 2u
/* `flags` of a RENAME: the counterpart does not follow, and no other one is made. */
#define NS_RENAME_UNPUBLISHED 4u
/* The whole `taken` of a PUBLISH without a name: make the counterpart of `parent`. */
#define NS_TAKEN_DIRECTORY    0x10u

#endif
