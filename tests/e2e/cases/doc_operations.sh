#!/usr/bin/env bash
# The commands of the pages on operations, recovery and the inbox work as printed, each after the failure that its
# section is about. doc_readme.sh runs the other sections.
. "$(dirname "$0")/../doc_lib.sh"
export VSTACK_CONFIG_DIR=$WORK/etc

is_intact() {
    same holiday.mkv "$MNT/holiday.mkv"
}

# lose_disks NUMBER...: while unmounted, so that neither the cache nor a repair hides the loss.
lose_disks() {
    local number
    await "$PATIENCE_S" nodes_have_all_metadata
    vs_umount
    for number; do find "/mnt/disk$number" -mindepth 1 -delete; done
    vs_mount
}

mkdir /mnt/disk{1..7}
typed docs/guide/BY_HAND.md "### On five disks"
cp holiday.mkv "$MNT/"

mkdir DCIM
cp holiday.mkv DCIM/0001.mkv
head -c 100000 holiday.mkv >"$MNT/inbox/cut.mkv"
typed docs/guide/INBOX.md "## Copy files in"
vs inbox cancel cut.mkv
rm -r "$MNT/DCIM"

# ---- the system disk is lost ---------------------------------------------------------------------

await "$PATIENCE_S" nodes_have_all_metadata
vs_umount
rm -r "$DATA"
typed docs/operations/RECOVERY.md "## The metadata is lost"
is_intact
vs_umount
cp -a "$DATA" "$WORK/old"
vs_mount
cp holiday.mkv "$MNT/newer.mkv"
await "$PATIENCE_S" nodes_have_all_metadata
vs_umount
rm -r "$DATA"
mv "$WORK/old" "$DATA"
typed docs/operations/RECOVERY.md "### Old metadata"
same holiday.mkv "$MNT/newer.mkv"
typed docs/operations/RECOVERY.md "### Release the deletion hold"
await "$PATIENCE_S" status_is 'has("brake") | tostring' false

# ---- routine work, and one lost disk -------------------------------------------------------------

await "$PATIENCE_S" status_is .state ok
typed docs/operations/OPERATIONS.md "## Check the library"
typed docs/operations/OPERATIONS.md "### Nodes on RAID" # These five directories share a disk.
typed docs/operations/OPERATIONS.md "## Delete an original"
typed docs/operations/OPERATIONS.md "## Estimate costs"
typed docs/operations/OPERATIONS.md "## Add a disk"
typed docs/operations/OPERATIONS.md "## Drain and remove a disk"
lose_disks 3
typed docs/operations/RECOVERY.md "## Disks are lost"
typed docs/operations/OPERATIONS.md "## Replace a failed disk"
is_intact

# A drill is kept short. Its exit code 3 reports a stall, which a slow machine can cause. It is inconclusive if the
# chosen nodes hold only parity fragments of this short video.
make_bytes "$MNT/drill.mkv" $((2 * MIB))
await_full_redundancy
(
    # shellcheck disable=SC2317  # called by the page's commands
    vstackfs() {
        local output
        output=$(reported command vstackfs "$@" --seconds 3 --streams 1 2>&1) || [[ $output == *inconclusive:* ]] ||
            { echo "$output" && false; }
    }
    export -f vstackfs reported
    typed docs/operations/OPERATIONS.md "## Run a failure drill"
)
rm "$MNT/drill.mkv"

# ---- three lost disks ----------------------------------------------------------------------------

lose_disks 1 4 5
typed docs/operations/RECOVERY.md "## Too many disks are lost"
for number in 1 4 5; do vs node replace "n$number" "/mnt/disk$number" --give-up-files; done
refute cmp holiday.mkv "$MNT/holiday.mkv"
typed docs/operations/RECOVERY.md "## A video is damaged"
is_intact
vs_umount

# ---- lost replicas -------------------------------------------------------------------------------

DATA=/srv/vstack
cl_up
cp holiday.mkv "$MNT/"
await "$PATIENCE_S" nodes_have_all_metadata
cl_kill9_metas 1 2
rm -r "$DATA"/metas/{1,2}
typed docs/operations/RECOVERY.md "## A majority of the replicas is lost"
is_intact
cl_kill9_metas 2
rm -r "$DATA/metas/2"
typed docs/operations/RECOVERY.md "## A metadata replica is lost"
await "$PATIENCE_S" cl_metas_are "up up up"
is_intact
cl_down
