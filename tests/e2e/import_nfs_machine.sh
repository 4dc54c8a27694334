#!/bin/bash
# Runs in the small machine of tests/e2e/cases/import_nfs.sh (machine.sh). "all is well" comes last if it is so.
set -eu
# shellcheck source=file_systems_lib.sh
. "$WORK/file_systems_lib.sh"

mkdir -p /mnt/{videos,nas,client} /var/lib/nfs/v4recovery
touch /var/lib/nfs/{etab,rmtab} /etc/exports
ln -sfn /proc/self/fd /dev/fd
modprobe -d /run/kernel -a fuse nfsd nfsv4 loop
ip link set lo up
mount -t nfsd nfsd /proc/fs/nfsd
cp --sparse=always "$WORK/nas.img" /mnt
mount -o loop /mnt/nas.img /mnt/nas
exportfs -o rw,no_root_squash,fsid=0,no_subtree_check 127.0.0.1:/mnt/nas
rpc.nfsd --no-nfs-version 3 --grace-time 10 --lease-time 10 1
echo Y >/proc/fs/nfsd/v4_end_grace
rpc.mountd --no-nfs-version 3
mount.nfs4 127.0.0.1:/ /mnt/client
"$VSTACKFS" --data /mnt/nas/data /mnt/videos >/dev/null
mkdir /mnt/videos/{plain,acl,moved}

copy_both_ways /mnt/client /mnt/videos/plain
getfattr -n system.nfs4_acl /mnt/client/source/note >/dev/null

echo "an ACL that says more than the mode"
mkdir /mnt/nas/acl
echo secret >/mnt/nas/acl/file
setfacl -m u:4321:- /mnt/nas/acl/file
"$VSTACKFS" import /mnt/client/acl /mnt/videos/acl >/run/said && exit 1
grep 'NFSv4 ACL, which names users or groups' /run/said
[ "$(stat -c %a /mnt/videos/acl/file)" = 600 ]

echo "a move from a server that grants no delegation, here because it has the file open"
exec 3>>/mnt/nas/exported/note
"$VSTACKFS" redundancy config redundant_storage=yes --mount /mnt/videos >/dev/null
"$VSTACKFS" import --move /mnt/client/exported /mnt/videos/moved >/run/said && exit 1
grep 'note: left: it was copied, but the server' /run/said
diff <(attributes_of /mnt/client/source) <(attributes_of /mnt/videos/moved)
[ -e /mnt/nas/exported/note ]

echo "the recipe of the migration guide, whose last command notices one changed byte"
bash -e "$WORK/pull" >/run/said
grep -w yes /run/said | tail -n 1 | grep -v fits
diff <(attributes_of /mnt/old-nas) <(attributes_of /mnt/videos/Movies)
echo nose >/mnt/videos/Movies/note
tail -n 1 "$WORK/pull" | bash >/run/said && exit 1
grep note /run/said
echo "all is well"
