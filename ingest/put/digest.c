/* Chooses the kind of digest. SHA-256 is always correct, so it is used in any doubt. */
#include "ingest/put/digest.h"

#include "ingest/put/env.h"

bool up_uses_crc64(struct upload_env *env, const struct up_placement *place)
{
    /* Repair has no key, so only a SHA-256 keeps it from spreading a forged encrypted fragment. */
    if (env->key != NULL)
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
