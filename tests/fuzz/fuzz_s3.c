/* Fuzz target: what an object store answers, and the texts of its address and keys. The first byte
 * chooses the parser; a text is refused, or says the same when it is written and read again. */
#include "common/base/assert.h"
#include "common/text/edited_file.h"
#include "node/s3/impl.h"

#include <string.h>

#define FUZZ_TEXT_BYTES_MAX 8192

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool one_object(void *arg, const struct s3_listed *object)
{
    (void)arg;
    VS_ASSERT(strlen(object->name) < FUZZ_TEXT_BYTES_MAX);
    return true;
}

static void one_about(const char *text)
{
    char again[S3_ABOUT_TEXT_BYTES];
    struct s3_about a;

    if (s3_about_from_text(text, &a) < 0)
        return;
    s3_about_to_text(&a, again);
    VS_ASSERT(strcmp(again, text) == 0);
}

static void one_name(const char *text)
{
    char again[S3_NAME_BYTES];
    struct frag_key key;

    if (s3_name_from_text(text, &key) < 0)
        return;
    s3_name_to_text(&key, again);
    VS_ASSERT(strcmp(again, text) == 0);
}

static void one_place(const char *text)
{
    const struct s3_place_options none = { .endpoint = "http://h" };
    char why[VS_WHY_BYTES], full[S3_PLACE_BYTES];
    struct s3_place p;

    if (s3_place_parse(text, &p, why) == 0) {
        VS_ASSERT(strstr(p.prefix, "//") == NULL && strchr(p.origin, '@') == NULL);
        VS_ASSERT(s3_place_complete(text, &none, full, why) == 0 && strcmp(full, text) == 0);
    }
    if (s3_place_complete(text, &none, full, why) == 0)
        VS_ASSERT(s3_place_parse(full, &p, why) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct s3_keys keys;
    char text[FUZZ_TEXT_BYTES_MAX], code[S3_CODE_BYTES], why[VS_WHY_BYTES];
    EDITED_FILE_AUTO struct edited_file f = { 0 };
    struct s3_identity id;

    if (size < 1 || size > sizeof(text))
        return 0;
    memcpy(text, data + 1, size - 1);
    text[size - 1] = '\0';
    switch ((uint8_t)(data[0] - '0') % 7) {
    case 0:
        (void)s3_page_each(text, one_object, NULL);
        s3_message(text, why);
        break;
    case 1:
        one_about(text);
        break;
    case 2:
        one_name(text);
        break;
    case 3:
        one_place(text);
        break;
    case 4:
        (void)s3_identity_from_text(text, &id);
        break;
    case 5:
        if (edited_file_init(&f, "keys", text, size - 1, why) == 0)
            (void)s3_keys_parse(&f, "default", &keys, why);
        break;
    default:
        VS_ASSERT(s3_judge(400, text, code) != S3_OK);
        (void)s3_kept(text, "a/1", code);
        (void)s3_page_token(text, code, sizeof(code));
        (void)s3_expires_versions(text, "a/");
        break;
    }
    return 0;
}
