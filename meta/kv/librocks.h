/* librocks: librocksdb, loaded when the first database is opened.
 *
 * Loading it costs 15 ms of processor time. Commands that only ask a mount, and the helpers of a
 * mount, open no database, so the programs are not linked with it: kv_rocks.c calls rocks.NAME(),
 * which has the type that the library's own header gives rocksdb_NAME. */
#ifndef VS_META_KV_LIBROCKS_H
#define VS_META_KV_LIBROCKS_H

#include <rocksdb/c.h>

#define LIBROCKS_FUNCTIONS(F)                                                                      \
    F(block_based_options_create)                                                                  \
    F(block_based_options_destroy)                                                                 \
    F(block_based_options_set_block_cache)                                                         \
    F(block_based_options_set_block_size)                                                          \
    F(block_based_options_set_filter_policy)                                                       \
    F(block_based_options_set_format_version)                                                      \
    F(cache_create_lru)                                                                            \
    F(cache_destroy)                                                                               \
    F(close)                                                                                       \
    F(create_iterator)                                                                             \
    F(create_mem_env)                                                                              \
    F(destroy_db)                                                                                  \
    F(env_destroy)                                                                                 \
    F(filterpolicy_create_bloom_full)                                                              \
    F(flush)                                                                                       \
    F(flushoptions_create)                                                                         \
    F(flushoptions_destroy)                                                                        \
    F(flushoptions_set_wait)                                                                       \
    F(free)                                                                                        \
    F(get_latest_sequence_number)                                                                  \
    F(get_pinned)                                                                                  \
    F(iter_destroy)                                                                                \
    F(iter_get_error)                                                                              \
    F(iter_key)                                                                                    \
    F(iter_next)                                                                                   \
    F(iter_seek)                                                                                   \
    F(iter_seek_to_first)                                                                          \
    F(iter_valid)                                                                                  \
    F(iter_value)                                                                                  \
    F(open)                                                                                        \
    F(open_for_read_only)                                                                          \
    F(options_create)                                                                              \
    F(options_destroy)                                                                             \
    F(options_set_block_based_table_factory)                                                       \
    F(options_set_compression)                                                                     \
    F(options_set_create_if_missing)                                                               \
    F(options_set_db_log_dir)                                                                      \
    F(options_set_env)                                                                             \
    F(options_set_info_log_level)                                                                  \
    F(options_set_keep_log_file_num)                                                               \
    F(options_set_level0_stop_writes_trigger)                                                      \
    F(options_set_manifest_preallocation_size)                                                     \
    F(options_set_max_background_jobs)                                                             \
    F(options_set_max_bytes_for_level_base)                                                        \
    F(options_set_max_file_opening_threads)                                                        \
    F(options_set_max_manifest_file_size)                                                          \
    F(options_set_max_open_files)                                                                  \
    F(options_set_max_write_buffer_number)                                                         \
    F(options_set_paranoid_checks)                                                                 \
    F(options_set_recycle_log_file_num)                                                            \
    F(options_set_stats_dump_period_sec)                                                           \
    F(options_set_stats_persist_period_sec)                                                        \
    F(options_set_table_cache_numshardbits)                                                        \
    F(options_set_target_file_size_base)                                                           \
    F(options_set_wal_recovery_mode)                                                               \
    F(options_set_write_buffer_size)                                                               \
    F(pinnableslice_destroy)                                                                       \
    F(pinnableslice_value)                                                                         \
    F(readoptions_create)                                                                          \
    F(readoptions_destroy)                                                                         \
    F(readoptions_set_fill_cache)                                                                  \
    F(readoptions_set_iterate_upper_bound)                                                         \
    F(write)                                                                                       \
    F(writebatch_clear)                                                                            \
    F(writebatch_create)                                                                           \
    F(writebatch_delete)                                                                           \
    F(writebatch_destroy)                                                                          \
    F(writebatch_put)                                                                              \
    F(writeoptions_create)                                                                         \
    F(writeoptions_destroy)                                                                        \
    F(writeoptions_set_sync)

struct librocks {
#define LIBROCKS_FIELD(name) typeof(rocksdb_##name) *name;
    LIBROCKS_FUNCTIONS(LIBROCKS_FIELD)
#undef LIBROCKS_FIELD
};

extern struct librocks rocks;
extern const char librocks_file[]; /* soname of the version that this program was built for */

/* Load the library. -ELIBACC: the version that this program was built for is missing, and a warning
 * says so. Later calls return the result of the first one. Threads: any. */
int librocks_load(void);

#endif
