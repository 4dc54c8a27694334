#!/usr/bin/env bash
# `trash restore` copies a version that shares chunks with its file, and treats it like any other.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

attributes() {
    stat -c '%a %u:%g %y %s' "$1"
    getfattr -d -m '^user.rating|acl' --absolute-names "$1" | tail -n +2
}

patch_file() { # FILE TEXT
    printf %s "$2" | dd of="$1" bs=1 seek=5 conv=notrunc status=none
}

vs_mount
mkdir "$MNT/clips"
cd "$MNT/clips"
make_bytes "$WORK/sparse" $((2 * CHUNK + INLINE))
cp "$WORK/sparse" a.bin
truncate -s $((6 * CHUNK)) "$WORK/sparse" a.bin
trash empty
chmod 640 a.bin
[ "$(id -u)" -ne 0 ] || chown 1000:1001 a.bin
setfattr -n user.rating -v 5 a.bin
touch -d 2002-02-02 a.bin
! command -v setfacl >/dev/null || setfacl -m u:4243:r a.bin
! command -v setfacl >/dev/null || setfacl -m d:u:4244:rw .
attributes a.bin >"$WORK/attributes"

echo "== each repetition restores the next version, even if sizes and times are equal"
patch_file a.bin first
touch -d 2002-02-02 a.bin
cp a.bin "$WORK/first"
patch_file a.bin second
trash restore --dry-run a.bin | finds '^restore  *clips/a (2).bin$'
equal "the files after a dry run" "$(ls -A)" a.bin
trash restore a.bin | finds '^restore  *clips/a (2).bin$'
trash restore a.bin
vs_refused "no deleted file" trash restore a.bin
equal "the trash" "$(trashed)" "overwritten:clips/a.bin overwritten:clips/a.bin"
same "$WORK/first" "a (2).bin"
same "$WORK/sparse" "a (3).bin"
attributes "a (3).bin" | diff "$WORK/attributes" -
[ "$(($(stat -c %b "a (3).bin") * 512))" -lt $((4 * CHUNK)) ] || fail "the holes were filled"

echo "== a copy is no more open than its file"
rm "a (3).bin"
trash empty
patch_file a.bin third
chmod 600 a.bin
trash restore a.bin
equal "the mode of the copy" "$(stat -c %a "a (3).bin")" 600

echo "== a video that was damaged in place gets its name back"
clip=$(make_video mkv small)
ffmpeg -nostdin -v error -stream_loop $((3 * CHUNK / $(stat -c %s "$clip"))) -i "$clip" -c copy "$WORK/long.mkv"
cp "$WORK/long.mkv" video.mkv
await "$PATIENCE_S" described
touch -d 2020-01-01 video.mkv
head -c 100000 /dev/zero | dd of=video.mkv conv=notrunc status=none
await "$PATIENCE_S" status_is .trash.alarm_files 1
trash restore .
same "$WORK/long.mkv" video.mkv
refute cmp -s "$WORK/long.mkv" "video (2).mkv"
await "$PATIENCE_S" status_is .state ok

echo "== the copies need no chunk of the trash"
trash release
trash empty
await "$PATIENCE_S" status_is .waiting_to_be_collected 0
cd /
vs_remount
same "$WORK/long.mkv" "$MNT/clips/video.mkv"
same "$WORK/first" "$MNT/clips/a (2).bin"
equal "temporary files" "$(find "$MNT" -name '.vstackfs-*')" ''
