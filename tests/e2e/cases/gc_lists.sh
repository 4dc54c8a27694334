#!/usr/bin/env bash
# What gc would list after a recovery is in the library instead, and a list of chunks that cannot be read is no orphan.
. "$(dirname "$0")/../recover_lib.sh"
. "$ROOT/tests/e2e/recovery_lib.sh"

# damage_copies NAME DISK...: one byte of each segment copy that has this file name is changed.
damage_copies() {
    python3 - "$@" <<'END'
import glob, sys
name = sys.argv[1].encode()
for path in (path for disk in sys.argv[2:] for path in glob.glob(f"{disk}/**/sb-*.dat", recursive=True)):
    with open(path, "r+b") as file:
        data = file.read()
        at = data.find(name)
        while at >= 0:
            file.seek(at)
            file.write(b"?")
            at = data.find(name, at + 1)
END
}

for name in first second; do make_bytes $name $((2 * INLINE)); done
mkdir /srv/disk{1..5} away
vs_mount --disk=/srv/disk{1..5}
# With five copies, the videos outlast the snapshot.
vs redundancy set --wait "$MNT" replicate:5
cp first "$MNT/clip.mkv"
cp second "$MNT/clip.mkv"
settle_and_unmount

echo "== without the snapshot, nothing shows that the overwritten video may go"
rm -r "$DATA"
mv /srv/disk{1..3} away/
refute vs recover --yes --force >screen
vs_mount
same second "$MNT/clip.mkv"
same first "$MNT/clip (2).mkv"
equal "what gc names" "$(unknown_files)" ''
vs_umount

echo "== damaged copies"
rm -r "$DATA" /srv/disk{4,5} away/*
mkdir /srv/disk{1..5}
vs_mount --disk=/srv/disk{1..5}
vs backup backup --mount "$MNT"
cp first "$MNT/all damaged.mkv"
cp second "$MNT/one intact.mkv"
restore_and_mount backup
settle_and_unmount
damage_copies 'all damaged.mkv' /srv/disk{1..5}
intact=$(grep -rl --include='sb-*.dat' 'one intact.mkv' /srv | cut -d / -f 1-3 | sort -u | tail -n 1)
for disk in /srv/disk{1..5}; do [ "$disk" = "$intact" ] || damage_copies 'one intact.mkv' "$disk"; done
vs_mount
equal "what gc names" "$(vs gc --json --mount "$MNT" | jq -c '[.unknown_files[] | [.name, .unreadable]] | sort')" \
    '[["",true],["one intact.mkv",false]]'
refute vs gc --yes --mount "$MNT" >screen
finds 'its list of chunks is damaged' screen
