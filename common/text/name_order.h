/* name_order: how people sort and search names of films. Pure. Threads: any. */
#ifndef VS_COMMON_TEXT_NAME_ORDER_H
#define VS_COMMON_TEXT_NAME_ORDER_H

/* Compare as qsort() wants it: letters without their case, numbers by their value, so that "part 9"
 * comes before "Part 10". */
int name_order(const char *a, const char *b);

/* Say whether `name` has each word of `words` in it, in any order. Fold both first
 * (common/text/name_fold.h). */
bool name_has_words(const char *name, const char *words);

#endif
