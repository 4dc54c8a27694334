#!/usr/bin/env bash
# vstackfs recover for an embedded library: a new machine that has only the disks, and the mistakes that users make there.
. "$(dirname "$0")/../recover_lib.sh"

recover_refused 'no node of any library' --yes

# The disks are file systems with the nodes in .node, as after a migration. The library is encrypted.
disks=()
for n in 1 2 3 4 5; do
    mkdir -p "/srv/disk$n/.node" "/srv/a/b/$n"
    disks+=(--disk "/srv/disk$n/.node")
done
(umask 077 && echo "the right key" >key && echo "another key" >wrong)
vs_mount "${disks[@]}" --encrypt --key-file key
cp holiday.mkv "$MNT/"
vs_refused 'in use by a mount' recover --yes
vs_refused 'in use by a mount or a node daemon' recover --yes --data /var/lib/other
settle_and_unmount

echo "== current metadata is left alone"
before=$(all_files)
recover --yes
reports '[.metadata, .action, .changed] | tostring' '["current","none",false]'
equal "the files" "$(all_files)" "$before"
library=$(jq -r .library "$REPORT")

echo "== a new machine; the disks have other paths, and three are not mounted yet"
rm -r "$DATA"
for n in 1 2 3 4 5; do
    mv "/srv/disk$n" "$WORK/disk$n"
    mkdir -p "/mnt/by/id/$n"
done
at_exit() { umount /mnt/by/id/*; }
for n in 1 2; do mount --bind "$WORK/disk$n" "/mnt/by/id/$n"; done
recover_refused 'accept the losses, add --force' --yes --key-file key
absent "$DATA/meta"
for n in 3 4 5; do mount --bind "$WORK/disk$n" "/mnt/by/id/$n"; done
recover_refused 'add --yes' --key-file key
recover_refused 'key' --yes --key-file wrong
recover_refused 'leave out --keep' --yes --keep
recover_refused 'holds no node' --yes --disk /srv/a
before=$(all_files)
recover --dry-run --key-file key
reports '[.action, .lost, .files_with_chunks, .changed] | tostring' '["salvage",0,1,false]'
refute on_terminal n "$VSTACKFS" recover --key-file key >screen
equal "the files" "$(all_files)" "$before"

echo "== a clone of a disk"
cp -a "$WORK/disk1" /srv/clone
recover_refused '/mnt/by/id/1/.node' --yes --key-file key
recover --dry-run --key-file key --disk=/mnt/by/id/{1..5}
reports '.nodes | length' 5
rm -r /srv/clone

echo "== the unit has created an empty library, and the disks of a third one are mounted"
rm -r "$DATA" # The failed attempts have marked it.
vs_mount
vs_umount
DATA=/var/lib/third vs_mount --disk /srv/a/b/1 --disk /srv/a/b/2 --disk /srv/a/b/3 --disk /srv/a/b/4 --disk /srv/a/b/5
echo text >"$MNT/third"
DATA=/var/lib/third settle_and_unmount
mv /srv/a/b/* /srv/
recover_refused 'choose one with --library' --yes --key-file key
recover_refused 'belongs to another library' --yes --key-file key --data /var/lib/third --library "${library:0:8}"

printf 'DATA=%s\nMOUNTPOINT=%s\nOPTIONS=-o noatime,key-fiel=%s\n' "$DATA" "$MNT" "$WORK/key" >etc/mount.conf
recover_refused 'correct OPTIONS in .*mount.conf' --yes --key-file key --library "${library:0:8}"
sed -i s/key-fiel/key-file/ etc/mount.conf
on_terminal y "$VSTACKFS" recover --library "${library:0:8}" >screen
equal "questions" "$(grep -c 'Continue?' screen)" 1
finds 'systemctl enable --now vstackfs' <screen
refute finds 'was not found' <screen
exists "$DATA"/nodes.aside-*/n1/store.id
exists "$DATA"/meta.aside-*/acceptor
rm etc/mount.conf

echo "== a second run has nothing to do, and the library mounts"
recover --yes --key-file key
reports .action none
mount_as_advised
same holiday.mkv "$MNT/holiday.mkv"
status_is '[.nodes[] | select(.state == "up")] | length' 5
status_is 'has("brake") | tostring' true
settle_and_unmount

echo "== a disk that only the rebuilt metadata knows is named, and serves again when it is connected"
rm -r "$DATA"
umount /mnt/by/id/5
rmdir /mnt/by/id/5
# The library was not changed after the disks had moved, so the nodes still record the old paths.
vs recover --yes --key-file key --library "$library" | tee screen
equal "absent nodes" "$(grep -c 'was not found' screen)" 1
finds 'Node n5 was not found at /srv/disk5/.node' <screen
mv "$WORK/disk5" /srv/disk5
vs_mount --key-file key
status_is '[.nodes[] | select(.state == "up")] | length' 5
same holiday.mkv "$MNT/holiday.mkv"
vs_umount
