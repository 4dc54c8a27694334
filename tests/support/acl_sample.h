/* Encoded ACLs for tests. */
#ifndef VS_TESTS_SUPPORT_ACL_SAMPLE_H
#define VS_TESTS_SUPPORT_ACL_SAMPLE_H

#include <stdint.h>

#define ACL_HEAD               2, 0, 0, 0
#define ACL_BASE(tag, bits)    tag, 0, bits, 0, 255, 255, 255, 255
#define ACL_FOR(tag, id, bits) tag, 0, bits, 0, id, 0, 0, 0

/* user::rwx user:7:rw- group::--x group:8:r-- group:9:--- mask::rwx other::r-- */
#define ACL_SHARED                                                                                 \
    ACL_HEAD, ACL_BASE(1, 7), ACL_FOR(2, 7, 6), ACL_BASE(4, 1), ACL_FOR(8, 8, 4),                  \
        ACL_FOR(8, 9, 0), ACL_BASE(16, 7), ACL_BASE(32, 4)
/* mode 0640 */
#define ACL_PLAIN ACL_HEAD, ACL_BASE(1, 6), ACL_BASE(4, 4), ACL_BASE(32, 0)

#endif
