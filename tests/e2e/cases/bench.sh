#!/usr/bin/env bash
# vstackfs bench: measures a mount, a plain folder and a cluster, counts a picture that stands still, and leaves
# nothing behind.
# shellcheck source=tests/e2e/bench_lib.sh
. "$(dirname "$0")/../bench_lib.sh"

PLAIN=$WORK/plain
mkdir "$PLAIN"

bench() { # bench ARGUMENT...: its JSON is in $WORK/figures
    timeout $((4 * PATIENCE_S)) "$VSTACKFS" bench "$@" --json >"$WORK/figures" 2>"$WORK/said" ||
        fail "bench $*: exit code $?: $(cat "$WORK/said")"
}
figure() {
    jq -er ".tests.$1" "$WORK/figures"
}
nothing_left() {
    equal "files left in $1" "$(find "$1" -mindepth 1 -not -path '*/inbox' -not -name .ignore)" ""
}

# check_all DIR: every test has its figures, and the manual names all of them.
check_all() {
    local test name
    bench "$1" --size 4M --minutes 0.05 --streams 2 write read random seek readers uploads first-frame small play
    nothing_left "$1"
    equal "tests" "$(jq -r '.tests | keys | length' "$WORK/figures")" 9
    for test in write read readers uploads play; do at_least "$test" "$(figure "$test.mb_per_s")" 0.001; done
    for test in random.read_p99_ms seek.read_median_ms '"first-frame".start_p99_ms' small.files_per_s small.ls_ms \
        small.stat_p99_us play.start_median_ms play.buffer_s readers.slowest_to_fastest; do
        at_least "$test" "$(figure "$test")" 0.001
    done
    at_least "bytes written" "$(figure write.bytes)" 4000000
    equal "bytes read" "$(figure read.bytes)" "$(figure write.bytes)"
    equal "players" "$(figure play.streams)" 2
    for name in $(jq -r 'paths | last | strings' "$WORK/figures" | sort -u); do
        grep -q "\`$name\`" "$ROOT/docs/PERFORMANCE.md" || fail "docs/PERFORMANCE.md does not explain $name"
    done
}

check_all "$PLAIN"

# The process of an earlier mount has not ended yet, and the new mount gets the number of its connection.
DATA=$CASE_DIR/earlier vs_mount
earlier=$(DATA=$CASE_DIR/earlier vs_pid)
kill -STOP "$earlier" "$(vs_worker_pid "$earlier")"
fusermount3 -uz "$MNT"
vs_mount
check_all "$MNT"
kill -KILL "$earlier"
await "$PATIENCE_S" process_gone "$earlier"
equal "process of the mount" "$(jq .mount_pid "$WORK/figures")" "$(vs_worker_pid)"
equal "file system" "$(jq -r .file_system "$WORK/figures")" fuse.vstackfs

# bench_begin ARGUMENT...: it runs as $bench_pid, and has begun to upload.
bench_begin() {
    "$VSTACKFS" bench "$@" --json >"$WORK/figures" 2>"$WORK/said" &
    bench_pid=$!
    await "$PATIENCE_S" has_uploaded
}
has_uploaded() {
    compgen -G "$MNT/inbox/vstack-bench-*/film-*" || compgen -G "$MNT/vstack-bench-*/film-*"
}

# A mount that hangs for longer than a player's buffer lasts (5 s): the picture stands still, once. The hang must begin
# while the player runs; tests/unit/fs/admin/bench/test_player.c has the same rule without a real clock.
is_playing() { [ "$(vs_status .reads.buffered_ms_min)" -gt 0 ]; }
check_playback_stall() {
    local pid end
    bench_begin "$MNT" --streams 1 --minutes 0.25
    await "$PATIENCE_S" is_playing
    pid=$(vs_worker_pid)
    kill -STOP "$pid"
    end=$((SECONDS + 9))
    while [ $SECONDS -lt $end ]; do moment 50; done
    kill -CONT "$pid"
    wait "$bench_pid" || fail "bench: exit code $?: $(cat "$WORK/said")"
    equal "rebufferings" "$(figure play.rebuffers)" 1
    at_least "seconds without a picture" "$(figure play.rebuffer_s)" 1
    at_least "longest read, ms" "$(figure play.longest_read_ms)" 6000
    nothing_left "$MNT"
}
timely check_playback_stall

# Ctrl-C during the first upload, or soon after it. The playback keeps it running until the signal comes.
bench_begin "$MNT" write play --size 128M --streams 1 --minutes 2
kill -TERM "$bench_pid"
rc=0
wait "$bench_pid" || rc=$?
equal "exit code after a signal" "$rc" 1
grep -q 'interrupted' "$WORK/said" || fail "it said $(cat "$WORK/said")"
nothing_left "$MNT"

vs_refused 'of free space, and .* smaller --size' bench "$MNT" write --size 1T
vs_refused "unknown test 'frob'" bench "$MNT" frob
vs_refused "$WORK/none: No such file" bench "$MNT" --file "$WORK/none"
nothing_left "$MNT"
vs_umount

DATA=$CASE_DIR/cluster
cl_daemons --metas 1
bench --cluster "$DATA/cluster.json" --policy round-robin write read first-frame --size 4M
equal "policy" "$(jq -r .policy "$WORK/figures")" round-robin
at_least "nodes that were read from" "$(figure 'read.nodes | map(select(.read_bytes > 0)) | length')" 3
at_least "throughput of a cluster" "$(figure write.mb_per_s)" 0.001
refute is_mounted
equal "mounts left" "$(our_mounts)" ""
absent "$DATA/bench-mount"
cl_down
