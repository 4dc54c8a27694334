#!/usr/bin/env bash
# Restoring FILE_COUNT files takes less than a minute, and `rm` takes at most 20 % longer with the trash than without.
# Two libraries delete their folders in turn, so the ratio also holds on a busy machine. CLUSTER=1 uses two clusters.
# limit: 3600
# alone: it has bounds on elapsed time
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

if [ -n "${CLUSTER:-}" ]; then
    cl_up
    mkdir "$CASE_DIR/plain"
    VSTACK_TRASH_DAYS=0 DATA=$CASE_DIR/plain.data MNT=$CASE_DIR/plain cl_up
else
    vs_mount
    mkdir "$CASE_DIR/plain"
    VSTACK_TRASH_DAYS=0 DATA=$CASE_DIR/plain.data MNT=$CASE_DIR/plain vs_mount
fi
count=${FILE_COUNT:-10000}
ratio=$(python3 - "$MNT" "$CASE_DIR/plain" "$count" <<'END'
import concurrent.futures, os, subprocess, sys, time
mounts, folders = sys.argv[1:3], int(sys.argv[3]) // 100

def fill(folder):
    os.makedirs(folder)
    for n in range(100):
        with open(f"{folder}/{n}", "w") as file:
            file.write(f"{n}\n")

with concurrent.futures.ThreadPoolExecutor(8) as pool:
    list(pool.map(fill, [f"{mount}/shows/{n}" for mount in mounts for n in range(folders)]))
seconds = [0.0, 0.0]
for n in range(folders):
    for side in (n % 2, 1 - n % 2):
        began = time.monotonic()
        subprocess.run(["rm", "-r", f"{mounts[side]}/shows/{n}"], check=True)
        seconds[side] += time.monotonic() - began
print(f"rm_with_trash {seconds[0]:.2f} s\nrm_without_trash {seconds[1]:.2f} s", file=sys.stderr)
print(f"{seconds[0] / seconds[1]:.2f}")
END
)
echo "rm_with_trash_of_without $ratio"
began_us=${EPOCHREALTIME/./}
"$VSTACKFS" trash restore "$MNT/shows" >/dev/null
took_ms=$(((${EPOCHREALTIME/./} - began_us) / 1000))
echo "restore_${count}_files $took_ms ms"
equal "restored files" "$(find "$MNT/shows" -type f | wc -l)" "$count"
at_most "the time of rm with the trash, as a multiple" "$ratio" 1.2
at_most "milliseconds to restore" "$took_ms" 60000
