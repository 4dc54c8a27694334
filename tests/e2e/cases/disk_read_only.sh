#!/usr/bin/env bash
# Read-only disks are read from, also after a crash, and written to again when they are remounted read-write. -o ro
# mounts a library that is entirely read-only, and nothing can change it. The same holds for vstack-node.
. "$(dirname "$0")/../node_lib.sh"
need_root "it remounts disks"

d=$CASE_DIR/d
at_exit() {
    daemon_end
    for dir in $(our_mounts); do [ "$dir" = "$MNT" ] || umount -l "$dir"; done
}
remount() { # ro|rw DIR...
    local dir
    for dir in "${@:2}"; do await "$PATIENCE_S" mount -o "remount,$1" "$dir"; done
}
states() {
    vs_status '[.nodes[].state] | join(" ")'
}
states_are() {
    [ "$(states)" = "$1" ]
}

disks=()
for dir in "$DATA" "$NODE_DATA" "$d"{1,2,3,4,5}; do
    mkdir "$dir"
    mount -t tmpfs -o size=300M disk "$dir"
    [[ $dir != "$d"? ]] || disks+=(--disk "$dir")
done
export TMPDIR=$CASE_DIR/tmp
mkdir "$TMPDIR"
make_bytes "$WORK/old" $((CHUNK + 1))
vs_mount "${disks[@]}"
cp "$WORK/old" "$MNT/old"
cp "$WORK/old" "$MNT/deleted"
vs_umount

# ---- three of five disks ----
remount ro "$d"{2,3,4}
vs_mount
equal "states" "$(states)" "up readonly readonly readonly up"
advice_matches 'Disks n2, n3, n4 are read-only'
same "$WORK/old" "$MNT/old"
rm "$MNT/deleted"
cured_by node_read_only remount rw "$d"{2,3,4}
await 10 states_are "up up up up up"
make_bytes "$WORK/new" "$MIB"
cp "$WORK/new" "$MNT/new"
await_full_redundancy
equal "redundancy" "$(vattr "$MNT/new" stored_as)" rs:3+2

# ---- everything, after a crash: the newest file is only in the logs ----
echo small >"$WORK/last"
cp "$WORK/last" "$MNT/last"
vs_kill9
force_umount "$MNT"
remount ro "$DATA" "$d"{1,2,3,4,5}
vs_refused 'Read-only.*-o ro' --data "$DATA" "$MNT"
said=$("$VSTACKFS" -o ro --data "$DATA" "$MNT" 2>&1) # returns only if the mount has closed this pipe
equal "output" "$said" ""
reads_back "read-only"
equal "lost chunks" "$(vs_status .chunks_lost)" 0
expect_errno EROFS mkdir "$MNT/folder"
force_writable "$MNT"
expect_errno EROFS mkdir "$MNT/folder"
refute cp "$WORK/last" "$MNT/another"
refute rm "$MNT/old"
vs_umount
equal "temporary files" "$(ls -A "$TMPDIR")" ""

# ---- a read-only disk can be replaced, and is then released ----
remount rw "$DATA" "$d"{1,2,3,4}
vs_mount
reads_back "writable again"
mkdir "${d}6"
vs node replace n5 "${d}6" --mount "$MNT" >/dev/null
await 10 umount "${d}5"
vs_umount

# ---- vstack-node ----
node_start
equal "put" "$(node_put "$(node_key 1)" "$WORK/new")" 201
daemon_kill9
remount ro "$NODE_DATA"
node_start
equal "get" "$(node_get "$(node_key 1)" "$CASE_DIR/got")" 200
same "$WORK/new" "$CASE_DIR/got"
equal "put" "$(node_put "$(node_key 2)" "$WORK/last")" 403
equal "delete" "$(node_delete "$(node_key 1)")" 403
remount rw "$NODE_DATA"
is_ready_again() {
    [ "$(wc -l <"$CASE_DIR/daemon.out")" -eq 2 ]
}
await 10 is_ready_again
DAEMON_URL=http://127.0.0.1:$(sed -n '2s/.*://p' "$CASE_DIR/daemon.out")
equal "put" "$(node_put "$(node_key 2)" "$WORK/last")" 201
daemon_stop
