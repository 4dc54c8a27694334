#!/usr/bin/env bash
# The commands of docs/guide/MIGRATION.md turn full disks into a library in place, and back, while a mergerfs pool serves the files.
# Each direction is first interrupted by KILLS kills while a video plays, or else by CUTS power cuts.
# long/migration.sh runs the page's own example of six disks.
. "$(dirname "$0")/../migration_lib.sh"
command -v mergerfs >/dev/null || skip "mergerfs is not installed"

KILLS=${KILLS:-2} CUTS=${CUTS:-0}
RANDOM=${SEED:-1}
PLAYING="Shows/1/episode 1.ts"

array_traffic() {
    disk_traffic /mnt/disk[0-9]* /mnt/new[12]
}

# report_traffic WHAT BEFORE FINAL_BYTES
report_traffic() {
    [ "$CUTS" -eq 0 ] || return 0 # A power cut resets the counters.
    echo "$2 $(array_traffic)" | awk -v what="$1" -v size="$3" '{
        printf "%s: final size %.0f, read %.0f, written %.0f (%.2f times)\n", what, size, $3 - $1, $4 - $2, ($4 - $2) / size }'
}

# names_to_move COMMAND: they vanish while they are counted.
names_to_move() {
    local dirs=("$MNT/Shows")
    [ "$1" = export ] || dirs=(/mnt/disk[0-9]*/Shows)
    { find "${dirs[@]}" ! -type d 2>/dev/null || :; } | wc -l
}

# unfinished_copies COMMAND: prints the size of each temporary file, which the next run writes again.
unfinished_copies() {
    local dirs=("$MNT/Shows")
    [ "$1" = import ] || dirs=(/mnt/disk[0-9]*/Shows)
    { find "${dirs[@]}" -type f -name '.vstackfs-*' -printf '%s\n' 2>/dev/null || :; }
}

# interrupt TIMES HOW ARGUMENT...: HOW gets the process id of each run, at a random moment after it has moved a file.
interrupt() {
    local pid hits=0 code names
    : >unfinished
    for _ in $(seq "$1"); do
        names=$(names_to_move "$3")
        vstackfs "${@:3}" >output 2>&1 &
        pid=$! code=0
        until [ "$(names_to_move "$3")" -lt "$names" ] || process_gone "$pid"; do moment 1; done
        sleep "0.$(printf %03d $((RANDOM % 100)))"
        "$2" "$pid"
        wait "$pid" 2>/dev/null || code=$?
        [ "$code" -eq 0 ] || [ "$code" -eq 137 ] || left_only_the_playing_video
        hits=$((hits + (code == 137)))
        unfinished_copies "$3" >>unfinished
        plays
    done
    echo "$3: $2 interrupted $hits of $1 runs, which left $(awk '{ n += $1 } END { printf "%d copies of %.0f", NR, n }' unfinished) bytes"
}

kill_command() {
    kill -KILL "$1" 2>/dev/null || :
}

power_cycle() {
    umount /mnt/pool
    cut_power
    vs_mount
    step "## Keep the videos playing" >/dev/null
}

left_only_the_playing_video() {
    equal "files that were left, in: $(tail output)" "$(sed -n 's|^/mnt/[a-z0-9]*/\(.*: left: \)|\1|p' output)" \
        "$PLAYING: left: it was copied, but is in use"
}

# while_playing ARGUMENT...: one player keeps its video open in the pool, and compares every byte, until all else has moved.
while_playing() {
    local player
    exec 7<"/mnt/pool/$PLAYING"
    python3 "$ROOT/tests/e2e/play.py" /dev/fd/7 first.ts 4 3600 >/dev/null &
    player=$!
    exec 7<&-
    await "$PATIENCE_S" grep -E '^SigCgt:.*[4-7c-f]...$' "/proc/$player/status" # It handles SIGTERM.
    interrupt "$KILLS" kill_command "$@"
    refute vstackfs "$@" >output
    left_only_the_playing_video
    kill "$player"
    wait "$player"
    await "$PATIENCE_S" is_closed
}

disturb() {
    if [ "$CUTS" -gt 0 ]; then interrupt "$CUTS" power_cycle "$@"; else while_playing "$@"; fi
}

# The pool closes its descriptor after the player has exited.
is_closed() {
    [ -z "$(find /proc/[0-9]*/fd -lname "/mnt/*/$PLAYING" 2>/dev/null || :)" ] # processes end meanwhile
}

plays() {
    cmp first.ts "/mnt/pool/$PLAYING"
}

make_array
mkdir /mnt/pool
cp "/mnt/disk1/Shows/1/episode 1.ts" first.ts
contents /mnt/disk[0-9]* >before

step "## Create the library"
step "## Keep the videos playing"
vstackfs import --move /mnt/pool "$MNT" 2>error && fail "a pool that has the library as a branch was imported"
finds 'mergerfs pool' <error

traffic=$(array_traffic)
disturb import --move /mnt/disk[0-9]* "$MNT"
step "## Move the files in"
report_traffic import "$traffic" "$(vs_status .space.stored_bytes)"
plays
contents "$MNT" | diff before -
equal "files on the old disks" "$(find /mnt/disk[0-9]* -mindepth 1 -name .node -prune -o -print)" ""
status_is ".space | .bytes * 0.99 <= (.forms[] | select(.redundancy == \"$scheme\").bytes)" true ||
    fail "the videos are not stored as $scheme: $(vs_status .space.forms)"
await "$PATIENCE_S" status_is .tolerates.disks 2

mv "$MNT/Shows/2" "$MNT/Shows/renamed" # These files reach the trash despite its policy.
mv "$MNT/Shows/renamed" "$MNT/Shows/2"
touch -d "@$(awk -F '\t' '$1 == "./2" { print $5 }' before)" "$MNT/Shows/2"

cp holiday.mkv /mnt/usb/
step "## Import a memory card"
same holiday.mkv "$MNT/Holiday/holiday.mkv"
rm -r "$MNT/Holiday"

traffic=$(array_traffic) bytes=$(vs_status .logical_bytes)
disturb export --move "$MNT" /mnt/disk[0-9]*
step "## Move everything out"
report_traffic export "$traffic" "$bytes"
plays
contents /mnt/disk[0-9]* | diff before -
await "$PATIENCE_S" status_is '[.files, .trash.files] | add' 0
vstackfs trash policy "$MNT" | finds -x 'policy: auto'
