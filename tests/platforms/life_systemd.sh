#!/usr/bin/env bash
# The life of a host with the package, by the commands of the manual: a migration with release 1.0.0, an unattended upgrade,
# a disk that dies, and its replacement. A container reads the library at every boot. tests/platforms/life.sh runs it.
. "$(dirname "$0")/life_lib.sh"

install_package() {
    DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "$1" </dev/null >/run/apt.log 2>&1 || { cat /run/apt.log; return 1; }
}

state_is() {
    [ "$(vstackfs status --json | jq -r '"\(.state) \(.nodes | length) \(.tolerates.disks)"')" = "$1" ]
}

# doctor_problems FIELD: /sys is read-only in this host, so the read-ahead cannot be set.
doctor_problems() {
    { vstackfs doctor --json || :; } | jq -r ".findings[] | select(.ok == false and .check != \"read-ahead\").$1"
}

doctor_is_content() {
    refute grep . <<<"$(doctor_problems what)"
}

# The container lists the library once, when it starts, as a media server does.
container_saw_library() {
    await test -s /run/reader/listing
    grep -x Shows /run/reader/listing
}

boot_1() {
    local n
    say "full disks are migrated with 1.0.0"
    create_videos
    for n in 1 2 3 4 5 6; do
        install_disk "disk$n" "/mnt/disk$n" defaults
        mkdir "/mnt/disk$n/Shows"
        cp -r "videos/Shows/$n" "/mnt/disk$n/Shows/"
    done
    for n in 1 2; do install_disk "new$n" "/mnt/new$n" defaults; done
    install_package /case/released.deb
    typed guide/MIGRATION.md "## Create the library"
    typed guide/MIGRATION.md "## Move the files in"
    typed guide/MIGRATION.md "## Mount it at boot" doctor
    holds_videos /mnt/videos
}

boot_2() {
    say "the library is mounted at boot"
    await state_is "ok 8 2"
    holds_videos /mnt/videos

    say "an unattended upgrade keeps the settings and an open file"
    cp /etc/vstack/mount.conf /case/mount.conf
    exec 3</mnt/videos/Shows/1/large.ts
    install_package /case/vstack.deb
    cmp videos/Shows/1/large.ts - <&3
    exec 3<&-
    cmp /case/mount.conf /etc/vstack/mount.conf
    [ "$(vstackfs status --json | jq -r .version)" = "$(vstackfs --version | cut -d ' ' -f 2)" ]

    say "doctor finds the disks that would stop a boot, and a container engine that starts too early"
    prints 'PROBLEM +fstab .*/mnt/disk3.* emergency mode' vstackfs doctor
    sed -i "s/ defaults / $(manual_fstab_options) /" /etc/fstab
    systemctl enable --quiet podman-restart
    sed '/^Before=/d' /lib/systemd/system/vstackfs.service >/etc/systemd/system/vstackfs.service
    systemctl daemon-reload
    [ "$(doctor_problems check | xargs)" = "start-order start-order" ]
    doctor_problems mend | sed 's/sudo //g' | bash -e
    doctor_is_content
    rm -r /etc/systemd/system/{vstackfs.service,docker.service.d,podman-restart.service.d}
    systemctl daemon-reload
    doctor_is_content

    import_base_image
    docker run -d --restart always --network none -v /mnt/videos:/media:ro -v /run/reader:/out debian:12-slim \
        sh -c 'trap exit TERM; ls -a /media >/out/listing; sleep infinity & wait'
    # A mount that takes its time, as with hard disks.
    mkdir /etc/systemd/system/vstackfs.service.d
    printf '[Service]\nExecStartPre=sleep 8\n' >/etc/systemd/system/vstackfs.service.d/slow.conf

    say "a disk dies"
    destroy_disk disk3
    await prints 'degraded: disk n3 is down' vstackfs status
    holds_videos /mnt/videos
}

boot_3() {
    say "the host boots without that disk, and the container starts after the mount"
    container_saw_library
    rm -r /etc/systemd/system/vstackfs.service.d
    prints 'degraded: disk n3 is down' vstackfs status
    holds_videos /mnt/videos

    say "the disk is replaced"
    prints 'is in /etc/fstab, but is not mounted' vstackfs node replace n3 /mnt/disk3
    install_disk spare /mnt/disk3 "$(manual_fstab_options)"
    vstackfs node replace n3 /mnt/disk3 --wait
    await state_is "ok 8 2"
}

boot_4() {
    say "the new disk is used after a boot"
    await state_is "ok 8 2"
    doctor_is_content
    vstackfs fsck --verify
    holds_videos /mnt/videos

    say "the settings are reset, with the library on another path"
    docker ps -q | xargs docker rm -f
    systemctl stop vstackfs
    mv /var/lib/vstack /var/lib/family
    sed -i 's|^DATA=.*|DATA=/var/lib/family|' /etc/vstack/mount.conf
    rm /var/lib/vstack-units/vstackfs.service # as on a host that has always had it there
    systemctl start vstackfs
    cp /usr/share/vstack/mount.conf /etc/vstack/mount.conf
}

boot_5() {
    say "no empty library is mounted, and doctor says why"
    await prints 'PROBLEM +units .*/var/lib/vstack holds no library.*/var/lib/family' vstackfs doctor
    refute mountpoint /mnt/videos
    refute test -e /var/lib/vstack
    sed 's|^DATA=.*|DATA=/var/lib/family|' /case/mount.conf >/etc/vstack/mount.conf
    await state_is "ok 8 2"
    holds_videos /mnt/videos

    say "a purge removes the settings, and nothing of the library"
    apt-get purge -y -q vstack >/dev/null
    refute test -e /etc/vstack
    test -d /var/lib/family/meta
}

run_this_boot
