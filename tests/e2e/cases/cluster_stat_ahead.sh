#!/usr/bin/env bash
# A mount that calls stat on many files of a directory prefetches their entries. Changes by itself and
# by another mount still show.
. "$(dirname "$0")/../cluster_lib.sh"

OTHER=$CASE_DIR/other FILES=100

lookups() {
    curl -sf -m "$PATIENCE_S" "$(jq -r '.metas[0].url' "$DATA/cluster.json")/metrics" |
        sed -n 's/^vstack_meta_op_seconds_count{op="lookup"} //p'
}

describe() { # FILE
    stat -c '%a %s %h' "$1" 2>/dev/null || echo missing
}

# Calls stat on the first half of a directory, which prefetches the second half too.
stat_first_half() { # DIR
    local before
    await "$PATIENCE_S" cl_kernel_caches "$(cl_mount_pid "$MNT")" "$1"
    before=$(lookups)
    seq -f "$1/%g" $((FILES / 2)) | xargs stat >/dev/null
    # Nothing is prefetched while the change feed is late.
    timely at_most "lookups for $((FILES / 2)) files" $(($(lookups) - before)) $((FILES / 4))
}

cl_daemons --metas 1
cl_mount "$OTHER"
for dir in own foreign; do
    mkdir "$OTHER/$dir"
    for n in $(seq "$FILES"); do echo x >"$OTHER/$dir/$n"; done
done
mode=$(stat -c %a "$OTHER/own/1")
ln "$OTHER/own/90" "$OTHER/link"
cl_mount "$MNT"

# Changes by this mount show at once, also those made through another name of the file.
stat_first_half "$MNT/own"
echo more >>"$MNT/link"
equal "a file that this mount has written" "$(describe "$MNT/own/90")" "$mode 7 2"
rm "$MNT/own/1" # Its entry is still unused, because its lookup preceded the prefetch.
equal "a file that this mount has removed" "$(describe "$MNT/own/1")" missing

stat_first_half "$MNT/foreign"
chmod 700 "$OTHER/foreign/91"
echo more >>"$OTHER/foreign/92"
rm "$OTHER/foreign/93"
mv "$OTHER/foreign/94" "$OTHER/moved"
sleep 1 # the limit of docs/reference/POSIX.md: by then the change feed has reported the changes, or no entry is used
equal "after chmod" "$(describe "$MNT/foreign/91")" "700 2 1"
equal "after a write" "$(describe "$MNT/foreign/92")" "$mode 7 1"
equal "after rm" "$(describe "$MNT/foreign/93")" missing
equal "after mv" "$(describe "$MNT/foreign/94")" missing
equal "an unchanged file" "$(describe "$MNT/foreign/95")" "$mode 2 1"
