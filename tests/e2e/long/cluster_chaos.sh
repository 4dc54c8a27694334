#!/usr/bin/env bash
# Films are copied in, played and removed on two mounts while nodes and replicas are killed and frozen, bits
# rot, disks are lost, nodes come and go: no error, no wrong byte, and all is whole at the end. SEED=N repeats
# the faults; each kind happens at least once, and more often in CHAOS_S=SECONDS.
# alone: it depends on the default timeouts
. "$(dirname "$0")/../cluster_lib.sh"
default_timeouts

OTHER=$CASE_DIR/other
cl_up --nodes 6 --repair-after 2
cl_mount "$OTHER"
"$ROOT/tests/chaos/films.py" "$VSTACKFS" "$DATA" "${SEED:-$RANDOM}" "${CHAOS_S:-60}" "$MNT" "$OTHER"
