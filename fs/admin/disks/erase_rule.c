/* erase_rule: one test for each reason to refuse. Pure. */
#include "fs/admin/disks/erase_rule.h"
#include <string.h>
#include <strings.h>

bool erase_node_is_removed(const struct erase_node *node, const struct erase_library *library)
{
    if (!node->is_identified || !library->is_identified)
        return false;
    /* That the library does not list it proves nothing: restored metadata lacks newer nodes. */
    if (!node->has_removed_mark)
        return false;
    if (vs_id_cmp(&node->library, &library->id) != 0)
        return false;
    /* Metadata from before the removal lists it again, and may need its fragments. */
    for (unsigned i = 0; i < library->down_count; i++)
        if (vs_id_cmp(&node->uuid, &library->down_nodes[i]) == 0)
            return false;
    return true;
}

const char *erase_find_refusal(const struct erase_facts *facts)
{
    if (!facts->is_owner_asked)
        return "that needs a terminal, and no --yes";
    /* Nothing else ties the disk in the owner's hand to the device. */
    if (!facts->has_unique_serial)
        return "it has no unique serial number";
    if (!facts->is_unused)
        return "it is in use";
    /* What was not seen may be a node, or the only copy of a video. */
    if (!facts->is_fully_read)
        return "it cannot be read";
    if (facts->has_mirror)
        return "it holds a V-Stack mirror";
    if (facts->removed_node_count != facts->node_count)
        return "it holds a V-Stack node that this library has not removed";
    /* A node on LUKS, LVM or ZFS cannot be seen. */
    if (facts->is_listed_as_node)
        return "the library has a node on it";
    /* Without its file system, that line can stop the next boot. */
    if (facts->is_in_fstab)
        return "/etc/fstab mounts it; remove that line first";
    return NULL;
}

bool erase_serial_matches(const char *serial, const char *typed)
{
    const size_t serial_len = strlen(serial), typed_len = strlen(typed);

    if (typed_len == 0 || typed_len > serial_len)
        return false;
    if (typed_len < ERASE_SERIAL_END_MIN && typed_len < serial_len)
        return false;
    return strcasecmp(serial + serial_len - typed_len, typed) == 0;
}
