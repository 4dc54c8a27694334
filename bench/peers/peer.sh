#!/usr/bin/env bash
# Starts and mounts one of the file systems that run.py, players.py and disks.py compare. All its files are below DIR, and it is mounted on DIR/mnt.
#
#   bench/peers/peer.sh NAME start|mount|umount DIR
#
# Run it only in private mount, network and PID namespaces, as run.py does: nothing here stops the daemons.
# VSTACKFS and WEED name the programs of V-Stack and SeaweedFS.
# shellcheck disable=SC2317  # functions are called by name
set -euo pipefail
NAME=${1:?name} ACTION=${2:?action} DIR=${3:?directory}
MNT=$DIR/mnt
VSTACKFS=${VSTACKFS:-vstackfs} WEED=${WEED:-weed}

await() {
    for _ in {1..600}; do
        ! "$@" || return 0
        sleep 0.1
    done
    echo "peer.sh: timed out: $*" >&2
    return 1
}

# ---- V-Stack: five nodes, 3+2. No scrub runs during the measurements, as on MooseFS. ----

embedded_start() { :; }
embedded_mount() {
    local disks=() disk
    for disk in "$DIR"/d[1-5]; do # the hard disks of disks.py
        mountpoint -q "$disk" || continue
        mkdir -p "$disk/node"
        setfattr -n user.vstack.disk -v hdd "$disk/node"
        disks+=(--disk "$disk/node")
    done
    "$VSTACKFS" --data "$DIR/data" --scrub-rate 0 "${disks[@]}" "$MNT"
}
embedded_umount() { "$VSTACKFS" umount "$MNT"; }

# A node begins its first scrub as soon as it has data, and the next one 14 days later.
cluster_start() { # [OPTION]...; without any, it has no TLS
    "$VSTACKFS" up --dir "$DIR/data" "${@:---trust-local-users}" "$MNT"
    head -c 1M /dev/urandom >"$MNT/first.bin"
    "$VSTACKFS" scrub --mount "$MNT" --wait
    cluster_umount
}
cluster_mount() { "$VSTACKFS" --cluster "$DIR/data/cluster.json" "$MNT"; }
cluster_umount() { "$VSTACKFS" umount "$MNT"; }

tls_start() { cluster_start --tls; }
tls_mount() { cluster_mount; }
tls_umount() { cluster_umount; }

single_start() { cluster_start --tls --metas 1; }
single_mount() { cluster_mount; }
single_umount() { cluster_umount; }

# ---- mergerfs: five directories, with its fastest ordinary options ----

mergerfs_start() { mkdir "$DIR"/d{1..5}; }
mergerfs_mount() {
    mergerfs -o allow_other,use_ino,cache.files=off,category.create=mfs \
        "$DIR/d1:$DIR/d2:$DIR/d3:$DIR/d4:$DIR/d5" "$MNT"
}
mergerfs_umount() { await umount "$MNT"; }

# ---- GlusterFS: five bricks, redundancy 2. It refuses the name localhost, so the host name must resolve to 127.0.0.1. ----

gluster_start() {
    local bricks=() n
    mkdir "$DIR/state"
    cat >"$DIR/glusterd.vol" <<VOLUME
volume management
    type mgmt/glusterd
    option working-directory $DIR/state
    option transport-type socket
    option transport.socket.bind-address 127.0.0.1
    option transport.socket.listen-port 24007
    option transport.address-family inet
end-volume
VOLUME
    glusterd --volfile="$DIR/glusterd.vol" -p "$DIR/glusterd.pid" -l "$DIR/glusterd.log"
    await gluster --mode=script pool list
    for n in {1..5}; do bricks+=("$HOSTNAME:$DIR/b$n"); done
    gluster --mode=script volume create bench disperse 5 redundancy 2 "${bricks[@]}" force
    gluster --mode=script volume start bench
    sleep 2
}
gluster_mount() { mount -t glusterfs -o log-file="$DIR/client.log" "$HOSTNAME:/bench" "$MNT"; }
gluster_umount() { await umount "$MNT"; }

# ---- MooseFS: a master and five chunkservers, three copies. It refuses loopback addresses. ----

MOOSE=10.77.0.1

moosefs_settings() { # DATA_PATH KEY VALUE...
    printf '%s = %s\n' WORKING_USER root WORKING_GROUP root LOCK_MEMORY 0 NICE_LEVEL 0 DATA_PATH "$@"
}

moosefs_start() {
    local n
    ip address add "$MOOSE/32" dev lo
    mkdir "$DIR/master"
    printf 'MFSM NEW' >"$DIR/master/metadata.mfs"
    echo '* / rw,alldirs,admin,maproot=0:0' >"$DIR/exports.cfg"
    moosefs_settings "$DIR/master" EXPORTS_FILENAME "$DIR/exports.cfg" >"$DIR/master.cfg"
    mfsmaster -c "$DIR/master.cfg" start
    for n in {1..5}; do
        mkdir "$DIR/c$n" "$DIR/h$n"
        echo "$DIR/h$n" >"$DIR/hdd$n.cfg"
        moosefs_settings "$DIR/c$n" HDD_CONF_FILENAME "$DIR/hdd$n.cfg" HDD_LEAVE_SPACE_DEFAULT 256MiB HDD_TEST_FREQ 86400 \
            MASTER_HOST "$MOOSE" CSSERV_LISTEN_PORT "1943$n" >"$DIR/cs$n.cfg"
        mfschunkserver -c "$DIR/cs$n.cfg" start
    done
    sleep 6
}
moosefs_mount() {
    mfsmount "$MNT" -H "$MOOSE" -o allow_other
    mfssetgoal 3 "$MNT"
}
moosefs_umount() { await umount "$MNT"; }

# ---- SeaweedFS: a master, five volume servers and a filer, three copies ----

weed_daemon() { # LOG ARGUMENT...
    (cd "$DIR" && exec setsid "$WEED" "${@:2}" >"$1.log" 2>&1) &
}

seaweedfs_start() {
    local n
    mkdir "$DIR"/{master,filer} "$DIR"/v{1..5}
    weed_daemon master master -ip=127.0.0.1 -peers=none -telemetry=false -mdir="$DIR/master" -defaultReplication=002 \
        -volumeSizeLimitMB=1024
    for n in {1..5}; do
        weed_daemon "v$n" volume -ip=127.0.0.1 -port="808$n" -master=127.0.0.1:9333 -dir="$DIR/v$n" -max=40
    done
    weed_daemon filer filer -ip=127.0.0.1 -master=127.0.0.1:9333 -defaultStoreDir="$DIR/filer"
    sleep 30 # A new master creates no volumes while it waits for volume servers.
}
seaweedfs_mount() {
    weed_daemon mount mount -filer=127.0.0.1:8888 -dir="$MNT" -cacheDir="$(mktemp -d "$DIR/cache.XXXXXX")" -replication=002
}
seaweedfs_umount() { await umount "$MNT"; }

mkdir -p "$MNT"
"${NAME}_$ACTION"
[ "$ACTION" != mount ] || await mountpoint -q "$MNT"
