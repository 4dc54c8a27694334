#!/usr/bin/env bash
# The inbox makes no name that differs from one of the library only in case, on one mount and on two.
. "$(dirname "$0")/../cluster_lib.sh"

names() { (cd "$1" && find . -mindepth 1 -printf '%P\n' | sort | xargs -d '\n'); }
mkdir -p "$WORK/HOLIDAY/DAY/New"
echo second >"$WORK/HOLIDAY/DAY/NOTE.TXT"
echo third >"$WORK/HOLIDAY/DAY/New/more.txt"

check() { # SECOND_MOUNT
    local copy n=0
    for copy in 'cp -r' 'cp -a' 'rsync -a'; do
        n=$((n + 1))
        mkdir -p "$MNT/$n/Holiday/Day" "$MNT/inbox/$n/Holiday"
        echo first >"$MNT/$n/Holiday/Day/note.txt"
        $copy "$WORK/HOLIDAY" "$1/inbox/$n/"
        await "$PATIENCE_S" exists "$MNT/$n/Holiday/Day/NOTE (2).TXT"
        await "$PATIENCE_S" exists "$MNT/$n/Holiday/Day/New/more.txt"
        equal "after $copy" "$(names "$MNT/$n")" \
            "Holiday Holiday/Day Holiday/Day/NOTE (2).TXT Holiday/Day/New Holiday/Day/New/more.txt Holiday/Day/note.txt"
        equal "the old file" "$(cat "$MNT/$n/Holiday/Day/note.txt")" first
    done

    # Explorer makes a folder, and then names it.
    mkdir "$1/Été" "$1/inbox/New folder"
    mv "$1/inbox/New folder" "$1/inbox/ÉTÉ"
    echo text >"$1/inbox/ÉTÉ/a.txt"
    published "$1/Été/a.txt"
    absent "$1/ÉTÉ"
    await "$PATIENCE_S" rmdir "$1/inbox/ÉTÉ"
    refute mkdir "$1/inbox/INBOX"

    # The other mount renames a file, which keeps its place in listings.
    mv "$MNT/Été/a.txt" "$MNT/Été/b.txt"
    await "$PATIENCE_S" absent "$1/Été/a.txt"
    mkdir "$1/inbox/Été"
    echo other >"$1/inbox/Été/B.TXT"
    await "$PATIENCE_S" exists "$1/Été/B (2).TXT"
}

vs_mount
check "$MNT"
vs restart "$MNT"
echo late >"$MNT/inbox/1/HOLIDAY/late.txt"
published "$MNT/1/Holiday/late.txt"
vs_umount
DATA=$CASE_DIR/cluster
cl_up --metas 1
cl_mount "$CASE_DIR/other"
check "$CASE_DIR/other"
