#!/bin/bash
# Runs as a service of systemd in the container of tests/e2e/cases/systemd.sh, part by part. Says what it does; "all is
# well" comes last if it is so.
set -eEu
trap 'journalctl -b -o cat -p warning | tail -n 30' ERR
film=$WORK/film.mkv

say() {
    echo "$(cut -d ' ' -f 1 /proc/uptime) s: $*"
}
await() { # COMMAND...
    local deadline=$((SECONDS + PATIENCE_S))
    until "$@"; do
        [ $SECONDS -lt $deadline ] || { echo "waited in vain for: $*"; return 1; }
        sleep 0.2
    done
}
timely() { # COMMAND...: as in lib.sh
    [ -z "$VS_TIMING" ] || "$@"
}
refute() { # COMMAND...
    if "$@"; then
        echo "succeeded, and should not: $*"
        return 1
    fi
}
shows() { # PROPERTY UNIT
    systemctl show -P "$1" "$2"
}
# What the journal has of a unit at these levels and above.
said() { # LEVEL UNIT
    journalctl --sync
    journalctl -b -o cat -p "$1" -u "$2"
}
advises() { # TEXT ARGUMENT...: vstackfs fails with this text
    refute vstackfs "${@:2}" 2>/run/said
    grep -F -- "$1" /run/said || { cat /run/said; return 1; }
}
has_logged() { # PATTERN
    said err vstackfs | grep -- "$1"
}
status_advises() { # TEXT
    vstackfs status | grep -F -- "$1"
}
doctor_finds() { # TEXT
    vstackfs doctor | grep -F -- "$1"
}
install_package() {
    # Its dependencies are there, and the list of packages is not.
    mkdir -p /var/lib/dpkg/{info,updates,triggers}
    touch /var/lib/dpkg/{status,available}
    dpkg --force-depends -i "$WORK/vstack.deb" 2>/run/said || { cat /run/said; return 1; }
}
has_another() { # UNIT PID
    [ "$(shows MainPID "$1")" != "$2" ] && systemctl -q is-active "$1"
}
has_pinged_since() { # UNIT TIMESTAMP
    [ "$(shows WatchdogTimestampMonotonic "$1")" -gt "$2" ]
}
# freeze UNIT: stop its process, and note it in $pid of the caller.
freeze() {
    pid[$1]=$(shows MainPID "$1")
    [ "${pid[$1]}" -ne 0 ] && systemctl -q is-active "$1" && kill -STOP "${pid[$1]}"
}
# frozen UNIT...: their processes feed the watchdog until they are stopped, and then others take their places.
# Only those processes get a short timeout, so that the watchdog kills no other one on a slow machine.
frozen() {
    local unit
    local -A pid started
    for unit; do
        grep '^WatchdogSec=' "/lib/systemd/system/${unit/@*./@.}"
        mkdir -p "/run/systemd/system/$unit.d"
        printf '[Service]\nWatchdogSec=10\n' >"/run/systemd/system/$unit.d/soon.conf"
    done
    systemctl daemon-reload
    for unit; do
        systemctl restart "$unit"
        started[$unit]=$(shows WatchdogTimestampMonotonic "$unit")
    done
    for unit; do
        await has_pinged_since "$unit" "${started[$unit]}"
        timely [ "$(shows NRestarts "$unit")" -eq 0 ]
    done
    for unit; do
        await freeze "$unit"
        rm "/run/systemd/system/$unit.d/soon.conf"
    done
    systemctl daemon-reload
    for unit; do
        await has_another "$unit" "${pid[$unit]}"
        said err "$unit" | grep 'Watchdog timeout'
    done
}

# ---- a boot in which the address and the disks are late ----

late_address=192.0.2.1 # on the loopback interface of the container's private network
# systemd has mount units for the first disks. It knows nothing of the others, which a script mounts.
unit_disks=(/srv/vstack/{n1,n2,meta-1} /srv/first /srv/first-disk /srv/recorded-disk)
script_disks=(/srv/vstack/{n3,n4,meta-2} /var/lib/vstack)
late_units=(vstackfs embedded first recorded vstack-node@n{1..5} vstack-meta@{1..3})

