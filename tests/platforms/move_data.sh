#!/usr/bin/env bash
# One build's turn on a data directory that moves between builds with different libraries.
#
#   tests/platforms/move_data.sh DIR NAME
#
# Verifies the files of earlier turns in DIR/data and adds its own under NAME. It leaves metadata
# both in RocksDB tables and in the write-ahead log, so that the next build has to read both.
. "$(dirname "$0")/../e2e/lib.sh"

shared=$1 name=$2
DATA=$shared/data

tables() { # DATABASE
    find "$DATA/meta/$1" -name '*.sst' | sort
}

add_files() { # DIRECTORY
    mkdir "$MNT/$1"
    make_bytes "$MNT/$1/large" $((CHUNK + 1))
    for i in {1..20}; do echo "$1 $i" >"$MNT/$1/$i"; done
    sync "$MNT/$1"/* "$MNT/$1"
}

vs_mount
if [ -e "$shared/manifest" ]; then
    fingerprint "$MNT" sha256sum | diff "$shared/manifest" - || fail "the files have changed"
fi
for database in acceptor namespace; do tables $database >"$WORK/$database"; done
add_files "$name-tables"
vs_remount # Opening a database flushes its log to a table.
for database in acceptor namespace; do
    [ -n "$(tables $database | comm -13 "$WORK/$database" -)" ] || fail "no new table in $database"
done
add_files "$name-log"
fingerprint "$MNT" sha256sum >"$shared/manifest"
vs_kill9
# A damaged database might have been rebuilt from a snapshot without any change to the files.
equal "reports of corruption" "$(grep -ci corrupt "$DATA/vstackfs.log" || :)" 0
echo "move_data: $name passed"
