#!/usr/bin/env bash
# In a cluster, import --move reads its copy back from the nodes' disks, and export --move leaves a file that another mount is writing.
. "$(dirname "$0")/../cluster_lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"
cd "$WORK" || exit

eval "cluster_$(declare -f at_exit)"
at_exit() {
    exec 7>&-
    cluster_at_exit
    ! mountpoint -q "$WORK/disk" || umount -l "$WORK/disk"
}

read_from_disk() {
    awk '{ printf "%.0f", $3 * 512 }' "/sys/dev/block/$(mountpoint -d disk)/stat"
}

small_disk "$WORK/disk" 2G
DATA=$WORK/disk/data
cl_up
redundant_storage
mkdir card out "$MNT/files"

make_bytes card/birthday $((3 * MIB))
before=$(read_from_disk)
"$VSTACKFS" import --move card "$MNT/files"
at_least "bytes of data and parity read from the disk" $(($(read_from_disk) - before)) $((5 * MIB))

cl_mount "$CASE_DIR/other"
exec 7>>"$CASE_DIR/other/files/recording"
echo first >&7
sync "$CASE_DIR/other/files/recording"
await "$PATIENCE_S" grep first "$MNT/files/recording"
refute "$VSTACKFS" export --move --yes "$MNT/files" out 7>&- >output
finds 'recording: left: it is open for writing on another mount' <output
exists out/birthday
absent "$MNT/files/birthday"
echo second >&7
exec 7>&-
await "$PATIENCE_S" grep second "$MNT/files/recording"
eventually_equal "open elsewhere" no vattr "$MNT/files/recording" open_elsewhere
"$VSTACKFS" export --move --yes "$MNT/files" out
equal "the recording" "$(xargs <'out/recording (2)')" "first second"
