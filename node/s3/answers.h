/* answers: what an object store says, judged: the status of an HTTP answer with the code in its
 * body, and pages of a listing. Only the few tags that matter are looked for; everything else in
 * the XML is skipped.
 *
 * Pure. Threads: any. */
#ifndef VS_NODE_S3_ANSWERS_H
#define VS_NODE_S3_ANSWERS_H

#include "node/s3/object.h"

#define S3_MESSAGE_BYTES 200
#define S3_CODE_BYTES    48 /* room for the code of an error, such as "SlowDown", and a NUL */

enum s3_verdict {
    S3_OK,
    S3_MISSING,       /* there is no such object */
    S3_EXISTS,        /* there is an object with this name already */
    S3_BEYOND,        /* the range begins beyond the end of the object */
    S3_NO_CONDITIONS, /* the server has no conditional PUT */
    S3_FULL,          /* no room for more */
    S3_SLOW_DOWN,     /* too many requests: send fewer, then the same again */
    S3_AGAIN,         /* nobody knows whether the request was carried out: send it again */
    /* From here on it helps nobody to send the request again. */
    S3_KEYS,      /* the server does not know these keys, or they are out of date */
    S3_FORBIDDEN, /* these keys may not do this */
    S3_CLOCK,     /* the clocks differ too much */
    S3_NO_BUCKET,
    S3_ARCHIVED, /* the object is in an archive storage class, and must be restored first */
    S3_REGION,   /* the bucket is in another region */
    S3_ODD,      /* anything else */
};

/* Whether the server honours If-None-Match in a PUT. */
enum s3_conditions {
    S3_CONDITIONS_UNKNOWN,
    S3_CONDITIONS_PROBING,
    S3_CONDITIONS_WORK,
    S3_CONDITIONS_NONE, /* It refuses the header, or ignores it. */
};

/* Judge an answer. `http_status` is 0 if there was none. `body` is the beginning of an error's
 * body; its code is copied to `code`, "" if there is none. */
enum s3_verdict s3_judge(unsigned http_status, const char *body, char code[S3_CODE_BYTES]);

/* Copy the server's own message from the body of an error, or as much as fits; "" if there is none.
 * It goes to logs and terminals, so anything but printable ASCII becomes a question mark. */
void s3_message(const char *body, char text[S3_MESSAGE_BYTES]);

struct s3_listed {
    const char *name; /* the whole name */
    uint64_t bytes;
    bool is_archived; /* Most servers cannot read its storage class without a restore. */
};
typedef bool s3_object_fn(void *arg, const struct s3_listed *object);

/* Call `fn` for each object in the answer to a list request, until it returns false. Returns 1 if
 * the listing has more pages, and otherwise 0. -VS_ECORRUPT: it is no complete page, and `fn` was
 * not called. */
int s3_page_each(const char *xml, s3_object_fn *fn, void *arg);

/* Copy the continuation token of a listing, percent-encoded for a query. False: there is none, or
 * it does not fit. */
bool s3_page_token(const char *xml, char *query, size_t cap);

/* Say whether the response to DeleteObjects leaves this object undeleted. If so, `code` is the
 * error code, or "". */
bool s3_kept(const char *xml, const char *name, char code[S3_CODE_BYTES]);

/* Say whether a versioning configuration is enabled. */
bool s3_is_versioned(const char *xml);

/* Say whether a lifecycle configuration expires the noncurrent versions of all objects whose names
 * begin with `prefix`. */
bool s3_expires_versions(const char *xml, const char *prefix);

#endif
