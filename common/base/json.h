/* JSON for small messages and reports; the door to cJSON. Writing builds a tree; a failed
 * allocation anywhere makes vs_json_print() fail, so callers need not check each step.
 *
 * Text that is not valid UTF-8 (file names are bytes) is written with U+FFFD in place of each bad
 * byte. Numbers of 2^53 and more are written as strings by vs_json_set_u64(). Threads: none. */
#ifndef VS_COMMON_BASE_JSON_H
#define VS_COMMON_BASE_JSON_H

#include "common/base/err.h"
#include "common/base/id.h"
#include <stddef.h>
#include <stdint.h>

#define VS_JSON_TEXT_BYTES_MAX (1u << 20)
#define VS_JSON_DEPTH_MAX      32

struct vs_json; /* a JSON value; children belong to their parent */

struct vs_json *vs_json_object(void);
struct vs_json *vs_json_array(void);
void vs_json_free(struct vs_json *j);

/* Setting a member that exists replaces it. `obj` and `arr` may be NULL, which an earlier failed
 * allocation leaves behind: then nothing happens. */
void vs_json_set_text(struct vs_json *obj, const char *key, const char *text);
void vs_json_set_bytes(struct vs_json *obj, const char *key, const void *text, size_t len);
void vs_json_set_u64(struct vs_json *obj, const char *key, uint64_t v);
void vs_json_set_id(struct vs_json *obj, const char *key, const struct vs_id *id);
void vs_json_set_double(struct vs_json *obj, const char *key, double v);
void vs_json_set_bool(struct vs_json *obj, const char *key, bool v);
void vs_json_set_null(struct vs_json *obj, const char *key);
/* Add `child` to `obj` or `arr`, which owns it from now on, also when the call fails. */
void vs_json_set(struct vs_json *obj, const char *key, struct vs_json *child);
void vs_json_add(struct vs_json *arr, struct vs_json *child);
void vs_json_add_text(struct vs_json *arr, const char *text);

/* Parse a text strictly: at most VS_JSON_TEXT_BYTES_MAX bytes, depth at most VS_JSON_DEPTH_MAX,
 * nothing after the value, the grammar of json_check.h, no duplicate key in an object. Errors:
 * -VS_ECORRUPT, -EMSGSIZE, -ENOMEM. */
int vs_json_parse(const char *text, size_t len, struct vs_json **ret);
/* Parse a file that people edit, as vs_json_parse() does. On failure `why` holds the line and the
 * cause, such as "line 7: a colon ...". */
int vs_json_parse_why(const char *text, size_t len, struct vs_json **ret, char why[VS_WHY_BYTES]);
/* Parse a report of a mount that runs as this user, as vs_json_parse() does, but without a limit of
 * the length, because the report grows with the library. */
int vs_json_parse_report(const char *text, size_t len, struct vs_json **ret);
/* Return the member `key`, which still belongs to `obj`. NULL: `obj` has no such member or is no
 * object. */
const struct vs_json *vs_json_get(const struct vs_json *obj, const char *key);
const char *vs_json_get_text(const struct vs_json *obj, const char *key);
/* Read a non-negative integer: a number below 2^53, or decimal digits in a string. -ENOENT: there
 * is no such member; -EINVAL: it is no such integer. */
int vs_json_get_u64(const struct vs_json *obj, const char *key, uint64_t *ret);
/* Read a number. Errors as for a boolean. */
int vs_json_get_double(const struct vs_json *obj, const char *key, double *ret);
/* Read a boolean member. -ENOENT: there is no such member; -EINVAL: it is no boolean. */
int vs_json_get_bool(const struct vs_json *obj, const char *key, bool *ret);
/* Return the text of a string, which still belongs to `j`; NULL when `j` is no string. */
const char *vs_json_text(const struct vs_json *j);

/* Return whether the value is an object; false for NULL. */
bool vs_json_is_object(const struct vs_json *j);
/* Walk the elements of an array: vs_json_first() and vs_json_next() return NULL after the last one.
 * A value that is no array has no elements. */
bool vs_json_is_array(const struct vs_json *j); /* false for NULL */
size_t vs_json_count(const struct vs_json *arr);
const struct vs_json *vs_json_first(const struct vs_json *arr);
const struct vs_json *vs_json_next(const struct vs_json *element);
/* Return element `i` of the array that is member `key` of `obj`, to change it; NULL: there is none.
 */
struct vs_json *vs_json_edit(struct vs_json *obj, const char *key, size_t i);

/* Return the first key of `obj` that is not among `known`, or NULL when all are known. The text
 * still belongs to `obj`. */
const char *vs_json_unknown_key(const struct vs_json *obj, const char *const known[], size_t count);

/* Print `j` as text on the heap, which the caller frees; `pretty` adds line breaks. NULL when out
 * of memory. */
char *vs_json_print(const struct vs_json *j, bool pretty);

#endif
