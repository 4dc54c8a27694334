#!/usr/bin/env bash
# A film whose bytes are wrong or gone on three stores is whole again once it is copied in anew: through the inbox,
# or straight over the file. It stays the file it was: inode, links, tags.
. "$(dirname "$0")/../lib.sh"

FILM=$MNT/films/wedding.mkv
make_bytes "$WORK/film.mkv" $((3 * CHUNK + 12345))

# damage HOW NODE...: what these stores hold is wrong.
damage() {
    local how=$1 n
    shift
    for n; do "$ROOT/tests/e2e/damage.py" "$how" "$DATA/nodes/n$n" $((64 * 1024)); done
}

is_stored() { [ "$(vs_info "$FILM" .state)" = stored ]; }

# The film can be read, by those who ask now, and so says `info`.
is_whole() {
    same "$WORK/film.mkv" "$FILM"
    await "$PATIENCE_S" is_stored
    equal "chunks lost" "$(vs_info "$FILM" .chunks_lost)" 0
    equal "inode" "$(stat -c %i "$FILM")" "$inode"
    equal "tag" "$(getfattr --only-values -n user.tag "$FILM" 2>/dev/null)" ours
    absent "$MNT/films/wedding (2).mkv"
}

vs_mount -o cache=8M
mkdir -p "$MNT/inbox/films"
cp -p "$WORK/film.mkv" "$MNT/inbox/films/"
await 10 test -e "$MNT/films/film.mkv"
mv "$MNT/films/film.mkv" "$FILM"
setfattr -n user.tag -v ours "$FILM"
ln "$FILM" "$MNT/films/link.mkv"
inode=$(stat -c %i "$FILM")
is_whole

for how in flip zero; do
    vs_umount # nothing of it stays in memory, and no repair runs during the damage
    damage $how 1 2 4
    vs_mount
    refute cmp "$WORK/film.mkv" "$FILM"
    mkdir -p "$MNT/inbox/films"
    cp -p "$WORK/film.mkv" "$MNT/inbox/films/wedding.mkv"
    await 10 absent_in "$MNT/inbox/films" wedding.mkv
    is_whole
    same "$WORK/film.mkv" "$MNT/films/link.mkv"
done

vs_umount
damage flip 2 3 5
vs_mount
refute cmp "$WORK/film.mkv" "$FILM"
cp "$WORK/film.mkv" "$FILM"
is_whole
vs_remount
is_whole
