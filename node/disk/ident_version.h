/* ident_version: the versions of store.id. They have the same fields, and differ only in which
 * programs accept them. The version of a store never decreases. Pure. */
#ifndef VS_NODE_DISK_IDENT_VERSION_H
#define VS_NODE_DISK_IDENT_VERSION_H

enum sb_ident_version {
    SB_IDENT_FIRST = 1,
    SB_IDENT_CRC64 = 2,  /* Records may have a CRC-64. */
    SB_IDENT_RAISED = 4, /* node/store/store_version.h; release 1.2 raises it to 3 */
    SB_IDENT_NEWEST = SB_IDENT_RAISED,
};

#endif
