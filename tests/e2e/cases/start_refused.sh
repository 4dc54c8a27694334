#!/usr/bin/env bash
# A start or an end that is refused says so in one sentence: what, why, what to do; and leaves nothing
# in folders that are not ours. In a mount namespace of its own, for disks that are full or read-only.
if [ -z "${VS_OWN_MOUNTS:-}" ] && [ "$(id -u)" -eq 0 ]; then
    # slave: what others unmount goes here, too
    VS_OWN_MOUNTS=1 exec unshare --mount --propagation slave bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
need_root "it mounts disks that are full or read-only"

# refused PATTERN PROGRAM ARGUMENT...: exit code 1, one line on standard error, like that.
refused() {
    local pattern=$1 rc=0 said
    shift
    said=$(timeout "$PATIENCE_S" "$@" 2>&1 </dev/null) || rc=$?
    equal "exit code of $* (it said: $said)" "$rc" 1
    equal "lines of $* (it said: $said)" "$(wc -l <<<"$said")" 1
    grep -Eq -- "$pattern" <<<"$said" || fail "$*: said '$said', expected $pattern"
}

# ---- folders of others ---------------------------------------------------------------------------

foreign=$CASE_DIR/foreign
mkdir "$foreign"
echo hi >"$foreign/letter.txt"
refused "$foreign contains other files \(letter.txt\).*empty or a new directory" "$VSTACKFS" --data "$foreign" "$MNT"
refused "letter.txt" "$VSTACKFS" --cluster "$foreign/letter.txt" "$MNT"
refused "there is no cluster file .*vstackfs up --dir" "$VSTACKFS" --cluster "$foreign/none.json" "$MNT"
equal "the foreign folder" "$(ls -A "$foreign")" letter.txt
refused "missing value: --data DIR" "$VSTACKFS" "$MNT" --data
refused "Not a directory.*give another" "$VSTACKFS" --data "$foreign/letter.txt" "$MNT"
refused "Not a directory.*empty directory" "$VSTACKFS" --data "$DATA" "$foreign/letter.txt"
refused "No such file.*mkdir" "$VSTACKFS" --data "$DATA" "$MNT/none"
refused "not empty" "$VSTACKFS" --data "$DATA" "$foreign"

# ---- disks ---------------------------------------------------------------------------------------

mkdir "$CASE_DIR/full" "$CASE_DIR/ro"
mount -t tmpfs -o size=64k full "$CASE_DIR/full"
mount -t tmpfs -o ro ro "$CASE_DIR/ro"
meta=$(dirname "$VSTACKFS")/vstack-meta
for disk in full ro; do
    why='No space left.*free some'
    [ $disk = full ] || why='Read-only.*writable'
    refused "$why" "$VSTACKFS" --data "$CASE_DIR/$disk" "$MNT"
    refused "$why" "$VSTACKFS" -f --data "$CASE_DIR/$disk" "$MNT"
    refused "$CASE_DIR/$disk.*(full|read-only)" "$meta" --trust-local-users --id 1 --listen 127.0.0.1:0 --data "$CASE_DIR/$disk"
done
umount "$CASE_DIR/full" "$CASE_DIR/ro"

# ---- a store that is there -----------------------------------------------------------------------

mkdir "$CASE_DIR/d1" "$CASE_DIR/d2" "$CASE_DIR/new" "$CASE_DIR/other"
timeout "$PATIENCE_S" "$VSTACKFS" --data "$DATA" --disk "$CASE_DIR/d1" --disk "$CASE_DIR/d2" "$MNT" >"$WORK/out"
grep -q 'survives  *corruption in any 1 node, not the loss of this one disk' "$WORK/out" ||
    fail "two stores on one disk: $(cat "$WORK/out")"
refused "$DATA is in use .*vstackfs umount $MNT\)" "$VSTACKFS" --data "$DATA" "$CASE_DIR/other"
refused "$MNT is mounted already.*vstackfs umount $MNT" "$VSTACKFS" --data "$CASE_DIR/x" "$MNT"
chmod 755 "$CASE_DIR"
if as_nobody test -x "$VSTACKFS"; then
    refused "$MNT was mounted by another user.*sudo vstackfs umount $MNT" \
        setpriv --reuid "$NOBODY" --regid "$NOBODY" --clear-groups "$VSTACKFS" umount "$MNT"
fi
vs_umount
refused "is not a V-Stack mount" "$VSTACKFS" umount "$MNT"
# Another order or spelling is no new disk; a new one is added, and one that is not there is refused.
ln -s d1 "$CASE_DIR/link"
timeout "$PATIENCE_S" "$VSTACKFS" --data "$DATA" --disk "$CASE_DIR/new/../d2" --disk "$CASE_DIR/link/" "$MNT"
vs_umount
refused "$CASE_DIR/not-there does not exist" "$VSTACKFS" --data "$DATA" --disk "$CASE_DIR/not-there" "$MNT"
timeout "$PATIENCE_S" "$VSTACKFS" --data "$DATA" --disk "$CASE_DIR/d1" --disk "$CASE_DIR/new" "$MNT" >"$WORK/out"
grep -q '1 new disk was added' "$WORK/out" || fail "a disk was added: $(cat "$WORK/out")"
equal "stores" "$(vs_status '.nodes | length')" 3
vs_umount
# Without metadata, the advice names the disks.
mv "$DATA/meta" "$WORK/meta"
refused "recover --data '$DATA' --disk '$CASE_DIR/d1' --disk '$CASE_DIR/d2'" "$VSTACKFS" --data "$DATA" --disk "$CASE_DIR/d1" --disk "$CASE_DIR/d2" "$MNT"
refused "vstackfs recover --data '$DATA'" "$VSTACKFS" --data "$DATA" "$MNT"
mv "$WORK/meta" "$DATA/meta"

# ---- no FUSE -------------------------------------------------------------------------------------

mknod "$WORK/null" c 1 3
mount --bind "$WORK/null" /dev/fuse
refused "cannot mount on $MNT" "$VSTACKFS" --data "$DATA" "$MNT"
umount /dev/fuse
