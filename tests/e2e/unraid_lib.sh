# shellcheck shell=bash
# Disk images as Unraid leaves them: one partition from sector 64. Source it after lib.sh; it needs root.

UNRAID_START=32768

# unraid_format IMAGE [MKFS_OPTION...]
unraid_format() {
    sfdisk --quiet "$1" <<<$((UNRAID_START / 512))
    mkfs.xfs -q -d "file,name=$1.xfs,size=$(($(stat -c %s "$1") - UNRAID_START))" "${@:2}"
    dd if="$1.xfs" of="$1" bs=$UNRAID_START seek=1 conv=sparse,notrunc status=none
    rm "$1.xfs"
}

# unraid_edit IMAGE COMMAND...: run it in the mounted file system, which nobody else sees.
unraid_edit() {
    local device rc=0
    mkdir -p "$CASE_DIR/unraid"
    device=$(losetup --find --show --offset $UNRAID_START "$1")
    # shellcheck disable=SC2016  # for that shell
    unshare --mount bash -ec 'mount "$0" "$1"; (cd "$1"; "${@:2}"); umount "$1"' "$device" "$CASE_DIR/unraid" "${@:2}" || rc=$?
    losetup -d "$device"
    return $rc
}

# unraid_parity p|q IMAGE DATA_IMAGE...: P is their XOR, and Q the second syndrome of RAID 6.
unraid_parity() {
    sfdisk --quiet "$2" <<<$((UNRAID_START / 512))
    python3 - $UNRAID_START "$@" <<'PYTHON'
import os, sys
start, kind, parity, *data = sys.argv[1:]
STEP = 1 << 20
DOUBLE = bytes((n << 1 ^ 0x11D if n & 0x80 else n << 1) for n in range(256))
ZEROS = bytes(STEP)
target = os.open(parity, os.O_WRONLY)
sources = [os.open(path, os.O_RDONLY) for path in reversed(data)]
for offset in range(int(start), max(map(os.path.getsize, data)), STEP):
    blocks = [os.pread(fd, STEP, offset) for fd in sources]
    if all(ZEROS.startswith(block) for block in blocks):
        continue
    result = bytes(max(map(len, blocks)))
    for block in blocks:
        if kind == "q":
            result = result.translate(DOUBLE)
        result = (int.from_bytes(result, "little") ^ int.from_bytes(block, "little")).to_bytes(len(result), "little")
    os.pwrite(target, result, offset)
PYTHON
}
