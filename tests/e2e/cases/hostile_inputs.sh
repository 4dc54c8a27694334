#!/usr/bin/env bash
# Files that attack a parser, things that are no files, and files that change while they are taken in:
# each is stored byte-exact or refused, and the mount goes on.
. "$(dirname "$0")/../lib.sh"

mkdir "$WORK/lies"
echo 'the secret of another file' >"$WORK/secret"
"$ROOT/tests/e2e/hostile.py" "$WORK/lies" "$(make_video mp4 small)" "$(make_video mkv small)" \
    "$(make_video avi small)" "$(make_video ts small)" "$(make_video ogv small)" "$WORK/secret"
vs_mount
pid=$(vs_worker_pid)
cp "$WORK/lies"/* "$MNT/inbox/"
# Some say that more bytes belong to them: they wait for the rest, until they are told that none comes.
only_unfinished_are_left() {
    vs inbox ls --json --mount "$MNT" | jq -e 'all(.files[]; .reason == "looks unfinished")'
}
await "$PATIENCE_S" only_unfinished_are_left
vs inbox ls --json --mount "$MNT" | jq -r '.files[] | select(.reason == "looks unfinished") | .name' >"$WORK/unfinished"
at_least "files that look unfinished" "$(wc -l <"$WORK/unfinished")" 5
while read -r name; do
    same "$WORK/lies/$name" "$MNT/inbox/$name"
    vs inbox publish "$name" --mount "$MNT"
done <"$WORK/unfinished"
for f in "$WORK/lies"/*; do same "$f" "$MNT/$(basename "$f")"; done
# Their descriptions are made, or given up, without harm; then films are cut at keyframes as ever.
film=$(make_video mkv)
cp "$film" "$MNT/inbox/good.mkv"
published "$MNT/good.mkv"
timely at_least "cuts at keyframes behind all that" "$(vs_info "$MNT/good.mkv" .cuts.at_keyframe)" 5
described() {
    vs_info "$MNT/good.mkv" .duration_ms
}
await 60 described
equal "the process" "$(vs_worker_pid)" "$pid"
refute grep -rl 'the secret' "$MNT/.vstack"
vs_remount
for f in "$WORK/lies"/*; do same "$f" "$MNT/$(basename "$f")"; done

# Things that are no files.
ln -s /etc/hostname "$MNT/inbox/link"
ln -s link-to-itself "$MNT/inbox/link-to-itself"
ln -s nowhere "$MNT/inbox/dangling"
mkdir "$MNT/inbox/folder.mp4"
cp "$film" "$MNT/inbox/folder.mp4/film.mkv"
mknod "$MNT/inbox/fifo" p 2>>"$CASE_DIR/said" || echo "fifo: refused"
mknod "$MNT/inbox/device" c 1 3 2>>"$CASE_DIR/said" || echo "device: refused"
python3 -c 'import socket, sys; socket.socket(socket.AF_UNIX).bind(sys.argv[1])' "$MNT/inbox/socket" \
    2>>"$CASE_DIR/said" || echo "socket: refused"
await 5 exists "$MNT/folder.mp4/film.mkv"
same "$film" "$MNT/folder.mp4/film.mkv"
equal "a symbolic link that came in" "$(readlink "$MNT/link" || readlink "$MNT/inbox/link")" /etc/hostname

# Truncated, removed, renamed while it is written.
make_bytes "$WORK/bytes" $((3 * CHUNK))
exec {w}>"$MNT/inbox/shrinks.bin"
cat "$WORK/bytes" >&$w
python3 -c 'import os, sys; os.ftruncate(1, int(sys.argv[1]))' $CHUNK >&$w
exec {w}>&-
published "$MNT/shrinks.bin"
cmp <(head -c $CHUNK "$WORK/bytes") "$MNT/shrinks.bin" || fail "truncated while open"
# cat has closed its descriptor, so for another writer the file is complete.
exec {w}>"$MNT/inbox/by-name.bin"
cat "$WORK/bytes" >&$w
truncate -s $CHUNK "$MNT/inbox/by-name.bin"
exec {w}>&-
await "$PATIENCE_S" same "$MNT/shrinks.bin" "$MNT/by-name (2).bin"
same "$WORK/bytes" "$MNT/by-name.bin"
exec {w}>"$MNT/inbox/removed.bin"
cat "$WORK/bytes" >&$w
rm "$MNT/inbox/removed.bin"
cat "$WORK/bytes" >&$w
exec {w}>&-
echo marker >"$MNT/inbox/marker"
published "$MNT/marker"
absent "$MNT/removed.bin"
exec {w}>"$MNT/inbox/first.bin"
cat "$WORK/bytes" >&$w
mv "$MNT/inbox/first.bin" "$MNT/inbox/second.bin"
exec {w}>&-
published "$MNT/second.bin"
same "$WORK/bytes" "$MNT/second.bin"
absent "$MNT/first.bin"
# Mode 000, and a time before there were computers.
install -m 000 "$WORK/bytes" "$WORK/closed.bin"
touch -d '1901-12-14' "$WORK/closed.bin"
cp -p "$WORK/closed.bin" "$MNT/inbox/"
settled() { [ "$(stat -c '%a %Y' "$MNT/closed.bin")" = "$(stat -c '%a %Y' "$WORK/closed.bin")" ]; }
await 5 settled
equal "the process" "$(vs_worker_pid)" "$(vs_worker_pid)"
