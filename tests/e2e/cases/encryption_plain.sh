#!/usr/bin/env bash
# An encrypted library writes no content in plain: neither small files nor staged pieces, to its data directory, a
# backup or a core dump. The small files that an earlier version has left in the metadata leave it.
. "$(dirname "$0")/../lib.sh"
need_root "the released tree has files of root"

sentence='Nobody but the owner reads this sentence.'
(umask 077; echo 'correct horse battery' >"$WORK/key")
shows() { grep -laF -r -e "$sentence" "$@"; }
repeated() { { yes "$sentence" || :; } | head -c "$1"; }

vs_mount --encrypt --key-file "$WORK/key"
mkdir "$WORK/files"
for place in "$WORK/files" "$MNT"; do
    for bytes in 1 42 1024 30000 "$INLINE"; do repeated "$bytes" >"$place/$bytes.txt"; done
    echo "$sentence" >>"$place/42.txt"
    echo "$sentence" | dd of="$place/1024.txt" bs=7 seek=1 conv=notrunc status=none
    repeated 200000 >"$place/cut.txt"
    truncate -s 100 "$place/cut.txt"
done
repeated 500 | tee "$WORK/files/uploaded.txt" >"$MNT/inbox/uploaded.txt"
published "$MNT/uploaded.txt"

# Samba keeps streams in extended attributes. One is set before the first commit of its file.
stream() { getfattr --absolute-names --only-values -n user.DosStream.note "$1"; }
setfattr -n user.DosStream.note -v "$sentence" "$MNT/42.txt"
python3 - "$MNT/new.txt" "$sentence" <<'PYTHON'
import errno, os, sys

with open(sys.argv[1], "wb") as file:
    for value in b"", b"VSE1" * 16376, sys.argv[2].encode():
        os.setxattr(file.fileno(), "user.DosStream.note", value)
        assert os.getxattr(file.fileno(), "user.DosStream.note") == value
    try:
        os.setxattr(file.fileno(), "user.DosStream.note", bytes(65505))
        raise AssertionError("a value that cannot be encrypted was taken")
    except OSError as error:
        assert error.errno == errno.E2BIG, error
PYTHON
setfattr -n user.DosStream.note -v "$sentence Not even in the trash." "$MNT/1.txt"
setfattr -x user.DosStream.note "$MNT/1.txt"
equal "a stream in a snapshot" "$(stream "$MNT/.vstack/snapshots/now/42.txt")" "$sentence"

# A staging file has no name, and exists only until the next commit.
python3 - "$MNT/download.bin" "$WORK/files/download.bin" "$(vs_worker_pid)" "$sentence" <<'PYTHON'
import glob, os, sys

*paths, worker, sentence = sys.argv[1:]
fds = [os.open(path, os.O_RDWR | os.O_CREAT, 0o644) for path in paths]
for fd in fds:
    os.ftruncate(fd, 1 << 20)
staged = b""
while not staged:
    for fd in fds:
        for offset in 700001, 300003, 310000:
            os.pwrite(fd, sentence.encode() * 1000, offset)
    for link in glob.glob(f"/proc/{worker}/fd/*"):
        try:
            if "/staging/" in os.readlink(link):
                staged += open(link, "rb").read()
        except FileNotFoundError:
            pass
assert sentence.encode() not in staged, "the staging file is in plain"
assert os.pread(fds[0], 1 << 20, 0) == os.pread(fds[1], 1 << 20, 0)
for fd in fds:
    os.close(fd)
PYTHON

equal "memory in a core dump" "$(cat "/proc/$(vs_worker_pid)/coredump_filter")" 00000000
vs backup --mount "$MNT" "$WORK/backup" >>"$CASE_DIR/said"
! shows "$DATA" "$WORK/backup" || fail "these files show content"
# A checksum would confirm a guess. In a segment, the CRC follows the length of its chunk.
PYTHONPATH=$ROOT/node/directory python3 - "$WORK/files/uploaded.txt" "$WORK/backup" <<'PYTHON'
import hashlib, importlib, struct, sys

content, metadata = (open(path, "rb").read() for path in sys.argv[1:])
crc = importlib.import_module("vstack-extract").crc32c(content)
assert b"uploaded.txt" in metadata
assert hashlib.sha256(content).digest() not in metadata, "the SHA-256 is in plain"
assert struct.pack("<QI", len(content), crc) not in metadata, "the CRC is in plain"
PYTHON
vs_kill9
vs_mount --key-file "$WORK/key"
equal "the streams" "$(stream "$MNT/42.txt") $(stream "$MNT/new.txt")" "$sentence $sentence"
equal "the hash" "$(vattr "$MNT/uploaded.txt" sha256)  -" "$(sha256sum <"$WORK/files/uploaded.txt")"
for file in "$WORK"/files/*; do same "$file" "$MNT/${file##*/}"; done
vs_umount

# This library has lost a disk, so its small file waits for the replacement.
released=$ROOT/tests/released/4904d38/encrypted
tar -xf "$released.tar.xz" -C "$CASE_DIR"
DATA=$CASE_DIR/encrypted sentence='a sentence'
vs_mount --key-file "$WORK/key"
vs backup --mount "$MNT" "$WORK/before" >>"$CASE_DIR/said"
shows "$WORK/before" >>"$CASE_DIR/said" || fail "the released library has no file in plain"
mkdir "$CASE_DIR/fresh"
vs node replace n4 "$CASE_DIR/fresh" --mount "$MNT" >>"$CASE_DIR/said"
await "$PATIENCE_S" grep -q '1 small files were in the metadata in plain' "$DATA/vstackfs.log"
vs backup --mount "$MNT" "$WORK/after" >>"$CASE_DIR/said"
! shows "$WORK/after" || fail "the metadata still has the small file"
vs_remount --key-file "$WORK/key"
fingerprint "$MNT" sha256sum | sed 's/[[:space:]]*$//' | diff "$released.manifest" -

# The inbox knows a video again whose hash is in plain.
cp "$MNT/film.mkv" "$WORK/"
vs_remount --key-file "$WORK/key"
cp "$WORK/film.mkv" "$MNT/inbox/"
await "$PATIENCE_S" grep -q 'film.mkv (same content was there already)' "$DATA/vstackfs.log"
absent "$MNT/film (2).mkv"
vs_umount

rm -r "$DATA"
tar -xf "$ROOT/tests/released/361249a7/encrypted.tar.xz" -C "$CASE_DIR"
vs_mount --key-file "$WORK/key"
equal "a released attribute" "$(getfattr --absolute-names --only-values -n user.note "$MNT/Series/tvshow.nfo")" "a stream"
equal "a released hash" "$(vattr "$MNT/film.mkv" sha256)  -" "$(sha256sum <"$MNT/film.mkv")"