# another_mount NAME DATA OPTIONS: a copy of the packaged unit that mounts /mnt/NAME.
another_mount() {
    printf 'DATA=%s\nMOUNTPOINT=/mnt/%s\nOPTIONS=%s\n' "$2" "$1" "$3" >"/etc/vstack/$1.conf"
    sed "s|/mount.conf|/$1.conf|" /lib/systemd/system/vstackfs.service >"/etc/systemd/system/$1.service"
    systemctl enable "$1"
}
arrange_late_boot() {
    local dir unit
    another_mount embedded /var/lib/vstack ''
    another_mount first /srv/first/library '--disk /srv/first-disk' # its very first start is in the late boot
    another_mount recorded /var/lib/recorded '' # Only the library knows its disk.
    mkdir /srv/recorded-disk /mnt/recorded
    mount --bind /srv/recorded-disk /srv/recorded-disk
    vstackfs --data /var/lib/recorded --disk /srv/recorded-disk /mnt/recorded
    vstackfs umount /mnt/recorded
    await umount /srv/recorded-disk
    systemctl start embedded
    systemctl stop "${late_units[@]}"
    sed -i "s/127.0.0.1:7/$late_address:7/g; s/^OPTIONS=.*/& --insecure-lan/" /etc/vstack/{node-*.conf,meta-*.conf,cluster.json}
    sed -i 's/^OPTIONS=.*/& --new/' /etc/vstack/meta-?.conf # as if the administrator had forgotten to remove it
    mkdir /shelf /srv/first /srv/first-disk
    for dir in "${unit_disks[@]}" "${script_disks[@]}"; do
        mv "$dir" /shelf/
        mkdir "$dir"
    done
    for dir in "${unit_disks[@]}"; do
        unit=$(systemd-escape --path --suffix=mount "$dir")
        printf '%s\n' '[Unit]' DefaultDependencies=no After=late.service '[Mount]' "What=/shelf/${dir##*/}" "Where=$dir" \
            Options=bind,nofail '[Install]' WantedBy=multi-user.target >"/etc/systemd/system/$unit"
        systemctl enable "$unit"
    done
    {
        printf '%s\n' '[Service]' Type=oneshot 'ExecStart=sleep 30' "ExecStart=ip address add $late_address/32 dev lo"
        for dir in "${script_disks[@]}"; do echo "ExecStart=mount --bind /shelf/${dir##*/} $dir"; done
        printf '%s\n' '[Install]' WantedBy=multi-user.target
    } >/etc/systemd/system/late.service
    # Like a wait-online service that gives up early. It notes whether any unit has started before its end.
    printf '%s\n' '[Unit]' Before=network-online.target '[Service]' Type=oneshot 'ExecStart=sleep 3' \
        "ExecStart=systemctl show -P InactiveExitTimestampMonotonic ${late_units[*]}" StandardOutput=file:/run/early \
        '[Install]' WantedBy=network-online.target >/etc/systemd/system/wait-online.service
    systemctl enable late wait-online
}
check_late_boot() {
    local unit
    await mountpoint -q "${script_disks[-1]}"
    for unit in "${late_units[@]}"; do await systemctl -q is-active "$unit"; done
    [ "$(grep . /run/early | sort -u)" = 0 ]
    timely [ "$(shows NRestarts vstack-node@n5)" -gt 5 ] # more than systemd's default limit
    await cmp "$WORK/long" /mnt/videos/long
    cmp "$film" /mnt/embedded/film.mkv
    ls -d /shelf/first/library/meta /shelf/first-disk/store.id
    said err embedded | grep -m 1 'is empty, but embedded.service has used it before'
    [ "$(shows NRestarts recorded)" -eq 0 ]
    mkdir /run/below
    mount --bind / /run/below
    [ -z "$(cd /run/below && find "${unit_disks[@]/#/.}" "${script_disks[@]/#/.}" -mindepth 1)" ]
    umount /run/below
    systemctl disable --now embedded first recorded
}

worker_pid() {
    pgrep -n -x -P "$(shows MainPID vstackfs)" vstackfs-worker
}
runs_installed_program() {
    [ "/proc/$(worker_pid)/exe" -ef /usr/bin/vstackfs ]
}

part_mount() {
    local main processes process
    install_package
    say "no library is created from settings with a mistake"
    sed -i.mine '1i OPTIONS=--disk /mnt/disk1' /etc/vstack/mount.conf
    refute systemctl start vstackfs
    systemctl stop vstackfs
    has_logged 'mount.conf:[0-9]*: OPTIONS is set again, so line 1 has no effect'
    doctor_finds 'OPTIONS is set again'
    refute test -e /var/lib/vstack/meta
    mv /etc/vstack/mount.conf.mine /etc/vstack/mount.conf

    say "start: the store is mounted when systemctl returns"
    systemctl enable --now vstackfs
    cp "$film" /mnt/videos/inbox/
    await test -e /mnt/videos/film.mkv
    cmp "$film" /mnt/videos/film.mkv

    say "advice names the unit and its settings"
    mkdir /mnt/second
    vstackfs backup /run/backup
    advises 'mount.conf, and run systemctl restart vstackfs' alert test
    advises 'edit /etc/vstack/mount.conf and run systemctl restart vstackfs' --data /var/lib/vstack /mnt/videos
    advises 'systemctl stop vstackfs' --data /var/lib/vstack /mnt/second
    advises 'systemctl stop vstackfs' restore /run/backup --data /var/lib/vstack
    advises 'systemctl stop vstackfs' restore /run/backup --into /var/lib/vstack/meta --set-aside
    advises 'vstackfs setup or vstackfs join' --cluster /etc/vstack/cluster.json /mnt/second
    vstackfs --data /var/lib/second /mnt/second
    advises 'mount it with --alert-command' alert test --mount /mnt/second
    vstackfs umount /mnt/second

    say "so does the log, when the staging area is full and when the data directory is hidden"
    sed -i.mine -e '1i a stray line' -e 's|^OPTIONS=.*|OPTIONS=-o \\\n  staging=64K|' /etc/vstack/mount.conf
    systemctl restart vstackfs # An existing library mounts despite a mistake.
    has_logged 'mount.conf:1: this line has no effect'
    cp "$WORK/long" /mnt/videos/staged
    refute dd if=/dev/zero of=/mnt/videos/staged bs=1M count=8 seek=1 conv=notrunc,fsync
    has_logged 'staging is full.*OPTIONS in /etc/vstack/mount.conf'
    rm /mnt/videos/staged
    mount -t tmpfs cover /var/lib/vstack
    await has_logged 'mounted over it.*systemctl restart vstackfs'
    umount /var/lib/vstack
    mv /etc/vstack/mount.conf.mine /etc/vstack/mount.conf
    systemctl restart vstackfs

    say "the timer of a mirror is scheduled, and its unit makes the copy"
    mkdir '/srv/usb disk'
    printf 'SOURCE=/mnt/videos\nDEST=/srv/usb disk\nOPTIONS=--bwlimit 50M --overdue 3d\n' >/etc/vstack/mirror-usb.conf
    systemctl enable --now vstack-mirror@usb.timer
    systemctl start vstack-mirror@usb
    cmp "$film" '/srv/usb disk/film.mkv'
    systemctl list-timers | grep vstack-mirror@usb.service
    systemctl disable --now vstack-mirror@usb.timer

    say "an open file survives a crash of the worker, a reload and an upgrade"
    main=$(shows MainPID vstackfs)
    exec 3</mnt/videos/film.mkv
    kill -KILL "$(worker_pid)"
    stat -f /mnt/videos
    systemctl reload vstackfs
    install_package
    runs_installed_program
    cmp "$film" - <&3
    exec 3<&-
    [ "$(shows MainPID vstackfs)" = "$main" ]

    say "a mount that is killed leaves no process behind, and is started again"
    processes=$(<"/sys/fs/cgroup$(shows ControlGroup vstackfs)/cgroup.procs")
    kill -KILL "$main"
    for process in $processes; do await test ! -e "/proc/$process"; done
    await cmp -s "$film" /mnt/videos/film.mkv
    await systemctl -q is-active vstackfs

    say "a mount that is frozen is started again"
    frozen vstackfs.service
    cmp "$film" /mnt/videos/film.mkv

    say "the journal knows levels, and why there is no start"
    said info vstackfs | grep 'serving /var/lib/vstack'
    refute grep 'serving /var/lib/vstack' <<<"$(said err vstackfs)"
    systemctl stop vstackfs
    [ "$(shows Result vstackfs)" = success ]
    refute mountpoint /mnt/videos
    sed -i.mine 's|^MOUNTPOINT=.*|MOUNTPOINT=/etc/passwd|' /etc/vstack/mount.conf
    refute systemctl start vstackfs
    systemctl stop vstackfs
    said err vstackfs | grep 'vstackfs: .*/etc/passwd.*the settings are in /etc/vstack/mount.conf'
    mv /etc/vstack/mount.conf.mine /etc/vstack/mount.conf
    systemctl start vstackfs
}

part_cluster() {
    local i player longest examples=/usr/share/doc/vstack/examples units=()
    say "the mount is back after a start of the machine"
    await systemctl -q is-active vstackfs
    cmp "$film" /mnt/videos/film.mkv

    say "a cluster with the settings of the examples"
    for i in 1 2 3; do
        sed "s|:7101$|:710$i|; s|/meta-1\>|/meta-$i|" $examples/meta.conf >/etc/vstack/meta-$i.conf
        units+=("vstack-meta@$i")
    done
    for i in 1 2 3 4 5; do
        sed "s|:7001$|:700$i|; s|/n1$|/n$i|; s|/node-n1 |/node-n$i |" $examples/node.conf >/etc/vstack/node-n$i.conf
        units+=("vstack-node@n$i")
    done
    vstackfs cluster init /etc/vstack/ca
    for i in meta/{1..3} node/n{1..5} client/local; do vstackfs cluster member /etc/vstack/ca "$i"; done
    chown -R vstack /etc/vstack/ca
    cp $examples/cluster.json /etc/vstack/
    sed -i 's|^OPTIONS=.*|OPTIONS=--cluster /etc/vstack/cluster.json|; s|^DATA=.*|&/mount|' /etc/vstack/mount.conf
    systemctl enable --now "${units[@]}"
    sed -i 's/ --new$//' /etc/vstack/meta-?.conf
    systemctl restart vstackfs
    cp "$WORK/long" /mnt/videos/
    systemctl restart vstackfs # it forgets what it has read

    say "advice names the units of a cluster"
    systemctl stop vstack-node@n4
    await status_advises 'systemctl start vstack-node@n4'
    systemctl start vstack-node@n4
    systemctl stop vstack-meta@3
    await status_advises 'systemctl start vstack-meta@3'
    systemctl stop vstack-meta@{1,2}
    advises 'systemctl start vstack-meta@ID' nodes --cluster /etc/vstack/cluster.json
    systemctl start vstack-meta@{1..3}
    await vstackfs status >/dev/null

    say "a film plays on while a node and a replica are restarted, hang, and get an upgrade"
    python3 "$WORK/play.py" /mnt/videos/long "$WORK/long" 1 60 >/run/longest &
    player=$!
    systemctl restart vstack-node@n2
    systemctl restart vstack-meta@1
    frozen vstack-node@n3.service vstack-meta@2.service
    rm /var/lib/vstack-units/vstackfs.service # as after a start by an older version
    dpkg --force-depends -i "$WORK/vstack.deb"
    grep -x /var/lib/vstack/mount /var/lib/vstack-units/vstackfs.service
    kill -TERM $player || say "the film was over before that"
    wait $player
    read -r _ longest </run/longest
    say "the longest read took $longest ms"
    timely [ "$longest" -lt 5000 ] # less than the node hung
    cmp "$WORK/long" /mnt/videos/long
    arrange_late_boot
}

# recover_as_advised: the command of the manual, and then the one that it prints.
recover_as_advised() {
    vstackfs recover --yes | tee /run/said
    grep -x '  systemctl enable --now vstackfs' /run/said | sh -ex
    cmp "$film" /mnt/videos/old.mkv
    cmp "$film" /mnt/videos/new.mkv
    vstackfs status
}
check_recovery() {
    local n options=''
    say "metadata that was rolled back is refused once, and recover brings the newer video back"
    systemctl stop vstackfs 'vstack-*' # The new installation has started the cluster again.
    rm -r /etc/systemd/system/vstackfs.service.d
    umount "${unit_disks[@]}" "${script_disks[@]}" # They hold other libraries, between which recover would not choose.
    rm -r /var/lib/{secret,recorded} /srv/vstack /shelf
    for n in 1 2 3 4 5; do
        mkdir "/mnt/disk$n"
        echo "disk$n /mnt/disk$n tmpfs nofail 0 0" >>/etc/fstab
        mount "/mnt/disk$n"
        options+=" --disk /mnt/disk$n"
    done
    sed -i "s|^OPTIONS=.*|OPTIONS=$options|; s|^DATA=.*|DATA=/var/lib/family|" /etc/vstack/mount.conf
    rm /var/lib/vstack-units/vstackfs.service
    systemctl daemon-reload
    systemctl start vstackfs
    cp "$film" /mnt/videos/old.mkv
    systemctl stop vstackfs
    cp -a /var/lib/family /run/copy
    systemctl start vstackfs
    cp "$film" /mnt/videos/new.mkv
    systemctl stop vstackfs
    rm -r /var/lib/family
    mv /run/copy /var/lib/family
    refute systemctl start vstackfs
    [ "$(shows ExecMainStatus vstackfs) $(shows SubState vstackfs)" = '78 failed' ] # not auto-restart
    has_logged 'older than node.*vstackfs recover'
    recover_as_advised

    say "on a new system disk, recover finds the disks without any settings"
    systemctl stop vstackfs
    rm -r /var/lib/family /var/lib/vstack-units
    sed -i "s|^OPTIONS=.*|OPTIONS=|; s|^DATA=.*|DATA=/var/lib/new|" /etc/vstack/mount.conf
    recover_as_advised
}

# The case checks the shutdown that follows.
check_stop_order() {
    say "doctor finds disks that would be unmounted too early, but not with the options of the quick start"
    rm /etc/systemd/system-generators/systemd-fstab-generator
    systemctl daemon-reload
    doctor_finds 'add x-systemd.before=vstackfs.service to the options of /mnt/disk3'
    sed -i "s/ nofail / $(awk '/^UUID=/ { print $4 }' "$WORK/BY_HAND.md") /" /etc/fstab
    systemctl daemon-reload
    refute doctor_finds stop-order
}

part_end() {
    say "everything is back after a boot in which the address and the disks arrive 30 s late"
    check_late_boot

    say "the package goes, the films stay"
    dpkg --purge vstack
    refute mountpoint /mnt/videos
    [ "$(systemctl list-units --all --plain --no-legend 'vstack*')" = "" ]
    ls -d /var/lib/vstack/nodes/n5 /srv/vstack/n5

    say "systemd keeps the secret of an encrypted store: docs/operations/SECURITY.md, with the key of this machine for that of a TPM"
    install_package
    (umask 077; echo 'correct horse battery' >/root/vstack.key)
    bash -ec "$(grep '^systemd-creds ' "$WORK/SECURITY.md" | sed 's/=tpm2/=host/')"
    rm /root/vstack.key
    mkdir -p /etc/systemd/system/vstackfs.service.d
    grep -A 1 '^\[Service\]$' "$WORK/SECURITY.md" >/etc/systemd/system/vstackfs.service.d/override.conf
    sed -i 's|^OPTIONS=.*|OPTIONS=--encrypt|; s|^DATA=.*|DATA=/var/lib/secret|' /etc/vstack/mount.conf
    refute systemctl start vstackfs # This machine has had another library.
    await doctor_finds 'vstackfs fails to start: /var/lib/secret holds no library'
    refute test -e /var/lib/secret
    rm "$(has_logged 'For a new, empty library' | sed -n '$s/.*, delete //p')"
    systemctl enable --now vstackfs
    cp "$film" /mnt/videos/
    systemctl restart vstackfs
    cmp "$film" /mnt/videos/film.mkv
    ls /var/lib/secret/encrypted

    check_recovery
    check_stop_order
}

part=$(cat "$WORK/part")
"part_$part"
echo "$part: all is well"
