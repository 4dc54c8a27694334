/* JSON trees. The door to cjson/cJSON.h; struct vs_json is a cJSON value under another name.
 *
 * Happy path: build and print, or check the text strictly and let cJSON build the tree.
 * Failure modes: a value that cannot be allocated makes its parent invalid (type cJSON_Invalid),
 * which cJSON refuses to print: one NULL at the end instead of a check at each step. */
#include "common/base/json.h"

#include "common/base/buf.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "common/base/json_check.h"
#include "common/base/utf8.h"

#include <cjson/cJSON.h>
#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JSON_EXACT_MAX (UINT64_C(1) << 53) /* a double holds every integer below this exactly */

static cJSON *cjson(struct vs_json *j)
{
    return (cJSON *)j;
}

static const cJSON *cjson_const(const struct vs_json *j)
{
    return (const cJSON *)j;
}

struct vs_json *vs_json_object(void)
{
    return (struct vs_json *)cJSON_CreateObject();
}

struct vs_json *vs_json_array(void)
{
    return (struct vs_json *)cJSON_CreateArray();
}

void vs_json_free(struct vs_json *j)
{
    cJSON_Delete(cjson(j));
}

/* Copy a text to the empty buffer `b` as valid UTF-8 that ends in NUL. Returns b->data, or NULL
 * when out of memory. A NUL inside the text counts as a bad byte: cJSON's strings would end there.
 */
static const char *clean_text(struct vs_buf *b, const void *text, size_t len)
{
    /* U+FFFD, the replacement character, in UTF-8 */
    static const uint8_t replacement[] = { 0xef, 0xbf, 0xbd };
    const uint8_t *pos = text;
    int r;

    r = vs_buf_reserve(b, len + 1, SIZE_MAX);
    for (size_t at = 0, n; at < len && r == 0; at += n) {
        uint32_t code = 0;

        n = vs_utf8_char(pos + at, len - at, &code);
        if (n > 0 && code != 0) {
            r = vs_buf_append(b, pos + at, n, SIZE_MAX);
        } else {
            n = 1;
            r = vs_buf_append(b, replacement, sizeof(replacement), SIZE_MAX);
        }
    }
    if (r == 0)
        r = vs_buf_append(b, "", 1, SIZE_MAX);
    return r == 0 ? (const char *)b->data : NULL;
}

/* Add `child` to `obj`, which owns it from now on. On failure `child` is freed. */
static void set_child(struct vs_json *obj, const char *key, cJSON *child)
{
    struct vs_buf key_buf = { 0 };
    const char *clean_key = NULL;
    bool ok = false;

    if (obj != NULL && child != NULL)
        clean_key = clean_text(&key_buf, key, strlen(key));
    if (clean_key != NULL) {
        cJSON_DeleteItemFromObjectCaseSensitive(cjson(obj), clean_key);
        ok = cJSON_AddItemToObject(cjson(obj), clean_key, child);
    }
    vs_buf_close(&key_buf);
    if (ok)
        return;
    cJSON_Delete(child);
    if (obj != NULL)
        cjson(obj)->type = cJSON_Invalid;
}

static void add_child(struct vs_json *arr, cJSON *child)
{
    if (arr != NULL && child != NULL && cJSON_AddItemToArray(cjson(arr), child))
        return;
    cJSON_Delete(child);
    if (arr != NULL)
        cjson(arr)->type = cJSON_Invalid;
}

static cJSON *text_child(const void *text, size_t len)
{
    struct vs_buf b = { 0 };
    const char *clean = clean_text(&b, text, len);
    cJSON *child = clean != NULL ? cJSON_CreateString(clean) : NULL;

    vs_buf_close(&b);
    return child;
}

void vs_json_set_bytes(struct vs_json *obj, const char *key, const void *text, size_t len)
{
    set_child(obj, key, text_child(text, len));
}

void vs_json_set_text(struct vs_json *obj, const char *key, const char *text)
{
    vs_json_set_bytes(obj, key, text, strlen(text));
}

void vs_json_set_u64(struct vs_json *obj, const char *key, uint64_t v)
{
    char digits[24];

    snprintf(digits, sizeof(digits), "%" PRIu64, v);
    /* A raw value, because cJSON would print the number 10^15 as 1e+15. */
    set_child(obj, key, v < JSON_EXACT_MAX ? cJSON_CreateRaw(digits) : cJSON_CreateString(digits));
}

void vs_json_set_id(struct vs_json *obj, const char *key, const struct vs_id *id)
{
    char text[VS_ID_TEXT_BYTES];

    vs_id_to_text(id, text);
    vs_json_set_text(obj, key, text);
}

