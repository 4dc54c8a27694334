# shellcheck shell=bash
# For cases that run the manual's commands as printed. These name /mnt, /srv and /var/lib, so the case gets private
# directories there, and a private network. The working directory has holiday.mkv.
#
#   . "$(dirname "$0")/../doc_lib.sh"
#   typed PAGE HEADING [SKIP]    runs that section's commands, and compares their output (doc_console.py)
if [ "$(id -u)" -eq 0 ] && [ -z "${OWN_ROOM:-}" ]; then
    OWN_ROOM=1 exec unshare --mount --propagation private --net bash "$0"
fi
. "$(dirname "${BASH_SOURCE[0]}")/cluster_lib.sh"
need_root "it mounts directories of its own on /mnt, /srv and /var/lib"
MNT=/mnt/videos DATA=/var/lib/vstack

for dir in /mnt /srv /var/lib; do
    case $CASE_DIR/ in "$dir"/*) skip "this checkout is below $dir" ;; esac
    mkdir -p "$CASE_DIR/room$dir"
    mount --bind "$CASE_DIR/room$dir" "$dir"
done
ip link set lo up
# Hide all other mounts and disks, so that `vstackfs status` and `vstackfs recover` find only ours. Nothing propagates.
awk '$5 != "/" { print $5 }' /proc/self/mountinfo | sort -r | while read -r other; do
    for needed in "$ROOT" "$BUILD" "$CASE_DIR" "$VIDEOS" "$HOME" /tmp /var/tmp /var/lib; do
        case $needed/ in "$other"/*) continue 2 ;; esac
    done
    case $other/ in /proc/* | /sys/* | /dev/* | /run/* | /etc/* | /usr/* | /mnt/* | /srv/* | /var/lib/*) continue ;; esac
    umount -l "$other" 2>>"$CASE_DIR/said" || : # It may be below another mount.
done
mount -t tmpfs tmpfs /dev/shm
mkdir -p /mnt/usb "$WORK/build/release"
cd "$WORK" || exit
ln -s "$VSTACKFS" build/release/vstackfs
PATH=$WORK/build/release:$PATH
cp "$(make_video mkv small)" holiday.mkv

typed() {
    python3 "$ROOT/tests/e2e/doc_console.py" "$ROOT/$1" "${@:2}"
}

# For await: salvage would find every change.
nodes_have_all_metadata() {
    status_is .metadata_copy_lag_ms 0
}
