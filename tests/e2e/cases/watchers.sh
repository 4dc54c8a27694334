#!/bin/bash
# Programs that watch the library with inotify hear of films that the inbox publishes, and of what another mount of the
# cluster makes, changes, renames and removes, as if it had been done here. Nobody sees anything else of it.
. "$(dirname "$0")/../cluster_lib.sh"

OTHER=$CASE_DIR/other
EVENTS=$WORK/events

# watch FOLDER...: their events go to $EVENTS, until unwatch.
watch() {
    : >"$EVENTS" # The background job may truncate it only after the previous "ready" was found.
    "$ROOT/tests/e2e/watch.py" "$@" >"$EVENTS" &
    watcher=$!
    await "$PATIENCE_S" grep -qx ready "$EVENTS"
}
unwatch() {
    kill "$watcher"
    local rc=0
    wait "$watcher" || rc=$?
    equal "end of the watcher" "$rc" 143 # not before it was told to
}
# told PATH EVENT
told() { await "$PATIENCE_S" grep -qxF "$1 $2" "$EVENTS"; }

make_bytes "$WORK/film" $((2 * CHUNK + 100))
size=$(stat -c %s "$WORK/film")

vs_mount
mkdir "$MNT/Films"
mkdir "$MNT/inbox/Films"
watch "$MNT" "$MNT/Films" "$MNT/inbox/Films"
coproc SEEN { "$ROOT/tests/e2e/seen.py" "$MNT/Films/film" "$size"; }
seen=$SEEN_PID
mkdir -p "$MNT/inbox/Show/One"
cp -p "$WORK/film" "$MNT/inbox/Films/film"
told "$MNT/Films/film" create
told "$MNT/Films/film" close_write
told "$MNT/inbox/Films/film" delete
cp "$WORK/film" "$MNT/inbox/Show/One/first" # a program that is told of Show looks into it
told "$MNT/Show" create
equal "events of a folder" "$(grep -c "^$MNT/Show " "$EVENTS")" 1
echo >&"${SEEN[1]}"
wait "$seen" || fail "a watched film was not as it should be"
same "$WORK/film" "$MNT/Films/film"
equal "time of the film" "$(stat -c %Y "$MNT/Films/film")" "$(stat -c %Y "$WORK/film")"
# grep finds nothing where all is well, and calls that a failure.
equal "other names in the events" "$(grep -v -e ready -e "^$MNT/Films/film " -e "^$MNT/Show " -e "^$MNT/inbox" "$EVENTS" || true)" ""
unwatch
for number in {1..20}; do # an event never keeps a mount busy
    cp "$WORK/film" "$MNT/inbox/again.$number"
    [ $((number % 5)) -ne 0 ] || vs_remount
done
vs_umount
rm -rf "$DATA"

cl_up --nodes 5 --metas 1
mkdir "$MNT/Films"
cp "$WORK/film" "$MNT/Films/old"
cl_mount "$OTHER"
watch "$OTHER" "$OTHER/Films"
exec {old}<"$OTHER/Films/old" # changes are told of files that this mount's kernel knows
cp "$WORK/film" "$MNT/Films/film"
told "$OTHER/Films/film" create
told "$OTHER/Films/film" close_write
mkdir "$MNT/Show"
told "$OTHER/Show" create
ln -s Films "$MNT/link"
told "$OTHER/link" create
chmod 600 "$MNT/Films/old"
told "$OTHER/Films/old" attrib
echo more >>"$MNT/Films/old"
told "$OTHER/Films/old" modify
told "$OTHER/Films/old" close_write
equal "mode of a changed file" "$(stat -c %a "$OTHER/Films/old")" 600
exec {old}<&-
mv "$MNT/Films/old" "$MNT/Films/new"
told "$OTHER/Films/old" delete
told "$OTHER/Films/new" create
rm "$MNT/Films/film"
told "$OTHER/Films/film" delete
rmdir "$MNT/Show"
told "$OTHER/Show" delete
cp "$WORK/film" "$MNT/inbox/published"
told "$OTHER/published" create
same "$WORK/film" "$OTHER/published"
names=("$OTHER"/Films/* "$OTHER"/*)
equal "names" "${names[*]#"$OTHER"/}" "Films/new Films inbox link published"
unwatch
"$VSTACKFS" umount "$OTHER"
cl_down
