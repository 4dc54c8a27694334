#!/usr/bin/env bash
# Every option that mount(8) calls independent of the file system, on its command line and in an fstab:
# in force where it means something to a mount, else accepted. In a mount namespace of its own, where
# vstackfs is installed: mount(8) looks into the system's folders only.
if [ -z "${VS_OWN_MOUNTS:-}" ] && [ "$(id -u)" -eq 0 ]; then
    # slave: what others unmount goes here, too
    VS_OWN_MOUNTS=1 exec unshare --mount --propagation slave bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
need_root "mount(8) mounts for root"

for place in /usr/local/bin /run; do # /run: mount(8) keeps notes there
    mount -t tmpfs -o mode=755 private "$place"
done
cp "$VSTACKFS" /usr/local/bin/vstackfs
VSTACKFS=/usr/local/bin/vstackfs # the program that runs, for vs_pid

# in_force WORD...: among the options of the mount itself or of its file system.
in_force() {
    local have word
    have=$(awk -v m="$MNT" '$5 == m { print "," $6 "," $NF "," }' /proc/self/mountinfo)
    for word in "$@"; do
        case $word in
        !*) [[ $have != *",${word#!},"* ]] || fail "${word#!} is in force: $have" ;;
        *) [[ $have == *",$word,"* ]] || fail "$word is not in force: $have" ;;
        esac
    done
}

# check OPTIONS WORD...: mounted with these, both ways, the words are in force (!word: is not).
check() {
    local options=$1
    shift
    timeout "$PATIENCE_S" mount -t fuse.vstackfs -o "$options" "$DATA" "$MNT" >"$WORK/out" 2>&1 ||
        fail "mount -o $options: $(cat "$WORK/out")"
    in_force "$@"
    vs_umount
    printf '%s %s fuse.vstackfs %s 0 0\n' "$DATA" "$MNT" "$options" >"$WORK/fstab"
    case ,$options, in # -a leaves noauto out
    *,noauto,*) timeout "$PATIENCE_S" mount -T "$WORK/fstab" "$MNT" >"$WORK/out" 2>&1 ;;
    *) timeout "$PATIENCE_S" mount -a -T "$WORK/fstab" >"$WORK/out" 2>&1 ;;
    esac || fail "fstab with $options: $(cat "$WORK/out")"
    is_mounted || fail "fstab with $options: mount returned 0, and nothing is mounted: $(cat "$WORK/out")"
    in_force "$@"
    vs_umount
}

check defaults,relatime,comment=films,x-gvfs-show,x-systemd.device-timeout=5,X-mount.mkdir=755 rw relatime '!noexec' '!sync'
check ro,nosuid,nodev,noexec,noatime,sync,dirsync,nodiratime ro nosuid nodev noexec noatime sync dirsync nodiratime
check rw,suid,dev,exec,atime,async,diratime,norelatime,nostrictatime,nolazytime rw relatime '!nosuid' '!nodev' '!noexec'
check noauto,_netdev,nofail,users,exec,strictatime nosuid nodev '!noexec' '!relatime' '!noatime'
check auto,user,owner,group,iversion,mand,silent,lazytime,nosymfollow rw noexec nosuid nodev
check nouser,noiversion,nomand,loud,context=system_u:object_r:removable_t:s0,alias=5 rw '!noexec'

# A mount from fstab can be restarted, and keeps its options.
printf '%s %s fuse.vstackfs noexec,alias=5 0 0\n' "$DATA" "$MNT" >"$WORK/fstab"
timeout "$PATIENCE_S" mount -T "$WORK/fstab" "$MNT" >"$WORK/out"
vs restart "$MNT"
ls "$MNT" >"$WORK/out"
in_force rw noexec
vs_umount

# What mount(8) keeps to itself today, other programs pass on.
timeout "$PATIENCE_S" "$VSTACKFS" "$DATA" "$MNT" -o "defaults,auto,noauto,user,nouser,users,owner,group,\
_netdev,nofail,iversion,noiversion,mand,nomand,silent,loud,comment=films,x-gvfs-show,X-mount.mkdir,\
context=a:b:c:d,relatime,nosymfollow,lazytime,strictatime" >"$WORK/out" || fail "vstackfs with every option"
in_force nosymfollow lazytime '!relatime'

# remount: the flags change, the mount goes on.
pid=$(vs_pid)
timeout "$PATIENCE_S" mount -o remount,ro "$MNT" || fail "mount -o remount,ro"
in_force ro
expect_errno EROFS open "$MNT/new" w creat
timeout "$PATIENCE_S" mount -o remount,rw,noexec "$MNT" || fail "mount -o remount,rw"
in_force rw noexec
echo new >"$MNT/new"
equal "process after a remount" "$(vs_pid)" "$pid"
exec {busy}>"$MNT/new"
refute timeout "$PATIENCE_S" mount -o remount,ro "$MNT"
grep -q 'open for writing' "$CASE_DIR/said" || fail "remount of a busy mount says: $(cat "$CASE_DIR/said")"
exec {busy}>&-
vs_umount

# An unknown one is refused by name, once, and nothing is mounted.
refute timeout "$PATIENCE_S" mount -t fuse.vstackfs -o relatime,frob=1 "$DATA" "$MNT"
equal "sentences that name frob=1" "$(grep -c 'frob=1' "$CASE_DIR/said")" 1
refute is_mounted

# With SELinux, labels reach the kernel with their quotes. The call is traced, and made to fail.
# shellcheck disable=SC2016  # for the inner shell
timeout "$PATIENCE_S" unshare -m sh -c 'mount -t tmpfs none /sys/fs && mkdir /sys/fs/selinux && touch /sys/fs/selinux/enforce &&
    exec "$@"' sh strace -f --seccomp-bpf -s 500 -e trace=mount -e inject=mount:error=EINVAL -o "$WORK/calls" \
    "$VSTACKFS" -f -o 'context="a:b:c:s0:c1,c2",noexec' "$DATA" "$MNT" >"$WORK/out" 2>&1 || :
finds -F 'context=\"a:b:c:s0:c1,c2\"' "$WORK/calls" || fail "context= was not passed on: $(cat "$WORK/calls" "$WORK/out")"
