/* trash_key: the index of the log of the trash (meta/model/trash.h). It is the table `y`, whose
 * values are empty. The journal writes a record's keys with it, and drops them with it.
 *
 *   i ino seq         each record
 *   d dir seq         the directory gains or loses a name
 *   n dir name seq    the same, by the hash of that name
 *   g path seq        the path is gained
 *   l path seq        the path is lost, or its file is rewritten
 *   m path seq        instead of those two: a directory is renamed from or to the path
 *   h seq             the record is held
 *   t ~time ~seq      a *time mark*: no record up to this one has a later time
 *
 * Names and paths are hashed, so a match must be confirmed by the record. Pure. */
#ifndef VS_META_TRASH_INDEX_TRASH_KEY_H
#define VS_META_TRASH_INDEX_TRASH_KEY_H

#include "meta/model/trash.h"

/* ---- paths ---- */

#define TRASH_PATH_DEPTH_MAX 16 /* A deeper path counts as its ancestor of this depth. */

/* A hash for each component, and then zeros. That of the root is also that of an unknown path. */
struct trash_path {
    uint16_t parts[TRASH_PATH_DEPTH_MAX];
};

struct trash_path trash_path_of(const char *path, size_t len);
unsigned trash_path_depth(const struct trash_path *path);
/* Say whether the path may be this folder, or below it. */
bool trash_path_may_be_within(const struct trash_path *path, const struct trash_path *folder);
struct trash_path trash_path_shorten(const struct trash_path *path, unsigned depth);
/* `path` is within the directory `from`. Return a folder that has it if that is at `to`. */
struct trash_path trash_path_move(const struct trash_path *path, const struct trash_path *from,
                                  const struct trash_path *to);

/* ---- keys ---- */

enum trash_key_kind {
    TRASH_BY_INODE = 'i',
    TRASH_BY_DIR = 'd',
    TRASH_BY_NAME = 'n',
    TRASH_BY_GAIN = 'g',
    TRASH_BY_LOSS = 'l',
    TRASH_BY_MOVE = 'm',
    TRASH_BY_HOLD = 'h',
    TRASH_BY_TIME = 't',
};

#define TRASH_KEY_BYTES_MAX (1 + 2 * (TRASH_PATH_DEPTH_MAX + 1) + 8)
#define TRASH_KEYS_MAX      8  /* of one record, without its time mark */
#define TRASH_MARK_STEP     32 /* Only a seq that is a multiple of this has a time mark. */

/* A key or a prefix, without the letter of the table. */
struct trash_key {
    uint8_t len;
    uint8_t b[TRASH_KEY_BYTES_MAX];
};

/* These make prefixes, which only a seq follows. */
struct trash_key trash_key_inode(uint64_t ino);
struct trash_key trash_key_dir(uint64_t dir);
struct trash_key trash_key_name(uint64_t dir, const char *name, size_t len);
struct trash_key trash_key_path(enum trash_key_kind kind, const struct trash_path *path);
struct trash_key trash_key_held(void);
/* Make the prefix of the folder and all paths below it. */
struct trash_key trash_key_folder(enum trash_key_kind kind, const struct trash_path *folder);
/* Return a key before which those with this prefix have only lower seqs. */
struct trash_key trash_key_from(struct trash_key prefix, uint64_t seq);

/* Return the number of keys. A rename may have one of them twice. */
size_t trash_keys_of(const struct trash_record *t, struct trash_key ret[TRASH_KEYS_MAX]);
/* Marks are ordered from the latest to the earliest. Times before 1970 have none. */
struct trash_key trash_key_mark(struct ns_time time, uint64_t seq);

#endif
