#!/usr/bin/env bash
# The life of a host that runs V-Stack in Docker, by the commands of the manual: first single.yaml, with a disk that dies and
# is replaced, and then the cluster of compose.yaml. A second container reads the library throughout. tests/platforms/life.sh
# runs it.
. "$(dirname "$0")/life_lib.sh"

LIBRARY=/srv/vstack/videos
EXAMPLES=/case/mount-examples/docker
PASSWORD='correct horse battery'

in_single() {
    docker compose -f $EXAMPLES/single.yaml exec -T vstack "$@"
}

reader_sees_videos() {
    docker exec reader diff -r /originals/Shows /media/videos/Shows
}

# As the kernel does when memory runs out. After `docker kill`, Docker would not restart the container.
kill_container() {
    local pid
    pid=$(docker inspect -f '{{.State.Pid}}' "$1")
    kill -KILL "$pid"
    await test ! -e "/proc/$pid"
}

boot_1() {
    local n
    say "the commands of the guide build the image and create a library"
    create_videos
    for n in 1 2 3 4 5; do install_disk "disk$n" "/disks/$n" "$(manual_fstab_options)"; done
    import_base_image
    cp -r source/mount-examples .
    cp vstack.deb $EXAMPLES
    typed guide/SHARING.md "### V-Stack in one container" '^make |web-user add'
    in_single vstackfs web-user add anna --role administer --web-users /data/web-users <<<"$PASSWORD"
    in_single test -s /etc/ssl/certs/ca-certificates.crt
    await curl -sSf http://127.0.0.1:8080/
    cp -r videos/Shows $LIBRARY/
    prints 'any 2 of 5 disks' in_single vstackfs status

    say "a second container reads the library, also after V-Stack's was killed"
    docker run -d --name reader --restart unless-stopped --network none -v /srv/vstack:/media:ro,rslave \
        -v /case/videos:/originals:ro debian:12-slim sh -c 'trap exit TERM; sleep infinity & wait'
    reader_sees_videos
    kill_container docker-vstack-1
    await reader_sees_videos
    holds_videos $LIBRARY

    say "a disk dies"
    destroy_disk disk3
    await prints 'degraded: disk n3 is down' in_single vstackfs status
    reader_sees_videos
}

boot_2() {
    say "both containers are back after a boot without that disk"
    await reader_sees_videos
    prints 'degraded: disk n3 is down' in_single vstackfs status

    say "the disk is replaced, and nothing is written below it"
    prints 'is in /etc/fstab, but is not mounted' in_single vstackfs node replace n3 /disks/3
    [ -z "$(ls -A /disks/3)" ]
    install_disk spare /disks/3 "$(manual_fstab_options)"
    in_single vstackfs node replace n3 /disks/3 --wait
    test -e /disks/3/store.id
    await prints 'any 2 of 5 disks' in_single vstackfs status
    in_single vstackfs fsck --verify
}

boot_3() {
    say "the library is healthy after a boot"
    await reader_sees_videos
    await in_single vstackfs status

    say "without its disks and its metadata, the container creates no library"
    docker compose -f $EXAMPLES/single.yaml stop
    umount /disks/?
    mount -t tmpfs absent /var/lib/vstack
    docker compose -f $EXAMPLES/single.yaml start
    await prints 'holds no library' docker compose -f $EXAMPLES/single.yaml logs
    docker compose -f $EXAMPLES/single.yaml down
    umount /var/lib/vstack

    say "the commands of the guide start a cluster"
    cd $EXAMPLES
    typed guide/SHARING.md "### A cluster in containers"
    cp -r /case/videos/Shows $LIBRARY/
    reader_sees_videos

    say "its mount, a node and a replica are killed"
    for name in mount n2 meta1; do kill_container "docker-$name-1"; done
    await reader_sees_videos
    await docker compose exec -T mount vstackfs status
}

boot_4() {
    say "the cluster is back after a boot"
    cd $EXAMPLES
    await reader_sees_videos
    await docker compose exec -T mount vstackfs status
    holds_videos $LIBRARY
}

run_this_boot
