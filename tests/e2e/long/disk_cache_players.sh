#!/usr/bin/env bash
# Ten films play at once from nodes that answer 100 ms late: after the start no picture stands still.
# alone: a stalled read fails it
# shellcheck source=tests/e2e/cluster_lib.sh
. "$(dirname "$0")/../cluster_lib.sh"

FILMS=10 SECONDS_EACH=20 # at 1 MiB per second

cl_daemons --allow-faults
cl_mount "$MNT"
for i in $(seq $FILMS); do make_bytes "$MNT/film-$i" $((2 * SECONDS_EACH * MIB)); done
vs_umount
for url in $(jq -r '.nodes[].url' "$DATA/cluster.json"); do
    curl -sSf -m "$PATIENCE_S" -o "$CASE_DIR/said" -X PUT -d '{"delay":{"ms":100}}' "$url/faults"
done
cl_mount "$MNT" --cache-dir "$CASE_DIR/cache"

# As a player does: the picture starts with 2 s of film, and 5 s are kept ready. Prints when it started, how long it
# stood still after that, and the longest read, in ms.
players=()
for i in $(seq $FILMS); do
    python3 - "$MNT/film-$i" $SECONDS_EACH >"$CASE_DIR/player.$i" <<'PY' &
import os, sys, time
fd, seconds, rate = os.open(sys.argv[1], os.O_RDONLY), float(sys.argv[2]), 1 << 20
opened = time.monotonic()
got, longest, still, shown_from = 0, 0.0, 0.0, None
while shown_from is None or time.monotonic() - shown_from < seconds:
    before = time.monotonic()
    got += len(os.read(fd, 1 << 17))
    now = time.monotonic()
    if shown_from is None:
        shown_from = now if got >= 2 * rate else None
        started = now
        continue
    longest = max(longest, now - before)
    late = now - shown_from - got / rate
    if late > 0: # nothing was left to show
        still += late
        shown_from += late
    time.sleep(max(0, -late - 5))
print(*(round(x * 1000) for x in (started - opened, still, longest)))
PY
    players+=($!)
done
for player in "${players[@]}"; do wait "$player" || fail "a film did not play"; done
echo "started after, stood still, longest read, in ms:"
sort -n "$CASE_DIR"/player.*
echo "on the disk: $(vs_status .disk_cache.bytes) bytes"
equal "ms that pictures stood still" "$(awk '{ sum += $2 } END { print sum }' "$CASE_DIR"/player.*)" 0
vs_umount
cl_down
