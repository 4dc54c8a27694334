#!/usr/bin/env bash
# Times the everyday features of an embedded library beside what a user would pick instead, mostly mergerfs and rsync,
# at a small and a ten times larger size. Prints medians and the ratios to the peer; above 1, V-Stack takes longer.
#
#   sudo bench/everyday.sh PROGRAMS     # PROGRAMS is the directory of vstackfs
#
# Settings in the environment:
#   TMPDIR   where to work; needs 12 GB (default /var/tmp)
#   SCALES   default "1 10"; scale 1 is 500 photos of 200 KB in ten folders, and a video of 100 MiB
#   ROUNDS   default 1
#   PARTS    default "samba photos copies care edits idle"; "bucket" also needs restic, and MinIO or micromamba
#
# The part "bucket" has 10,000 files of 2 KB per scale, 500 to a folder, and renames a tenth of them with their parent
# folder. Both programs back up the same library to the same MinIO, and restic reads it without a snapshot.
#
# Needs mergerfs, rsync, samba, samba-vfs-modules, smbclient, fio, curl and python3. It runs in mount, network and PID
# namespaces of its own, so the CPU time is that of all its processes, servers included, and nothing is left running.
# Writes end with syncfs(2). Before a read, the file system is mounted again, but its disks stay in the page cache,
# except for the scrub and the rebuild.
# shellcheck disable=SC2317  # functions are called by name
set -euo pipefail
if [ $# -ne 1 ] || [ ! -x "$1/vstackfs" ] || [ "$(id -u)" -ne 0 ]; then
    echo "usage, as root: $0 DIRECTORY-OF-VSTACKFS" >&2
    exit 2
fi
if [ -z "${EVERYDAY_WORK:-}" ]; then
    EVERYDAY_WORK=$(mktemp -d "${TMPDIR:-/var/tmp}/everyday.XXXXXX")
    export EVERYDAY_WORK
    if [[ ${PARTS:-} == *bucket* ]]; then
        EVERYDAY_MINIO=$("$(dirname "$0")/../tests/support/minio_path.sh")
        export EVERYDAY_MINIO
    fi
    trap 'rm -rf --one-file-system "$EVERYDAY_WORK"' EXIT
    unshare --mount --net --pid --fork --kill-child --mount-proc bash "$0" "$(realpath "$1")" </dev/null
    exit
fi
VSTACKFS=$1/vstackfs WORK=$EVERYDAY_WORK
SRC=$WORK/src RUN=$WORK/run OURS=$WORK/run/ours PEER=$WORK/run/peer WEB=127.0.0.1:8080 S3=127.0.0.1:9000
IDLE_S=15
export LC_ALL=C
ip link set lo up
chmod 755 "$WORK"

# ---- measuring ----

cpu_ticks() { { cat /proc/[0-9]*/stat 2>/dev/null || :; } | sed 's/.*) //' | awk '{ s += $12 + $13 + $14 + $15 } END { print s }'; }

# A virtual machine may have to get free pages from its host, which can take longer than the work that is measured.
prefault() {
    truncate -s $((250 * SCALE))M "$WORK/hole"
    cat "$WORK/hole" >/dev/null
    rm "$WORK/hole"
}

timed() { # SIDE TITLE COMMAND...
    local ticks began ended
    case $2 in
    *"no change"*) ;;
    Samba*video | *"-a of"* | import* | export* | mirror* | rebuild*) prefault ;;
    esac
    ticks=$(cpu_ticks) began=$EPOCHREALTIME
    "${@:3}" >"$WORK/said" 2>&1 || { echo "$2 ($1) failed: $(tail -n 5 "$WORK/said")" >&2; exit 1; }
    ended=$EPOCHREALTIME
    printf '%s\t' "$2" "$SCALE" "$1" "$began" "$ended" $(($(cpu_ticks) - ticks)) >>"$WORK/times"
    echo >>"$WORK/times"
}

both() { # TITLE FUNCTION, which gets the mount point
    timed ours "$1" "$2" "$OURS"
    timed peer "$1" "$2" "$PEER"
}

durably() { "$@" && sync -f "$RUN"; }

await() {
    for _ in {1..300}; do
        ! "$@" 2>/dev/null || return 0
        sleep 0.1
    done
    echo "timed out: $*" >&2
    return 1
}

# ---- the two file systems ----

mount_ours() { "$VSTACKFS" --data "$RUN/data" --web $WEB "$@" "$OURS" >"$WORK/said"; }
mount_peer() {
    mergerfs -o allow_other,use_ino,cache.files=off,category.create=mfs "$RUN/m1:$RUN/m2:$RUN/m3:$RUN/m4:$RUN/m5" "$PEER"
}
unmount() {
    await "$VSTACKFS" umount "$OURS" >"$WORK/said"
    await umount "$PEER"
}
remount() { unmount && mount_ours && mount_peer; }

