/* The fragments of an object store that are known to be damaged, in memory, in the order of their
 * keys. The next put of such a fragment replaces it. Failure: when the list is full, a fragment is
 * not remembered; its next reader finds it again. */
#include "node/s3/impl.h"

#include "common/base/cleanup.h"

#include <string.h>

/* Return the index of the first key that is not lower. */
static unsigned find(const struct s3_store *s, const struct frag_key *key)
{
    unsigned i = 0;

    while (i < s->damaged_count && frag_key_cmp(&s->damaged[i], key) < 0)
        i++;
    return i;
}

bool s3_damaged_has_locked(const struct s3_store *s, const struct frag_key *key)
{
    unsigned i = find(s, key);

    return i < s->damaged_count && frag_key_cmp(&s->damaged[i], key) == 0;
}

bool s3_damaged_has(struct s3_store *s, const struct frag_key *key)
{
    VS_LOCK_SCOPE(&s->lock);

    return s3_damaged_has_locked(s, key);
}

void s3_damaged_set(struct s3_store *s, const struct frag_key *key, bool is_damaged)
{
    VS_LOCK_SCOPE(&s->lock);
    unsigned i = find(s, key);
    bool is_known = i < s->damaged_count && frag_key_cmp(&s->damaged[i], key) == 0;

    if (is_known == is_damaged || (is_damaged && s->damaged_count == S3_DAMAGED_MAX))
        return;
    if (is_damaged) {
        memmove(s->damaged + i + 1, s->damaged + i, (s->damaged_count - i) * sizeof(*key));
        s->damaged[i] = *key;
        s->damaged_count++;
    } else {
        s->damaged_count--;
        memmove(s->damaged + i, s->damaged + i + 1, (s->damaged_count - i) * sizeof(*key));
    }
}
