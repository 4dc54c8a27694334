/* Chooses the kind of digest. SHA-256 is always correct, so it is used in any doubt. */
#include "ingest/put/digest.h"

#include "ingest/put/env.h"
#include "meta/model/format.h"

#include <string.h>

void upload_env_check_format(struct upload_env *env)
{
    struct meta_req r = { .op = META_GETXATTR,
                          .ino = FORMAT_XATTR_INO,
                          .name = FORMAT_XATTR,
                          .name_len = strlen(FORMAT_XATTR) };

    /* Repair has no key, so only a SHA-256 keeps it from spreading a forged encrypted fragment. */
    if (env->key != NULL || env->allows_crc64)
        return;
    if (meta_call(env->meta, &r) == 0 && r.bytes.len == 1 && r.bytes.data[0] >= FORMAT_CRC64)
        env->allows_crc64 = true;
    vs_buf_close(&r.bytes);
}

bool up_uses_crc64(struct upload_env *env, const struct up_placement *place)
{
    if (!env->allows_crc64)
        return false;
    for (unsigned i = 0; i < place->count; i++) {
        struct store_health health;

        store_set_health(env->stores, place->entry[i], &health);
        /* A request to a bucket is signed with the SHA-256 of its body. */
        if (health.place != VS_PLACE_DISK)
            return false;
    }
    return true;
}
