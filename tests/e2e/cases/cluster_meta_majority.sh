#!/usr/bin/env bash
# Two of three metadata replicas gone: an open film plays on, a listing is an error and never empty, a write
# fails with EHOSTDOWN, all in bounded time, and all is well when they are back.
# timely: the time until each error
. "$(dirname "$0")/../cluster_lib.sh"

film=$(make_video mkv)
make_bytes "$WORK/noise.bin" $((2 * CHUNK + 4321))
echo small >"$WORK/small.txt"
cl_up --metas 3
cp "$film" "$MNT/inbox/film.mkv"
cp "$WORK/noise.bin" "$WORK/small.txt" "$MNT/inbox/"
for name in film.mkv noise.bin; do published "$MNT/$name"; done

# lost ACTION...: in the middle of a film
lost() {
    local r
    default_timeouts cl_remount
    # The first response of the change feed drops what the open video and status need during the outage.
    await "$PATIENCE_S" cl_kernel_caches "$(vs_pid)" "$MNT/noise.bin"
    exec {r}<"$MNT/film.mkv"
    head -c $((2 * CHUNK)) <&"$r" >"$CASE_DIR/read"
    "$@"
    cl_reads_on "$r" "$film"
    exec {r}<&-
    cl_is_down
}

well_again() {
    await "$PATIENCE_S" cl_metas_are "up up up"
    await "$PATIENCE_S" test -e "$MNT/film.mkv"
    despite_timeouts same "$film" "$MNT/film.mkv"
    despite_timeouts same "$WORK/noise.bin" "$MNT/noise.bin"
    despite_timeouts cp "$WORK/noise.bin" "$MNT/again.bin"
    despite_timeouts same "$WORK/noise.bin" "$MNT/again.bin"
    despite_timeouts rm -f "$MNT/again.bin"
    absent "$MNT/new.txt"
}

one_killed_one_frozen() {
    cl_kill9_metas 1
    cl_signal_metas STOP 3
}

lost one_killed_one_frozen
cl_signal_metas CONT 3
cl_up
well_again
cl_down
