#!/usr/bin/env bash
# A mirror in a bucket, in one command each way. Everything but the bucket and the recovery sheet is destroyed, also during a run.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
need_root "the run mounts in a namespace of its own"

s3_start
home=$CASE_DIR/home bucket=s3://films/$PREFIX
access=(--endpoint "$ENDPOINT" --credentials "$KEYS")
terminal() {
    python3 "$ROOT/tests/e2e/terminal.py" "$@"
}
sums() {
    (cd "$1" && find Family -type f -exec sha256sum {} + | sort)
}
is_unmounted() {
    flock -n "$1" true
}
new_library "$home"
mkdir -p "$home"/{Family/Confidential,Movies}
make_bytes "$home/Family/Confidential/honeymoon" $((CHUNK + 1))
seq -f 'a private subtitle %g' 10000 >"$home/Family/long.srt"
echo 'a private subtitle' >"$home/Family/short.srt"
echo other >"$home/Movies/movie"

# The scrypt parameter log_n of the library at $MNT.
key_cost() {
    local control
    exec {control}<>"$MNT/.vstack/control"
    echo '{"command":"keys"}' >&"$control"
    jq '.keys | fromjson | .slots[].log_n' <&"$control"
    exec {control}>&-
}

echo "== the first run starts when the key has been typed back"
vs_refused 'a script gives --key-file' mirror "$home/Family" "$bucket" "${access[@]}"
refute terminal see=sheet: $'key=a\n' see=sheet: $'key=b\n' see=sheet: $'key=c\n' 'see=nothing was copied' -- \
    "$VSTACKFS" mirror "$home/Family" "$bucket" "${access[@]}"
equal "data directories" "$(find "$home.data/mirrors" -name data)" ''
python3 "$ROOT/tests/e2e/type_key_back.py" "$WORK/sheet" "$VSTACKFS" mirror "$home/Family" "$bucket" "${access[@]}"
finds 'the first upload of 4.2 MiB takes about' <"$WORK/sheet"
key=$(sed -n 's/^  key  *//p' "$WORK/sheet")
equal "the mirror" "$(MNT=$home vs_status '.mirrors[] | "\(.destination) \(.folders)"')" "$bucket [\"Family\"]"
has_nothing_plain "$PREFIX" private honeymoon Confidential Family

echo "== a generated key is random, so scrypt need not slow down guessing"
offsite=$CASE_DIR/offsite data=$(echo "$home".data/mirrors/*/data)
mkdir "$offsite"
MNT=$offsite DATA=$data vs_mount --key-file "${data%data}key"
equal "log_n" "$(MNT=$offsite key_cost)" 10
MNT=$offsite DATA=$data vs_umount

echo "== later runs need no options"
mv "$home/Family/Confidential" "$home/Family/Renamed"
mirror 0 '[.copied, .renamed]' '[0,1]' "$home/Family" "$bucket/"
equal "warnings" "$(cat "$WORK/warnings")" ''
vs_refused 'another endpoint' mirror "$home/Family" "$bucket" --endpoint http://127.0.0.1:9 --credentials "$KEYS"
MNT=$home cured_at_once mirror_failed 'mirror /'

echo "== the machine is lost during a run"
echo late >"$home/Family/late"
mirror 0 .copied 1 "$home/Family" "$bucket"
sums "$home" >"$WORK/sums"
make_bytes "$home/Family/unfinished" "$MIB"
"$VSTACKFS" mirror --bwlimit 1K "$home/Family" "$bucket" >/dev/null 2>&1 </dev/null &
run=$!
is_uploading() {
    find "/proc/$run/root/run/vstack-mirror/.vstackfs-mirror/staged" -name '*.part' -size 1024k | finds .
}
await "$PATIENCE_S" is_uploading
refute grep -F " /run/vstack-mirror " /proc/self/mountinfo
vs_refused 'another run is using it' mirror "$home/Family" "$bucket"
supervisor=$(pgrep -P $run)
kill -KILL "$supervisor" $run
wait $run 2>/dev/null || :
await "$PATIENCE_S" is_unmounted "$(echo "$home".data/mirrors/*/data/lock)"
new_library "$home"

echo "== a used prefix gets no new library"
(umask 077 && echo 'another passphrase' >"$WORK/other.key" && echo "$key" >"$WORK/key")
mkdir "$home/Family"
vs_refused 'restore it with --restore' mirror "$home/Family" "$bucket" "${access[@]}" --key-file "$WORK/other.key"
rmdir "$home/Family"

echo "== the command on the sheet restores it"
restore=$(sed -n "s|^  vstackfs \(.*\) /mnt/videos \(.*\) CREDENTIALS|$VSTACKFS \1 $home \2 $KEYS|p" "$WORK/sheet")
refute terminal see=sheet: $'key=a wrong key\n' 'see=cannot read the backup' -- bash -c "$restore"
terminal see=sheet: "key=$key"$'\n' -- bash -c "$restore"
sums "$home" | diff "$WORK/sums" -
absent "$home/Movies"

