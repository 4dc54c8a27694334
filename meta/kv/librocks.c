/* librocks: finds the functions of RocksDB by their names. LIBROCKSDB is the file name of the
 * installed version, which the Makefile defines. */
#include "meta/kv/librocks.h"
#include "common/os/library.h"
#include <pthread.h>

#define TEXT_OF(word) #word
#define TEXT(macro)   TEXT_OF(macro)

struct librocks rocks;
const char librocks_file[] = TEXT(LIBROCKSDB);
static int loaded;

static void load(void)
{
#define LIBROCKS_NAME(name) "rocksdb_" #name,
    static const char *const names[] = { LIBROCKS_FUNCTIONS(LIBROCKS_NAME) };

    static_assert(sizeof(names) == sizeof(rocks), "a pointer for each name");
    loaded =
        vs_library_load(librocks_file, names, (void **)&rocks, sizeof(names) / sizeof(names[0]));
}

int librocks_load(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, load);
    return loaded;
}
