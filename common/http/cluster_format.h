/* cluster_format: keeps the members of different cluster formats apart (UPGRADING.md).
 *
 * The cluster format is one number for all that the members of a cluster must understand in the
 * same way: their requests, the entries of the journal, and the rules that apply those. A program
 * knows exactly one.
 *
 * Happy path: each request of a member and each response of a server names the format in a header.
 * Failure: a server refuses a request of another format, and a client a response of another format.
 * Programs up to 1.2 send no header, like scripts and browsers. So only the routes between members
 * require it, and a client requires it of a success and of that refusal; another error may be that
 * of a proxy.
 *
 * Pure. */
#ifndef VS_COMMON_HTTP_CLUSTER_FORMAT_H
#define VS_COMMON_HTTP_CLUSTER_FORMAT_H

#define CLUSTER_FORMAT      13
#define CLUSTER_FORMAT_TEXT "13"

#define CLUSTER_FORMAT_HEADER       "VStack-Format"
/* packaging/postinst searches the programs for this text. */
#define CLUSTER_FORMAT_LINE         CLUSTER_FORMAT_HEADER ": " CLUSTER_FORMAT_TEXT
#define CLUSTER_FORMAT_HTTP_REFUSED 426

#define CLUSTER_FORMAT_REMEDY                                                                      \
    "install the same release of V-Stack on every machine, and then restart all replicas, nodes "  \
    "and mounts"

#endif
