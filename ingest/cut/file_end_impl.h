/* file_end_impl: what the checks of the formats share. Pure. */
#ifndef VS_INGEST_CUT_FILE_END_IMPL_H
#define VS_INGEST_CUT_FILE_END_IMPL_H

#include "ingest/cut/box_scan.h"
#include "ingest/cut/file_end.h"

#define END_NOT_FOUND     UINT64_MAX
#define END_PADDING_BYTES (64u << 10) /* Cameras fill the last cluster of a file. */

/* A file, read through a window. */
struct end_scan {
    uint64_t size;
    box_scan_read_fn *read;
    void *arg;
    uint64_t read_bytes;
    bool has_given_up; /* A read has failed, or FILE_END_SCAN_BYTES_MAX is reached. */
    uint64_t window_at;
    size_t window_len;
    uint8_t window[FILE_END_READ_BYTES];
};

static inline uint64_t end_min(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t end_max(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Return `len` bytes at `at`, which stay valid until the next call with `s`. NULL: the file has
 * fewer, or the scan has given up. */
const uint8_t *end_bytes(struct end_scan *s, uint64_t at, size_t len);
/* Read a number of `len` bytes; 0 if they are missing. */
uint64_t end_be(struct end_scan *s, uint64_t at, unsigned len);
uint64_t end_le(struct end_scan *s, uint64_t at, unsigned len);

/* The texts of the macros are string literals, which may contain NUL. */
bool end_matches(struct end_scan *s, uint64_t at, const char *text, size_t len);
#define END_MATCHES(s, at, text) end_matches(s, at, text, sizeof(text) - 1)
/* Return the first position of the text within [from, to), or END_NOT_FOUND. */
uint64_t end_search(struct end_scan *s, uint64_t from, uint64_t to, const char *text, size_t len);
#define END_SEARCH(s, from, to, text) end_search(s, from, to, text, sizeof(text) - 1)
/* Return its last position within the last `bytes` of the file, or END_NOT_FOUND. */
uint64_t end_search_tail(struct end_scan *s, uint64_t bytes, const char *text, size_t len);
#define END_SEARCH_TAIL(s, bytes, text) end_search_tail(s, bytes, text, sizeof(text) - 1)

/* Return where the bytes 0x00 or 0xff at the end of the file begin, END_PADDING_BYTES at most. */
uint64_t end_padding_start(struct end_scan *s);
/* Say whether the file ends with the last bytes of a known trailer. */
bool end_has_closing_mark(struct end_scan *s);

/* The results of a check. */
static inline struct file_end end_unknown(void)
{
    return (struct file_end){ .state = FILE_END_UNKNOWN };
}
/* More bytes must follow, but their number is not stated. */
static inline struct file_end end_missing(const struct end_scan *s)
{
    return (struct file_end){ .state = FILE_END_CUT, .offset = s->size + 1 };
}
/* The format states that it ends at `offset`. */
struct file_end end_stated_at(struct end_scan *s, uint64_t offset);

/* The containers of ingest/cut/box_scan_whole.h, from `start` on. */
struct file_end end_of_container(struct end_scan *s, uint64_t start);

/* file_end_image.c */
struct file_end end_of_jpeg(struct end_scan *s);
struct file_end end_of_png(struct end_scan *s);
struct file_end end_of_gif(struct end_scan *s);
/* file_end_tiff.c */
struct file_end end_of_tiff(struct end_scan *s);
/* Return the end of the last image that the Multi-Picture index at `at` lists; 0 if it is invalid.
 */
uint64_t end_of_mpf_images(struct end_scan *s, uint64_t at);
/* file_end_stream.c */
struct file_end end_of_riff(struct end_scan *s);
struct file_end end_of_rf64(struct end_scan *s);
struct file_end end_of_aiff(struct end_scan *s);
struct file_end end_of_flv(struct end_scan *s);
struct file_end end_of_ogg(struct end_scan *s);
struct file_end end_of_program_stream(struct end_scan *s);
struct file_end end_of_transport_stream(struct end_scan *s);
/* file_end_document.c */
struct file_end end_of_zip(struct end_scan *s);
struct file_end end_of_pdf(struct end_scan *s);

#endif
