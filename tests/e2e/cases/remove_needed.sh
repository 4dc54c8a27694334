#!/usr/bin/env bash
# No command or route removes or replaces a node that a file needs, unless the file is given up.
. "$(dirname "$0")/../cluster_lib.sh"

node() {
    vs node "$@" --mount "$MNT"
}
needed() { # PATTERN ARGUMENT...
    vs_refused "$1.*--give-up-files" node "${@:2}" --mount "$MNT"
}
unplug() {
    local name
    for name; do mv "$DATA/nodes/$name" "$WORK/$name"; done
}
plug_in() {
    local name
    for name; do mv "$WORK/$name" "$DATA/nodes/$name"; done
}

make_bytes "$WORK/video" 300000
mkdir "$WORK"/new{1,2,3}

# ---- a mount with its own disks ----
vs_mount
mkdir "$MNT/Family"
cp "$WORK/video" "$MNT/Family/wedding.mkv"
cp "$WORK/video" "$MNT/deleted.mkv"
echo "in the metadata" >"$MNT/small.nfo"
rm "$MNT/deleted.mkv"
unplug n1 n2 n3 # The mount has not noticed that yet.
needed '2 files may be lost without n1: Family/wedding.mkv and 1 in the trash' remove n1
vs_remount
for name in n1 n2 n3; do needed "without $name: Family/wedding.mkv" remove $name; done
needed 'Family/wedding.mkv' replace n1 "$WORK/new1"
equal "files on the new disk" "$(ls -A "$WORK/new1")" ""

# With three fragments left, the other two disks can go.
plug_in n3
await "$PATIENCE_S" node_is n3 up
node remove n1 | tee "$WORK/removed" | finds 'removed'
refute grep 'may be deleted' "$WORK/removed" # Its disk is not there to be examined.
same "$WORK/video" "$MNT/Family/wedding.mkv"

# A node that was replaced is in the placement, but has no fragment until it is repaired.
vs_umount
unplug n3
vs_mount
node replace n2 "$WORK/new2" --give-up-files
needed 'without n3: Family/wedding.mkv' remove n3
node remove n3 --give-up-files | finds 'lists the files that are lost'
vs_umount

# A file that no disk can bring back does not keep further ones.
unplug n4
vs_mount
node replace n4 "$WORK/new3"
vs_umount

# ---- a cluster ----
DATA=$CASE_DIR/cluster
cl_up --metas 1
cp "$WORK/video" "$MNT/wedding.mkv"
await_full_redundancy
cl_kill9 n1 n2 n3
for name in n1 n2 n3; do await "$PATIENCE_S" node_is $name down; done
is_refused() {
    ! node remove n1 || fail "n1 was removed"
    tail -n 1 "$CASE_DIR/vstackfs.err" | finds 'without n1: wedding.mkv'
}
await "$PATIENCE_S" is_refused # The replica may still count n1 as in use.
needed 'without n1: wedding.mkv' replace n1 "$WORK/new1"
remove_by_route() {
    curl -s -m "$PATIENCE_S" -d "{\"state\":\"gone\"$1}" "$(jq -r '.metas[0].url' "$DATA/cluster.json")/nodes/n1/state"
}
remove_by_route "" | jq -r '"\(.code) \(.error)"' | finds '^needed .*wedding.mkv'
equal "state of n1" "$(remove_by_route ',"give_up_files":true' | jq -r .state)" gone
await "$PATIENCE_S" node remove n2 --give-up-files
cl_down
