#!/usr/bin/env bash
# Three data disks and two parity disks become a library by `setup` alone, as in docs/guide/MIGRATION.md. The move is paused, and
# all processes of the machine are killed during it. That is no power cut: the disks keep what was not synced.
. "$(dirname "$0")/../nas_lib.sh"
missing=$(PYTHONPATH=$ROOT/tests/e2e python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"
for n in 1 2 3; do
    new_disk data$n 1G
    give_serial data$n DATA-000$n
    sfdisk --quiet --no-tell-kernel "$DISKS/data$n" <<<64
    partx --update "$DISKS/data$n"
    mkfs.xfs -q -L disk$n "$(readlink "$DISKS/data$n")p1"
    mount --mkdir "$(readlink "$DISKS/data$n")p1" "$WORK/old"
    mkdir "$WORK/old/Shows"
    for name in a b c d; do head -c $((MIB + n)) /dev/urandom >"$WORK/old/Shows/$n$name"; done
    (cd "$WORK/old" && sha256sum Shows/*) >>"$WORK/sums"
    umount "$WORK/old"
done
for n in 1 2; do
    new_disk parity$n 1G
    give_serial parity$n PARITY-100$n
done
dd if=/dev/urandom of="$DISKS/parity1.img" bs=1M count=4 conv=notrunc status=none
mkdir "$WORK/parity"
cp "$WORK/video" "$WORK/parity/snapraid.parity"
mkfs.ext4 -q -J size=4 -T largefile -d "$WORK/parity" "$DISKS/parity2"
nas_install nas
nas_plug_loop_devices

all_changes() { for name in data{1,2,3} parity{1,2}; do changes_of "$name"; done; }
move_is() { [ "$(nas_status "$1")" = "$2" ]; }
files_on_disks() { nas sh -c 'find /mnt/disk*/Shows -type f' | wc -l; }
problems_of() { reported nas vstackfs status --json | jq -ec --arg cause "$1" '[.problems[] | select(.cause == $cause)]'; }
paste_remedy() { nas sh -ec "$(remedy_of "$@")"; }
page_shows() { nsenter --net=/run/netns/nas "$ROOT/tests/e2e/web_move.py" https://127.0.0.1:8080/ "$PASSWORD" "$@"; }

# stop_at FILE: the next run of the service is stopped when it reads that file. Without FILE, it is not.
stop_at() {
    local drop_in=/etc/systemd/system/vstack-move.service.d/stop.conf
    rm -f "$WORK/calls"
    nas rm -f $drop_in
    [ $# -eq 0 ] || printf '[Service]\nExecStart=\nExecStart=%s\n' \
        "strace -D -f -o /case/calls -P $1 -e trace=read -e inject=read:signal=STOP:when=1 vstackfs move" | nas install -D -m 644 /proc/self/fd/0 $drop_in
    nas systemctl daemon-reload
}
is_stopped() { grep -qs 'stopped by SIGSTOP' "$WORK/calls"; }

echo "== the look, a wrong serial number, a declined plan and --yes write nothing"
before=$(all_changes)
choices=('see=library [none]' 'key=1-5\n' see=DATA-0001 'key=\n' see=DATA-0002 'key=\n' see=DATA-0003 'key=keep\n' 'see=number [no]' 'key=1001\n'
    'see=Files of PARITY-1002' 'key=erase\n' 'see=number [no]')
services=('key=1002\n' see=Encrypt 'key=\n' see=alerts 'key=none\n' see=password "key=$PASSWORD\n" see=more "key=$PASSWORD\n" 'see=ERASE 2 used disks')
exits 1 nas_dialog "${choices[@]}" 'key=1001\n'
says 'DATA-0001 +xfs, "disk1": 4 files, 4.0 MiB \(Shows\)'
says 'PARITY-1002 +ext4: 1 file, .* \(snapraid.parity\)'
says 'PARITY-1002 is not erased'
exits 1 nas_dialog "${choices[@]}" "${services[@]}" 'key=\n'
says 'move +keeps the files of 3 disks; .* takes about [1-9]'
says UNPROTECTED
exits 1 nas_setup --disk=/dev/disk/by-id/{data1,data2,data3,parity1}
says 'cannot use PARITY-1001'
equal "sectors written" "$(all_changes)" "$before"

echo "== setup starts the move"
stop_at /mnt/disk1/Shows/1b
nas_dialog "${choices[@]}" "${services[@]}" 'key=y\n' 'see=Start the move?' 'key=y\n'
says '12 files \(12.0 MiB\) can move'
says 'systemctl disable --now vstack-move'
await "$PATIENCE_S" is_stopped
equal status "$(nas_status '"\(.state) \(.cause) \(.move.running) \(.nodes | length)"')" 'degraded files_unmoved true 5'
exits 1 nas vstackfs move 2>"$WORK/out"
says 'running already'
page_shows unprotected 'The move is running' '% is done'

echo "== it is paused"
paste_remedy files_unmoved disable
equal "the unit" "$(nas systemctl show -P ActiveState vstack-move)" inactive
left=$(files_on_disks)
at_least "files that have moved" $((12 - left)) 1
equal status "$(nas_status '"\(.cause) \(.move.running) \(.move.files_left)"')" "files_unmoved false $left"
reported nas vstackfs status | tee "$WORK/out"
says "$left files? (is|are) unprotected"
says 'not running; [1-9][0-9]? % is done'
page_shows "$(grep -m 1 -oE '[0-9]+ files? (is|are) unprotected' "$WORK/out")" "The move is not running; $((100 * (12 - left) / 12)) % is done"

echo "== it continues, and the machine is killed and started again"
stop_at /mnt/disk1/Shows/1d
paste_remedy files_unmoved enable
await "$PATIENCE_S" is_stopped
nas_mount_disks_at_boot
nas sh -ec 'rm /etc/systemd/system/vstack-move.service.d/stop.conf; touch /mnt/disk2/inbox'
dp_power_off nas
dp_power_on nas
dp_await_mount nas

echo "== it has left a file, and says so"
await "$PATIENCE_S" move_is '"\(.cause) \(.move.running)"' 'move_failed false'
nas sh -c 'cd /mnt/videos && sha256sum --check /case/sums'
log_names_it() { paste_remedy move_failed journalctl | finds '/mnt/disk2/inbox: left'; }
await "$PATIENCE_S" log_names_it
nas mv /mnt/disk2/{inbox,renamed}
cured_by_pasting move_failed restart
await "$PATIENCE_S" move_is '"\(.state) \(.tolerates.disks) \(.files) \(.move)"' 'ok 2 13 null'
equal "files on the old disks" "$(nas find /mnt/disk{1,2,3} -mindepth 1 -name .node -prune -o -print)" ''

echo "== a finished move takes no later files"
nas touch /mnt/disk1/later
nas vstackfs move | finds 'No move is planned'
nas test -e /mnt/disk1/later

echo "== the record of a released version; a source without a node of this library is left alone"
nas sh -ec 'systemctl disable vstack-move; mkdir -p /mnt/gone/.node; touch /mnt/gone/file; cat >/var/lib/vstack/move.json' <"$ROOT"/tests/released/0e91dc81/move.json
equal status "$(nas_status '"\(.cause) \(.move.files_left)"')" 'files_unmoved 7'
cured_by_pasting files_unmoved '^rm'
nas sh -c 'cat >/var/lib/vstack/move.json' <"$ROOT"/tests/released/0e91dc81/move.json
exits 1 nas vstackfs move 2>"$WORK/out"
says '/mnt/gone: left'
nas test -e /mnt/gone/file -a -e /mnt/videos/later
equal cause "$(nas_status .cause)" move_failed
