#!/usr/bin/env bash
# Requests and bytes are counted for each store and priced: status --cost; prices stay when the mount is started again.
. "$(dirname "$0")/../lib.sh"

cost() { vs status --cost --json --mount "$MNT" | jq -er "$1"; }

vs_mount
equal "prices at first" "$(vs prices --json --mount "$MNT" | command jq -c .)" \
    '{"write_1000":0,"read_1000":0,"out_gb":0,"month_gb":0,"currency":""}'
vs status --cost --mount "$MNT" | finds '^Costs since'
vs status --cost --mount "$MNT" | finds 'No prices are set'
vs prices write_1000=1000 out_gb=0.09 month_gb=1000 currency=EUR --mount "$MNT" >"$CASE_DIR/said"
refute vs prices out_gb=cheap --mount "$MNT"
make_bytes "$WORK/film" $((5 * CHUNK))
cp "$WORK/film" "$MNT/film"
await_full_redundancy
at_least "writes" "$(cost .writes)" 25 # five chunks, each 3+2
equal "the price of a write is 1" "$(cost '(.cost - .writes) * 1000 | round')" 0
at_least "price of a month" "$(cost .cost_per_month)" 34 # 5/3 of 20 MiB are stored
equal "stores" "$(cost '[.stores[].id] | join(" ")')" "n1 n2 n3 n4 n5"
vs_remount
# Each node had five writes or more. Some seconds after the start the metadata snapshot adds a few.
at_most "writes of a new mount" "$(cost '[.stores[].writes] | min')" 4
timely at_most "writes right after the start" "$(cost '.stores[0].writes')" 1
same "$WORK/film" "$MNT/film"
at_least "reads" "$(cost .reads)" 15
at_least "sent bytes" "$(cost .sent_bytes)" $((5 * CHUNK))
equal "currency" "$(cost .prices.currency)" EUR
vs status --cost --mount "$MNT" | finds 'Costs in EUR'
