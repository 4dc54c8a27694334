#!/usr/bin/env bash
# Subvolumes and partitions of one disk are one disk, and shared space is counted once; `tolerates` is that of the
# worst-placed chunk. tests/unit/common/os/test_device.c has the stacks that this kernel may lack.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../small_disk_lib.sh"
. "$(dirname "$0")/../s3_lib.sh"
need_root "it mounts disk images"

D=$CASE_DIR/disks
tolerates() { # DISKS/OF MACHINES/OF
    await "$PATIENCE_S" status_is '.tolerates | "\(.disks)/\(.of_disks) \(.machines)/\(.of_machines)"' "$1 $2"
}
# new_library SENTENCE DIR...
new_library() {
    local dir disks=()
    for dir in "${@:2}"; do
        mkdir -p "$dir"
        disks+=(--disk "$dir")
    done
    rm -rf "$DATA" "$CASE_DIR/vstackfs.out"
    vs_mount "${disks[@]}"
    grep -q "survives .*$1" "$CASE_DIR/vstackfs.out" || fail "the first mount prints: $(cat "$CASE_DIR/vstackfs.out")"
    cp "$WORK/video" "$MNT/video"
}
make_bytes "$WORK/video" "$MIB"

# ---- btrfs subvolumes ----
small_disk "$D/btrfs" 1G btrfs
for n in 1 2 3 4 5; do btrfs -q subvolume create "$D/btrfs/$n"; done
new_library 'not the loss of this one disk' "$D"/btrfs/{1..5}
tolerates 0/1 0/1
equal "one disk" "$(vs_status .one_file_system)" true
at_most "size" "$(vs_status .space.size_bytes)" $((1024 * MIB))
at_most "free space" "$(df -B 1 --output=avail "$MNT" | tail -n 1)" $((1024 * MIB * 3 / 5))
vs_umount

# ---- separate disks, and one of them fails ----
for n in 1 2 3 4 5; do small_disk "$D/$n" 200M; done
new_library 'the loss of any 2 of 5 disks' "$D"/{1..5}/a
tolerates 2/5 0/1
equal "verdict" "$(vs safe --json "$MNT/video" --original "$WORK/video" | jq -r .text)" yes
reported vs status --mount "$MNT" | finds 'survives  the loss of any 2 of 5 disks'
rm -r "$D/5/a"
tolerates 1/4 0/1
vs_umount

# ---- two partitions of one disk ----
truncate -s 400M "$D/partitioned.img"
loop=$(losetup -f --show -P "$D/partitioned.img")
exec {held}<"$loop"
losetup -d "$loop" # It is detached when its last user has ended.
printf ',400000\n,400000\n' | sfdisk --quiet --no-tell-kernel "$loop"
partx --update "$loop"
for n in 1 2; do
    [ -b "${loop}p$n" ] || skip "partitions of loop devices do not appear in this /dev"
    mkfs.ext4 -q "${loop}p$n"
    mkdir "$D/p$n"
    mount "${loop}p$n" "$D/p$n"
done
exec {held}<&-
new_library 'the loss of any 1 of 4 disks' "$D"/{p1,p2,1,2,3}/b
tolerates 1/4 0/1
at_least "size" "$(vs_status .space.size_bytes)" $((5 * 170 * MIB))
vs_umount

# ---- five nodes on two disks ----
new_library 'not the loss of a disk' "$D"/1/{x,y,z} "$D"/2/{x,y}
tolerates 0/2 0/1
await "$PATIENCE_S" advice_matches 'several nodes share a disk'
reported vs status --mount "$MNT" | finds -F 'survives  the loss of no disk (2 in use)'
vs_umount

# ---- disks are added to a trial library: its five nodes still share one ----
new_library 'not the loss of this one disk' "$D"/1/t{1..5}
vs_umount
mkdir -p "$D"/{2,3}/t "$WORK/originals"
vs_mount --disk "$D/2/t" --disk "$D/3/t"
tolerates 0/3 0/1
cp "$WORK/video" "$WORK/originals/moved"
echo small | tee "$MNT/"{a,z} >/dev/null # stored in the metadata
for path in "$MNT/video" "$MNT"; do refute vs safe "$path" | finds 'no: .*nodes share a disk'; done
refute vs safe "$MNT/video" --original "$WORK/video" | finds 'no: .*nodes share a disk'
refute vs safe "$MNT/a" | finds 'no: .*may not survive a failed disk'
for option in --dry-run --json; do
    vs_refused 'would not survive the loss of a disk' import --move $option "$WORK/originals" "$MNT"
done
same "$WORK/video" "$WORK/originals/moved"
vs import --move --force "$WORK/originals" "$MNT"
same "$WORK/video" "$MNT/moved"
refute test -e "$WORK/originals/moved"
vs_umount

# ---- a bucket is added to a trial library, and holds one fragment of each chunk ----
s3_start
new_library 'not the loss of this one disk' "$D"/btrfs/3/{1..5}
vs node add "s3://films/$PREFIX" --endpoint "$ENDPOINT" --credentials "$KEYS" --mount "$MNT"
refute vs safe "$MNT/video" | finds 'no: .*nodes share a disk'
await "$PATIENCE_S" advice_matches 'several nodes share a disk'
cp "$WORK/video" "$WORK/originals/moved"
vs_refused 'would not survive the loss of a disk' import --move "$WORK/originals" "$MNT"
vs_umount
s3_kill

# ---- the existing chunks tolerate the loss of a disk, but new ones do not ----
new_library 'the loss of any 1 of 5 disks' "$D"/1/u{1,2} "$D"/{2..5}/u
vs redundancy config single_parity=yes --mount "$MNT" >/dev/null
mkdir "$MNT/wide"
vs redundancy set "$MNT/wide" rs:5+1
cp "$WORK/video" "$WORK/originals/moved"
vs import --move --dry-run "$WORK/originals" "$MNT/wide" >/dev/null
refute vs import --move "$WORK/originals" "$MNT/wide" >"$WORK/report"
finds 'would not survive the loss of a disk' "$WORK/report"
refute vs import --move "$WORK/originals" "$MNT/wide" # The copy is there already.
same "$WORK/video" "$WORK/originals/moved"
vs import --move --force "$WORK/originals" "$MNT/wide"
refute test -e "$WORK/originals/moved"
vs_umount

# ---- a cluster, whose nodes report their disks ----
rm -rf "$DATA"
DATA=$D/btrfs/1/cluster
cl_up --metas 1 --nodes 5
cp "$WORK/video" "$MNT/video"
tolerates 0/1 0/1
mkdir "$D"/btrfs/2/c "$D"/4/c
vs node add "$D/btrfs/2/c" --cluster "$DATA/cluster.json" >/dev/null
# This node has the boot id of another machine.
cat /proc/sys/kernel/random/uuid >"$WORK/boot_id"
# shellcheck disable=SC2016  # The inner shell expands them.
unshare -m sh -ec 'umount -l "$1"; mount --bind "$2" /proc/sys/kernel/random/boot_id; shift 2; exec "$@"' sh \
    "$MNT" "$WORK/boot_id" "$VSTACKFS" node add "$D/4/c" --cluster "$DATA/cluster.json" >/dev/null
await "$PATIENCE_S" status_is '[.nodes[] | select(.state == "up")] | length' 7
tolerates 0/2 0/2
