# shellcheck shell=bash
# Seven nodes on loop devices that can sleep (sleepy_disk.py). Source it after lib.sh.
#
#   move_nodes_to_disks          moves the stopped nodes of $DATA there; release_disks unmounts them
#   library_on_disks ext4|btrfs  creates a library with $MNT/video, and does that; it is not mounted
#   disks_used COMMAND...        prints the nodes whose device the command has read or written
#   uses_disks "n1 n2" COMMAND   the command needs these devices and no other
#   check_browsing  check_spin_up  check_home_nodes "n1 n2"      on a mounted library with $MNT/video
#   set_disk_type ssd n6 n7      from the next start of these nodes on
need_root "it mounts disk images"

NODES=(n1 n2 n3 n4 n5 n6 n7)
VIDEO_BYTES=$((3 * MIB)) # too small to start a rebalancing
DISKS=$CASE_DIR/disks
# Shorter than a spin-up, and longer than a stall of the machine.
export VSTACK_MIN_TIMEOUT=5
declare -A COUNTERS

make_bytes "$WORK/video" "$VIDEO_BYTES"

set_disk_type() {
    local node
    for node in "${@:2}"; do setfattr -n user.vstack.disk -v "$1" "$DATA/nodes/$node"; done
}

move_nodes_to_disks() { # [btrfs]
    local node dir options=loop,noatime
    # Otherwise ext4 reads its bitmaps at a random time after the mount.
    [ "${1:-}" = btrfs ] || options+=,no_prefetch_block_bitmaps
    mkdir "$DISKS"
    for node in "${NODES[@]}"; do
        dir=$DATA/nodes/$node
        truncate -s 256M "$DISKS/$node"
        if [ "${1:-}" = btrfs ]; then
            mkfs.btrfs -q --rootdir "$dir" "$DISKS/$node" >/dev/null
        else
            mkfs.ext4 -q -b 4096 -E lazy_itable_init=0,lazy_journal_init=0 -d "$dir" "$DISKS/$node"
        fi
        : >"$DISKS/$node.file"
        python3 "$ROOT/tests/e2e/sleepy_disk.py" "$DISKS/$node" "$DISKS/$node.file"
        mount -t "${1:-ext4}" -o "$options" "$DISKS/$node.file" "$dir"
        umount -l "$DISKS/$node.file"
        rm -df "$dir/lost+found"
        COUNTERS[$node]=/sys/block/$(basename "$(findmnt -no SOURCE "$dir")")/stat
        set_disk_type hdd "$node"
        setfattr -n user.vstack.standby -v 1 "$dir"
    done
}

# Sets DISK_OPTIONS.
library_on_disks() {
    local node
    for node in "${NODES[@]}"; do
        mkdir -p "$DATA/nodes/$node"
        DISK_OPTIONS+=(--disk "$DATA/nodes/$node")
    done
    vs_mount "${DISK_OPTIONS[@]}"
    cp "$WORK/video" "$MNT/video"
    await "$PATIENCE_S" log_is_written
    vs_umount
    move_nodes_to_disks "$1"
}

release_disks() {
    local node
    rm -f "$DISKS"/*.hung "$DISKS"/*.asleep
    for node in "${!COUNTERS[@]}"; do ! mountpoint -q "$DATA/nodes/$node" || umount -l "$DATA/nodes/$node"; done
}

io_count() { # NODE requests|sectors
    local stat
    read -ra stat <"${COUNTERS[$1]}"
    if [ "$2" = requests ]; then echo $((stat[0] + stat[4])); else echo $((stat[2] + stat[6])); fi
}

sync_disks() {
    sync -f "$DATA"/nodes/n?
}

drop_disk_caches() {
    sync_disks
    python3 -c '
import contextlib, glob, os, sys
for path in glob.glob(glob.escape(sys.argv[1]) + "/*/*"):
    with contextlib.suppress(FileNotFoundError):  # an old checkpoint
        os.posix_fadvise(os.open(path, os.O_RDONLY), 0, 0, os.POSIX_FADV_DONTNEED)' "$DATA/nodes"
}

log_is_written() {
    status_is .metadata_copy_lag_ms 0
}

# The first scrub of a node begins up to 10 s after it has got its first fragment.
disks_are_scrubbed() {
    status_is 'all(.nodes[]; .verified_s > 0 or .fragments == 0) | tostring' true
}

disks_are_idle() {
    status_is '[.nodes[] | select(.idle) | .id] | sort | join(" ")' "${NODES[*]}"
}

# The final sync shows what the command has left in the page cache. It is a request itself, so only its sectors count.
disks_used() {
    local node used=()
    local -A requests sectors
    drop_disk_caches
    for node in "${NODES[@]}"; do
        requests[$node]=$(io_count "$node" requests)
        sectors[$node]=$(io_count "$node" sectors)
    done
    "$@" >"$CASE_DIR/output" 2>>"$CASE_DIR/vstackfs.err" || fail "$*: exit code $?"
    await "$PATIENCE_S" log_is_written
    for node in "${NODES[@]}"; do [ "$(io_count "$node" requests)" = "${requests[$node]}" ] || sectors[$node]=used; done
    sync_disks
    for node in "${NODES[@]}"; do [ "$(io_count "$node" sectors)" = "${sectors[$node]}" ] || used+=("$node"); done
    echo "${used[*]}"
}

