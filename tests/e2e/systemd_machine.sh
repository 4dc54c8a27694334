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

part_mount() {
    say "install, start: the store is mounted when systemctl returns"
    install_package
    systemctl enable --now vstackfs
    cp "$film" /mnt/videos/inbox/
    cmp "$film" /mnt/videos/film.mkv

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
    said err vstackfs | grep 'vstackfs: .*/etc/passwd'
    mv /etc/vstack/mount.conf.mine /etc/vstack/mount.conf
    systemctl reset-failed vstackfs # its restarts may have reached the start limit
    systemctl start vstackfs
}

part_cluster() {
    local i player longest examples=/usr/share/doc/vstack/examples units=()
    say "the mount is back after a start of the machine"
    await systemctl -q is-active vstackfs
    cmp "$film" /mnt/videos/film.mkv

    say "a cluster with the settings of the examples"
    for i in 1 2 3; do
        sed "s|:7101$|:710$i|; s|/meta-1$|/meta-$i|" $examples/meta.conf >/etc/vstack/meta-$i.conf
        units+=("vstack-meta@$i")
    done
    for i in 1 2 3 4 5; do
        sed "s|:7001$|:700$i|; s|/n1$|/n$i|" $examples/node.conf >/etc/vstack/node-n$i.conf
        units+=("vstack-node@n$i")
    done
    cp $examples/cluster.json /etc/vstack/
    sed -i 's|^OPTIONS=.*|OPTIONS=--cluster /etc/vstack/cluster.json|; s|^DATA=.*|&/mount|' /etc/vstack/mount.conf
    systemctl enable --now "${units[@]}"
    sed -i 's/ --new$//' /etc/vstack/meta-?.conf
    systemctl restart vstackfs
    cp "$WORK/long" /mnt/videos/
    systemctl restart vstackfs # it forgets what it has read

    say "a film plays on while a node and a replica are restarted, hang, and get an upgrade"
    python3 "$WORK/play.py" /mnt/videos/long "$WORK/long" 1 60 >/run/longest &
    player=$!
    systemctl restart vstack-node@n2
    systemctl restart vstack-meta@1
    frozen vstack-node@n3.service vstack-meta@2.service
    dpkg --force-depends -i "$WORK/vstack.deb"
    kill -TERM $player || say "the film was over before that"
    wait $player
    read -r _ longest </run/longest
    say "the longest read took $longest ms"
    timely [ "$longest" -lt 5000 ] # less than the node hung
    cmp "$WORK/long" /mnt/videos/long
}

part_end() {
    say "the cluster is back after a start of the machine"
    await systemctl -q is-active vstackfs
    cmp "$WORK/long" /mnt/videos/long

    say "the package goes, the films stay"
    dpkg --purge vstack
    refute mountpoint /mnt/videos
    [ "$(systemctl list-units --all --plain --no-legend 'vstack*')" = "" ]
    ls -d /var/lib/vstack/nodes/n5 /srv/vstack/n5

    say "systemd keeps the secret of an encrypted store: docs/SECURITY.md, with the key of this machine for that of a TPM"
    install_package
    (umask 077; echo 'correct horse battery' >/root/vstack.key)
    bash -ec "$(grep '^systemd-creds ' "$WORK/SECURITY.md" | sed 's/=tpm2/=host/')"
    rm /root/vstack.key
    mkdir -p /etc/systemd/system/vstackfs.service.d
    grep -A 1 '^\[Service\]$' "$WORK/SECURITY.md" >/etc/systemd/system/vstackfs.service.d/override.conf
    sed -i 's|^OPTIONS=.*|OPTIONS=--encrypt|; s|^DATA=.*|DATA=/var/lib/secret|' /etc/vstack/mount.conf
    systemctl enable --now vstackfs
    cp "$film" /mnt/videos/
    systemctl restart vstackfs
    cmp "$film" /mnt/videos/film.mkv
    ls /var/lib/secret/encrypted
}

part=$(cat "$WORK/part")
"part_$part"
echo "$part: all is well"
