/* name_fold: the form in which names are searched and sorted; the wrapper of utf8proc.
 *
 * Threads: any. */
#ifndef VS_COMMON_TEXT_NAME_FOLD_H
#define VS_COMMON_TEXT_NAME_FOLD_H

#include <stddef.h>
#include <stdint.h>

#define NAME_FOLD_BYTES 1024 /* a longer result is truncated */

/* Fold case and compatibility forms (NFKD), and remove accents. Bytes that are not UTF-8 become
 * U+FFFD. */
void name_fold(const char *text, char ret[NAME_FOLD_BYTES]);

/* Write the form in which the clients of Samba compare a file name: in upper case like Windows, and
 * decomposed (NFD) like macOS. Bytes that are not UTF-8 stay. Returns the length; adds no NUL. */
size_t name_fold_case(const char *name, size_t len, char ret[NAME_FOLD_BYTES]);

/* Return the upper case of a code point, by which exFAT and NTFS compare names. */
uint32_t name_fold_upper(uint32_t code);

#endif
