/* Hash tables that get no memory: the twin of common/base/table.c, for tests that say when. */
#ifndef VS_TESTS_TABLE_FAIL_H
#define VS_TESTS_TABLE_FAIL_H

/* The n-th allocation of a hash table from now on fails (0: the next one), and it alone. */
void table_fail_at(unsigned n);
/* Has it failed? Nothing fails any more. */
bool table_fail_end(void);

#endif
