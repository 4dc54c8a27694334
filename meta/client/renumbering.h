/* renumbering: the user and group ids of a library have changed, because a new system disk gives
 * the same names other ids.
 *
 * The inodes are changed (fs/daemon/renumber.h). The trash's log cannot be, so the library lists
 * its renumberings, and older records are translated when they are read. docs/FORMAT.md has the
 * JSON.
 *
 * Threads: any. */
#ifndef VS_META_CLIENT_RENUMBERING_H
#define VS_META_CLIENT_RENUMBERING_H

#include "common/base/json.h"
#include "meta/model/trash.h"

#define RENUMBERINGS_XATTR "user.vstack.renumberings" /* of the root */
#define RENUMBERING_FILE   "renumbering.json" /* in the data directory: one that is requested */
#define RENUMBERINGS_MAX   8
#define ID_MAP_MAX         100 /* With these limits the list fits into an attribute. */

enum id_kind { ID_USER, ID_GROUP, ID_KINDS };

/* All pairs apply at once, so two ids may swap. No id is 0. */
struct id_map {
    unsigned count;
    struct id_pair {
        uint32_t from, to;
    } pairs[ID_MAP_MAX];
};

struct renumbering {
    struct vs_id recovery; /* Each recovery has at most one renumbering. */
    uint64_t trash_end;    /* the seq of the first record with the new ids; 0 in a request */
    struct id_map maps[ID_KINDS];
};

struct renumberings {
    unsigned count;
    struct renumbering v[RENUMBERINGS_MAX]; /* oldest first */
};

/* Return "users" or "groups". */
const char *id_kind_key(enum id_kind kind);
uint32_t renumbering_map(const struct renumbering *n, enum id_kind kind, uint32_t id);

/* Replace the id of each named user and group in an ACL by the result of `fn`. */
typedef uint32_t acl_id_fn(void *arg, enum id_kind kind, uint32_t id);
void renumbering_visit_acl(void *acl, size_t len, acl_id_fn *fn, void *arg);
void renumbering_map_acl(const struct renumbering *n, void *acl, size_t len);

/* Give a record today's ids. `acl` has ACL_BYTES_MAX, and may become its value. Returns whether any
 * renumbering is newer than the record. */
bool renumberings_translate(const struct renumberings *all, struct trash_record *t, uint8_t *acl);
/* Append one; the oldest may give way. */
void renumberings_add(struct renumberings *all, const struct renumbering *n);

/* The caller frees the text; NULL: out of memory. Parsing returns -VS_ECORRUPT for invalid text. */
char *renumbering_print(const struct renumbering *n);
int renumbering_parse(const void *text, size_t len, struct renumbering *ret);
char *renumberings_print(const struct renumberings *all);
int renumberings_parse(const void *text, size_t len, struct renumberings *ret);

#endif
