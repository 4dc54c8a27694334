/* addresses: keeps a replica's address book (meta/daemon/address_book.h) in its directory, sends it
 * to the other replicas, and redirects the connections to those that have moved.
 *
 * Happy path: a replica that starts at a new address posts its book to the others, and gets theirs
 * in return. Failure: the exchange is repeated for as long as the book has entries. A file that
 * cannot be read counts as missing; one that cannot be written is retried.
 *
 * Threads: one of its own. Any thread may call the functions between open and close. */
#ifndef VS_META_DAEMON_ADDRESSES_H
#define VS_META_DAEMON_ADDRESSES_H

#include "common/http/server.h"
#include "meta/daemon/address_book.h"
#include "meta/replica/replica_http.h"

#define ADDRESSES_PATH      "/members/addresses"
#define ADDRESSES_FILE_NAME "addresses.json"
#define ADDRESSES_BYTES_MAX 16384

struct addresses;
struct meta_peers;

/* Load the book from `dir`, and apply it to `link`, which is NULL for a single replica. Writes
 * nothing. All arguments must stay valid until the close. -ENOMEM. */
int addresses_open(struct addresses **ret, const struct meta_options *o, const char *dir,
                   struct replica_http *link);
/* The directory is known to be this replica's: save the book, and begin to exchange it. */
int addresses_start(struct addresses *a, struct meta_peers *peers, const struct vs_id *cluster);
void addresses_close(struct addresses *a); /* NULL is allowed. */

/* Put the new addresses into `set`, and return the number of all moves. */
uint64_t addresses_update(struct addresses *a, struct member_set *set);

/* Answer a POST of another replica's book. */
void addresses_serve(struct addresses *a, struct http_req *q);

#endif
