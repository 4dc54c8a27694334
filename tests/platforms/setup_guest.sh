#!/usr/bin/env bash
# What anna does in each boot of tests/platforms/setup.sh.
. "$(dirname "$0")/life_lib.sh"
PASSWORD='correct horse'
# QEMU 7.2 can store the wrong value if a SETcc instruction causes a page fault. `recover` then takes a node for a removed one.
# With MALLOC_PERTURB_, glibc touches each page when it is allocated.
as_anna=(setpriv --reuid anna --regid anna --init-groups sudo env MALLOC_PERTURB_=165)

# dialog STEP... -- ARGUMENT...: `sudo vstackfs ARGUMENT...` on a terminal. Its transcript is in /run/dialog.
dialog() {
    local steps=() rc=0
    while [ "$1" != -- ]; do steps+=("$1") && shift; done
    ./terminal.py log=/run/dialog "${steps[@]}" -- "${as_anna[@]}" vstackfs "${@:2}" >/dev/null || rc=$?
    cat /run/dialog
    return $rc
}

# is_documented COMMAND: the quick start shows the last dialog, apart from the receiver of alerts and the certificate.
# Only Debian 13 knows the port of the system disk, which widens that column.
is_documented() {
    local same='s/VIRTIO//; s/ +/ /g; s/ $//; s/([0-9A-F]{2}:){15}[0-9A-F]{2}/FINGERPRINT/; s|http://127.0.0.1:[0-9]{5}|https://ntfy.example.org|'
    diff <(sed -n "/^anna@nas:~\$ sudo vstackfs $1\$/,/^\`\`\`/p" QUICKSTART.md | sed -E "1d; \$d; $same") <(sed -E "$same" /run/dialog)
}

# is_quoted_in GUIDE TRANSCRIPT: it has each line of the guide's run of setup. "..." stands for the rest of a line, or for lines.
is_quoted_in() {
    local line
    # shellcheck disable=SC2016  # for sed
    sed -n '/^anna@nas:~$ sudo vstackfs setup$/,/^```/p' "$1" | sed -E '1d; $d; s/ *\.\.\.$//; s/ +/ /g; s/ $//' >/run/quoted
    [ -s /run/quoted ]
    tr -s ' ' <"$2" >/run/shown
    while IFS= read -r line; do grep -qF -- "$line" /run/shown || { echo "not shown: $line"; return 1; }; done </run/quoted
}

state_is() {
    [ "$(vstackfs status --json | jq -r '"\(.state) \([.nodes[] | select(.state == "up")] | length) \(.tolerates.disks)"')" = "$1" ]
}

install_package() {
    DEBIAN_FRONTEND=noninteractive prints 'run: sudo vstackfs setup' apt-get install -y -q ./vstack.deb </dev/null
}

share() {
    smbclient //nas/videos -U "anna%$PASSWORD" -c "$1"
}

share_has_video() {
    share 'get wedding.mkv /run/wedding.mkv'
    cmp wedding.mkv /run/wedding.mkv
}

# page ROUTE [OPTION...]
page() {
    curl -sS --cacert /etc/vstack/page/fullchain.pem -b /run/cookie -c /run/cookie "https://nas:8080$1" "${@:2}"
}

device_of() {
    basename "$(realpath -e "/dev/disk/by-id/ata-Example_HD20_EXAMPLE-$1")"
}

# swap_names SERIAL SERIAL: both are disconnected, and come back in the other order.
swap_names() {
    local first second name hosts=()
    first=$(device_of "$1") second=$(device_of "$2")
    for name in $(printf '%s\n' "$first" "$second" | sort -r); do
        hosts+=("$(realpath "/sys/block/$name/device" | grep -o 'host[0-9]*')")
        echo 1 >"/sys/block/$name/device/delete"
    done
    udevadm settle
    for name in $(printf '%s\n' "$first" "$second" | sort); do
        echo '- - -' >"/sys/class/scsi_host/${hosts[0]}/scan"
        await test -e "/dev/$name"
        hosts=("${hosts[@]:1}")
    done
    udevadm settle
    [ "$(device_of "$1") $(device_of "$2")" = "$second $first" ]
}
export -f swap_names device_of await

