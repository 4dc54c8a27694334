# shellcheck shell=bash
# For the scripts that run as a service in the host of life.sh. /case survives a boot, and /case/source is this checkout.
set -eEuo pipefail
trap 'echo "failed: $BASH_COMMAND (${BASH_SOURCE[0]##*/}:$LINENO)"; journalctl -b -o cat -p warning | tail -n 20' ERR
cd /case || exit

say() {
    echo "$SECONDS s: $*"
}

await() {
    local deadline=$((SECONDS + PATIENCE_S))
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $deadline ] || { echo "waited in vain for: $*"; "$@"; return; }
        sleep 0.3
    done
}

refute() {
    if "$@"; then
        echo "succeeded, and should not: $*"
        return 1
    fi
}

# prints PATTERN COMMAND...: whatever its exit code is.
prints() {
    local output
    output=$("${@:2}" 2>&1) || :
    grep -E -- "$1" <<<"$output" || { echo "$output"; return 1; }
}

# typed PAGE HEADING [SKIP]: run the commands of that section of the manual.
typed() {
    python3 -B /case/source/tests/e2e/doc_console.py "/case/source/docs/$1" "${@:2}"
}

# The options of a disk in /etc/fstab, as the quick start gives them.
manual_fstab_options() {
    awk '$1 ~ /^UUID=/ { print $4 }' /case/source/docs/guide/BY_HAND.md
}

# install_disk NAME MOUNT_POINT OPTIONS
install_disk() {
    mkdir -p "$2"
    sed -i "\| $2 |d" /etc/fstab
    echo "/case/hardware/$1 $2 ext4 $3 0 0" >>/etc/fstab
    systemctl daemon-reload
    mount "$2"
}

# destroy_disk NAME: its device stays, and fails all I/O.
destroy_disk() {
    truncate -s 0 "/case/hardware/$1.img"
    losetup -c "/case/hardware/$1"
}

# holds_videos DIR: it has the files of /case/videos.
holds_videos() {
    diff -r /case/videos/Shows "$1/Shows"
}

create_videos() {
    local n
    for n in 1 2 3 4 5 6; do
        mkdir -p "/case/videos/Shows/$n"
        cp holiday.mkv "/case/videos/Shows/$n/small.mkv"
        head -c 9M /dev/urandom >"/case/videos/Shows/$n/large.ts"
    done
}

# Import the stand-in for the image that the Dockerfile begins with.
import_base_image() {
    docker import /case/image.tar debian:12-slim >/dev/null
}

run_this_boot() {
    local number
    number=$(</case/boot)
    "boot_$number"
    echo "boot $number has passed"
}