void vs_json_set_double(struct vs_json *obj, const char *key, double v)
{
    set_child(obj, key, cJSON_CreateNumber(v)); /* cJSON prints NaN and the infinities as null */
}

void vs_json_set_bool(struct vs_json *obj, const char *key, bool v)
{
    set_child(obj, key, cJSON_CreateBool(v));
}

void vs_json_set_null(struct vs_json *obj, const char *key)
{
    set_child(obj, key, cJSON_CreateNull());
}

void vs_json_set(struct vs_json *obj, const char *key, struct vs_json *child)
{
    set_child(obj, key, cjson(child));
}

void vs_json_add(struct vs_json *arr, struct vs_json *child)
{
    add_child(arr, cjson(child));
}

void vs_json_add_text(struct vs_json *arr, const char *text)
{
    add_child(arr, text_child(text, strlen(text)));
}

/* ---- parsing ----------------------------------------------------------------------------------
 */

static int by_key(const void *a, const void *b)
{
    return strcmp((*(const cJSON *const *)a)->string, (*(const cJSON *const *)b)->string);
}

/* Find a member whose key an earlier member of the same object has. *ret is NULL when all keys
 * differ. */
static int find_duplicate_key_in(const cJSON *object, const cJSON **ret)
{
    size_t count = (size_t)cJSON_GetArraySize(object), n = 0;
    const cJSON **sorted = count > 1 ? malloc(count * sizeof(const cJSON *)) : NULL;
    const char *key = NULL;

    *ret = NULL;
    if (count <= 1)
        return 0;
    if (sorted == NULL)
        return -ENOMEM;
    for (const cJSON *m = object->child; m != NULL; m = m->next)
        sorted[n++] = m;
    qsort(sorted, count, sizeof(const cJSON *), by_key);
    for (size_t i = 1; i < count && key == NULL; i++)
        if (by_key(&sorted[i - 1], &sorted[i]) == 0)
            key = sorted[i]->string;
    free(sorted);
    for (const cJSON *m = object->child; key != NULL && m != NULL; m = m->next)
        if (strcmp(m->string, key) == 0) {
            if (*ret != NULL) {
                *ret = m;
                return 0;
            }
            *ret = m;
        }
    return 0;
}

/* Find a duplicate key in a whole tree, as find_duplicate_key_in() does in one object. *ret_keys
 * counts the keys that precede the found one in the text. */
static int find_duplicate_key(const cJSON *j, size_t *ret_keys, const cJSON **ret)
{
    const cJSON *twice = NULL;
    int r = cJSON_IsObject(j) ? find_duplicate_key_in(j, &twice) : 0;

    for (const cJSON *m = j->child; r == 0 && m != NULL; m = m->next) {
        if (m == twice) {
            *ret = m;
            return 0;
        }
        *ret_keys += m->string != NULL;
        r = find_duplicate_key(m, ret_keys, ret);
        if (*ret != NULL)
            return r;
    }
    return r;
}

/* The offset of the key that `keys` others precede. In valid JSON only a key is followed by a
 * colon. */
static size_t key_position(const char *text, size_t len, size_t keys)
{
    for (size_t at = 0; at < len; at++) {
        size_t first = at;

        if (text[at] != '"')
            continue;
        for (at++; text[at] != '"'; at++)
            at += text[at] == '\\';
        while (at + 1 < len && strchr(" \t\r\n", text[at + 1]) != NULL)
            at++;
        if (at + 1 < len && text[at + 1] == ':' && keys-- == 0)
            return first;
    }
    return 0;
}

static unsigned line_of(const char *text, size_t at)
{
    unsigned line = 1;

    for (size_t i = 0; i < at; i++)
        line += text[i] == '\n';
    return line;
}

static int parse(const char *text, size_t len, size_t bytes_max, struct vs_json **ret,
                 char why[VS_WHY_BYTES])
{
    struct vs_json_fault fault;
    const cJSON *twice = NULL;
    size_t keys = 0;
    cJSON *root;
    int r;

    vs_why_printf(why, "it is longer than %zu bytes", bytes_max);
    if (len > bytes_max)
        return -EMSGSIZE;
    r = vs_json_check(text, len, VS_JSON_DEPTH_MAX, &fault);
    if (r < 0) {
        vs_why_printf(why, "line %u: %s", line_of(text, fault.at), fault.why);
        return r;
    }
    vs_why_printf(why, "out of memory");
    root = cJSON_ParseWithLength(text, len);
    if (root == NULL) /* the text is valid, so the only cause left is a failed allocation */
        return -ENOMEM;
    r = find_duplicate_key(root, &keys, &twice);
    if (r == 0 && twice != NULL) {
        vs_why_printf(why, "line %u: \"%.60s\" is given a second time; remove one",
                      line_of(text, key_position(text, len, keys)), twice->string);
        r = -VS_ECORRUPT;
    }
    if (r < 0) {
        cJSON_Delete(root);
        return r;
    }
    *ret = (struct vs_json *)root;
    return 0;
}

