#!/usr/bin/env bash
# The commands of docs/guide/BACKING_UP.md: after the loss of the machine, the videos come back from a disk, and from a real MinIO.
# network: it may install MinIO
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../minio_lib.sh"
await "$PATIENCE_S" put backup
s3_start
need_root "a mirror in a bucket mounts in a namespace of its own"

machine=$CASE_DIR/machine
MNT=$machine/mnt/videos DATA=$machine/var/lib/vstack
sed -E "s#([ >])/(mnt|root|var)/#\1$machine/\2/#g; s#https://s3.example.org#$ENDPOINT#" "$ROOT/docs/guide/BACKING_UP.md" >"$WORK/page.md"
section() {
    PATH=$BUILD:$PATH DOC_CONSOLE_PROMPT='$ ' "$ROOT/tests/e2e/doc_console.py" "$WORK/page.md" "## $1"
}
new_machine() {
    rm -rf "$machine"
    mkdir -p "$MNT" "$machine/root" "$machine/var/lib"
    cp "$KEYS" "$machine/root/s3-keys"
}
has_originals() {
    diff -r -x inbox -x '.vstack*' "$WORK/originals" "$1"
}

mkdir -p "$WORK/originals/Holiday"
cp "$(make_video mkv small)" "$WORK/originals/wedding.mkv"
cp "$(make_video mp4 small)" "$WORK/originals/Holiday/beach.mp4"
make_bytes "$WORK/originals/Holiday/large" $((5 * CHUNK + 1))
echo "a private subtitle" >"$WORK/originals/wedding.srt"
new_machine
mkdir "$machine/mnt/usb"
vs_mount
redundant_storage
cp -a "$WORK/originals/." "$MNT"
section "Mirror to a disk"
section "Mirror to a bucket"
refute grep -r -e "a private subtitle" -e wedding -e Holiday "$CASE_DIR/minio"

for top in "$MNT" "$WORK/originals"; do mv "$top/Holiday" "$top/Summer" && echo late >"$top/late.txt"; done
equal "bytes for a renamed folder and a small file" "$(vs mirror --json "$MNT" s3://backup/videos | jq .written_bytes)" 5
vs mirror "$MNT" "$machine/mnt/usb"
vs_umount

mv "$machine/root/offsite.key" "$machine/mnt/usb" "$WORK"
new_machine
mv "$WORK/offsite.key" "$machine/root"
vs_mount
section "Drill: the machine is lost"
has_originals "$MNT"
equal "files copied to the continued bucket" "$(vs mirror --json "$MNT" s3://backup/videos | jq .copied)" 0
vs_umount

new_machine
mv "$WORK/usb" "$machine/mnt"
vs_mount
section "Restore from a disk"
has_originals "$MNT"
has_originals "$machine/mnt/usb"
vs_umount
