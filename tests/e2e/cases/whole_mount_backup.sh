#!/usr/bin/env bash
# tar, rsync and cp back up the whole mount, inbox included, and restore it.
. "$(dirname "$0")/../lib.sh"

make_bytes "$WORK/video" 200000
vs_mount
mkdir "$MNT/Series"
cp "$WORK/video" "$MNT/Series/1.mkv"
cp "$WORK/video" "$MNT/inbox/2.mkv.part"
ln -s Series/1.mkv "$MNT/latest"
touch -h -d 2020-01-01 "$MNT/Series" "$MNT/latest" # rsync does not set a time that differs by less than a second
before=$(fingerprint "$MNT")

# restore COMMAND...: into an emptied library.
restore() {
    rm -r "$MNT/Series" "$MNT/latest" "$MNT/inbox/2.mkv.part"
    "$@"
    equal "the library after $1" "$(fingerprint "$MNT")" "$before"
    same "$WORK/video" "$MNT/inbox/2.mkv.part"
    equal "the inbox after $1" "$(find "$MNT/inbox" -mindepth 1 -printf '%f %s\n' | sort)" $'.ignore 0\n2.mkv.part 200000'
    absent "$MNT/.ignore" # It would hide the whole library from Jellyfin.
}
tar --format=posix --xattrs -cf "$WORK/all.tar" -C "$MNT" .
rsync -aHX "$MNT/" "$WORK/rsync/"
cp -a "$MNT/." "$WORK/cp"
restore tar --xattrs -xf "$WORK/all.tar" -C "$MNT"
restore tar --overwrite -xf "$WORK/all.tar" -C "$MNT"
restore rsync -aHX --ignore-times --delete "$WORK/rsync/" "$MNT/"
restore cp -a "$WORK/cp/." "$MNT/"
restore cp -a --remove-destination "$WORK/cp/." "$MNT/"
