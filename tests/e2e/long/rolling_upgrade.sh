#!/usr/bin/env bash
# A cluster of an earlier release is upgraded one process at a time, in several orders. After each step a file is
# published, all files are read, and every replica must apply the journal.
#
#   RELEASES="84c7961" ORDERS="metas,nodes,mount" bash tests/e2e/long/rolling_upgrade.sh
# limit: 3600
. "$(dirname "$0")/../releases_lib.sh"

declare -A FORMAT_OF=([84c7961]=1 [2f141ed]=2 [1df5161]=4 [d29d0aa7]=7 [a7aa1efd]=9)
RELEASES=${RELEASES:-84c7961 2f141ed 1df5161 d29d0aa7 a7aa1efd}
ORDERS=${ORDERS:-metas,nodes,mount mount,nodes,metas nodes,metas,mount mount,metas,nodes}
ELECTIONS_MAX=60

# A member that has just been restarted may still count as down.
store() {
    await "$PATIENCE_S" cp "$1" "$2"
}

works() {
    local name file
    step=$((step + 1))
    name=step-$step
    echo "  $*"
    make_bytes "$WORK/files/$name" $((200000 + step))
    mkdir "$MNT/inbox/$name.d"
    store "$WORK/files/$name" "$MNT/inbox/$name.d/$name"
    await "$PATIENCE_S" cmp "$WORK/files/$name" "$MNT/$name.d/$name"
    mv "$MNT/$name.d/$name" "$MNT/$name"
    for file in "$WORK"/files/*; do same "$file" "$MNT/${file##*/}"; done
    all_replicas_apply
}

has_leader() {
    meta_health_is 1 '.leader != null' true
}

# Restart other leaders, each with its own version, until replica $1 has won an election.
make_leader() {
    local leader
    for _ in $(seq $ELECTIONS_MAX); do
        await "$PATIENCE_S" has_leader
        leader=$(meta_health 1 .leader)
        [ "$leader" != "$1" ] || return 0
        [ "$leader" = null ] || restart_meta "$leader" "${build_of_meta[leader]}"
    done
    fail "replica $1 did not win any of $ELECTIONS_MAX elections"
}

upgrade_metas() {
    local id
    for id in 1 2; do
        restart_meta $id "$NEW"
        build_of_meta[id]=$NEW
        make_leader $id
        works "replica $id is new and leads"
        equal "format beside an old replica" "$(meta_health $id .format)" "${FORMAT_OF[$release]}"
        make_leader 3
        works "replica $id is new, and an old one leads"
    done
    restart_meta 1 "$OLD"
    works "replica 1 is old again"
    restart_meta 1 "$NEW"
    restart_meta 3 "$NEW"
    for id in 1 2 3; do await "$PATIENCE_S" meta_health_is $id '.format == .max_format' true; done
    works "all replicas are new"
}

upgrade_nodes() {
    local id
    for id in n1 n2; do restart_node $id "$NEW"; done
    works "two nodes are new"
    for id in n3 n4 n5; do restart_node $id "$NEW"; done
    works "all nodes are new"
}

upgrade_mount() {
    timeout "$PATIENCE_S" "$NEW/vstackfs" umount "$MNT"
    cl_mount "$MNT"
    works "the mount is new"
}

# An old release refuses the directory of a replica that has used a newer format, and leaves it intact.
downgrade_is_refused() {
    stop_process "$(meta_pid 3)"
    VSTACKFS=$OLD/vstackfs vs_refused 'replica 3 did not start: .* newer version' up --dir "$DATA"
    cl_daemons
    works "replica 3 is new again"
}

for release in $RELEASES; do
    use_release "$release"
    for order in $ORDERS; do
        echo "from $release: $order"
        step=0 build_of_meta=([1]="$OLD" [2]="$OLD" [3]="$OLD")
        mkdir "$WORK/files"
        VSTACKFS=$OLD/vstackfs cl_daemons --metas 3
        VSTACKFS=$OLD/vstackfs cl_mount "$MNT"
        works "all members are old"
        for kind in ${order//,/ }; do "upgrade_$kind"; done
        await "$PATIENCE_S" status_is .state ok
        vs fsck --mount "$MNT" >"$CASE_DIR/fsck" || fail "fsck: $(cat "$CASE_DIR/fsck")"
        refute grep -r 'applying a change failed' "$DATA/log"
        downgrade_is_refused
        timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT"
        cl_down
        rm -r "$DATA" "$MNT.data" "$WORK/files"
    done
done
