/* Error codes and messages.
 *
 * Every function returns 0 or a positive value on success and a negative code on failure. A code
 * is a negative errno, or one of the few codes below for conditions that no errno value describes.
 *
 * Pure. Threads: any. */
#ifndef VS_COMMON_BASE_ERR_H
#define VS_COMMON_BASE_ERR_H

#include <errno.h>
#include <stddef.h>

enum {
    VS_ERR_FIRST = 4000,
    VS_ECORRUPT = VS_ERR_FIRST, /* bytes do not match their checksum, or cannot be decoded */
    VS_ENEWER,                  /* written by a newer format version than this program knows */
    /* a store cannot be reached (another one may answer), or no majority of the metadata replicas
     * can */
    VS_EDOWN,
    VS_EEXISTS_OTHER, /* the key exists already with other content */
    VS_ELOST,         /* too few fragments are left to rebuild the bytes */
    VS_EFORGOT,       /* a disk has lost state that it had acknowledged as durable */
    VS_EOTHER_FORMAT, /* a member of the cluster has another cluster format */
    VS_ERR_LAST
};

/* Text of a negative code, for people ("Input/output error"). Never NULL; static storage. */
const char *vs_err_text(int err);

/* A function that fails with more to say than its code writes a sentence for people to a parameter
 * `char why[VS_WHY_BYTES]` (after err.h of cowsql/raft). Longer sentences are cut off. */
#define VS_WHY_BYTES 2048

/* Write the sentence, and return its length. No argument may point into `why`. */
int vs_why_printf(char why[VS_WHY_BYTES], const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* The same, but return `err`. */
int vs_explain(int err, char why[VS_WHY_BYTES], const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The negative errno to return to the kernel for `err`: the codes above become -EIO or -EHOSTDOWN,
 * plain negative errno values pass through. */
int vs_err_to_errno(int err);

#endif
