#!/bin/bash
# Runs in the small machine of tests/e2e/cases/nfs_export.sh (machine.sh): an NFS server and its client in one, and an
# automounter. Says what it does; "all is well" comes last if it is so.
set -eu

# Programs take long to start here, so the shell does what it can by itself.
say() {
    local uptime
    read -r uptime _ </proc/uptime
    echo "$uptime s: $*"
}

mount_videos() {
    "$VSTACKFS" --data /mnt/data /mnt/videos >/dev/null
}

# These two do what the systemd unit nfs-server does.
start_server() {
    exportfs -ra
    rpc.nfsd --no-nfs-version 3 --grace-time 10 --lease-time 10 1
}

stop_server() {
    rpc.nfsd 0
    exportfs -au
    exportfs -f
}

# mount-examples/autofs: the first who looks into the folder has it mounted.
check_automount() {
    mount -t tmpfs programs /usr/local/bin
    ln -s "$VSTACKFS" /usr/local/bin
    modprobe -d /run/kernel autofs4
    echo "/- /etc/auto.vstack" >/etc/auto.master
    automount --dont-check-daemon --pid-file /run/automount.pid /etc/auto.master
    grep -q '^/etc/auto.vstack /mnt/videos autofs ' /proc/mounts
    timeout "$PATIENCE_S" ls -d /mnt/videos/inbox
    grep ' /mnt/videos fuse.vstackfs .*nosuid' /proc/mounts
    curl -sSf -m "$PATIENCE_S" -o /run/page http://127.0.0.1:8080/
    kill "$(cat /run/automount.pid)" # it unmounts
    while is_mounted; do sleep 0.1; done
}

# The client copies two different files to one name in the inbox; the second copy does not truncate.
check_upload() {
    local deadline=$((SECONDS + PATIENCE_S))
    say "the client uploads"
    exportfs -o rw,no_root_squash,fsid=71,no_subtree_check 127.0.0.1:/mnt/videos
    mount.nfs4 127.0.0.1:/mnt/videos /mnt/writer -o nosharecache
    cp -p "$WORK/film" /mnt/writer/inbox/clip
    dd if="$WORK/other" of=/mnt/writer/inbox/clip conv=notrunc bs=1M status=none
    until cmp -s "$WORK/other" "/mnt/videos/clip (2)"; do
        [ $SECONDS -lt $deadline ]
        sleep 0.2
    done
    cmp "$WORK/film" /mnt/videos/clip
}

is_mounted() {
    local target
    while read -r _ target _; do [ "$target" != /mnt/videos ] || return 0; done </proc/mounts
    return 1
}

run() {
    local half=$((1 << 20)) device reader
    mkdir -p /mnt/{videos,data,client,writer,other} /var/lib/nfs/v4recovery
    touch /var/lib/nfs/{etab,rmtab}
    cp "$WORK/exports" /etc
    cp "$WORK/autofs" /etc/auto.vstack
    modprobe -d /run/kernel -a fuse nfsd nfsv4
    ip link set lo up
    mount -t nfsd nfsd /proc/fs/nfsd

    say "automount"
    if command -v automount >/dev/null; then check_automount; else say "autofs is not installed: its example is not run"; fi

    say "mount and export"
    mount_videos
    device=$(stat -c %d /mnt/videos)
    cp "$WORK/film" /mnt/videos/film
    start_server
    echo Y >/proc/fs/nfsd/v4_end_grace # there was no server before that had clients to wait for
    rpc.mountd --no-nfs-version 3
    mount.nfs4 127.0.0.1:/mnt/videos /mnt/client -o ro

    say "the client opens the film and reads its first half"
    exec 3</mnt/client/film
    head -c $half <&3 >/run/film

    say "the server stops, the client reads on"
    stop_server
    echo 3 >/proc/sys/vm/drop_caches # what the client has read ahead
    cat <&3 >>/run/film &
    reader=$!

    say "the mount restarts, then the server"
    "$VSTACKFS" umount /mnt/videos
    mount -t tmpfs other /mnt/other # takes the device number of the mount: no handle may depend on it
    mount_videos
    [ "$(stat -c %d /mnt/videos)" != "$device" ]
    start_server

    say "the client gets the second half"
    wait $reader
    cmp "$WORK/film" /run/film
    check_upload
    say "all is well"
}

run