boot_1() {
    say "the quick start, on Linux $(uname -r)"
    install_package
    systemd-run --quiet python3 /case/alert_receiver.py /run
    await test -s /run/port
    dialog 'see=library [1-5]' 'key=\n' 'see=[6]' 'key=\n' 'see=later. [y/N] ' 'key=\n' see=alerts "key=http://127.0.0.1:$(</run/port)/nas\n" \
        see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=set this up? [y/N] ' 'key=y\n' -- setup
    is_documented setup
    grep /nas /run/posts

    say "a video that is copied in over Samba is in the mirror after 02:00"
    share 'put wedding.mkv'
    refute test -e /mnt/mirror/wedding.mkv
    date -s 01:59:58
    await cmp wedding.mkv /mnt/mirror/wedding.mkv
    await refute systemctl is-active vstack-mirror@main
}

boot_2() {
    say "a reboot, with the disks in another order"
    await state_is 'ok 5 2'
    share_has_video
    vstackfs doctor
    journalctl -b -1 -o cat _PID=1 >/run/shutdown
    [ "$(sed -n '/^Stopped vstackfs/,$p' /run/shutdown | grep -c '^Unmounted mnt-disk')" = 5 ]
    prints 'nothing was changed' vstackfs setup --yes --disk=/dev/disk/by-id/ata-Example_HD20_EXAMPLE-A{1..5}

    say "a disk that appears late is mounted and used"
    local name host
    name=$(device_of A2)
    host=$(realpath "/sys/block/$name/device" | grep -o 'host[0-9]*')
    systemctl stop vstackfs mnt-disk2.mount
    echo 1 >"/sys/block/$name/device/delete"
    systemctl start vstackfs
    prints 'disk n2 is down' vstackfs status
    echo '- - -' >"/sys/class/scsi_host/$host/scan"
    await state_is 'ok 5 2'
}

boot_3() {
    say "a boot with a dead disk"
    await prints 'serial EXAMPLE-A3' vstackfs status
    prints '^ +vstackfs node replace n3$' vstackfs status
    share_has_video

    say "the confined page plays the video, and knows the disks"
    page /sign-in -d "{\"name\": \"anna\", \"password\": \"$PASSWORD\"}"
    page /file?path=wedding.mkv | cmp - wedding.mkv
    prints '"EXAMPLE-A7"[^}]*"blank":true' page /api/devices
    prints '"model":"Example USB"' page /api/settings
    refute journalctl -b -u vstackfs --grep 'no Landlock'

    say "a disk with an unreadable sector is refused"
    refute dialog -- node replace n3 /dev/disk/by-id/ata-Example_HD20_EXAMPLE-E1
    grep 'unreadable at 97 MiB' /run/dialog

    say "the new disk and a used one swap names between the plan and the answer"
    refute dialog 'see=Format EXAMPLE-A7' 'run=swap_names A7 D1' 'key=y\n' -- node replace n3
    grep 'disconnected since it was listed' /run/dialog

    say "the dead disk is replaced"
    for serial in D1 E1; do echo 1 >"/sys/block/$(device_of $serial)/device/delete"; done
    dialog 'see=[y/N] ' 'key=y\n' -- node replace n3
    is_documented 'node replace n3'
    await state_is 'ok 5 2'
}

boot_4() {
    say "the new disk is used after a boot"
    await state_is 'ok 5 2'
    vstackfs doctor
    vstackfs fsck --verify
}

boot_5() {
    say "a new system disk"
    install_package
    refute dialog 'see=Mount these disks?' 'key=y\n' -- setup
    grep 'sudo vstackfs recover' /run/dialog
    dialog 'see=[y/N]' 'key=y\n' -- recover
    dialog 'see=to add' 'key=\n' see=alerts 'key=none\n' see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=Set this up?' 'key=y\n' -- setup
    grep 'settings are restored' /run/dialog
    grep 'vstackfs gc' /run/dialog
    await state_is 'ok 5 2'
    share_has_video
    vstackfs gc --yes
    share 'put wedding.mkv second.mkv'
    systemctl start vstack-mirror@main
    cmp wedding.mkv /mnt/mirror/second.mkv

    say "the nightly run mounts its disk, and reports one that it cannot mount"
    umount /mnt/mirror
    systemctl mask --runtime mnt-mirror.mount
    refute systemctl start vstack-mirror@main
    prints '"cause":\s*"mirror_failed"' vstackfs status --json
    systemctl unmask --runtime mnt-mirror.mount
    systemctl start vstack-mirror@main
    vstackfs status
}

