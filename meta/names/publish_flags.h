/* publish_flags: the flags for publishing that cluster format 12 has added to entries. By the first
 * three, a private directory of the inbox gets its counterpart later (meta/names/mirror.c).
 *
 * Pure. */
#ifndef VS_META_NAMES_PUBLISH_FLAGS_H
#define VS_META_NAMES_PUBLISH_FLAGS_H

/* `flags` of a CREATE: make no counterpart. */
#define NS_CREATE_UNPUBLISHED 2u
/* `flags` of a RENAME: the counterpart does not follow, and no other one is made. */
#define NS_RENAME_UNPUBLISHED 4u
/* The whole `taken` of a PUBLISH without a name: make the counterpart of `parent`. */
#define NS_TAKEN_DIRECTORY    0x10u
/* Added to `taken`: the file `ino` was compared, and has the same content. */
#define NS_TAKEN_SAME         0x08u

#endif
