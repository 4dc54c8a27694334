#!/usr/bin/env bash
# No call makes a directory deeper than 256 levels, or its path longer than 3,800 bytes. The trash restores the longest
# path that remains possible.
. "$(dirname "$0")/../cluster_lib.sh"

repeat() { # COUNT NAME: NAME/NAME/...
    local path
    printf -v path "%$1s" ''
    path=${path// /$2/}
    echo "${path%/}"
}
letters() { repeat "$1" x | tr -d /; }
too_long() {
    : >"$CASE_DIR/said"
    refute "$@"
    finds 'File name too long' "$CASE_DIR/said" || fail "$1 said: $(tail -c 200 "$CASE_DIR/said")"
}

vs_mount
cd "$MNT" || exit

echo "== depth"
deepest=$(repeat 256 d)
mkdir -p "$deepest" above
echo kept >"$deepest/file"
ln "$deepest/file" "$deepest/link"
too_long mkdir "$deepest/d"
too_long mv d above/
too_long mv above "$deepest/"
mkdir above/other
expect_errno ENAMETOOLONG renameat2 above/other d 2 # RENAME_EXCHANGE
mv d a-longer-name
mv a-longer-name/d above/
equal "a file that has moved" "$(cat "above/${deepest#d/}/file")" kept

echo "== a working directory that has moved"
mkdir -p "wrapped/$(repeat 254 d)" outer
(cd "wrapped/$(repeat 254 d)" && mv "$MNT/wrapped" "$MNT/outer/" && too_long mkdir d)

echo "== length"
longest=$(repeat 15 "$(letters 250)")/$(letters 35)
file=$longest/$(letters 255)
equal "bytes of the path" ${#longest} 3800
mkdir -p "$longest"
too_long mkdir "${longest}x"
too_long mv "$(letters 250)" "$(letters 251)"
echo kept >"$file"
rm "$file"
vs trash restore "$MNT/$(letters 250)" >/dev/null
equal "the restored file" "$(cat "$file")" kept

echo "== the inbox"
mkdir -p "inbox/$(repeat 255 i)"
too_long mkdir "inbox/$(repeat 256 i)"
echo published >"inbox/$(repeat 255 i)/file"
await "$PATIENCE_S" exists "$(repeat 255 i)/file"
# A directory in the inbox takes its counterpart along.
mkdir -p inbox/card inbox/trip
mkdir -p "card/$(repeat 255 c)"
too_long mv inbox/card inbox/trip/

echo "== import"
redundant_storage
target=$(repeat 254 i)
mkdir -p "$WORK/source/a/b/c"
echo fits >"$WORK/source/a/b/file"
echo left >"$WORK/source/a/b/c/file"
for option in --dry-run --move; do
    refute "$VSTACKFS" import $option "$WORK/source" "$target" >"$WORK/output"
    finds "a/b/c: left: .*too deep" "$WORK/output"
done
equal "imported and left" "$(cat "$target/a/b/file" "$WORK/source/a/b/c/file" | xargs)" "fits left"
cd /
vs_umount

echo "== another mount has moved the working directory up"
rm -r "$DATA"
cl_up --metas 1 --nodes 1
cl_mount "$CASE_DIR/other"
mkdir -p "$MNT/$deepest"
(cd "$MNT/$deepest" && mv "$CASE_DIR/other/d/d" "$CASE_DIR/other/moved" && mkdir d && too_long mkdir d/d)
