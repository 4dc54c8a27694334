#!/usr/bin/env bash
# Programs that do not truncate, preallocating copiers and camera cards lose nothing in the inbox.
. "$(dirname "$0")/../lib.sh"

make_bytes "$WORK/first" 300000
make_bytes "$WORK/second" 500000
vs_mount -o alias=3600

# overwrite COMMAND: the shell command writes $1 to $2, before and after the first file of that name is published.
n=0
overwrite() {
    local when
    for when in at-once published; do
        n=$((n + 1))
        cp "$WORK/first" "$MNT/inbox/CLIP$n.MTS"
        [ $when = at-once ] || published "$MNT/CLIP$n.MTS"
        sh -c "$1" - "$WORK/second" "$MNT/inbox/CLIP$n.MTS"
        await "$PATIENCE_S" same "$WORK/second" "$MNT/CLIP$n (2).MTS"
        same "$WORK/first" "$MNT/CLIP$n.MTS"
    done
}
# shellcheck disable=SC2016
overwrite_in_every_way() {
    overwrite 'dd if="$1" of="$2" conv=notrunc bs=64k status=none'
    overwrite 'cat "$1" 1<>"$2"'
    overwrite 'rsync --inplace "$1" "$2"'
    overwrite 'rsync --inplace --no-whole-file --preallocate "$1" "$2"'
    overwrite 'python3 -c "
import mmap, os, sys
data = open(sys.argv[1], \"rb\").read()
fd = os.open(sys.argv[2], os.O_RDWR)
size = os.fstat(fd).st_size
with mmap.mmap(fd, size) as pages:
    pages[:] = data[:size]
    pages.flush()
os.pwrite(fd, data[size:], size)
os.close(fd)" "$1" "$2"'
}
overwrite_in_every_way

# The kernel caches names in the library, and keeps that cache in a rename.
for i in {1..20}; do
    cp "$WORK/first" "$MNT/kept-$i"
    python3 -c 'import os, sys
os.stat(sys.argv[1])
os.rename(sys.argv[1], sys.argv[2])
with open(sys.argv[2], "r+b") as f:
    f.write(open(sys.argv[3], "rb").read())' "$MNT/kept-$i" "$MNT/inbox/moved-$i" "$WORK/second"
    await "$PATIENCE_S" same "$WORK/second" "$MNT/moved-$i (2)"
    same "$WORK/first" "$MNT/moved-$i"
done

# An append continues the published file, which keeps its inode number.
cp "$WORK/first" "$MNT/inbox/log"
published "$MNT/log"
same "$WORK/first" "$MNT/log"
inode=$(stat -c %i "$MNT/log")
cat "$WORK/second" >>"$MNT/inbox/log"
same <(cat "$WORK/first" "$WORK/second") "$MNT/log"
equal "inode numbers" "$(stat -c %i "$MNT/log" "$MNT/inbox/log" | uniq)" "$inode"

# A preallocated copy stops halfway.
clip=$(make_video mkv small)
half_copy() {
    python3 -c 'import os, sys
data = open(sys.argv[1], "rb").read()
fd = os.open(sys.argv[2], os.O_WRONLY | os.O_CREAT)
os.posix_fallocate(fd, 0, len(data))
os.write(fd, data[:len(data) // 2])
os.close(fd)' "$clip" "$MNT/inbox/$1"
    await "$PATIENCE_S" waits_for_holes "$1"
    absent "$MNT/$1"
    refute vs safe "$MNT/inbox/$1" | finds 'never written'
}
waits_for_holes() { vs inbox ls --mount "$MNT" | grep -F "$1" | finds "never written"; }
half_copy cp.mkv
cp "$clip" "$MNT/inbox/cp.mkv"
half_copy rsync.mkv
rsync -I "$clip" "$MNT/inbox/rsync.mkv"
half_copy inplace.mkv
rsync -I --inplace "$clip" "$MNT/inbox/inplace.mkv"
for name in cp rsync inplace; do
    await "$PATIENCE_S" same "$clip" "$MNT/$name.mkv"
    absent "$MNT/$name (2).mkv"
done
half_copy forced.mkv
vs inbox publish forced.mkv --mount "$MNT"
refute vs safe "$MNT/forced.mkv" | finds 'never written'

# Three cards use the same names, and the first has no subtitles. A marker arrives with its folder.
for card in 1 2 3; do
    mkdir -p "$WORK/card$card/DCIM"
    : >"$WORK/card$card/DCIM/.plexignore"
    echo "video $card" >"$WORK/card$card/DCIM/CAM_0001.MP4"
    [ $card = 1 ] || echo "text $card" >"$WORK/card$card/DCIM/CAM_0001.SRT"
    cp -r "$WORK/card$card/DCIM" "$MNT/inbox/"
    if [ $card = 1 ]; then
        await_releases
        for name in .plexignore CAM_0001.MP4; do published "$MNT/DCIM/$name"; done
    else
        for type in MP4 SRT; do await "$PATIENCE_S" exists "$MNT/DCIM/CAM_0001 ($card).$type"; done
    fi
    [ $card = 3 ] || sleep 3 # The next card is another batch.
done
equal "the cards" "$(cd "$MNT/DCIM" && cat CAM*)" $'video 2\ntext 2\nvideo 3\ntext 3\nvideo 1'
vs_umount

# The mount cannot see the processes outside its PID namespace.
[ "$(id -u)" -eq 0 ] || exit 0
unshare --pid --fork --kill-child "$VSTACKFS" -f -o alias=3600 --data "$DATA" "$MNT" >>"$CASE_DIR/vstackfs.out" 2>>"$CASE_DIR/vstackfs.err" &
await "$PATIENCE_S" stat "$MNT/inbox"
overwrite_in_every_way
vs umount "$MNT"
wait $!
