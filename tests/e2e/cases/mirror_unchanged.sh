#!/usr/bin/env bash
# A run asks a library nothing about an unchanged file, and renames a folder in one step. It still finds every change, on
# either side.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
. "$(dirname "$0")/../mirror_lib.sh"
need_root "it changes owners, and acts as another user"

usb=$WORK/usb second=$CASE_DIR/second DATA=$MNT.data
COUNTS='[.copied, .renamed, .removed]'
(umask 077 && echo 'a long passphrase' >"$WORK/key")

# run COUNTS [ARGUMENT...]: a complete run to $dest, whose system calls are recorded.
run() {
    ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 strace -f -qq -y --seccomp-bpf -e trace=%file,fgetxattr -o "$WORK/calls" \
        "$VSTACKFS" mirror --json "${@:2}" "$MNT" "$dest" >"$WORK/report" 2>"$WORK/warnings" ||
        fail "$(cat "$WORK/warnings") $(jq -c . "$WORK/report")"
    equal "$COUNTS" "$(jq -c "$COUNTS" "$WORK/report")" "$1"
}
# The photos that the last run has looked up in a library. Each other request about a file needs that first.
requested() {
    grep -vF "<$usb/" "$WORK/calls" | grep -o '"photo-[0-9]*"' | tr -d '"' | sort -u | paste -s -d ' ' || :
}
state() {
    (cd "$1" && find . -mindepth 1 \( -path ./inbox -o -path './.vstack*' \) -prune -o -type d -printf '%p %m %U %G %T@\n' -o \
        -printf '%p %y %m %U %G %T@ %n %l\n' -type f -exec sha256sum {} + | sort &&
        find Photos -type f,d | sort | xargs getfattr -d -m '^user\.note|^trusted|^system\.posix' | sed '/^$/d' | sort)
}
is_equal() {
    diff <(state "$MNT") <(state "$dest")
}

fill_source() {
    new_library "$MNT" -o allow_other "$@"
    mkdir -p "$MNT"/Photos/album/inner
    album=Photos/album
    setfacl -d -m u:$NOBODY:r "$MNT/$album"
    for n in {1..12}; do echo "photo $n" >"$MNT/$album/photo-$n"; done
    make_bytes "$MNT/$album/inner/photo-13" $((INLINE + 1))
    setfattr -n user.note -v first "$MNT/$album"/photo-{1..6}
    setfattr -n user.note2 -v "$(printf '%0600d' 0)" "$MNT/$album/photo-1"
    setfattr -n trusted.note -v first "$MNT/$album/photo-1"
    ln "$MNT/$album/photo-12" "$MNT/$album/inner/link"
    ln -s ../photo-1 "$MNT/$album/inner/symlink"
}

