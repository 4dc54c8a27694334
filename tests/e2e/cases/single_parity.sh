#!/usr/bin/env bash
# rs:2+1 and rs:3+1 on three and four disks: refused on every path until the owner consents; then written directly,
# predicted by df, reported as ok with a tolerance of one disk, and repaired.
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"

at_exit() {
    unmount_small_disks "$CASE_DIR"/d[0-9]*
}
redundancy() {
    "$VSTACKFS" redundancy "$@"
}
stored_as() {
    [ "$(vattr "$MNT/$1" stored_as)" = "$2" ]
}
web_set() {
    curl -sS --noproxy '*' -o "$CASE_DIR/response" -w '%{http_code}' -d '' --url-query "path=$1" --url-query "scheme=$2" \
        "${page}api/redundancy"
}
# is_healthy SCHEME DISKS
is_healthy() {
    status_is '"\(.state), \(.new_files_stored_as), \(.tolerates.disks) of \(.tolerates.of_disks), \(.chunks_degraded)"' \
        "ok, $1, 1 of $2, 0"
}
# lose_disk NUMBER: while unmounted, so that the cache does not hide the loss.
lose_disk() {
    vs_umount
    find "$CASE_DIR/d$1" -mindepth 1 -delete
    vs_mount
    reads_back "without disk $1"
}

for i in 1 2 3; do small_disk "$CASE_DIR/d$i" 192M; done
make_bytes "$WORK/old" $((CHUNK + 1234))
vs_mount --disk "$CASE_DIR/d1" --disk "$CASE_DIR/d2" --disk "$CASE_DIR/d3" --web 127.0.0.1:0 --web-manage
page=$(sed -n 's/.*the web page is at //p' "$CASE_DIR/vstackfs.out")
cp "$WORK/old" "$MNT/"
mkdir "$MNT/folder"

# ---- no consent ----------------------------------------------------------------------------------

refute redundancy set "$MNT/folder" rs:2+1
finds 'only one disk.*--yes' "$CASE_DIR/said"
refute redundancy config cold=rs:2+1 --mount "$MNT"
finds 'only one disk.*set single_parity=yes' "$CASE_DIR/said"
refute redundancy config hot=rs:2+1 --mount "$MNT"
refute setfattr -n user.vstack.redundancy -v rs:2+1 "$MNT/folder"
refute setfattr -n user.vstack.form -v rs:2+1 "$MNT/folder"
refute setfattr -n user.vstack.rules -v single_parity=yes "$MNT"
equal "the web page" "$(web_set folder rs:2+1)" 400
finds single_parity=yes "$CASE_DIR/response"
refute redundancy set "$MNT/folder" rs:3+1 --yes
refute redundancy set "$MNT/folder" replicate:2 --yes
redundancy config --mount "$MNT" | finds '^single_parity=no '
vs df -v "$MNT" | finds '^to convert: vstackfs redundancy config cold=rs:2+1 single_parity=yes '

# ---- one folder, and the consent withdrawn -------------------------------------------------------

redundancy set "$MNT/folder" rs:2+1 --yes
cp "$WORK/old" "$MNT/folder/file"
stored_as folder/file rs:2+1
stored_as old replicate:3
equal "the web page" "$(web_set folder rs:2+1)" 200
await "$PATIENCE_S" is_healthy replicate:3 3
redundancy config single_parity=no --mount "$MNT"
vs_remount # Repair reads the settings at once.
await "$PATIENCE_S" stored_as folder/file replicate:3
rm -r "$MNT/folder"

# ---- the whole library on three disks ------------------------------------------------------------

redundancy config cold=rs:2+1 single_parity=yes --mount "$MNT"
refute redundancy config single_parity=no --mount "$MNT"
vs_remount
await "$PATIENCE_S" stored_as old rs:2+1
await "$PATIENCE_S" is_healthy rs:2+1 3
await "$PATIENCE_S" advice_matches "^all is well$"
vs fsck "$MNT"
lose_disk 2

# A file that is written meanwhile gets two copies. They are repaired whatever the daily limit is.
redundancy config day_bytes=0 --mount "$MNT"
make_bytes "$WORK/meanwhile" $MIB
cp "$WORK/meanwhile" "$MNT/"
vs node replace n2 "$CASE_DIR/d2" --mount "$MNT"
await "$PATIENCE_S" is_healthy rs:2+1 3
stored_as old rs:2+1
lose_disk 1
vs node replace n1 "$CASE_DIR/d1" --mount "$MNT"
await "$PATIENCE_S" is_healthy rs:2+1 3
vs_umount

# ---- a new library on four disks: what df promises fits ------------------------------------------

rm -r "$DATA" "${WORK:?}"/*
umount "$CASE_DIR"/d[1-3]
for i in 1 2 3 4; do small_disk "$CASE_DIR/d$i" 24M; done
vs_mount --disk "$CASE_DIR/d1" --disk "$CASE_DIR/d2" --disk "$CASE_DIR/d3" --disk "$CASE_DIR/d4"
redundancy config cold=rs:3+1 single_parity=yes day_bytes=0 --mount "$MNT"
await "$PATIENCE_S" status_is '"\(.new_files_stored_as) \(.tolerates.disks)"' "rs:3+1 1"
read -r promised free < <(vs df --json "$MNT" | jq -r '"\(.room_bytes) \(.free_bytes)"')
at_least "space for videos" "$promised" $((free * 72 / 100))
at_most "space for videos" "$promised" $((free * 76 / 100))
make_bytes "$WORK/large" $((promised * 9 / 10))
cp "$WORK/large" "$MNT/"
stored_as large rs:3+1
lose_disk 3

# With one disk fewer for good, the scheme gets narrower instead of turning into three copies.
rm "$MNT/large" "$WORK/large"
vs trash empty --mount "$MNT"
make_bytes "$WORK/small" $MIB
vs node remove n3 --mount "$MNT"
await "$PATIENCE_S" status_is "[.space.stores[].free_bytes] | min > 8 * $MIB" true
cp "$WORK/small" "$MNT/"
stored_as small rs:2+1