# The first scrub of a new disk would run during the measurements.
begin() {
    mkdir -p "$OURS" "$PEER" "$RUN"/{m,d}{1..5} "$RUN"/out/{ours,peer}/{export,mirror}
    mount_ours --disk "$RUN/d1" --disk "$RUN/d2" --disk "$RUN/d3" --disk "$RUN/d4" --disk "$RUN/d5"
    mount_peer
    head -c 1M /dev/urandom >"$OURS/first.bin"
    "$VSTACKFS" scrub --mount "$OURS" --wait >"$WORK/said" 2>&1
    sync -f "$RUN"
}
end() { unmount && rm -rf --one-file-system "$RUN"; }

make_sources() {
    rm -rf "$SRC"
    mkdir -p "$SRC"/{photos,videos}
    "$VSTACKFS" bench "$SRC" write --size $((100 * SCALE))M --keep >"$WORK/said"
    mv "$SRC"/vstack-bench-*/* "$SRC/videos/video.mkv"
    python3 - "$SRC/photos" $((500 * SCALE)) <<'END'
import os, sys
for n in range(int(sys.argv[2])):
    os.makedirs(f"{sys.argv[1]}/day{n % 10}", exist_ok=True)
    with open(f"{sys.argv[1]}/day{n % 10}/IMG_{n:05}.jpg", "wb") as photo:
        photo.write(b"\xff\xd8\xff\xe0" + os.urandom(200_000 - 4))
END
}

uncache() { find "$@" -type f -size +1M -exec dd if={} iflag=nocache count=0 status=none \;; }

# ---- Samba, with the modules of mount-examples/smb.conf ----

smb() { smbclient -s "$RUN/smb.conf" "//127.0.0.1/${1##*/}" -U guest% -c "$2"; }
smb_put() { durably smb "$1" "put $SRC/videos/video.mkv video.mkv"; }
smb_get() { smb "$1" "get video.mkv /dev/null"; }
smb_put_photos() { durably smb "$1" "recurse; prompt; lcd $SRC/photos; mput day0"; }
smb_list() { smb "$1" "ls day0/*"; }
smb_listens() { (: </dev/tcp/127.0.0.1/445); }

part_samba() {
    local dir server
    mkdir "$RUN/samba"
    {
        printf '%s\n' '[global]' 'map to guest = bad user' 'guest account = root' 'load printers = no' \
            'guest ok = yes' 'read only = no' 'vfs objects = catia fruit streams_xattr' 'fruit:metadata = stream' \
            'fruit:veto_appledouble = no' 'fruit:encoding = native' 'interfaces = lo' 'bind interfaces only = yes'
        for dir in {private,ncalrpc}\ dir {lock,state,cache,pid}\ directory; do echo "$dir = $RUN/samba"; done
        printf '[%s]\npath = %s\n' ours "$OURS" peer "$PEER"
    } >"$RUN/smb.conf"
    smbd -F -s "$RUN/smb.conf" -l "$RUN/samba" >"$RUN/smbd.log" 2>&1 &
    server=$!
    await smb_listens
    both "Samba: write the video" smb_put
    both "Samba: write a tenth of the photos" smb_put_photos
    remount
    both "Samba: read the video" smb_get
    both "Samba: list those photos" smb_list
    cmp "$SRC/videos/video.mkv" "$OURS/video.mkv"
    diff -r "$SRC/photos/day0" "$OURS/day0"
    kill $server
    wait $server || :
}

# ---- many small files ----

cp_in() { durably cp -a "$SRC/photos" "$1/cp"; }
rsync_in() { durably rsync -a "$SRC/photos/" "$1/rsync"; }
find_all() { find "$1/cp" "$1/rsync" -name '*7.jpg'; }
du_all() { du -s "$1/cp" "$1/rsync"; }
read_all() { tar -C "$1" -cf - cp | wc -c; }
move() { durably mv "$1/cp" "$1/moved"; }
remove() { durably rm -r "$1/rsync"; }
page() { curl -fsS --noproxy '*' "http://$WEB/api/$1"; }

part_photos() {
    local since
    both "cp -a of the photos" cp_in
    both "rsync -a of the photos" rsync_in
    remount
    both "rsync -a again, no change" rsync_in
    remount
    both "find" find_all
    remount
    both "du" du_all
    both "read all photos (tar)" read_all
    remount
    timed ours "page: list a folder / ls -l" page 'list?path=cp/day0&all=1'
    timed peer "page: list a folder / ls -l" ls -l "$PEER/cp/day0"
    for title in "page: first search / find" "page: next search / find"; do
        timed ours "$title" page 'search?limit=24&q=img_0007'
        timed peer "$title" find "$PEER" -iname '*img_0007*'
    done
    both "mv of a folder" move
    sleep 1
    since=$(date '+%F %T')
    sleep 1
    both "rm -r" remove
    timed ours "trash ls / find -ls" "$VSTACKFS" trash ls --mount "$OURS"
    timed peer "trash ls / find -ls" find "$PEER/moved" -ls
    timed ours "undo of rm -r / rsync from a backup" "$VSTACKFS" undo --since "$since" --mount "$OURS" "$OURS"
    timed peer "undo of rm -r / rsync from a backup" rsync_in "$PEER"
    diff -r "$SRC/photos" "$OURS/rsync"
}

