#!/usr/bin/env bash
# `vstackfs setup` is killed again and again, each time a little later, and repeated. No state on the way has a library on
# the system disk, and the end is that of a run in one piece.
# limit: 900
. "$(dirname "$0")/../nas_lib.sh"
for name in a b c d; do new_disk $name 1G; done
nas_install nas
nas sh -c 'umask 077; echo "open sesame" >/root/key'
options=(--disk=/dev/disk/by-id/{a,b,c} --mirror /dev/disk/by-id/d --user anna --password-file /case/password
    --alert-url-file /case/url --encrypt --key-file /root/key)

# Every change of setup's own ends with one of these calls, and so does every step that runs other programs.
calls=rename,renameat,renameat2,unlink,unlinkat,setxattr
state() {
    nas sh -c 'cat /etc/fstab /etc/vstack/*.conf /etc/samba/smb.conf; ls -R /etc/vstack /etc/systemd/system; blkid -p /dev/loop*' 2>&1 |
        grep -v '\.new$' || :
}

kills=0 when=1 has_cut_creation=
while :; do
    before=$(state) status=0
    nas strace -o /dev/null -e trace=$calls -e "inject=$calls:signal=KILL:when=$when" vstackfs setup --yes "${options[@]}" \
        >"$WORK/out" 2>&1 </dev/null || status=$?
    [ $status -ne 0 ] || break
    [ $status -eq 137 ] || fail "after $kills kills: $(cat "$WORK/out")"
    kills=$((kills + 1))
    nas udevadm
    at_most kills $kills 100
    if [ "$(state)" = "$before" ]; then when=$((when + 1)); else when=2; fi
    refute nas test -e /var/lib/vstack/nodes/n1
    if [ -z "$has_cut_creation" ] && nas test -e /etc/vstack/setup.conf; then
        echo "== the mount that creates the library is killed, too"
        has_cut_creation=1
        exits 1 nas strace -f -o /dev/null -P /var/lib/vstack -P /var/lib/vstack/setup -e trace=unlink,unlinkat -e inject=unlink,unlinkat:signal=KILL \
            vstackfs setup --yes "${options[@]}"
        nas test -e /var/lib/vstack/setup
        nas sh -c 'ls /mnt/disk*/store.id'
    fi
done
echo "killed $kills times"
at_least kills $kills 15

nas_setup "${options[@]}"
says 'nothing was changed'
equal "lines in fstab" "$(nas grep -c ^UUID /etc/fstab)" 4
equal "lines in smb.conf" "$(nas grep -c /etc/vstack /etc/samba/smb.conf)" 2
equal library "$(nas_status '"\(.state) \(.nodes | length)"')" 'ok 3'
equal "its top" "$(nas stat -c '%a %G' /mnt/videos)" '2775 media'
nas test -e /var/lib/vstack/encrypted
exists "$WORK/posts"
nas systemctl start vstack-mirror@main # This waits for a first run that has only begun.
nas_smb videos 'put /case/video video'
nas systemctl start vstack-mirror@main
nas vstackfs mirror --verify --json /mnt/videos /mnt/mirror | jq -e '.verified == 1 and .copied == 0'
nas test -e /mnt/mirror/.vstackfs-mirror/encrypted
