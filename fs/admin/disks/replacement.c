/* replacement: see the header. */
#include "fs/admin/disks/replacement.h"
#include "fs/admin/support/command.h"
#include "node/disk/reserve.h"

#define FILE_SYSTEM_PERCENT 1 /* that XFS keeps for itself */

/* The daemon of a cluster's new node starts with the default. */
unsigned replacement_reserve_percent(const struct vs_json *node)
{
    uint64_t percent = RESERVE_PERCENT_DEFAULT;

    (void)vs_json_get_u64(node, "reserve_percent", &percent);
    return (unsigned)percent;
}

int replacement_check(const struct vs_json *node, uint64_t disk_bytes, char why[VS_WHY_BYTES])
{
    const uint64_t usable_bytes =
        disk_bytes / 100 * (100 - replacement_reserve_percent(node) - FILE_SYSTEM_PERCENT);
    const uint64_t needed_bytes = cli_number(node, "stored_bytes");
    char size[CLI_SIZE_BYTES];

    if (cli_state_is(node, "up") && cli_number(node, "fragments") > 0)
        return vs_explain(
            -EBUSY, why,
            "%.63s is up and holds data, which would be lost; add the new disk, and drain this one",
            cli_text(node, "id"));
    if (needed_bytes > usable_bytes)
        return vs_explain(-ENOSPC, why, "the new disk is too small for the %s of %.63s",
                          cli_size(needed_bytes, size), cli_text(node, "id"));
    return 0;
}