check_destination() {
    local copies=$dest/$album files=$MNT/$album
    run '[14,0,0]' --plain
    run '[0,0,0]'
    equal "requested files" "$(requested)" ''
    equal "requests for settings, which are those of the top folder" "$(grep -c user.vstack.settings "$WORK/calls")" 2

    echo "== changes in the library that keep the size and the time"
    cp -p "$files/photo-1" "$WORK/old" && echo 'PHOTO 1' 1<>"$files/photo-1" && touch -r "$WORK/old" "$files/photo-1"
    setfattr -n user.note -v other "$files/photo-2"
    setfattr -x user.note "$files/photo-3"
    setfacl -m u:$NOBODY:- "$files/photo-4"
    chown $NOBODY "$files/photo-5"
    chgrp $NOBODY "$files/photo-6"
    chmod o+w "$files/photo-7"
    setfattr -n user.vstack.redundancy -v replicate:3 "$files/photo-8"
    run '[1,0,1]'
    equal "requested files" "$(requested)" "$(echo photo-{1..8})"
    is_equal
    getfattr -n user.vstackfs.own "$copies/photo-8"
    setfattr -x user.vstack.redundancy "$files/photo-8"
    run '[0,0,0]'
    refute getfattr -n user.vstackfs.own "$copies/photo-8"

    echo "== changes of folders, on each side"
    for side in "$MNT" "$dest"; do
        touch -d 2020-02-02 "$side/Photos"
        setfacl -d -m "u:$RANDOM:r" "$side/$album"
        setfattr -n user.note -v "$side" "$side/$album/inner"
        [ "$side" = "$MNT" ] || touch "$side/Photos"
        run '[0,0,0]'
        is_equal
    done
    vs folder "$files/inner" limit=1T >/dev/null
    run '[0,0,0]'
    getfattr -n user.vstackfs.own "$copies/inner" | finds limit

    echo "== changes in the copy"
    rm "$copies/photo-1" "$copies/inner/link"
    echo more >>"$copies/photo-2"
    echo 'PHOTO 3' 1<>"$copies/photo-3"
    setfattr -n user.note -v other "$copies/photo-4"
    setfacl -m u:$NOBODY:- "$copies/photo-5"
    chown $NOBODY "$copies/photo-6"
    chmod o+x "$copies/photo-7"
    "$VSTACKFS" mirror "$MNT" "$dest" || [ $? -eq 3 ]
    is_equal
    run '[0,0,0]'
    equal "requested files" "$(requested)" ''

    echo "== a folder moves in one step, also into a new one, and with a changed and a new file"
    mkdir "$MNT/Photos/new"
    mv "$files" "$MNT/Photos/new/album-2"
    album=Photos/new/album-2 files=$MNT/$album copies=$dest/$album
    echo changed >"$files/photo-9"
    echo new >"$files/added"
    run '[2,15,1]'
    equal "other renames" "$(grep -E '^[0-9]+ +rename' "$WORK/calls" | grep -F "/Photos" | grep -cv -e photo-9 -e added)" 1
    equal "requested files" "$(requested)" photo-9
    is_equal

    echo "== the owner's file stays where it is, and a deleted one is kept under its old path"
    cp -a "$copies/photo-1" "$copies/saved"
    mv "$files" "$MNT/Photos/album-3"
    run '[0,16,0]'
    equal "the old folder" "$(ls "$copies")" saved
    rm -r "$copies"
    mv "$MNT/Photos/album-3" "$MNT/Photos/album"
    album=Photos/album
    rm "$MNT/$album/added"
    run '[0,15,1]'
    [ "$dest" != "$usb" ] || exists "$usb"/.vstackfs-mirror/kept/*/Photos/album-3/added
    is_equal

    echo "== folders move into folders that had only files"
    mkdir "$MNT"/Photos/{a,b,c,d,e}
    for name in a b c d e; do echo $name >"$MNT/Photos/$name/file"; done
    run '[5,0,0]'
    mkdir "$MNT/Photos/d/new"
    mv "$MNT/Photos/a" "$MNT/Photos/b/a"
    mv "$MNT/Photos/c" "$MNT/Photos/d/new/c"
    mv "$MNT/Photos/e" "$MNT/Photos/f"
    run '[0,3,0]'
    equal "foreign names" "$(jq -c .foreign "$WORK/report")" '[]'
    is_equal
    rm -r "$MNT"/Photos/{b,d,f}
    run '[0,0,5]'
}

echo "== to a disk"
fill_source
mkdir "$usb"
dest=$usb
check_destination

echo "== an open file is copied as of its last commit"
exec {writer}>>"$MNT/$album/photo-10"
echo synced >&$writer
sync "$MNT/$album/photo-10"
run '[1,0,1]'
echo closed >&$writer
exec {writer}>&-
run '[1,0,1]'
is_equal

echo "== a change after the snapshot is not in its listing"
# listing.py MOUNT DIRECTORY UID prints "NAME SIZE" for each name, with ? if it is not described.
cat >"$WORK/listing.py" <<'END'
import fcntl, os, struct, sys
with open(sys.argv[1] + '/.vstack/trash', 'rb', buffering=0) as control:
    directory = os.stat(sys.argv[2]).st_ino
    os.seteuid(int(sys.argv[3]))
    fcntl.ioctl(control, 0x401056b1, struct.pack('QQ', directory, 0))
    records = control.read()[8:]
while records:
    _, size, _, _, _, mode, _, _, _, length = struct.unpack_from('QQQq6I', records)
    print(records[88:length].split(b'\0')[1].decode(), size if mode else '?')
    records = records[length:]
END
snapshot=$(realpath "$MNT/.vstack/snapshots/now")
echo 'after the snapshot' >"$MNT/$album/photo-11"
mv "$MNT/$album/photo-2" "$MNT/$album/later"
equal "the listing" "$(python3 "$WORK/listing.py" "$MNT" "$snapshot/$album" 0 | grep -E '^(later|photo-(2|3|11)) ' | paste -s -d ' ')" \
    'photo-11 ? photo-2 ? photo-3 8'
{ python3 "$WORK/listing.py" "$MNT" "$MNT/$album" $NOBODY 2>&1 || :; } | finds 'Operation not permitted'
run '[1,1,1]'

echo "== a folder with the policy off"
trash policy "$MNT/Photos" off
cp -p "$MNT/$album/photo-3" "$WORK/old" && echo 'PHOTO 3' 1<>"$MNT/$album/photo-3" && touch -r "$WORK/old" "$MNT/$album/photo-3"
run '[1,0,1]'
equal "requested files" "$(requested)" photo-3
is_equal

echo "== a recovered library adds, and neither renames nor replaces during its hold"
vs_umount
rm -r "$DATA/meta"
vs recover --yes --data "$DATA"
vs_mount -o allow_other
mv "$MNT/$album" "$MNT/Photos/held"
mirror 1 '[.renamed, .removed]' '[0,0]' "$MNT" "$usb"
exists "$usb/$album/photo-1"
vs gc --yes --mount "$MNT"
run '[0,0,15]'
diff -r "$MNT/Photos" "$usb/Photos"

echo "== a restored library has other identities, so its first run compares each copy"
new_library "$MNT"
vs mirror --restore "$usb" "$MNT"
run '[0,0,0]'
equal "compared copies" "$(jq .verified "$WORK/report")" 13
run '[0,0,0]'
equal "requested files" "$(requested)" ''

echo "== from an encrypted library without a trash to a second one"
VSTACK_TRASH_DAYS=0 fill_source --encrypt --key-file "$WORK/key"
new_library "$second" --encrypt --key-file "$WORK/key"
dest=$second
check_destination

echo "== a name that is not committed yet is seen"
python3 -c 'import signal, sys; file = open(sys.argv[1], "wb", 0); file.write(b"new"); signal.pause()' "$MNT/$album/new" &
await "$PATIENCE_S" test -s "$MNT/$album/new"
mirror 0 '[.copied, (.busy | length)]' '[0,1]' "$MNT" "$second"
kill $!
wait $! || :
MNT=$second DATA=$second.data vs_umount
vs_umount