# ---- import, export and mirror ----

part_copies() {
    local kind title out=$RUN/out
    for kind in videos photos; do
        mkdir "$OURS/$kind" "$out"/ours/{export,mirror}/$kind
        timed ours "import $kind / rsync" durably "$VSTACKFS" import --force "$SRC/$kind" "$OURS/$kind"
        timed peer "import $kind / rsync" durably rsync -a "$SRC/$kind" "$PEER"
        remount
        timed ours "export $kind / rsync" durably "$VSTACKFS" export --yes "$OURS/$kind" "$out/ours/export/$kind"
        timed peer "export $kind / rsync" durably rsync -a "$PEER/$kind" "$out/peer/export"
        diff -r "$SRC/$kind" "$out/ours/export/$kind"
        for title in "mirror $kind / rsync" "mirror $kind, no change / rsync"{,,,,}; do
            remount
            timed ours "$title" durably "$VSTACKFS" mirror --yes "$OURS/$kind" "$out/ours/mirror/$kind"
            timed peer "$title" durably rsync -a --delete "$PEER/$kind" "$out/peer/mirror"
        done
        rm -r "$out"/{ours,peer}/{export,mirror}/$kind
    done
}

# ---- a backup in a bucket ----

make_small_files() {
    python3 - "$1" $((10000 * SCALE)) <<'END'
import os, sys
for n in range(int(sys.argv[2])):
    folder = f"{sys.argv[1]}/year{n // 500 % 10}/event{n // 5000}"
    os.makedirs(folder, exist_ok=True)
    with open(f"{folder}/file{n:06}", "wb") as file:
        file.write(os.urandom(2000))
END
}

in_minio() { env AWS_ACCESS_KEY_ID=benchkey AWS_SECRET_ACCESS_KEY=benchsecret NO_PROXY=127.0.0.1 "$@"; }
restic_in_minio() {
    in_minio restic --repo "s3:http://$S3/backup/restic" --password-file "$RUN/key" --cache-dir "$RUN/restic" "$@"
}

back_up() { # TITLE
    timed ours "$1 / restic" in_minio "$VSTACKFS" mirror "$OURS/files" s3://backup/ours
    timed peer "$1 / restic" restic_in_minio backup "$OURS/files"
}

part_bucket() {
    local server year
    make_small_files "$OURS/files"
    (umask 077 && echo 'a passphrase' >"$RUN/key" &&
        printf '[default]\naws_access_key_id = benchkey\naws_secret_access_key = benchsecret\n' >"$RUN/credentials")
    MINIO_ROOT_USER=benchkey MINIO_ROOT_PASSWORD=benchsecret MINIO_BROWSER=off MINIO_UPDATE=off HOME=$RUN \
        "$EVERYDAY_MINIO" server --address $S3 "$RUN/minio" >"$RUN/minio.log" 2>&1 &
    server=$!
    await curl -fs --noproxy '*' "http://$S3/minio/health/cluster"
    restic_in_minio init >"$WORK/said" # It creates the bucket.
    # On a terminal, the command generates the key.
    in_minio python3 "$(dirname "$0")/../tests/e2e/type_key_back.py" "$WORK/sheet" "$VSTACKFS" mirror --prepare \
        "$OURS/files" s3://backup/ours --endpoint "http://$S3" --credentials "$RUN/credentials" >"$WORK/said" 2>&1
    remount
    back_up "bucket: first run"
    for year in 1 2 3; do
        remount
        back_up "bucket: no change"
        mv "$OURS/files/year$year" "$OURS/files/renamed$year"
        remount
        back_up "bucket: after a renamed folder"
    done
    kill $server
    wait $server || :
}

# ---- scrub, fsck and rebuild ----

checksum() { find "$1" -type f -exec cksum {} +; }

