#!/usr/bin/env bash
# Every intact disk contributes to a salvage: in .node, at a new path, or removed from the library.
# A node that cannot be read is named with the reason.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../recovery_lib.sh"

# salvage_from DISK...: with the data directory lost. It ends with the library mounted.
salvage_from() {
    local disk from=()
    for disk in "$@"; do from+=(--from "$CASE_DIR/$disk"); done
    rm -r "$DATA"
    vs salvage "${from[@]}" --into "$DATA/meta" >"$CASE_DIR/salvage.out" || fail "$(cat "$CASE_DIR/salvage.out")"
    vs_mount
    reads_back "salvaged from $*"
}

disks=()
for n in 1 2 3 4 5; do
    mkdir -p "$CASE_DIR/d$n/.node"
    disks+=(--disk "$CASE_DIR/d$n/.node")
    make_bytes "$WORK/video$n" $((2 * INLINE + n))
done
vs_mount "${disks[@]}"
cp "$WORK"/* "$MNT/"
stop_logged

# The new machine mounts the disks elsewhere. One has an older clone, which is given first.
for n in 1 2 3 4 5; do mv "$CASE_DIR/d$n" "$CASE_DIR/e$n"; done
cp -a "$CASE_DIR/e5" "$CASE_DIR/clone"
salvage_from e1 e2 e3 e4 e5
make_bytes "$WORK/video6" $((2 * INLINE))
cp "$WORK/video6" "$MNT/"
stop_logged

# n1 is taken for dead and removed, and turns out to work. Another disk has failed, so the repair cannot replace n1 meanwhile.
mv "$CASE_DIR/e1" "$CASE_DIR/shelf"
rm -r "$CASE_DIR/e2"
vs_mount
vs node remove n1 --force --mount "$MNT" >/dev/null
run_workers
stop_logged
salvage_from shelf e3 e4 clone e5
finds 'draining node n1' "$CASE_DIR/salvage.out" || fail "$(cat "$CASE_DIR/salvage.out")"
finds 'clone/.node: not used' "$CASE_DIR/salvage.out" || fail "$(cat "$CASE_DIR/salvage.out")"
vs_umount

(umask 077 && printf '[default]\naws_access_key_id = EXAMPLE\n' >"$WORK/keys")
vs_refused "cannot be read: .*aws_secret_access_key" salvage --from s3://videos/home --endpoint http://127.0.0.1:1 \
    --credentials "$WORK/keys" --into "$WORK/meta"
vs_refused "No such file or directory" salvage --from "$CASE_DIR/e2" --into "$WORK/meta"
