#!/usr/bin/env bash
# A connection that began with a health check cannot use the read queue of a hard disk. The node closes it after a
# prefetch, and keeps every other connection.
. "$(dirname "$0")/../node_lib.sh"

node_start
make_bytes "$WORK/fragment" 100000
key=$(node_key 1)
equal "put" "$(node_put "$key" "$WORK/fragment")" 201

# connections FIRST_PATH HEADER: how many connections a request and two reads of the fragment take.
connections() {
    curl -sSf -m "$PATIENCE_S" -H "$2" -w '%{num_connects}\n' -o /dev/null "$DAEMON_URL$1" \
        -o "$WORK/first" "$DAEMON_URL/chunk/$key" -o "$WORK/second" "$DAEMON_URL/chunk/$key" | jq -s add
    same "$WORK/fragment" "$WORK/first"
    same "$WORK/fragment" "$WORK/second"
}
equal "prefetches after a health check" "$(connections /health 'Priority: u=7')" 2
equal "urgent reads after a health check" "$(connections /health 'Priority: u=3')" 1
equal "prefetches alone" "$(connections "/chunk/$key" 'Priority: u=7')" 1
daemon_stop
