#!/usr/bin/env bash
# export and vstack-extract write to exFAT and NTFS with default mount options, and mirror refuses them at once.
. "$(dirname "$0")/../lib.sh"
need_root "it mounts disk images"
for program in mkfs.exfat mount.exfat-fuse mkfs.ntfs ntfs-3g; do
    command -v $program >/dev/null || skip "$program is missing (packages exfatprogs, exfat-fuse, ntfs-3g)"
done
cd "$WORK" || exit

at_exit() {
    for disk in "$WORK"/{exfat,ntfs}; do
        ! mountpoint -q "$disk" || umount -l "$disk"
    done
}
# exported STATUS FILTER EXPECTED ARGUMENT...
exported() {
    local status=0
    "$VSTACKFS" export --json "${@:4}" >report 2>said || status=$?
    [ $status = "$1" ] || fail "export ${*:4} exited with $status: $(cat said report)"
    equal "export ${*:4}" "$(jq -c "$2" report)" "$3"
}
extract() { "$ROOT/node/directory/vstack-extract.py" --to "$@" "$DATA/nodes" 2>said || fail "$(cat said)"; }
has_all_files() { diff -r -x symlink expected "$1"; }
# add NAME STORED_NAME [CONTENT]
add() { echo "${3:-$1}" | tee "expected/$2" >"$MNT/videos/$1"; }

mkdir exfat ntfs
truncate -s 16M exfat.img ntfs.img
mkfs.exfat exfat.img >/dev/null
mkfs.ntfs -F -Q -q ntfs.img 2>/dev/null
mount -t exfat-fuse -o loop exfat.img exfat || skip "needs a loop device"
ntfs-3g ntfs.img ntfs

vs_mount
mkdir -p "$MNT"/videos/{Inc.,Show,show,closed} expected/{Inc_,Show,'show (2)',closed}
add 'a:b.mkv' 'a_b (2).mkv'
add 'a?b.mkv' 'a_b (3).mkv'
add a_b.mkv a_b.mkv
add Été.mkv Été.mkv equal
add été.mkv 'été (2).mkv' equal
add $'Caf\xe9.mkv' Caf%E9.mkv
add show/aux.mkv 'show (2)/_aux.mkv'
for name in Show/old closed/file private tagged; do add $name $name; done
make_bytes expected/Inc_/video.mkv 300000
cp expected/Inc_/video.mkv expected/linked_
cp expected/Inc_/video.mkv "$MNT/videos/Inc./"
ln "$MNT/videos/Inc./video.mkv" "$MNT/videos/linked?"
ln -s a_b.mkv "$MNT/videos/symlink"
chmod go= "$MNT"/videos/{closed,private}
chown 1234:5678 "$MNT/videos/a_b.mkv"
touch -d @1500000000 "$MNT/videos/a_b.mkv"
touch -d @0 "$MNT/videos/Show/old"
setfattr -n user.note -v kept "$MNT/videos/tagged"
RENAMED=8
declare -A NOT_KEPT=([exfat]='["hard_links","names","permissions","symlinks","xattrs"]' [ntfs]='["names","permissions"]')
declare -A STAYS=([exfat]='closed file private symlink tagged' [ntfs]='closed file private')
declare -A VIDEO_COPIES=([exfat]=2 [ntfs]=1)

for disk in exfat ntfs; do
    echo "== $disk: a refused mirror and a dry run leave nothing"
    mkdir $disk/{copy,moved}
    touch -d @1600000000 $disk/copy
    for option in --dry-run --yes; do
        if "$VSTACKFS" mirror $option "$MNT" $disk/copy 2>said; then fail "mirror $option accepts $disk"; fi
        finds 'cannot hold a mirror.*vstackfs export' said
    done
    exported 0 '[(.not_kept | keys), (.renamed | length), (.needed_bytes / 300000 | floor)]' \
        "[${NOT_KEPT[$disk]},$RENAMED,${VIDEO_COPIES[$disk]}]" --dry-run "$MNT/videos" $disk/copy
    equal "the destination" "$(ls -A $disk/copy)$(stat -c %Y $disk/copy)" 1600000000

    echo "== $disk: all content arrives, and a repeated run writes only what is missing"
    exported 0 '[.copied == .files, (.renamed | length)]' "[true,$RENAMED]" "$MNT/videos" $disk/copy
    equal "warnings" "$(grep -c 'cannot keep' said)" 1
    equal "the order, which keeps the numbers in an interrupted move" "$(grep -o 'a_b (.)' report | xargs)" 'a_b (3) a_b (2)'
    equal "the time" "$(stat -c %Y $disk/copy/a_b.mkv)" 1500000000
    has_all_files $disk/copy
    exported 0 '[.needed_bytes, .written_bytes]' '[0,0]' "$MNT/videos" $disk/copy
    rm $disk/copy/{linked_,a_b.mkv}
    exported 0 .copied 1 "$MNT/videos" $disk/copy
    has_all_files $disk/copy

    echo "== $disk: a move keeps what the disk cannot, also if the copies exist, and overwrites nothing"
    echo foreign >$disk/moved/a_b.mkv
    for target in copy moved; do
        cp -a "$MNT/videos" "$MNT/$disk-$target"
        exported 1 .complete false --move "$MNT/$disk-$target" $disk/$target
        equal "the source" "$(find "$MNT/$disk-$target" -mindepth 1 -printf '%f\n' | sort | xargs)" "${STAYS[$disk]}"
    done
    has_all_files $disk/copy
    diff -r -x symlink -x private -x closed -x 'a_b*' expected $disk/moved
    equal "the colliding files" "$(sort $disk/moved/a_b* | xargs)" 'a:b.mkv a?b.mkv a_b.mkv foreign'
    refute test -e $disk/moved/private -o -e $disk/moved/closed/file
done

echo "== a link goes to the disk that can hold it"
mkdir {exfat,ntfs}/both
exported 0 .skipped '[]' "$MNT/videos" {exfat,ntfs}/both
test -L ntfs/both/symlink
vs_umount

for disk in exfat ntfs; do
    echo "== $disk: vstack-extract chooses the same names, also with --only"
    extract $disk/extracted --only 'videos/a?b.mkv'
    extract $disk/extracted --only videos
    equal "warnings and new names" "$(grep -c 'cannot keep' said) $(grep -c 'stored as' said)" "1 $RENAMED"
    has_all_files $disk/extracted/videos
    equal "the destination" "$(ls -A $disk/extracted)" videos
done
equal "hard links" "$(stat -c %h ntfs/{copy,extracted/videos}/linked_ | xargs)" '2 2'

echo "== a repeated extraction finds its files after the disk was unplugged"
umount exfat
mount -t exfat-fuse -o loop exfat.img exfat
extract exfat/extracted --only videos
finds ' 0 files written' said
