#!/usr/bin/env bash
# qBittorrent on full disks, paused, restarted and rechecked; Transmission; and a restore by restic into the inbox.
# limit: 900
if [ -z "${VS_OWN_NETWORK:-}" ] && [ "$(id -u)" = 0 ]; then
    VS_OWN_NETWORK=1 exec unshare --net bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../torrent_lib.sh"
for tool in transmission-daemon transmission-remote restic; do
    command -v $tool >/dev/null || skip "$tool is missing (tests/tools/deps.sh release)"
done

disks=()
for n in 1 2 3 4 5; do
    mkdir "$CASE_DIR/disk$n"
    mount -t tmpfs -o size=100M disk "$CASE_DIR/disk$n"
    disks+=(--disk "$CASE_DIR/disk$n")
done
at_exit() {
    end_torrent_programs
    umount -l "$CASE_DIR"/disk?
}
has_read() {
    [ "$(vs_status .reads.bytes_from_stores)" -ge "$1" ]
}
make_bytes "$WORK/film.bin" $((30 * MIB))
make_bytes "$WORK/old" $((10 * MIB))
vs_mount -o commit=3 "${disks[@]}"
mkdir "$MNT/downloads" "$MNT/old"
while [ $(($(stat -f -c '%a * %S' "$MNT"))) -gt $((28 * MIB)) ]; do
    cp "$WORK/old" "$MNT/old/$((n += 1))"
done

seed "$WORK/film.bin" $((3 * MIB))
qb_start
qb_add "$MNT/downloads"
await "$PATIENCE_S" qb_is '.state == "error" or .state == "stalledDL" and .progress > 0'
await "$PATIENCE_S" grep -q 'film.bin: the library is full' "$DATA/vstackfs.log"
qb_is '.progress < 1'
qb_stop
rm -r "$MNT/old"
vs trash empty --mount "$MNT"
qb_start
qb torrents/resume -d hashes=all
await "$PATIENCE_S" qb_is '.progress > 0.85'
qb torrents/pause -d hashes=all
await "$PATIENCE_S" qb_is '.state | startswith("paused")'
qb torrents/resume -d hashes=all
await "$PATIENCE_S" qb_is '.progress == 1'
qb_stop
vs_remount -o commit=3 "${disks[@]}"
same "$WORK/film.bin" "$MNT/downloads/film.bin"
await "$PATIENCE_S" vattr "$MNT/downloads/film.bin" sha256
end_seeder # A recheck that finds a wrong piece cannot fetch it.
vs_remount -o commit=3 "${disks[@]}"
qb_start
qb torrents/recheck -d hashes=all
await "$PATIENCE_S" has_read "$((30 * MIB))"
await "$PATIENCE_S" qb_is '.progress == 1 and (.state | startswith("checking") | not)'
qb_stop

mkdir "$MNT/other"
seed "$WORK/film.bin" $((10 * MIB))
transmission-daemon --foreground --config-dir "$WORK/transmission" --download-dir "$MNT/other" --no-dht --no-lpd \
    --no-portmap --no-utp --peerport "$CLIENT_PORT" --rpc-bind-address 127.0.0.1 2>"$CASE_DIR/transmission.log" &
client=$!
await "$PATIENCE_S" transmission-remote 127.0.0.1 --add "$WORK/film.torrent"
await "$PATIENCE_S" exists "$MNT/other/film.bin"
await "$PATIENCE_S" same "$WORK/film.bin" "$MNT/other/film.bin"
end_torrent_programs

export RESTIC_PASSWORD=test RESTIC_REPOSITORY=$WORK/restic RESTIC_CACHE_DIR=$WORK/cache
mv "$WORK/film.bin" "$WORK/disc.iso"
restic -q init
(cd "$WORK" && restic -q backup disc.iso)
restic -q restore latest --target "$MNT/inbox"
await "$PATIENCE_S" same "$WORK/disc.iso" "$MNT/disc.iso"
equal "images" "$(find "$MNT" -name 'disc*' | wc -l)" 1
vs_umount
