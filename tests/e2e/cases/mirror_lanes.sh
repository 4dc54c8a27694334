#!/usr/bin/env bash
# A mirror writes many small files at once. After a kill, a full destination or an outage, each name has a whole copy.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
need_root "it mounts a small disk, and the run mounts in a namespace of its own"
[ -z "${S3_ENDPOINT:-}" ] || skip "it needs the faults of tests/support/s3_server.py"

home=$CASE_DIR/home usb=$CASE_DIR/usb bucket=s3://films/$PREFIX
at_exit() {
    ! mountpoint -q "$usb" || force_umount "$usb"
}
sums() {
    (cd "$1" && find Photos -type f -exec sha256sum {} + | sort)
}
has_only_whole_copies() {
    equal "copies that differ" "$(sums "$1" | comm -23 - "$WORK/sums")" ''
}
# has_files COUNT DIRECTORY PATTERN
has_files() {
    [ "$(find "$2" -type f -name "$3" | wc -l)" -ge "$1" ]
}
start_run() {
    "$VSTACKFS" mirror "$@" >"$WORK/report" 2>"$WORK/warnings" </dev/null &
    run=$! inside=/proc/$!/root/run/vstack-mirror
}
kill_run() {
    kill -KILL "$@" "$run"
    wait "$run" 2>/dev/null || :
}
await_unmount() {
    await "$PATIENCE_S" flock -n "$(echo "$home".data/mirrors/*/data/lock)" true
}
# The rate limit keeps the run going.
await_new_copy() {
    await "$PATIENCE_S" test -d "$inside/Photos"
    await "$PATIENCE_S" has_files $(($(find "$inside/Photos" -type f | wc -l) + 1)) "$inside/Photos" '*'
}

new_library "$home"
mkdir -p "$usb" "$home"/Photos/{a,b}
python3 - "$home/Photos" <<'END'
import os, sys
for n in range(80):
    with open(f"{sys.argv[1]}/{'ab'[n % 2]}/{n:02}.jpg", "wb") as photo:
        photo.write(os.urandom(40000 + n))
    os.chmod(photo.name, 0o640)
for n in range(70):  # more than a library takes for a file that is not committed
    os.setxattr(photo.name, f"user.{n}", b"1")
END
ln "$home/Photos/a/00.jpg" "$home/Photos/a/00.link"
sums "$home" >"$WORK/sums"

echo "== a disk: killed, then full, then large enough"
mount -t tmpfs -o size=2m tmpfs "$usb"
setfattr -n user.test "$usb" || skip "needs a tmpfs with extended attributes"
start_run --bwlimit 200K "$home" "$usb"
await "$PATIENCE_S" has_files 5 "$usb/Photos" '*'
kill_run
has_only_whole_copies "$usb"
echo torn >"$usb/.vstackfs-mirror/staged/.vstackfs-0123456789abcdef.part"
mirror 1 '[.complete, .copied > 0, (.failed | length) > 0]' '[false,true,true]' "$home" "$usb"
finds "is full, and" <"$WORK/warnings"
has_only_whole_copies "$usb"
equal "temporary files" "$(find "$usb" -name '*.part')" ''
mount -o remount,size=16m "$usb"
mirror 0 '[.complete, .verified]' '[true,80]' --verify "$home" "$usb"
equal "damaged copies" "$(jq -c .damaged "$WORK/report")" '[]'
sums "$usb" | diff "$WORK/sums" -
equal "links" "$(stat -c %h "$usb/Photos/a/00.link")" 2
mirror 0 '[.copied, .renamed, .removed]' '[0,0,0]' "$home" "$usb"

echo "== a bucket: killed with its mount while all lanes wait for it"
s3_start
(umask 077 && echo 'a passphrase' >"$WORK/key")
vs mirror --prepare "$home" "$bucket" --endpoint "$ENDPOINT" --credentials "$KEYS" --key-file "$WORK/key"
start_run --bwlimit 200K "$home" "$bucket"
await "$PATIENCE_S" has_files 3 "$inside/Photos" '*'
s3_faults '{"hang": true}'
await "$PATIENCE_S" has_files 12 "$inside/.vstackfs-mirror/staged" '*.part'
kill_run "$(pgrep -P "$run")"
s3_faults '{}'
await_unmount

echo "== it fills up during a run, which is then killed, because each further file would wait for space"
start_run --bwlimit 100K "$home" "$bucket"
await_new_copy
s3_faults '{"full": true}'
await "$PATIENCE_S" grep -q 'failed: .*No space left' "$WORK/report"
kill_run
s3_faults '{}'
await_unmount

echo "== it stays down: the run ends, and calls no file unreadable"
start_run --bwlimit 300K "$home" "$bucket"
await_new_copy
s3_faults '{"revoked": true}'
await "$PATIENCE_S" test ! -e "/proc/$run/root"
refute wait "$run"
finds 'refuses the keys' <"$WORK/warnings"
refute grep 'cannot be read' "$WORK/warnings"
s3_faults '{}'

echo "== the next run completes it, and nothing that had a name is damaged"
mirror 0 '[.complete, .verified, .damaged]' '[true,80,[]]' --verify "$home" "$bucket"
new_library "$home"
mirror 0 .restore.copied 80 --restore "$bucket" "$home" --endpoint "$ENDPOINT" --credentials "$KEYS" --key-file "$WORK/key"
sums "$home" | diff "$WORK/sums" -
equal "modes" "$(find "$home/Photos" -type f ! -perm 640)" ''
equal "attributes" "$(getfattr -m '^user\.[0-9]' --absolute-names "$home/Photos/b/79.jpg" | grep -c ^user)" 70
MNT=$home DATA=$home.data vs_umount
