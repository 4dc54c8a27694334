#!/usr/bin/env bash
# Three scrubs find new damage on one disk, with a remount in between. Only the third one changes the verdict.
. "$(dirname "$0")/../lib.sh"

# Flip bytes in each large fragment of n1.
damage() {
    python3 - "$DATA"/nodes/n1/sb-*.dat <<'PYTHON'
import os, struct, sys
for path in sys.argv[1:]:
    with open(path, "r+b") as f:
        at = 8192
        while (head := os.pread(f.fileno(), 128, at))[:4] == b"VSRC":
            data = os.pread(f.fileno(), 64, at + 8192)
            if struct.unpack_from("<Q", head, 80)[0] > 500000 and any(data):
                os.pwrite(f.fileno(), bytes(x ^ 1 for x in data), at + 8192)
            at += 4096 * struct.unpack_from("<I", head, 12)[0]
        os.fsync(f.fileno())
PYTHON
}
scrub_and_repair() {
    vs_umount
    damage
    vs_mount
    vs scrub n1 --mount "$MNT"
    finally_is '.repair.chunks_healed >= 2 and .chunks_degraded == 0 and .nodes[0].scrub_percent == null' true
}

vs_mount
make_bytes "$WORK/video" $((2 * CHUNK))
cp "$WORK/video" "$MNT/video"
for _ in 1 2; do
    scrub_and_repair
    await "$PATIENCE_S" status_is .state ok
done
scrub_and_repair
await "$PATIENCE_S" advice_matches 'Disk n1 may be failing.* 6 fragments were damaged, on 3 occasions'
vs_remount
await "$PATIENCE_S" status_is '"\(.state) \(.cause)"' "degraded disk_failing"
vs node acknowledge n1 --mount "$MNT"
await "$PATIENCE_S" status_is .state ok
same "$WORK/video" "$MNT/video"

# ---- the released format of the history ----
vs_umount
xz -dc "$ROOT/tests/released/d52d4ffc/history.xz" >"$DATA/nodes/n2/history"
vs_mount
await "$PATIENCE_S" advice_matches 'Disk n2 may be failing.* Its reads have been slow'