# A background job, such as the first scrub, can use a disk at any time, so the measurement is awaited. It cannot hide a
# disk that the command needs, because the page cache is emptied each time.
has_used() {
    local used
    used=$(disks_used "${@:2}") || exit 1
    echo "${*:2}: $used" >>"$CASE_DIR/vstackfs.err" # shown if the case fails
    [ "$used" = "$1" ]
}
uses_disks() {
    await "$PATIENCE_S" has_used "$@"
}

browse() {
    ls -lR "$MNT/" && getfattr -d -m - "$MNT/video" && df "$MNT" && reported vs status --mount "$MNT" &&
        vs df --mount "$MNT" && cat "$MNT/.vstack/metrics" && sleep 1.2 # Nodes are probed once a second.
}

check_browsing() {
    equal "disk types" "$(vs_status '[.nodes[].disk_type] | join(" ")')" "hdd hdd hdd hdd hdd hdd hdd"
    uses_disks "" browse
}

rename_twice() {
    mv "$MNT/video" "$MNT/renamed" && mv "$MNT/renamed" "$MNT/video"
}

check_home_nodes() {
    uses_disks "$1" rename_twice
}

# stall_disks SECONDS: the next request to each disk takes this long.
stall_disks() {
    local node
    for node in "${NODES[@]}"; do
        echo "$1" >"$DISKS/seconds"
        mv "$DISKS/seconds" "$DISKS/$node.asleep"
    done
}

# fall_asleep SECONDS [cached]: the hard disks spin down, and will need this time to spin up.
fall_asleep() {
    rm -f "$DISKS"/*.woken "$DISKS"/*.asleep
    if [ $# = 1 ]; then drop_disk_caches; else sync_disks; fi
    sleep 4 # The nodes must have noticed that I/O, so that their reports are not those from before it.
    await "$PATIENCE_S" disks_are_idle
    stall_disks "$1"
}

disks_that_are() { # asleep, waking or woken: their number
    find "$DISKS" -name "*.$1" | wc -l
}

disks_have_a_request() { # at least COUNT of them, after stall_disks 0
    [ "$(disks_that_are woken)" -ge "$1" ]
}

# expect_joint_spin_up COMMAND...: starts it in the background, after stall_disks 0. No disk responds until the caller
# removes $DISKS/*.hung, so a command that wakes them in turn never reaches the last one.
expect_joint_spin_up() {
    local node
    for node in "${NODES[@]}"; do : >"$DISKS/$node.hung"; done
    "$@" &
    await "$PATIENCE_S" disks_have_a_request "${#NODES[@]}"
}

# watch_nodes PID: no node may look failed while this process runs. Sets $most_waking and $was_reported.
watch_nodes() {
    local waking
    most_waking=0 was_reported=false
    until process_gone "$1"; do
        vs_status .nodes >"$CASE_DIR/nodes.json"
        equal "failed nodes" "$(jq -c '.[] | select(.state != "up" or .hung or .breaker != "closed")' \
            "$CASE_DIR/nodes.json")" ""
        $was_reported || was_reported=$(jq 'any(.waking)' "$CASE_DIR/nodes.json")
        waking=$(disks_that_are waking)
        most_waking=$((waking > most_waking ? waking : most_waking))
        moment 70
    done
    wait "$1"
}

# $MNT/video is in no cache. Sets $DATA_DISK to the image of a disk with data fragments.
check_spin_up() {
    # A new library uses each node once for these two, which would wake its disk. Node daemons take their time.
    run_workers
    await "$PATIENCE_S" store_versions_are 4
    await "$PATIENCE_S" disks_are_scrubbed
    fall_asleep 6
    cmp "$WORK/video" "$MNT/video" &
    watch_nodes $!
    await "$PATIENCE_S" log_is_written
    grep -r --include '*.waking' --include '*.woken' ' for ' "$DISKS" # shown if the case fails
    equal "disks that spun up side by side for a read" "$most_waking" 3
    equal "disks that still sleep" "$(disks_that_are asleep)" 4
    DATA_DISK=$(find "$DISKS" -name '*.woken' -print -quit)
    DATA_DISK=${DATA_DISK%.woken}

    fall_asleep 10
    cp "$WORK/video" "$MNT/second" &
    watch_nodes $!
    at_least "disks that spun up side by side for a write" "$most_waking" 3
    equal "status has reported the spin-up" "$was_reported" true
    equal "scheme" "$(vattr "$MNT/second" stored_as)" rs:3+2
    rm -f "$DISKS"/*.asleep
    await "$PATIENCE_S" log_is_written
    same "$WORK/video" "$MNT/second"
}
