#!/usr/bin/env bash
# `vstackfs setup` from bare disks, with slips in its answers; repeated after edits; and on a new system disk.
# limit: 900
. "$(dirname "$0")/../nas_lib.sh"
for name in a b c d e f; do new_disk $name; done
nas_install nas
named=(--disk=/dev/disk/by-id/{a,b,c,d,e} --mirror /dev/disk/by-id/f)
setup_findings() { reported nas vstackfs doctor --json | jq -r '.findings[] | select(.check == "setup") | .what'; }

echo "== refusals, a dry run and a declined plan change nothing"
nas sh -c 'printf "[Videos]\npath = /srv\n" >>/etc/samba/smb.conf; touch /srv/disk2/file'
before=$(nas_settings; changes_of a)
refused() { exits 1 nas_setup "${@:2}"; says "$1"; }
refused 'name each disk'
refused 'on the system disk' --disk /srv/disk1
refused 'chosen twice' --disk /dev/disk/by-id/a --mirror /dev/disk/by-id/a
refused 'give --disk /dev/disk/by-id/a' /dev/disk/by-id/a
refused 'not empty' "${named[@]}" /srv/disk2
refused 'give --password-file' "${named[@]}" --user anna
refused 'has no user' "${named[@]}" --user nobody2
refused 'needs --key-file' "${named[@]}" --encrypt
refused '/case/password:1: the alert URL' "${named[@]}" --alert-url-file /case/password
nas_setup --dry-run --disk /dev/disk/by-id/a
says 'ALL VIDEOS ARE LOST'
exits 1 nas_dialog 'see=library [1-6]' 'key=\n' see=Encrypt 'key=\n' see=alerts 'key=none\n' \
    see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=Format 6 blank' 'key=\n'
equal "settings and disks" "$(nas_settings; changes_of a)" "$before"

echo "== the dialog"
SETUP_OPTIONS=--plain nas_dialog 'see=library [1-6]' 'key=1-7\n' 'see=library [1-6]' 'key=1-3, 4 5\n' 'see=[6]' 'key=5\n' 'see=[6]' 'key=\n' \
    see=Encrypt 'key=y\n' 'see=New passphrase' 'key=open sesame\n' see=more 'key=open sesame\n' \
    see=alerts 'key=my-topic\n' see=alerts "key=$(<"$WORK/url")\n" \
    see=password 'key=short\n' see=more 'key=short\n' 'see=New password' "key=$PASSWORD\n" see=more "key=$PASSWORD\n" \
    'see=Format 6 blank' 'key=y\n'
