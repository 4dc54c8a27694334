/* path_memo: pairs of strings, each ended by a NUL. */
#include "fs/daemon/path_memo.h"
#include "fs/daemon/link.h"
#include <errno.h>
#include <string.h>

static struct {
    char bytes[LINK_DATA_BYTES_MAX + 2]; /* Two NULs end an incomplete pair. */
    size_t len;
    bool is_imported;
} memo;

int path_memo_add(const char *given, const char *resolved)
{
    size_t given_bytes = strlen(given) + 1, resolved_bytes = strlen(resolved) + 1;

    if (given_bytes + resolved_bytes > LINK_DATA_BYTES_MAX - memo.len)
        return -E2BIG;
    memcpy(memo.bytes + memo.len, given, given_bytes);
    memcpy(memo.bytes + memo.len + given_bytes, resolved, resolved_bytes);
    memo.len += given_bytes + resolved_bytes;
    return 0;
}

const char *path_memo_find(const char *given)
{
    for (const char *at = memo.bytes; memo.is_imported && at < memo.bytes + memo.len;) {
        const char *resolved = at + strlen(at) + 1;

        if (strcmp(at, given) == 0)
            return resolved;
        at = resolved + strlen(resolved) + 1;
    }
    return NULL;
}

const char *path_memo_export(size_t *ret_len)
{
    *ret_len = memo.len;
    return memo.bytes;
}

void path_memo_import(const char *bytes, size_t len)
{
    memo.len = len <= LINK_DATA_BYTES_MAX ? len : 0;
    memcpy(memo.bytes, bytes, memo.len);
    memo.is_imported = true;
}

void path_memo_clear(void)
{
    if (!memo.is_imported)
        memo.len = 0;
}
