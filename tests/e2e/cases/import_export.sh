#!/usr/bin/env bash
# import and export keep every property of a file, never overwrite, and delete a source only with evidence.
. "$(dirname "$0")/../lib.sh"
. "$ROOT/tests/e2e/small_disk_lib.sh"
need_root "it changes owners, and mounts"
cd "$WORK" || exit

at_exit() {
    local dir
    for dir in bound disk memory one/mounted small; do ! mountpoint -q "$WORK/$dir" || umount -l "$WORK/$dir"; done
}

# incomplete PATTERN ARGUMENT...: the command must fail, and print this.
incomplete() {
    local code=0
    "$VSTACKFS" "${@:2}" >output 2>&1 || code=$?
    equal "exit status of ${*:2}: $(cat output)" "$code" 1
    grep -q -- "$1" output || fail "${*:2}: expected '$1' in: $(cat output)"
}

describe() {
    fingerprint "$1" | grep -av '^./.node\|  ./.node'
    (cd "$1" && find . -mindepth 1 \( -name inbox -o -name .node \) -prune -o -print0 | sort -z | xargs -0 getfattr -h -d -m -)
}

same_inode() {
    equal "inodes of $*" "$(stat -c %i "$@" | sort -u | wc -l)" 1
}

mkdir -p one/.node two out
vs_mount
redundant_storage
"$VSTACKFS" node add "$WORK/one/.node" --mount "$MNT" >/dev/null

# ---- properties, in and out ----

mkdir -p one/a/empty one/private
make_bytes one/a/video.mkv $((17 * MIB))
ln one/a/video.mkv one/private/link.mkv
echo odd >one/$'new\nline \xff -x'
echo long >"one/$(printf 'n%.0s' {1..255})"
: >one/nothing
truncate -s 40M one/sparse
echo middle | dd of=one/sparse bs=1M seek=20 conv=notrunc status=none
ln -s ../nowhere one/a/dangling
mkfifo one/fifo
setfattr -n user.tag -v 0x00ff one/a/video.mkv one/a
chown -h "$NOBODY:$NOBODY" one/a/video.mkv one/a/dangling one/private
chmod 4750 one/a/video.mkv
chmod 0500 one/private
find one -mindepth 1 -name .node -prune -o -exec touch -h -d '2020-01-02 03:04:05.678' {} +
describe one >before

equal "dry run" "$("$VSTACKFS" import --move --dry-run --json one "$MNT" | jq -c '[.files, .fits, .complete]')" '[7,true,false]'
equal "library after a dry run" "$(ls "$MNT")" inbox
"$VSTACKFS" import --progress one "$MNT" 2>&1 >/dev/null | finds '% .* left'
describe one | diff -a before -
describe "$MNT" | diff -a before -
rm "$MNT/private/link.mkv" # as after a kill between two links
equal "move" "$("$VSTACKFS" import --move --json one "$MNT" | jq -c '[.complete, .copied, .identical, .deleted]')" '[true,0,7,7]'
equal "source" "$(ls -A one)" .node
same_inode "$MNT/a/video.mkv" "$MNT/private/link.mkv"
touch -d '2020-01-02 03:04:05.678' "$MNT/private"

"$VSTACKFS" trash empty --mount "$MNT" >/dev/null
"$VSTACKFS" export --move --yes "$MNT" out
describe out | diff -a before -
same_inode out/a/video.mkv out/private/link.mkv
at_most "blocks of the sparse file" "$(stat -c %b out/sparse)" 16384
equal "library" "$(ls "$MNT")" inbox
equal "files in the trash" "$(vs_status .trash.files)" 0
"$VSTACKFS" trash policy "$MNT" | finds -x 'policy: auto'

# ---- one path on two disks ----

echo same | tee one/equal >two/equal
echo first >one/other.nfo
echo later >two/other.nfo
echo third >"two/other (2).nfo"
touch -r one/other.nfo two/other.nfo
for _ in 1 2; do "$VSTACKFS" import one two "$MNT" | finds 'two/other.nfo: stored as: other (3).nfo'; done
"$VSTACKFS" import --move one two "$MNT"
equal "merged files" "$(cd "$MNT" && cat equal* other.nfo other\ * | xargs)" "same first third later"