part_care() {
    cp "$SRC/videos/video.mkv" "$OURS"
    durably cp "$SRC/videos/video.mkv" "$PEER"
    uncache "$RUN"/[md][1-5]
    timed ours "scrub / cksum" "$VSTACKFS" scrub --mount "$OURS" --wait
    timed peer "scrub / cksum" checksum "$PEER"
    timed ours "fsck / find -ls" "$VSTACKFS" fsck "$OURS"
    timed peer "fsck / find -ls" find "$PEER" -ls
    uncache "$RUN"/[md][1-5]
    timed ours "fsck --verify / cksum" "$VSTACKFS" fsck --verify "$OURS"
    timed peer "fsck --verify / cksum" checksum "$PEER"
    unmount
    mv "$RUN/d3" "$RUN/lost"
    mkdir "$RUN/d6"
    mount_ours 2>"$WORK/said"
    mount_peer
    uncache "$RUN"/[md][1-5]
    timed ours "rebuild a disk / cp of the video" "$VSTACKFS" node replace --wait --mount "$OURS" n3 "$RUN/d6"
    timed peer "rebuild a disk / cp of the video" durably cp "$PEER/video.mkv" "$RUN/out"
    cmp "$SRC/videos/video.mkv" "$OURS/video.mkv"
}

# ---- changes to existing files ----

random_writes() {
    fio --name=w --filename="$1/video.mkv" --rw=randwrite --bs=4k --number_ios=$((200 * SCALE)) --fallocate=none \
        --allow_file_create=0 --fsync_on_close=1 && sync "$1/video.mkv"
}
patch_tag() { printf 'a new title' | dd of="$1/video.mkv" bs=11 seek=400 conv=notrunc,fsync status=none; }
append() {
    local n
    for ((n = 0; n < 200 * SCALE; n++)); do printf '%999d\n' $n >>"$1/appended.log"; done
    sync "$1/appended.log"
}
append_synced() { dd if="$SRC/videos/video.mkv" of="$1/synced.bin" bs=16k count=$((100 * SCALE)) oflag=dsync status=none; }

part_edits() {
    cp "$SRC/videos/video.mkv" "$OURS"
    durably cp "$SRC/videos/video.mkv" "$PEER"
    both "change 11 bytes of the video" patch_tag
    both "200 random writes of 4 KiB per scale" random_writes
    both "200 appends (>>) of 1 KB per scale" append
    both "100 synced appends of 16 KiB per scale" append_synced
    cmp "$OURS/appended.log" "$PEER/appended.log"
    cmp "$OURS/synced.bin" "$PEER/synced.bin"
}

# ---- an idle mount ----

activity() { # PROGRAM: its nanoseconds on a processor, and how often it was scheduled
    local pid
    for pid in $(pgrep "^$1"); do cat /proc/"$pid"/task/*/schedstat; done | awk '{ ns += $1; n += $3 } END { printf "%.0f %d\n", ns, n }'
}

part_idle() {
    local ours peer
    cp "$SRC/videos/video.mkv" "$OURS"
    sleep $IDLE_S
    ours=$(activity vstackfs) peer=$(activity mergerfs)
    sleep $IDLE_S
    echo "$ours $(activity vstackfs) $peer $(activity mergerfs)" | awk -v s=$IDLE_S -v scale="$SCALE" '{
        printf "Idle at scale %d: %.3f %% of a core and %.1f wake-ups per second; mergerfs %.3f %% and %.1f.\n",
            scale, ($3 - $1) / s / 1e7, ($4 - $2) / s, ($7 - $5) / s / 1e7, ($8 - $6) / s }' >>"$WORK/notes"
}

report() {
    python3 - "$WORK/times" "$(getconf CLK_TCK)" <<'END'
import statistics, sys
rows = {}
for line in open(sys.argv[1]):
    title, scale, side, began, ended, ticks = line.split("\t")[:6]
    runs = rows.setdefault(title, {}).setdefault(scale, {}).setdefault(side, [])
    runs.append((float(ended) - float(began), max(int(ticks), 1) / int(sys.argv[2])))
scales = list(next(iter(rows.values()), []))
print("| |" + "".join(f" scale {scale}: s | peer, s | ratio | CPU ratio |" for scale in scales))
print("|---" * (1 + 4 * len(scales)) + "|")
for title, row in rows.items():
    cells = []
    for sides in row.values():
        ours, peer = ([statistics.median(column) for column in zip(*sides[side])] for side in ("ours", "peer"))
        times = [seconds for seconds, _ in sides["ours"]]
        spread = f" ({min(times):.3g}-{max(times):.3g})" if len(times) > 1 else ""
        cells += [f"{ours[0]:.3g}{spread}", f"{peer[0]:.3g}", f"{ours[0] / peer[0]:.2f}", f"{ours[1] / peer[1]:.2f}"]
    print(f"| {title} | {' | '.join(cells)} |")
END
    cat "$WORK/notes"
}

touch "$WORK/times" "$WORK/notes"
for SCALE in ${SCALES:-1 10}; do
    make_sources
    for ((round = 0; round < ${ROUNDS:-1}; round++)); do
        for part in ${PARTS:-samba photos copies care edits idle}; do
            echo "scale $SCALE: $part" >&2
            begin
            "part_$part"
            end
        done
    done
done
report
