/* own_mark: the first line of a file that setup writes until the user edits it. It is a comment
 * with a checksum of the rest, so the two cannot disagree after a power cut. Pure. */
#ifndef VS_FS_ADMIN_HOST_OWN_MARK_H
#define VS_FS_ADMIN_HOST_OWN_MARK_H

#define OWN_MARK_BYTES 96

/* Write the line that belongs before `text`. Returns `ret`. */
const char *own_mark_make(const char *text, char ret[OWN_MARK_BYTES]);
/* Return the text after the first line, or NULL if the user has edited the file. */
const char *own_mark_skip(const char *file_text);

#endif
