/* file_end_document: the ends of ZIP (APPNOTE.TXT, 4.3.14 to 4.3.16), which office documents and
 * project files are, and of PDF (ISO 32000-1, 7.5.5). Pure. */
#include "ingest/cut/file_end_impl.h"

#define ZIP_END_BYTES       22 /* of the end record, without its comment */
#define ZIP64_LOCATOR_BYTES 20

/* An archive inside the archive has an end record, too, but its offsets count from elsewhere. */
static bool zip_record_is_outermost(struct end_scan *s, uint64_t at)
{
    if (at >= ZIP64_LOCATOR_BYTES && END_MATCHES(s, at - ZIP64_LOCATOR_BYTES, "PK\6\7"))
        return END_MATCHES(s, end_le(s, at - ZIP64_LOCATOR_BYTES + 8, 8), "PK\6\6");
    return end_le(s, at + 12, 4) + end_le(s, at + 16, 4) == at;
}

struct file_end end_of_zip(struct end_scan *s)
{
    const uint64_t at = END_SEARCH_TAIL(s, ZIP_END_BYTES + UINT16_MAX, "PK\5\6");

    if (at == END_NOT_FOUND || at + ZIP_END_BYTES > s->size)
        return end_missing(s);
    if (!zip_record_is_outermost(s, at))
        return end_unknown();
    return end_stated_at(s, at + ZIP_END_BYTES + end_le(s, at + 20, 2));
}

#define PDF_END "%%EOF"

struct file_end end_of_pdf(struct end_scan *s)
{
    uint64_t at = END_SEARCH_TAIL(s, END_PADDING_BYTES, PDF_END);

    if (at == END_NOT_FOUND)
        return end_missing(s);
    at += sizeof(PDF_END) - 1;
    while (END_MATCHES(s, at, "\r") || END_MATCHES(s, at, "\n") || END_MATCHES(s, at, " "))
        at++;
    return end_stated_at(s, at);
}
