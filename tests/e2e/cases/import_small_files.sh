#!/usr/bin/env bash
# An import copies small files concurrently, and large ones one at a time. A move that is killed loses none of them.
. "$(dirname "$0")/../lib.sh"
cd "$WORK" || exit

# reading_threads PATTERN: how many threads have opened a file of that name, apart from the first, which scans.
reading_threads() {
    grep "\"$1\"" trace | cut -d ' ' -f 1 | sort -u | grep -cvx "$(head -n 1 trace | cut -d ' ' -f 1)"
}

has_moved_some() {
    [ "$(find "$card" -type f | wc -l)" -le 250 ]
}

at_exit() {
    rm -rf "${card:-}"
}

mkdir -p photos/day{0..4}
for n in {0..299}; do
    head -c $((60000 + 100 * n)) /dev/urandom >"photos/day$((n % 5))/small$n.jpg"
done
for n in {0..4}; do
    make_bytes "photos/day$n/large$n.bin" $((CHUNK + 1 + n))
done
ln photos/day0/small0.jpg photos/day4/link.jpg
vs_mount
redundant_storage

mkdir "$MNT/copied" "$MNT/moved"
strace -f --seccomp-bpf -o trace -e trace=openat,openat2 "$VSTACKFS" import photos "$MNT/copied"
diff -r photos "$MNT/copied"
[ "$MNT/copied/day0/small0.jpg" -ef "$MNT/copied/day4/link.jpg" ] || fail "the hard link was copied"
[ "$(reading_threads 'small[0-9]*.jpg')" -gt 4 ] || fail "only $(reading_threads 'small[0-9]*.jpg') threads have read small files"
equal "threads that have read large files" "$(reading_threads 'large[0-9].bin')" 1

# The card is another file system than that of the nodes, so this is no move in place.
card=$(mktemp -d -p /dev/shm)
cp -a photos/. "$card"
"$VSTACKFS" import --move "$card" "$MNT/moved" &
await "$PATIENCE_S" has_moved_some
kill -9 $! || :
wait $! || :
"$VSTACKFS" import --move "$card" "$MNT/moved"
diff -r photos "$MNT/moved"
equal "files left on the card" "$(find "$card" -type f)" ""
