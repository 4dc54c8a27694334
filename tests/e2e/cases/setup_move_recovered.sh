#!/usr/bin/env bash
# The system disk is lost during a move. The new machine knows of the files that have not moved, also before setup, which continues
# the move from the disks' new mount points. A library that is served before setup gives no user the files of another.
. "$(dirname "$0")/../nas_lib.sh"
for n in 1 2 3; do
    new_disk data$n 1G
    give_serial data$n DATA-000$n
    mkdir -p "$WORK/$n/Shows"
    head -c 5000 /dev/urandom >"$WORK/$n/Shows/$n"
    (cd "$WORK/$n" && sha256sum Shows/$n) >>"$WORK/sums"
    mkfs.ext4 -q -J size=4 -T largefile -d "$WORK/$n" "$DISKS/data$n"
done
as() { nas setpriv --reuid "$1" --regid "$1" --init-groups "${@:2}"; }
has_unmoved_files() { equal status "$(nas_status '"\(.state) \(any(.problems[]; .cause == "files_unmoved"))"')" 'degraded true'; }

nas_install old
# shellcheck disable=SC2016  # for that shell
nas sh -ec 'for n in 1 2 3; do mount --mkdir /dev/disk/by-id/data$n /mnt/old$n; done; useradd -u 4001 ben; useradd -u 4002 dora
    useradd -u 4000 fay; chown ben: /mnt/old2/Shows/2; chown fay: /mnt/old3/Shows/3'
nas_setup --disk=/mnt/old{1,2,3}
nas vstackfs import --move /mnt/old1 /mnt/videos
# shellcheck disable=SC2016  # for that shell
nas sh -ec 'cd /mnt/videos; install -d -m 777 all; for user in ben dora; do install -m 600 -o $user -g $user /case/password all/of-$user; done'
await "$PATIENCE_S" nas grep -rqa '"move":{"sources"' /var/lib/vstack/meta

nas_install new
exits 3 nas_dialog 'see=Mount these disks?' 'key=y\n'
nas vstackfs recover --yes

echo "== the unit is started before setup; gus has fay's id, carl has ben's, and eve would get dora's"
nas sh -ec 'useradd -u 4000 gus; useradd -u 4001 carl; systemctl start vstackfs; useradd eve'
has_unmoved_files
equal "accounts in the status" "$(nas_status '.move | tostring | test("dora") | tostring')" false
for user in carl eve; do
    as $user touch /mnt/videos/all/of-$user
    for owner in ben dora; do refute as $user cat /mnt/videos/all/of-$owner; done
done

echo "== setup asks again, and the move finishes"
nas_dialog see=alerts 'key=none\n' see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=Set this up?' 'key=y\n' 'see=Start the move?' 'key=y\n'
says '2 files .* can move'
await "$PATIENCE_S" nas test ! -e /var/lib/vstack/move.json
nas sh -c 'cd /mnt/videos && sha256sum --check /case/sums'
equal "files on the old disks" "$(nas find /mnt/disk{1,2,3} -name .node -prune -o -type f -print)" ''
equal owners "$(nas stat -c %U:%G /mnt/videos/all/of-{ben,carl,dora,eve} | xargs)" 'ben:ben carl:media dora:dora eve:media'
equal "owners of the files that have moved" "$(nas stat -c %U:%G /mnt/videos/Shows/{1,2,3} | xargs)" 'root:root ben:ben fay:fay'

echo "== the record of a released version; the move waits for a disk that is mounted late"
jq '.sources = ["/mnt/disk1"]' "$ROOT/tests/released/dbe303f2/move.json" | nas sh -c 'cat >/var/lib/vstack/move.json'
nas sh -ec 'install -o 4001 /case/password /mnt/disk1/later; systemctl stop vstackfs; umount /mnt/disk1; systemctl start vstackfs'
is_waiting() { nas journalctl -u vstack-move | finds 'Waiting for the disks that are down'; }
await "$PATIENCE_S" is_waiting
nas mount /mnt/disk1
await "$PATIENCE_S" nas test ! -e /var/lib/vstack/move.json
equal owner "$(nas stat -c %U /mnt/videos/later)" ben
