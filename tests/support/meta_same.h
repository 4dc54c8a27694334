/* meta_same: asserts that two structs of the metadata are equal. They are compared by field,
 * because their padding is undefined. */
#ifndef VS_TESTS_META_SAME_H
#define VS_TESTS_META_SAME_H

#include "meta/client/req.h"

void assert_same_attr(const struct ns_attr *a, const struct ns_attr *b);
void assert_same_answer(const struct ns_answer *a, const struct ns_answer *b);
void assert_same_dirent(const struct ns_dirent *a, const struct ns_dirent *b);
void assert_same_node(const struct ns_node *a, const struct ns_node *b);
void assert_same_stats(const struct meta_stats *a, const struct meta_stats *b);

#endif