says 'any 2 of 5 disks'
says 'NOT encrypted'
says 'files are kept for up to 365 days'
says '^/mnt/videos: ok'
equal library "$(nas_status '"\(.tolerates.disks) \(.nodes | length) \(.mirrors | length)"')" '2 5 1'
equal alerts "$(jq -r .path "$WORK/posts")" /secret-topic
equal "modes of the secrets" "$(nas stat -c %a /etc/vstack/{alert-url,passphrase-1,web-users} | xargs)" '600 600 600'
refute nas sh -c "{ journalctl; ps ax; cat /etc/vstack/*.conf; } | grep -E 'secret-topi[c]|sesam[e]|hors[e]'"
nas_smb videos2 'mkdir Trip; put /case/video Trip/first; rename Trip/first Trip/video; put /case/video other; del other'
refute nas smbclient //127.0.0.1/videos2 -N -c ls
says "use the address $LAN.1 "
as_windows() { nas smbclient "//127.0.0.1/$1" -U 'Anna Smith%her PIN' -c ls 2>&1 || :; }
as_windows videos2 | finds LOGON_FAILURE
equal "NFS ACEs" "$(nas testparm -s --section-name global --parameter-name fruit:nfs_aces)" no
nas install -d -o anna /home/anna
refute nas_smb anna ls
page_status() { nas curl -sk -o /dev/null -w '%{http_code}' -H "Host: $1:8080" https://127.0.0.1:8080/sign-in.html; }
equal "a name that no router has given" "$(page_status nas.fritz.box)" 421
nas sh -c 'echo "search fritz.box" >/etc/resolv.conf'
equal "the names" "$(page_status nas.fritz.box) $(page_status nas.evil.example) $(page_status pc.fritz.box)" '200 421 421'
nas sh -c 'umask 022; mkdir /mnt/videos/Shows'
nas setpriv --reuid anna --regid anna --init-groups touch /mnt/videos/Shows/note
nas systemctl start vstack-mirror@main
nas cmp /case/video /mnt/mirror/Trip/video
nas sh -c 'printf "[Service]\nType=oneshot\nUser=daemon\nExecStart=touch /mnt/videos/Trip/video.srt\n" >/etc/systemd/system/jellyfin.service
    systemctl start jellyfin'
for property in Requires After; do nas systemctl show -P $property jellyfin | finds -w vstackfs.service; done

echo "== a repetition changes nothing"
before=$(nas_settings)
pid=$(nas systemctl show -P MainPID vstackfs)
nas_dialog 'see=mirror, or "none" [unchanged]' 'key=\n' 'see=alerts' 'key=\n'
says 'nothing was changed'
equal settings "$(nas_settings)" "$before"
equal "findings of doctor" "$(setup_findings)" ''

echo "== edits are kept, and what is missing comes back"
nas sh -ec 'echo "hosts allow = 127." >>/etc/vstack/smb.conf
    sed -i "s/ --web .*\"/ --reserve 3\"/" /etc/vstack/mount.conf
    rm /etc/systemd/system/jellyfin.service.d/vstack.conf
    cat /etc/vstack/smb.conf /etc/vstack/mount.conf >/case/edited'
setup_findings | finds ': Jellyfin$'
nas_setup --mirror-hour 5
says 'kept +/etc/vstack/smb.conf'
says 'kept .* without --web,'
nas cat /etc/vstack/{smb,mount}.conf | cmp - "$WORK/edited"
nas systemctl show -P TimersCalendar vstack-mirror@main.timer | finds 05:00:00
equal "findings of doctor" "$(setup_findings)" ''

echo "== shares that the user adds for guests and for home directories work; a daemon for discovery is started"
nas sh -ec 'cp /etc/samba/smb.conf /root/smb.conf
    printf "[public]\npath = /srv\nguest ok = yes\n[homes]\nread only = no\n" >>/etc/samba/smb.conf
    printf "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n" >/etc/systemd/system/wsdd2.service
    systemctl mask avahi-daemon wsdd wsdd-server'
setup_findings | finds ': Samba discovery$'
nas_setup
says 'net use .*videos2 /user:anna'
as_windows public | finds disk1
nas_smb anna ls
nas systemctl is-active wsdd2
refute grep 'apt install' "$WORK/out"
nas cp /root/smb.conf /etc/samba

echo "== the files of a released version are setup's own"
nas tar -C /etc -xJ <"$ROOT/tests/released/d2145dba/setup.txz"
nas_setup --mirror-hour 6
as_windows public | finds LOGON_FAILURE
says 'to /mnt/mirror, every day at 06:00'
refute grep 'kept.*mirror' "$WORK/out"
nas systemctl show -P TimersCalendar vstack-mirror@main.timer | finds 06:00:00

echo "== an alert that is not delivered leaves the setup unfinished"
sed -i 's/secret-topic/another/' "$WORK/url"
touch "$WORK/fail"
refused 'not set up yet: alerts' --alert-url-file /case/url
setup_findings | finds ': alerts$'
rm "$WORK/fail"
nas_setup
finds /another "$WORK/posts"
nas_setup --alert-url-file none
dp_refused 'run: vstackfs setup' nas vstackfs alert test

echo "== another disk, and another mirror"
new_disk g
new_disk h
nas_plug_disks
nas mkdir /mnt/disk1/beside
refused 'has a node' --mirror /mnt/disk1/beside
nas rmdir /mnt/disk1/beside
refused 'a V-Stack mirror' --disk /mnt/mirror
nas_setup --plain --disk /dev/disk/by-id/g --mirror /dev/disk/by-id/h
says '/mnt/mirror is no longer updated'
nas systemctl start vstack-mirror@main
equal library "$(nas_status '"\(.nodes | length) \(.mirrors | length)"')" '6 1'
nas_setup --mirror none
refute nas systemctl is-enabled vstack-mirror@main.timer
equal mirrors "$(nas_status '.mirrors | length')" 0
for mirror in /mnt/mirror{,2}; do nas cmp /case/video "$mirror/Trip/video"; done
equal "process of the mount" "$(nas systemctl show -P MainPID vstackfs)" "$pid"

echo "== a new system disk gets the library back with its settings, and no second one"
nas sed -i "s|^OPTIONS=\"\?|&-o write-buffer=77M,key-file=/root/lost,alert-command=/root/token-4711 |" /etc/vstack/mount.conf
echo 'secret of ben' | nas vstackfs web-user add ben --role upload
# shellcheck disable=SC2016  # for the shell inside
nas sh -ec 'useradd -u 4001 -G media ben; useradd -u 4002 carl; useradd -u 4003 -G media,adm dora; useradd -u 4004 idle
    cd /mnt/videos/Shows
    for user in ben carl; do install -m 600 -o $user -g $user /dev/null of-$user; done
    install -m 600 -g adm /dev/null of-root
    setfacl -m u:dora:r of-root
    printf "[shows]\npath = /mnt/videos/Shows\nvalid users = anna\npreexec = /root/token-4711\n[etc]\npath = /etc\n" >>/etc/vstack/smb.conf'
media_id=$(nas stat -c %g /mnt/videos)
nas sh -c 'printf "SOURCE=/mnt/videos/Trip\nDEST=/srv/disk3\n" >/etc/vstack/mirror-trip.conf
    mkdir /etc/systemd/system/vstack-mirror@trip.timer.d
    printf "[Timer]\nOnCalendar=\nOnCalendar=2099-*-* 04:30\n" >/etc/systemd/system/vstack-mirror@trip.timer.d/own.conf
    systemctl enable vstack-mirror@trip.timer'
await "$PATIENCE_S" nas grep -rqa '2099-' /var/lib/vstack/meta
nas umount /mnt/mirror2
remove_disk h
new_disk i
nas_install reinstalled
before=$(changes_of i)
exits 3 nas_setup --disk /dev/disk/by-id/i
says 'creates no new one'
exits 3 nas_dialog 'see=Mount these disks?' 'key=y\n'
says 'sudo vstackfs recover'
refute nas test -e /var/lib/vstack/meta
equal "the blank disk" "$(changes_of i)" "$before"
echo 'open sesame' | nas vstackfs recover --yes --key-file -
refute nas grep -e token-4711 -e scrypt /var/lib/vstack/former-machine.json
nas sh -c 'printf "[videos2]\npath = /srv\n" >>/etc/samba/smb.conf' # The former name of the share is taken here.
nas sh -ec "groupadd -g $media_id eve; useradd -g eve eve; useradd -u 4002 ben; useradd -u 4001 carl"
nas mv /var/lib/vstack/former-machine.json /root
nas tee /var/lib/vstack/former-machine.json <"$ROOT/tests/released/5f2d11db/former-machine.json" >/dev/null
nas install -m 600 /case/password /root/any-key
nas_setup --dry-run --key-file /root/any-key # A dry run does not try the key.
says 'the files of user ben get its new id; 4001 is taken by carl'
says 'former +share shows'
nas mv /root/former-machine.json /var/lib/vstack
unlock() {
    nas_dialog 'see=to add' 'key=\n' 'see=nightly mirror' 'key=\n' see=Passphrase "key=$1\n" see=alerts 'key=none\n' \
        see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=Set this up?' 'key=y\n'
}
exits 1 unlock 'open barley'
says "the files of group media get its new id; $media_id is taken by eve"
says 'the files of user ben get its new id; 4001 is taken by carl'
says 'user dora is created'
says "'preexec' of .shows. is not restored"
says '.etc. is not restored'
refute nas grep -r barley /etc/vstack
unlock 'open sesame'
says 'option --alert-command is not restored'
equal owners "$(nas stat -c %U:%G /mnt/videos{,/Trip/video,/Shows/of-ben,/Shows/of-carl} | xargs)" 'root:media anna:media ben:ben carl:carl'
refute nas setpriv --reuid eve --regid eve --init-groups touch /mnt/videos/Trip/video
nas setpriv --reuid ben --regid ben --init-groups touch /mnt/videos/Trip/video
equal "a user who was missing" "$(nas id -u dora) $(nas id -Gn dora)" '4003 dora media'
nas getfacl -p /mnt/videos/Shows/of-root | finds user:dora:r
refute nas id idle
equal "an edit of the share" "$(nas testparm -s --section-name videos3 --parameter-name 'hosts allow')" 127.
nas_smb shows ls | finds of-ben
refute nas_smb etc ls
nas grep -- '--write-buffer 77M' /etc/vstack/mount.conf
refute nas grep /root/lost /etc/vstack/mount.conf
nas vstackfs web-user list | finds 'upload *ben'
nas systemctl show -P TimersCalendar vstack-mirror@trip.timer | finds '2099.*04:30'
nas systemctl is-enabled vstack-mirror@trip.timer
nas grep -x DEST=/srv/disk3 /etc/vstack/mirror-trip.conf
nas systemctl is-enabled vstack-mirror@main.timer # The library was told to forget this mirror, and continues it.
nas_smb videos3 'put /case/video Trip/second; get Trip/video /case/back'
same "$WORK/video" "$WORK/back"
nas cmp /case/video /mnt/mirror/Trip/video

echo "== the mirrors run again after the package was removed and installed"
nas dpkg --force-depends -r vstack >"$WORK/out" 2>&1
refute nas systemctl is-active vstack-mirror@main.timer
nas dpkg --force-depends -i /case/vstack.deb >"$WORK/out" 2>&1
for name in main trip; do nas systemctl is-active vstack-mirror@$name.timer; done
await "$PATIENCE_S" nas systemctl -q is-active vstackfs

echo "== a user is told to use sudo"
exits 1 nas setpriv --reuid anna --regid anna --init-groups vstackfs gc 2>"$WORK/out"
says 'with sudo'

# node_disk NAME [COMMAND...]: the command runs just before the disk is unmounted.
node_disk() {
    new_disk "$1"
    mkfs.xfs -q -L vstack "$DISKS/$1"
    mount --mkdir "$DISKS/$1" "$WORK/node"
    touch "$WORK/node/store.id"
    "${@:2}"
    umount "$WORK/node"
}

echo "== the lists of disks lead to a node that is not mounted"
node_disk j
nas_plug_disks
nas_dialog 'see=to add' 'key=\n' 'see=nightly mirror' 'key=\n' see=alerts 'key=\n'
says "node add $(readlink "$DISKS/j")"
exits 1 nas /case/terminal.py log=/case/out see=Format 'key=n\n' -- vstackfs node replace n1
says "node add $(readlink "$DISKS/j")"
remove_disk j

echo "== a node that is only in the journal of its file system, as after a power cut, is found on a new system disk"
node_disk k xfs_io -x -c 'shutdown -f' "$WORK/node"
nas_install third
exits 1 nas_dialog 'see=Mount these disks?' 'key=y\n'
says 'not what it seemed \(a V-Stack node'