int vs_json_parse_why(const char *text, size_t len, struct vs_json **ret, char why[VS_WHY_BYTES])
{
    return parse(text, len, VS_JSON_TEXT_BYTES_MAX, ret, why);
}

int vs_json_parse(const char *text, size_t len, struct vs_json **ret)
{
    char why[VS_WHY_BYTES];

    return vs_json_parse_why(text, len, ret, why);
}

int vs_json_parse_report(const char *text, size_t len, struct vs_json **ret)
{
    char why[VS_WHY_BYTES];

    return parse(text, len, SIZE_MAX, ret, why);
}

const struct vs_json *vs_json_get(const struct vs_json *obj, const char *key)
{
    if (!cJSON_IsObject(cjson_const(obj)))
        return NULL;
    return (const struct vs_json *)cJSON_GetObjectItemCaseSensitive(cjson_const(obj), key);
}

const char *vs_json_text(const struct vs_json *j)
{
    return cJSON_IsString(cjson_const(j)) ? cjson_const(j)->valuestring : NULL;
}

const char *vs_json_get_text(const struct vs_json *obj, const char *key)
{
    return vs_json_text(vs_json_get(obj, key));
}

int vs_json_get_u64(const struct vs_json *obj, const char *key, uint64_t *ret)
{
    const cJSON *member = cjson_const(vs_json_get(obj, key));
    const char *digits;
    uint64_t n;
    double v;

    if (member == NULL)
        return -ENOENT;
    if (cJSON_IsString(member) || cJSON_IsRaw(member)) {
        digits = member->valuestring;
        if (vs_decimal(&digits, UINT64_MAX, &n) < 0 || *digits != '\0')
            return -EINVAL;
        *ret = n;
        return 0;
    }
    if (!cJSON_IsNumber(member))
        return -EINVAL;
    v = member->valuedouble;
    if (!(v >= 0 && v < (double)JSON_EXACT_MAX) || v != floor(v))
        return -EINVAL;
    *ret = (uint64_t)v;
    return 0;
}

int vs_json_get_double(const struct vs_json *obj, const char *key, double *ret)
{
    const cJSON *member = cjson_const(vs_json_get(obj, key));

    if (member == NULL)
        return -ENOENT;
    if (!cJSON_IsNumber(member))
        return -EINVAL;
    *ret = member->valuedouble;
    return 0;
}

int vs_json_get_bool(const struct vs_json *obj, const char *key, bool *ret)
{
    const cJSON *member = cjson_const(vs_json_get(obj, key));

    if (member == NULL)
        return -ENOENT;
    if (!cJSON_IsBool(member))
        return -EINVAL;
    *ret = cJSON_IsTrue(member);
    return 0;
}

const struct vs_json *vs_json_first(const struct vs_json *arr)
{
    return cJSON_IsArray(cjson_const(arr)) ? (const struct vs_json *)cjson_const(arr)->child : NULL;
}

const struct vs_json *vs_json_next(const struct vs_json *element)
{
    return (const struct vs_json *)cjson_const(element)->next;
}

struct vs_json *vs_json_edit(struct vs_json *obj, const char *key, size_t i)
{
    cJSON *arr = cJSON_GetObjectItemCaseSensitive(cjson(obj), key);

    return i <= INT_MAX && cJSON_IsArray(arr) ? (struct vs_json *)cJSON_GetArrayItem(arr, (int)i)
                                              : NULL;
}

bool vs_json_is_array(const struct vs_json *j)
{
    return cJSON_IsArray(cjson_const(j));
}

bool vs_json_is_object(const struct vs_json *j)
{
    return cJSON_IsObject(cjson_const(j));
}

size_t vs_json_count(const struct vs_json *arr)
{
    return cJSON_IsArray(cjson_const(arr)) ? (size_t)cJSON_GetArraySize(cjson_const(arr)) : 0;
}

const char *vs_json_unknown_key(const struct vs_json *obj, const char *const known[], size_t count)
{
    const cJSON *member = cJSON_IsObject(cjson_const(obj)) ? cjson_const(obj)->child : NULL;

    for (; member != NULL; member = member->next) {
        size_t i = 0;

        while (i < count && strcmp(member->string, known[i]) != 0)
            i++;
        if (i == count)
            return member->string;
    }
    return NULL;
}

char *vs_json_print(const struct vs_json *j, bool pretty)
{
    if (j == NULL)
        return NULL;
    return pretty ? cJSON_Print(cjson_const(j)) : cJSON_PrintUnformatted(cjson_const(j));
}
