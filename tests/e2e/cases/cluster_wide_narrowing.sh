#!/usr/bin/env bash
# rs:6+2 in a cluster of eight nodes: new files lose one data fragment for each node that is down, keep their parity, and
# are widened when the nodes return. wide_narrowing.sh has the other rules, with an embedded mount.
. "$(dirname "$0")/../cluster_lib.sh"

stored_as() {
    [ "$(vattr "$MNT/$1" stored_as)" = "$2" ]
}
# write NAME SCHEME: status announces the scheme, and a new file gets it.
write() {
    await "$PATIENCE_S" status_is .new_files_stored_as "$2"
    make_bytes "$WORK/$1" $((MIB + RANDOM))
    cp "$WORK/$1" "$MNT/"
    cl_stored_as "$MNT/$1" "$2"
}

cl_up --nodes 8
await "$PATIENCE_S" status_is .state ok
vs redundancy config cold=rs:6+2 --mount "$MNT"
write all rs:6+2
cl_kill9 n3
write one rs:5+2
cl_kill9 n7
write two rs:4+2
reads_back "without two nodes"

cl_daemons
for name in all one two; do await "$PATIENCE_S" stored_as $name rs:6+2; done
await "$PATIENCE_S" status_is '"\(.state) \(.new_files_stored_as)"' "ok rs:6+2"
cl_kill9 n1 n2
cl_remount
reads_back "after widening, without two other nodes"
