#!/usr/bin/env bash
# What the owner does in tests/platforms/turns.sh. After `setup`, no command starts a run.
. "$(dirname "$0")/life_lib.sh"
LIBRARY=/mnt/videos
export MALLOC_PERTURB_=165 # see setup_guest.sh
declare -A MOUNT_POINT=([RED]=/mnt/mirror [BLUE]=/mnt/mirror2)
key=()

device_of() {
    compgen -G "/dev/disk/by-id/usb-*EXAMPLE-$1-0:0"
}

by_hand() {
    echo "$*" >/case/hand.new
    mv /case/hand.new /case/hand
}

connect() {
    : >/run/posts
    by_hand connect "$1"
    await device_of "$1"
}

pull() {
    by_hand pull "$1"
    await refute device_of "$1"
}

is_idle() {
    [[ $(systemctl list-jobs) != *vstack-mirror* ]]
}

# gets_notice REGEX: the next notice about a backup matches it.
gets_notice() {
    await grep 'its backup' /run/posts
    grep -E "$1" /run/posts || { cat /run/posts; journalctl -o cat -n 30 -u 'vstack-mirror@*'; return 1; }
    await is_idle
}

sums() {
    (cd "$1" && find Family -type f -exec sha256sum {} + | sort)
}

# take_turn DISK: the library has changed since that disk was here.
take_turn() {
    connect "$1"
    gets_notice "has completed its backup on the disk [^ ]*$1.*You can unplug it"
    refute grep -qs " ${MOUNT_POINT[$1]} " /proc/[0-9]*/mountinfo
    sums $LIBRARY >"/run/$1.sums"
    pull "$1"
}

# change_library NUMBER
change_library() {
    mkdir "$LIBRARY/Family/$1"
    head -c 300K /dev/urandom | tee "$LIBRARY/Family/$1/photo" >"$LIBRARY/Family/latest"
    echo "a private note $1" >"$LIBRARY/Family/$1/note"
    [ "$1" -eq 0 ] || mv "$LIBRARY/Family/$(($1 - 1))" "$LIBRARY/Family/past-$1"
}

is_copying() {
    local top=/mnt/mirror2
    [ ${#key[@]} -eq 0 ] || top=/proc/$(systemctl show -P MainPID vstack-mirror@main)/root/run/vstack-mirror
    compgen -G "$top/.vstackfs-mirror/staged/.vstackfs-*.part"
}

# The limit keeps the run at work for a minute.
pull_during_run() {
    local number conf=/etc/vstack/mirror-main.conf
    for number in 1 2 3; do head -c 2M /dev/urandom >"$LIBRARY/Family/video-$number"; done
    cp $conf /run/conf
    sed -i 's/^OPTIONS=/&--bwlimit 100K /' $conf
    connect BLUE
    await is_copying
    pull BLUE
    cp /run/conf $conf
    gets_notice 'has NOT completed its backup on the disk [^ ]*BLUE'
    prints 'disk EXAMPLE-BLUE.*last run: failed' vstackfs status
    [ -z "$(ls -A /mnt/mirror2)" ]
}

set_up() {
    DEBIAN_FRONTEND=noninteractive apt-get install -y -q ./vstack.deb </dev/null
    systemd-run --quiet python3 /case/alert_receiver.py /run
    await test -s /run/port
    echo "http://127.0.0.1:$(</run/port)/nas" >/run/url
    connect RED
    vstackfs setup --yes --user none --disk=/dev/disk/by-id/ata-Example_HD20_EXAMPLE-A{1..3} --mirror "$(device_of RED)" \
        --alert-url-file /run/url "$@"
    mkdir $LIBRARY/Family
    change_library 0
    connect BLUE
    vstackfs setup --yes --user none --mirror "$(device_of BLUE)" --take-turns
    await is_idle
    pull RED
    pull BLUE
}

# restores DISK: a new library gets what this one had at that disk's last turn.
restores() {
    connect "$1"
    await mountpoint "${MOUNT_POINT[$1]}" # Without its timer, udev only mounts it.
    mkdir "/root/$1"
    vstackfs --data "/root/$1.data" "/root/$1"
    vstackfs mirror --restore "${MOUNT_POINT[$1]}" "/root/$1" "${key[@]}"
    sums "/root/$1" | diff "/run/$1.sums" -
    [ ${#key[@]} -eq 0 ] || refute grep -ra -e 'a private note' -e Family "${MOUNT_POINT[$1]}"
    vstackfs umount "/root/$1"
}

take_turns() {
    local round
    for round in 1 2 3; do
        say "round $round"
        change_library $((2 * round - 1))
        take_turn RED
        change_library $((2 * round))
        [ $round -ne 2 ] || pull_during_run
        take_turn BLUE
        vstackfs status
        prints 'mirror2 .disk EXAMPLE-BLUE.$' vstackfs status
    done
    vstackfs status --json | jq -e '.state == "ok" and (.mirrors | length == 2 and all(.failure == null))'

    say "each disk restores the state of its last turn"
    systemctl disable --now vstack-mirror@{main,turn-mirror}.timer
    restores RED
    restores BLUE
}

boot_plain() {
    say "plain disks, on Linux $(uname -r)"
    set_up
    take_turns
}

boot_encrypted() {
    say "encrypted disks, on Linux $(uname -r)"
    (umask 077 && echo 'correct horse' >/root/key)
    key=(--key-file /root/key)
    set_up --encrypt "${key[@]}"
    take_turns
}

run_this_boot
