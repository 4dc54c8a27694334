/* core_dump: keeps the memory of a process out of its core dumps, which go to the system disk in
 * plain. Failure: without /proc nothing changes. Threads: any. */
#ifndef VS_COMMON_CRYPT_CORE_DUMP_H
#define VS_COMMON_CRYPT_CORE_DUMP_H

/* This also applies to the children that the process starts afterwards. */
void core_dump_omit_memory(void);

#endif
