#!/usr/bin/env bash
# On full disks a last copy stays for a week, and until a report has counted it. A recorder that prunes by df runs on.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"

for n in 1 2 3 4 5; do small_disk "$CASE_DIR/d$n" 40M; done
at_exit() { unmount_small_disks "$CASE_DIR"/d[1-5]; }
cat >"$WORK/command" <<END
#!/bin/sh
[ -e "$WORK/is_reachable" ] && { [ "\$VSTACK_EVENT" != report ] || echo "\$VSTACK_TEXT" >>"$WORK/reports"; }
END
chmod 700 "$WORK/command"
start() {
    mount_with_clock --disk="$CASE_DIR"/d{1..5} --superblock-size 64M --alert-command "$WORK/command" -o alert-interval=1
}
free_mib() {
    df --output=avail -BM "$1" | tr -dc 0-9
}
has_notice_begun() {
    status_is ".trash.safe_until_s < $(with_clock date +%s) + 86400" true
}
download_fails() {
    no_space cp "$WORK/download" "$MNT/download.part"
    rm -f "$MNT/download.part"
    equal "$1" "$(trashed "$MNT/family")" 'deleted:family/second.mkv deleted:family/wedding.mkv'
}

set_clock 0
start
mkdir "$MNT"/{family,camera}
trash policy "$MNT/camera" no-hold >/dev/null
empty_mib=$(free_mib "$MNT")
make_bytes "$MNT/family/wedding.mkv" $((empty_mib * MIB * 7 / 10))
make_bytes "$MNT/family/second.mkv" 200000
make_bytes "$WORK/download" $((empty_mib * MIB * 4 / 10))
make_bytes "$WORK/clip" $((2 * MIB))
rm "$MNT/family/wedding.mkv"
run_hours 1
rm "$MNT/family/second.mkv"

echo "== the first week"
at_least "MiB that df shows" "$(free_mib "$MNT/family")" $((empty_mib * 8 / 10))
download_fails "the trash at once"
run_hours 2
reported vs status "$MNT" >"$WORK/status"
finds -E 'may be last copies, and stay for a week' <"$WORK/status"
oldest=1
for n in $(seq 14); do
    while [ "$(free_mib "$MNT/camera")" -lt 10 ]; do rm "$MNT/camera/$((oldest++)).ts"; done
    cp "$WORK/clip" "$MNT/camera/$n.ts"
done
at_least "clips that the recorder has pruned" $oldest 4
rm "$MNT"/camera/*
trash empty "$MNT/camera" >/dev/null || vs_refused 'no file here' trash empty "$MNT/camera" # The clips may have yielded already.
await "$PATIENCE_S" status_is '.advice | test("pace is short, so 2 deleted files .* beginning in 7 days")' true
reported vs status "$MNT" | finds "space is short, and it reaches back to $(date -u +%Y)-"

echo "== while no report can be delivered"
for _ in 1 2 3; do run_hours 72; done
download_fails "the trash after nine days"

echo "== the day after the report"
vs_umount
touch "$WORK/is_reachable"
start
await "$PATIENCE_S" grep -q 'since the last report: 2 ' "$WORK/reports"
cat "$WORK/reports"
refute grep -q wedding "$WORK/reports"
await "$PATIENCE_S" has_notice_begun
download_fails "the trash right after the report"
run_hours 25
cp "$WORK/download" "$MNT/download"
same "$WORK/download" "$MNT/download"
equal "the trash in the end" "$(trashed "$MNT/family")" deleted:family/second.mkv
finds 'family/wedding.mkv, deleted at .* has yielded' <"$DATA/vstackfs.log"
