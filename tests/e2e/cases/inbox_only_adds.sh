#!/usr/bin/env bash
# The inbox only adds complete files: it costs no original, changes no existing folder, and keeps its own markers.
. "$(dirname "$0")/../lib.sh"

need_root "it makes a bind mount, and changes owners"
BIND=$CASE_DIR/bind
at_exit() {
    ! mountpoint -q "$BIND" || umount -l "$BIND"
}
waits_for() { # NAME WORDS
    vs inbox ls --json --mount "$MNT" | jq -e --arg name "$1" --arg words "$2" \
        '.files[] | select(.name == $name) | .reason | contains($words)'
}
make_bytes "$WORK/video" $((2 * MIB))
vs_mount

# ---- a folder of the library is moved into the inbox ----

mkdir -p "$MNT/Wedding/Wedding/Wedding" "$MNT/Holiday" "$BIND"
cp "$WORK/video" "$MNT/Wedding/church.bin"
echo subtitles >"$MNT/Wedding/church.txt"
"$ROOT/tests/e2e/pieces.py" "$WORK/video" "$MNT/Wedding/no-checksum.bin" --fsync --piece "$MIB"
cp "$WORK/video" "$MNT/Holiday/beach.bin"
refute mv "$MNT/Wedding" "$MNT/inbox/"
refute mv "$MNT/Wedding/Wedding" "$MNT/inbox/"
mv "$MNT/Holiday" "$MNT/inbox/Summer"
published "$MNT/Summer/beach.bin"

mount --bind "$MNT" "$BIND"
cp -a "$BIND/Wedding" "$MNT/inbox/" # the first half of a move
await "$PATIENCE_S" waits_for Wedding/church.bin "is a copy of the library file"
vs restart "$MNT"
await "$PATIENCE_S" waits_for Wedding/church.bin "is a copy of the library file"
rm -r "$BIND/Wedding"
mv "$BIND/Summer" "$MNT/inbox/"
for name in Wedding/church.bin Wedding/no-checksum.bin Summer/beach.bin; do
    await "$PATIENCE_S" same "$WORK/video" "$MNT/$name"
done
await "$PATIENCE_S" grep -q subtitles "$MNT/Wedding/church.txt"
umount "$BIND"

cp "$WORK/video" "$MNT/inbox/Wedding/church.bin" # A duplicate from elsewhere is dropped at once.
same "$WORK/video" "$MNT/Wedding/church.bin"
await "$PATIENCE_S" absent_in "$MNT/inbox/Wedding" church.bin
absent "$MNT/Wedding/church (2).bin"

# ---- existing folders ----

mkdir -p "$MNT/Family" "$WORK/card/Family/New"
echo old >"$MNT/Family/old.txt"
echo new >"$WORK/card/Family/New/new.txt"
chown 1234:1234 "$MNT/Family"
chmod 700 "$MNT/Family"
chmod 777 "$WORK/card/Family" "$WORK/card/Family/New"
setfattr -n user.card -v 1 "$WORK/card/Family"
cp -a "$WORK/card/Family" "$MNT/inbox/"
published "$MNT/Family/New/new.txt"
equal "the existing folder" "$(stat -c '%u %a' "$MNT/Family")$(getfattr --absolute-names -d "$MNT/Family")" "1234 700"
equal "the new folder" "$(stat -c %a "$MNT/Family/New")" 777
mv "$MNT/inbox/Family" "$MNT/inbox/Friends"
echo more >"$MNT/inbox/Friends/more.txt"
published "$MNT/Friends/more.txt"
exists "$MNT/Family/old.txt"

# ---- markers, and a paused download that is no video ----

touch "$MNT/inbox/.nomedia" "$MNT/inbox/Friends/.nomedia"
echo '*' >"$MNT/inbox/.plexignore"
await_releases
published "$MNT/Friends/.nomedia"
"$ROOT/tests/e2e/pieces.py" "$WORK/video" "$MNT/inbox/disc.iso" --share 0 50
await "$PATIENCE_S" waits_for disc.iso "never written"
refute vs safe "$MNT/inbox/disc.iso" | finds 'never written'
vs_remount
"$ROOT/tests/e2e/pieces.py" "$WORK/video" "$MNT/inbox/disc.iso" --share 50 100
published "$MNT/disc.iso"
same "$WORK/video" "$MNT/disc.iso"
for name in .nomedia .plexignore; do
    exists "$MNT/inbox/$name"
    absent "$MNT/$name"
done
equal "files that wait" "$(vs inbox ls --json --mount "$MNT" | jq '.files | length')" 0
vs_umount
