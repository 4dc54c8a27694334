/* long_log: fills the log of the trash as eight cameras would in the next six days. Each has one
 * directory, records for five days, and deletes each clip after a day. The clips are empty.
 *
 * The records are written straight to the namespace, because a million journal entries take many
 * minutes. Whatever fails ends the program. */
#ifndef VS_BENCH_LONG_LOG_H
#define VS_BENCH_LONG_LOG_H

#include "meta/client/client.h"

/* `meta` is the metadata of the data directory `data`. This stops it. */
void long_log_write(struct meta_client *meta, const char *data, uint64_t records);

#endif
