#!/usr/bin/env bash
# `vstackfs setup` on disks that are mounted and full of videos records them as unprotected, and with --yes starts no move.
. "$(dirname "$0")/../nas_lib.sh"
for n in 1 2 3 4; do
    new_disk old$n 1G
    mkfs.ext4 -q "$DISKS/old$n"
done
new_disk new1 1G
new_disk new2 1G
nas_install nas
# shellcheck disable=SC2016  # for that shell
nas sh -ec 'for n in 1 2 3 4; do
        mount --mkdir /dev/disk/by-id/old$n "/mnt/old $n"
        cp /case/video "/mnt/old $n/video$n"
        fallocate -l 680M "/mnt/old $n/large$n"
    done
    printf "%s\n" "/dev/disk/by-id/old1 /mnt/old\\0401 ext4 nofail 0 0" >/etc/fstab
    echo "OPTIONS=--reserve 4" >>/etc/vstack/mount.conf'
named=(--disk='/mnt/old '{1,2} --disk=/dev/disk/by-id/{old3,old4,new1,new2})

exits 1 nas_setup "${named[@]}"
says 'mount.conf:[0-9]+: OPTIONS is set again'
nas sed -i '/^OPTIONS=$/d; s/--reserve 4/& \\\n--scrub-window "always"/' /etc/vstack/mount.conf
nas_setup "${named[@]}"
says 'with the scheme rs:4\+2'
says 'adds 5 disks to /etc/fstab'
equal library "$(nas_status '"\(.new_files_stored_as) \(.files) \(.tolerates.disks)"')" 'rs:4+2 0 2'
equal "the reserve for a replacement" "$(nas_status '.nodes[0].reserve_percent')" 4
nas ps axww | finds -e '--reserve 4 --scrub-window always --existing'
for n in 1 2 3 4; do nas cmp /case/video "/mnt/old $n/video$n"; done
nas findmnt --verify

echo "== the printed command works"
command=$(grep -o 'systemctl enable --now vstack-move' "$WORK/out")
equal move "$(nas_status '"\(.cause) \(.move.files_left) \(.move.running)"')" 'files_unmoved 8 false'
nas_setup "${named[@]}"
says 'nothing was changed'
nas sh -ec 'rm /var/lib/vstack/move.json; sed -i "s/^PENDING=.*/PENDING=move/" /etc/vstack/setup.conf' # as after a kill
nas_setup
equal move "$(nas_status '"\(.move.sources | length) \(.move.files_left) \(.move.running)"')" '4 8 false'
nas sh -ec "rm /mnt/old*/large*; $command"
await "$PATIENCE_S" nas vstackfs status
for n in 1 2 3 4; do nas cmp /case/video /mnt/videos/video$n; done

echo "== a user is added later; port 8080 is taken"
nas systemd-run --quiet python3 -m http.server --bind 127.0.0.1 --directory /srv 8080
await "$PATIENCE_S" nas curl -s http://127.0.0.1:8080
nas_setup --user anna --password-file /case/password
says 'page .*:8081'
nas_smb videos 'put /case/video new'

echo "== the metadata is lost"
nas sh -ec 'systemctl stop vstackfs; rm -r /var/lib/vstack'
exits 3 nas_setup "${named[@]}"
says 'sudo vstackfs recover'
refute nas test -e /var/lib/vstack

echo "== starting over as the guide says, with a trial on the system disk, which then gets disks"
nas sh -ec 'systemctl disable --now vstackfs; umount /mnt/old* /mnt/disk*; : >/etc/fstab; sed -i /vstack/d /etc/samba/smb.conf
    mv /etc/vstack /var/lib/vstack-units /root
    vstackfs /mnt/videos; cp /case/video /mnt/videos'
for name in old{1..4} new{1,2}; do remove_disk "$name"; done
for name in a b c; do new_disk $name 1G; done
nas sh -c 'rm /dev/loop*'
nas_plug_disks
exits 1 nas_setup --disk=/dev/disk/by-id/{a,b,c}
says 'vstackfs umount /mnt/videos'
nas vstackfs umount /mnt/videos
exits 3 nas_setup --disk=/dev/disk/by-id/{a,b,c}
says 'degraded: .*share a disk'
equal nodes "$(nas_status '.nodes | length')" 8
nas cmp /case/video /mnt/videos/video