# ---- what must stay ----

make_bytes two/playing 100000
exec 7<two/playing 8>two/recording
incomplete 'playing: left: .*in use' import --move two "$MNT" 7<&- 8>&-
finds 'recording: left: it is open for writing' <output
exec 7<&- 8>&-
absent "$MNT/recording"

# The mode alone would let the group read it: user::rw- user:65534:r-- group::--- mask::r-- other::---
echo secret >two/acl
setfattr -n system.posix_acl_access -v 0x0200000001000600ffffffff02000400feff000004000000ffffffff10000400ffffffff20000000ffffffff two/acl
want=$(getfacl -cn two/acl)
"$VSTACKFS" import --move two "$MNT"
equal "ACL" "$(getfacl -cnp "$MNT/acl")" "$want"

mkdir -m 0700 two/diary
mkdir -p "$MNT/diary" two/inbox one/mounted
echo secret | tee two/diary/page >two/inbox/file
mount --bind two one/mounted
incomplete 'mounted: left: a mount point' import --move one "$MNT"
incomplete 'page: left: .*grants more access' import --move two "$MNT"
finds 'inbox: left' <output
exists two/diary/page
absent "$MNT/diary/page"
rm -r two/*

# ---- overlaps ----

mkdir bound "$MNT/sub" two/below
mount --bind "$MNT/sub" bound
incomplete overlap import --move bound "$MNT/sub"
incomplete overlap export --move "$MNT/sub" bound
incomplete overlap import --move "$CASE_DIR" "$MNT"
incomplete overlap import --move two one/mounted/below "$MNT"
incomplete 'directory of a node' import --move one/.node "$MNT"
incomplete 'data directory' import --move "$DATA/meta/namespace" "$MNT"
incomplete 'directory of a node' export "$MNT" one/.node
incomplete 'manages this directory' import two "$MNT/inbox"
umount bound one/mounted

# ---- the trash keeps what the export has not deleted ----

mkdir "$MNT/old" away
echo mistake | tee "$MNT/old/deleted" >"$MNT/old/a"
mv "$MNT/old/a" "$MNT/old/renamed"
rm "$MNT/old/deleted"
"$VSTACKFS" trash policy "$MNT/old" no-hold
"$VSTACKFS" export --move --yes "$MNT/old" away
"$VSTACKFS" trash restore "$MNT/old/deleted"
"$VSTACKFS" trash policy "$MNT/old" | finds 'policy: no-hold'

# ---- a full disk ----

small_disk "$WORK/small" 8M
make_bytes "$MNT/sub/large" $((9 * MIB))
incomplete 'does not fit' export --move "$MNT/sub" small
incomplete 'no disk has space' export --move --force "$MNT/sub" small
exists "$MNT/sub/large"

# ---- reading back ----

read_from_disk() {
    awk '{ printf "%.0f", $3 * 512 }' "/sys/dev/block/$(mountpoint -d disk)/stat"
}

vs_umount
small_disk "$WORK/disk" 200M
DATA=$WORK/disk/data
vs_mount
redundant_storage
head -c $((3 * MIB)) /dev/urandom >two/birthday
before=$(read_from_disk)
"$VSTACKFS" import --move two "$MNT"
at_least "bytes of data and parity read from the disk" $(($(read_from_disk) - before)) $((5 * MIB))

{ echo needle-in-the-first-fragment; head -c "$MIB" /dev/urandom; } >two/wedding
"$VSTACKFS" import two "$MNT"
IFS=: read -r file offset _ < <(grep -Habo needle-in-the-first-fragment "$DATA"/nodes/*/sb-*.dat)
printf N | dd of="$file" bs=1 seek="$offset" conv=notrunc,fsync status=none
incomplete 'wedding: left: .*damaged' import --move two "$MNT"
exists two/wedding
vs_umount

# ---- a library in memory is no durable copy ----
mkdir memory
mount -t tmpfs memory memory
DATA=$WORK/memory/data
vs_mount
redundant_storage
incomplete 'this node is in memory' import --move two "$MNT"
exists two/wedding
vs_umount
