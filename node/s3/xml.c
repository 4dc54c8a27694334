/* xml: keeps the path and the text of the current element. */
#include "node/s3/xml.h"

#include "common/base/err.h"

#include <errno.h>
#include <expat.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define PATH_BYTES 256

struct reader {
    XML_Parser parser;
    s3_xml_fn *fn;
    void *arg;
    char path[PATH_BYTES], text[S3_XML_TEXT_BYTES];
    size_t text_len;
    bool is_text_cut;
    bool is_refused; /* expat may call a handler once more after it was stopped. */
};

static void refuse_document(struct reader *r)
{
    r->is_refused = true;
    (void)XML_StopParser(r->parser, XML_FALSE);
}

static void clear_text(struct reader *r)
{
    r->text_len = 0;
    r->is_text_cut = false;
}

static void report_element(struct reader *r)
{
    r->text[r->text_len] = '\0';
    r->fn(r->arg, &(struct s3_xml_element){ r->path, r->text, !r->is_text_cut });
}

static void on_start(void *arg, const char *name, const char **attributes)
{
    struct reader *r = arg;
    const size_t len = strlen(r->path), space = sizeof(r->path) - len;

    (void)attributes;
    if ((size_t)snprintf(r->path + len, space, "/%s", name) >= space)
        refuse_document(r);
    clear_text(r);
}

static void on_end(void *arg, const char *name)
{
    struct reader *r = arg;

    if (r->is_refused)
        return;
    report_element(r);
    r->path[strlen(r->path) - strlen(name) - 1] = '\0';
    clear_text(r);
}

static void on_text(void *arg, const char *text, int len)
{
    struct reader *r = arg;
    const size_t space = sizeof(r->text) - 1 - r->text_len;
    const size_t taken = (size_t)len < space ? (size_t)len : space;

    memcpy(r->text + r->text_len, text, taken);
    r->text_len += taken;
    if (taken < (size_t)len)
        r->is_text_cut = true;
}

/* No object store sends one, and its entities could expand without limit. */
static void on_doctype(void *arg, const char *name, const char *system_id, const char *public_id,
                       int has_subset)
{
    (void)name;
    (void)system_id;
    (void)public_id;
    (void)has_subset;
    refuse_document(arg);
}

int s3_xml_each(const char *xml, s3_xml_fn *fn, void *arg)
{
    struct reader r = { .parser = XML_ParserCreate(NULL), .fn = fn, .arg = arg };
    const char *start = xml + strspn(xml, " \t\r\n"); /* Slow servers send blanks first. */
    const int len = (int)strnlen(start, INT_MAX);
    bool is_valid;

    if (r.parser == NULL)
        return -ENOMEM;
    XML_SetUserData(r.parser, &r);
    XML_SetElementHandler(r.parser, on_start, on_end);
    XML_SetCharacterDataHandler(r.parser, on_text);
    XML_SetStartDoctypeDeclHandler(r.parser, on_doctype);
    is_valid = XML_Parse(r.parser, start, len, XML_TRUE) == XML_STATUS_OK;
    XML_ParserFree(r.parser);
    if (is_valid)
        return 0;
    r.is_text_cut = true;
    if (!r.is_refused)
        report_element(&r);
    return -VS_ECORRUPT;
}