files_on_old_disks() {
    find /mnt/disk{3,4,5} -name .node -prune -o -type f -print | wc -l
}

has_moved_a_third() {
    [ "$(files_on_old_disks)" -le $(($(wc -l <sums) * 2 / 3)) ]
}

boot_6() {
    say "three data disks and two parity disks of Unraid, on Linux $(uname -r)"
    install_package
    dialog 'see="Parity"' 'key=E-P1\n' 'see=library [none]' 'key=1-5\n' 'see=number [no]' 'key=E-P1\n' 'see=number [no]' 'key=E-P2\n' \
        see=EXAMPLE-U1 'key=\n' see=EXAMPLE-U2 'key=\n' see=EXAMPLE-U3 'key=\n' 'see=later. [y/N] ' 'key=\n' see=alerts 'key=none\n' \
        see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=set this up? [y/N] ' 'key=y\n' 'see=the move? [y/N] ' 'key=y\n' -- setup
    cp /run/dialog migration.txt
    prints 'files are unprotected' vstackfs status
    await has_moved_a_third
    say "the power is cut, with $(files_on_old_disks) of $(wc -l <sums) files on the old disks"
    trap 'sleep infinity' EXIT # The machine must not shut down.
}

boot_7() {
    say "the move continues by itself, with the disks in another order"
    await state_is 'ok 5 2'
    await prints 'All files have moved' journalctl -b -u vstack-move
    prints ' [1-9][0-9]* deleted from the source' journalctl -b -o cat -u vstack-move >/run/moved
    say "$(</run/moved)"
    [ "$(files_on_old_disks)" = 0 ]
    (cd /mnt/videos && find Movies Shows -type f -exec sha256sum {} +) | sort | diff <(sort sums) -
    vstackfs fsck --verify
    is_quoted_in MIGRATION.md migration.txt
}

# The sectors that were written and discarded, by the kernel's count.
changes_of() {
    awk '{ print $7, $14 }' "/sys/block/$(device_of "$1")/stat"
}

# refuses_members REASON: although anna would agree to everything, no command erases M1 or M2.
refuses_members() {
    local serial disk before
    for serial in M1 M2; do
        disk=/dev/disk/by-id/ata-Example_HD20_EXAMPLE-$serial
        before=$(changes_of $serial)
        refute dialog "key=E-$serial\ny\n" -- node add "$disk" --mount /mnt/library
        grep -E -- "$1" /run/dialog
        refute dialog "key=E-$serial\ny\n" -- node replace n1 "$disk" --mount /mnt/library
        grep -E -- "$1" /run/dialog
        [ "$(changes_of $serial)" = "$before" ]
    done
}

boot_8() {
    local disk=/dev/disk/by-id/ata-Example_HD20_EXAMPLE before
    say "an md array of a whole disk and a partition, on Linux $(uname -r)"
    install_package
    echo 2048 | sfdisk --quiet $disk-M2
    udevadm settle
    mdadm --create /dev/md0 --run --assume-clean --level=1 --raid-devices=2 $disk-M1 $disk-M2-part1
    mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0 -J size=4 -T largefile /dev/md0
    mount --mkdir /dev/md0 /mnt/old
    echo wedding >/mnt/old/video
    umount /mnt/old
    await grep -qx clean /sys/block/md0/md/array_state # Until then, md itself writes.

    say "setup offers no member of the array, which is assembled and not mounted"
    before=$(changes_of M1 && changes_of M2)
    refute dialog 'key=1-2\nE-M1\nE-M2\n\x04' -- setup
    [ "$(grep -cE '^ +- +.*EXAMPLE-M[12] .*in use' /run/dialog)" = 2 ]
    [ "$(changes_of M1 && changes_of M2)" = "$before" ]

    say "node add and node replace refuse them"
    mkdir /mnt/library
    vstackfs --data /var/lib/library /mnt/library
    refuses_members '\(in use\)'
    mount -o ro /dev/md0 /mnt/old
    [ "$(</mnt/old/video)" = wedding ]
    umount /mnt/old

    say "once the array is stopped, the same answers erase a member"
    mdadm --stop /dev/md0
    dialog 'key=E-M1\ny\n' -- node add $disk-M1 --mount /mnt/library
    [ "$(blkid -p -o value -s TYPE $disk-M1-part1)" = xfs ]
    vstackfs umount /mnt/library
}

run_this_boot
