#!/usr/bin/env bash
# vstackfs doctor finds what is wrong, and nothing is wrong any more after its remedies.
if [ -z "${VS_OWN_MOUNTS:-}" ] && [ "$(id -u)" -eq 0 ]; then # it hides a directory of /sys
    VS_OWN_MOUNTS=1 exec unshare --mount --propagation slave bash "$0" "$@"
fi
. "$(dirname "$0")/../cluster_lib.sh"
need_root "it changes the read-ahead and the propagation of a mount"

# look: ask the doctor; finding CHECK: what it then said of this: true or false.
look() { reported vs doctor --json "$MNT" >"$WORK/said"; }
finding() { jq -r --arg c "$1" '.findings[] | select(.check == $c) | .ok' "$WORK/said"; }

cl_up --metas 3
look
for check in clocks libraries versions mount; do equal "$check" "$(finding $check)" true; done
equal "all stores are on one disk" "$(finding disks)" false
cl_down

# A missing library is named by its soname, which is the same in every distribution.
rocksdb=$(realpath "$(gcc -print-file-name=librocksdb.so)")
soname=$(readelf -d "$rocksdb" | sed -n 's/.*SONAME.*\[\(.*\)\]/\1/p')
# shellcheck disable=SC2016  # expanded by the inner shell
reported unshare --mount sh -c 'mount --bind /dev/null "$1" && "$2" doctor --json' - "$rocksdb" "$VSTACKFS" >"$WORK/said"
equal "remedy for a missing library" "$(jq -r '.findings[] | select(.check == "libraries") | .mend' "$WORK/said")" \
    "install the package that provides $soname"

# Stores on two disks, and what else can be wrong with a mount.
mkdir "$CASE_DIR"/disk{1,2}
for n in 1 2; do mount -t tmpfs -o size=1g vstack-test "$CASE_DIR/disk$n"; done
mkdir "$CASE_DIR"/disk1/{a,b,c,d}
DATA=$CASE_DIR/data2
# A mount raises its read-ahead again and again for 10 s, unless it cannot do so the first time.
mount -t tmpfs vstack-test /sys/class/bdi
vs_mount --disk="$CASE_DIR"/{disk1/{a,b,c,d},disk2}
await "$PATIENCE_S" grep -q 'read-ahead stays' "$DATA/vstackfs.log"
umount /sys/class/bdi
parent=$(findmnt -no TARGET -T "$CASE_DIR" | tail -n 1)
mount --make-private "$parent"
look
equal "propagation without containers" "$(finding propagation)" true
unshare --mount --propagation slave sleep 900 &
container=$!
await "$PATIENCE_S" grep -qx sleep "/proc/$container/comm"
look
equal "remedy for propagation" "$(jq -r '.findings[] | select(.check == "propagation") | .mend' "$WORK/said")" \
    "sudo mount --make-shared $parent"
equal read-ahead "$(finding read-ahead)" false
equal propagation "$(finding propagation)" false
rc=0
"$VSTACKFS" doctor "$MNT" >"$WORK/text" || rc=$?
equal "exit code while something is wrong" $rc 3
refute grep 'on the host' "$WORK/text"
# shellcheck disable=SC2016  # expanded by the inner shell
reported unshare --mount sh -c 'mount -o remount,bind,ro /sys && "$1" doctor "$2"' - "$VSTACKFS" "$MNT" >"$WORK/in-container"
grep 'read_ahead_kb # on the host' "$WORK/in-container"
# Its remedies are run as they are written.
sed -n 's/^ *fix: *\(sudo \)\?//p' "$WORK/text" | sed 's/| sudo tee/| tee/' >"$WORK/mend.sh"
equal remedies "$(wc -l <"$WORK/mend.sh")" 2
bash -e "$WORK/mend.sh" >/dev/null
"$VSTACKFS" doctor "$MNT" >"$WORK/text" || fail "exit code $? after its remedies: $(cat "$WORK/text")"
kill "$container"
wait "$container" || :
vs_umount
umount "$CASE_DIR"/disk{1,2}