echo "== the new machine continues it, also after a killed run"
mirror 0 '[.copied, .removed]' '[0,0]' "$home/Family" "$bucket"
make_bytes "$home/Family/unfinished" "$MIB"
"$VSTACKFS" mirror --bwlimit 1K "$home/Family" "$bucket" >/dev/null 2>&1 </dev/null &
run=$!
await "$PATIENCE_S" is_uploading
kill -KILL $run
wait $run 2>/dev/null || :
await "$PATIENCE_S" is_unmounted "$(echo "$home".data/mirrors/*/data/lock)"
mirror 0 '[.copied, .removed]' '[1,0]' "$home/Family" "$bucket"
sums "$home" >"$WORK/sums"
rm "$home/Family/late"
mirror 0 .restore.copied 1 --restore "$bucket" "$home"
mirror 0 .complete true "$home/Family" "$bucket"

echo "== a script with a key file, which is not copied"
new_library "$home"
mirror 0 .restore.copied 5 --restore "$bucket" "$home" "${access[@]}" --key-file "$WORK/key"
sums "$home" | diff "$WORK/sums" -
mirror 0 .copied 5 "$home" "$bucket-2" "${access[@]}" --key-file "$WORK/other.key"
finds "keep a copy of $WORK/other.key" <"$WORK/warnings"
refute grep -r -e "$key" -e 'another passphrase' "$home.data/mirrors" "$WORK/warnings"
mirror 0 .verified 5 --verify "$home" "$bucket-2"

echo "== a library that has lost this state adopts its backup"
rm -r "$home.data/mirrors"
# shows_no_sheet MESSAGE ARGUMENT...
shows_no_sheet() {
    rm -f "$WORK/shown"
    refute terminal log="$WORK/shown" see=vstackfs: -- "$VSTACKFS" mirror "$home" "${@:2}"
    grep -F -e "$1" "$WORK/shown"
    refute grep 'Recovery sheet\.' "$WORK/shown"
}
shows_no_sheet 'continue it with --adopt' "$bucket-2" "${access[@]}"
vs_refused 'cannot read the backup' mirror --adopt "$home" "$bucket-2" "${access[@]}" --key-file "$WORK/key"
shows_no_sheet 'continue it with --adopt' "$bucket-2" "${access[@]}"
shows_no_sheet "$WORK/other.key" "$bucket-3" --endpoint "$ENDPOINT" --credentials "$WORK/other.key"
mirror 0 '[.copied, .removed]' '[0,0]' --adopt "$home" "$bucket-2" "${access[@]}" --key-file "$WORK/other.key"

echo "== that complete run has ended the deletion hold; the library can be mounted by hand"
equal "warnings" "$(cat "$WORK/warnings")" ''
data=$(echo "$home".data/mirrors/*/data)
MNT=$offsite DATA=$data vs_mount --key-file "$WORK/other.key"
equal "log_n of a passphrase" "$(MNT=$offsite key_cost)" 17
equal "days of its trash, and its hold" "$(MNT=$offsite vs_status '[.trash.days, .brake] | tojson')" '[30,null]'
equal "orphaned fragments" "$(vs gc --json --mount "$offsite" | jq '.nodes[0].would_go')" 0
MNT=$offsite DATA=$data vs_umount

echo "== the hold stays after a run that is not complete, or if the bucket has a file that the metadata lacks"
rm -r "$home.data/mirrors"
mirror 0 .complete false --dry-run --adopt "$home" "$bucket-2" "${access[@]}" --key-file "$WORK/other.key"
finds "the library in $bucket-2 reports: " <"$WORK/warnings"
MNT=$offsite DATA=$data vs_mount --key-file "$WORK/other.key"
MNT=$offsite cured_by deletion_hold vs gc --yes --mount "$offsite"
vs backup "$WORK/old-metadata" --mount "$offsite"
make_bytes "$offsite/unknown" "$MIB"
MNT=$offsite DATA=$data vs_umount
vs restore --set-aside "$WORK/old-metadata" --data "$data"
mirror 0 .complete true "$home" "$bucket-2"
finds 'keeps its deletion hold' <"$WORK/warnings"
MNT=$home DATA=$home.data vs_umount

[ -z "${S3_ENDPOINT:-}" ] || exit 0 # A real server refuses requests from another time.
echo "== old versions expire by the running time of the source, not by a clock that jumps"
stored_mib() {
    du -sm --apparent-size "$CASE_DIR/s3" | cut -f 1
}
run_on_day() { # DAY_OF_THE_CLOCK DAYS_OF_RUNNING_TIME
    set_clock $(($1 * 24)) $(($2 * 24))
    s3_faults "{\"clock_s\": $(($1 * 86400))}"
    with_clock mirror 0 .complete true "$home" "$bucket-3"
}
set_clock 0
with_clock new_library "$home"
make_bytes "$home/old" $((8 * MIB))
touch -d 2020-02-02 "$home/old"
mirror 0 .copied 1 "$home" "$bucket-3" "${access[@]}" --key-file "$WORK/other.key"
rm "$home/old"
mirror 0 .removed 1 "$home" "$bucket-3"
before=$(stored_mib)
run_on_day 1 1
run_on_day 29 29
run_on_day 400 29
at_least "MiB in the bucket after 29 days of running time" "$(stored_mib)" "$before"
run_on_day 403 32
at_least "MiB that have expired" $((before - $(stored_mib))) 6
MNT=$home DATA=$home.data vs_umount
