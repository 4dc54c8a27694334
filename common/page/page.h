/* page: the files of the web page, which are compiled into the program, and the rules for the
 * browsers that ask for them. A mount serves the library (fs/web), a metadata replica its own state
 * (meta/daemon).
 *
 * Threads: any. */
#ifndef VS_COMMON_PAGE_PAGE_H
#define VS_COMMON_PAGE_PAGE_H

#include "common/http/server.h"

struct page_file {
    const char *name, *bytes, *end;
};

/* Define the array `table` of files that the assembler copies into the program. LIST(FILE) calls
 * FILE(identifier, directory, name) for each. The last row has the name NULL. */
#define PAGE_DEFINE(table, LIST)                                                                   \
    LIST(PAGE_EMBED) static const struct page_file table[] = { LIST(PAGE_ROW){ 0 } }
#define PAGE_EMBED(id, directory, name)                                                            \
    __asm__(".section .rodata\n"                                                                   \
            "page_" #id ": .incbin \"" directory name "\"\n"                                       \
            "page_" #id "_end: .byte 0\n"                                                          \
            ".previous\n");                                                                        \
    extern const char page_##id[], page_##id##_end[];
#define PAGE_ROW(id, directory, name) { name, page_##id, page_##id##_end },

/* Reply with the file of this name from `files` or from this directory, or with 404. */
void page_reply(struct http_req *q, const struct page_file *files, const char *name);
/* Say whether the client asks for a page to look at, as browsers do when a link is followed. */
bool page_is_wanted(struct http_req *q);

/* For `admit` of the server (common/http/server.h): refuse requests that another site makes a
 * browser send, and add the headers that limit what the page may load.
 *
 * own_name  name of this server besides its addresses, localhost and the name of the machine; may
 *           be NULL */
void page_admit(struct http_req *q, const char *own_name);

#endif
