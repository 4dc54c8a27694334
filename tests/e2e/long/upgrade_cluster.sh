#!/usr/bin/env bash
# A cluster of an earlier release is killed, and upgraded. Old and new members never work together, a new minority leaves the way back
# open, and a new majority has every file.
#
#   RELEASES="0dce9303" bash tests/e2e/long/upgrade_cluster.sh
# limit: 3600
. "$(dirname "$0")/../releases_lib.sh"

RELEASES=${RELEASES:-84c7961 2f141ed 1df5161 d29d0aa7 a7aa1efd 0dce9303}
REMEDY='install the same release of V-Stack on every machine'

# shellcheck disable=SC2034  # for cl_daemons
old() {
    local UP_OPTIONS=()
    VSTACKFS=$OLD/vstackfs "$@"
}

# A member that has just been restarted may still count as down.
works() {
    local name file
    step=$((step + 1))
    name=step-$step
    echo "  $*"
    make_bytes "$WORK/files/$name" $((200000 + step))
    await "$PATIENCE_S" cp "$WORK/files/$name" "$MNT/inbox/$name"
    await "$PATIENCE_S" cmp "$WORK/files/$name" "$MNT/$name"
    for file in "$WORK"/files/*; do same "$file" "$MNT/${file##*/}"; done
}

plain_http "earlier releases have no TLS by default"
for release in $RELEASES; do
    use_release "$release"
    echo "from $release"
    step=0
    mkdir "$WORK/files"
    old cl_daemons --metas 3
    install -D "$OLD/vstackfs" "$WORK/installed/vstackfs"
    # With its shipped timeouts, because it is unmounted without its replicas.
    (
        unset VSTACK_MIN_TIMEOUT VSTACK_METADATA_TIMEOUT
        VSTACKFS=$WORK/installed/vstackfs cl_mount "$MNT"
    )
    works "all members are old"

    mkdir -p "$WORK/new"
    vs_refused "$REMEDY" --cluster "$DATA/cluster.json" --data "$WORK/new.data" "$WORK/new"
    vs_refused "another cluster format; $REMEDY" status --cluster "$DATA/cluster.json"
    if [ "$release" = 0dce9303 ]; then # Its mount could not share locks after a restart.
        cp "$NEW/vstackfs" "$WORK/installed.new"
        mv "$WORK/installed.new" "$WORK/installed/vstackfs"
        vs_refused 'another cluster format; .* unmount and mount again' restart "$MNT"
    fi
    restart_meta 1 "$NEW"
    works "replica 1 is new, and is not used"
    equal "its leader" "$(meta_health 1 .leader)" null
    old restart_meta 1 "$OLD"
    works "replica 1 is old again"
    all_replicas_apply

    # The replicas then have entries of the old format to apply again.
    kill9_each meta_pid 1 2 3
    cl_daemons
    refute timeout "$PATIENCE_S" mkdir "$MNT/by the old mount"
    await "$PATIENCE_S" grep -q "does not have cluster format .*$REMEDY" "$DATA"/log/meta-*.log
    timeout "$PATIENCE_S" "$NEW/vstackfs" umount "$MNT"
    cl_down
    cl_daemons
    cl_mount "$MNT"
    works "all members are new"
    absent "$MNT/by the old mount"
    all_replicas_apply
    await "$PATIENCE_S" status_is .state ok
    vs fsck --mount "$MNT" >"$CASE_DIR/fsck" || fail "fsck: $(cat "$CASE_DIR/fsck")"
    refute grep -r 'applying a change failed' "$DATA/log"

    # An old release refuses the directory of a replica that has used a newer format, and leaves it intact.
    stop_process "$(meta_pid 3)"
    old vs_refused 'replica 3 did not start: .* newer version' up --dir "$DATA"
    cl_daemons
    works "replica 3 is new again"
    timeout "$PATIENCE_S" "$VSTACKFS" umount "$MNT"
    cl_down
    rm -r "$DATA" "$MNT.data" "$WORK/files"

    echo "  the same for embedded metadata, after a mount that has written no file"
    old vs_mount
    old vs_umount
    vs_mount
    vs_umount
    old vs_refused 'newer version' --data "$DATA" "$MNT"
    rm -r "$DATA"
done
