#!/usr/bin/env bash
# A mount and a container, which is a slave mount namespace with a bind mount: vstackfs umount does not wait for it, and
# the volume that mount-examples/jellyfin.md recommends follows a remount.
if [ -z "${VS_OWN_MOUNTS:-}" ] && [ "$(id -u)" -eq 0 ]; then
    VS_OWN_MOUNTS=1 exec unshare --mount --propagation slave bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
need_root "it makes mount namespaces"

HOST=$CASE_DIR/host MEDIA=$CASE_DIR/media
MNT=$HOST/videos
container='' reader=''

at_exit() {
    [ -z "$reader" ] || kill "$reader"
    [ -z "$container" ] || stop_container
    ! is_mounted || timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT"
    umount -l "$HOST"
}

is_sleeping() {
    [ "$(<"/proc/$1/comm")" = sleep ]
}

# start_container DIRECTORY: like docker run -v DIRECTORY:$MEDIA:rslave.
start_container() {
    # shellcheck disable=SC2016
    unshare --mount --propagation slave sh -c 'mount --rbind "$0" "$1" && exec sleep 900' "$1" "$MEDIA" &
    container=$!
    await "$PATIENCE_S" is_sleeping "$container"
}

stop_container() {
    kill "$container"
    wait "$container" || :
    container=''
}

in_container() {
    nsenter --mount --target "$container" "$@"
}

mkdir -p "$MNT" "$MEDIA" "$CASE_DIR/bind"
mount --bind "$HOST" "$HOST"
mount --make-private "$HOST"
mount --make-shared "$HOST" # as / is under systemd
vs_mount
echo video >"$MNT/a"

# Unmounting a bind mount, or the copy in a container, leaves the mount running.
mount --bind "$MNT" "$CASE_DIR/bind"
vs umount "$CASE_DIR/bind" | finds -F "still mounted on $MNT"
unshare --mount --propagation private timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT" |
    finds -F "in the mount namespace of process $(vs_pid)"
echo more >"$MNT/b"

# The container has the mount point itself. An open file there makes the mount busy.
start_container "$MNT"
# shellcheck disable=SC2016
nsenter --mount --target "$container" sh -c 'exec sleep 900 <"$0"' "$MEDIA/a" &
reader=$!
await "$PATIENCE_S" is_sleeping "$reader"
vs_refused "in use by process $reader in a container" umount "$MNT"
equal "the file after a refused umount" "$(cat "$MNT/a")" video
kill "$reader"
wait "$reader" || :
reader=''

# An idle container does not. It then gets errors, never an empty directory.
vs_umount
refute in_container ls "$MEDIA"
vs_mount
stop_container

start_container "$MNT"
pid=$(vs_pid)
vs umount --force "$MNT"
await "$PATIENCE_S" process_gone "$pid"
vs_mount
stop_container

# The stopped process leaves the file system alone that its mount had covered.
vs_umount
mount -t tmpfs below "$MNT"
vs_mount
start_container "$MNT"
vs umount "$MNT"
equal "file system at the mount point" "$(findmnt -n -o SOURCE "$MNT")" below
stop_container
umount "$MNT"
vs_mount

# The recommended volume is the parent of the mount point.
page=$ROOT/mount-examples/jellyfin.md
mount_point=$(sed -n 's/^vstackfs --data [^ ]* \([^ ]*\)$/\1/p' "$page")
equal "the volume in jellyfin.md" "$(grep -o -- '-v [^ ]*' "$page")" "-v ${mount_point%/*}:/media:ro,rslave"
start_container "${MNT%/*}"
equal "the file in the container" "$(in_container cat "$MEDIA/videos/a")" video
vs_kill9
vs_mount
equal "the file after a crash" "$(in_container cat "$MEDIA/videos/a")" video
vs_remount
equal "the file after a remount" "$(in_container cat "$MEDIA/videos/a")" video
