/* key: the key of an encrypted store, while it is mounted.
 *
 * Happy path: the metadata has the key slots of the store (common/crypt/keys.h), and the secret of
 * the user opens one. With --encrypt a new store gets a random key and its first slot. Failure:
 * `why` is a sentence: there is no secret, or it is a wrong one; --encrypt for a store that has
 * files, files in its trash, or a deletion hold. */
#ifndef VS_FS_MOUNT_START_KEY_H
#define VS_FS_MOUNT_START_KEY_H

#include "common/base/err.h"
#include "fs/mount/start/dir.h"

/* Set fs->key, unless the supervisor has passed it on; it stays NULL if the store is not encrypted.
 * Needs fs->meta. */
int data_key_open(struct vsfs *fs, char why[VS_WHY_BYTES]);

/* Return the key file of this mount, for a command that is advised; NULL if it has none. */
const char *data_key_file(const struct vsfs *fs);

/* Say whether a store of this data directory was encrypted when it was last mounted. Then its
 * secret is better read before there are threads, so that Ctrl-C at the prompt leaves the terminal
 * in order. */
bool data_key_is_expected(const char *data_dir);

#endif
