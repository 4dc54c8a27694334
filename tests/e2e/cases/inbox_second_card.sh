#!/usr/bin/env bash
# A second card with the same names destroys no file that waits in the inbox, whichever program brings it.
. "$(dirname "$0")/../cluster_lib.sh"
. "$(dirname "$0")/../trash_lib.sh"

video=$(make_video mkv small)
waits() { vs inbox ls --json --mount "$MNT" | jq -e --arg n "$1" '.files[] | select(.name == $n) | .reason' >/dev/null; }
has_file() { find "$1" -type f -exec md5sum {} + | finds "$(md5sum <"$2" | cut -c1-32)"; } # DIRECTORY FILE

# The clip of card 1 is cut short, and its photo has the name of a video in the library.
mkdir "$WORK"/card{1,2}
head -c 90000 "$video" >"$WORK/card1/0002.mkv"
cp "$(make_video webm small)" "$WORK/card2/0002.mkv"
for card in 1 2; do
    make_bytes "$WORK/card$card/0001.jpg" $((90000 + card))
    make_bytes "$WORK/card$card/race.f1.mp4" $((1000 + card)) # named like a track of a download
done

by_mv() { cp -r "$1" "$WORK/moved" && mv "$WORK/moved"/* "$2" && rmdir "$WORK/moved"; }
by_backup() { for file in "$1"/*; do cp "$file" "$WORK/one" && mv -b -T "$WORK/one" "$2/${file##*/}"; done; }
by_tar() { tar -C "$1" -c . | tar -C "$2" -x; }
by_rsync() { rsync -rI "$1/" "$2"; }
by_install() { install "$1"/* "$2"; }

two_cards() { # MOUNT_OF_THE_SECOND_CARD
    local tool file
    for tool in mv backup tar rsync install; do
        mkdir "$MNT/inbox/$tool"
        cp "$video" "$MNT/$tool/0001.mkv"
        by_mv "$WORK/card1" "$MNT/inbox/$tool"
        await "$PATIENCE_S" waits "$tool/0002.mkv"
        "by_$tool" "$WORK/card2" "$1/inbox/$tool"
        for file in "$WORK"/card1/*; do await "$PATIENCE_S" has_file "$MNT/$tool" "$file"; done
        await "$PATIENCE_S" has_file "$MNT/$tool" "$WORK/card2/0002.mkv"
    done

    # A cancelled copy goes to the trash, and stays out of the library.
    cp "$WORK/card1/0002.mkv" "$MNT/inbox/cancelled.mkv"
    rm "$1/inbox/cancelled.mkv"
    absent "$1/inbox/cancelled.mkv"
    absent "$1/cancelled.mkv"
    trash restore "$MNT/cancelled.mkv"
    same "$WORK/card1/0002.mkv" "$MNT/cancelled.mkv"

    # Where the trash keeps nothing, rm refuses.
    mkdir -p "$MNT/inbox/scratch/below"
    trash policy "$MNT/scratch" off
    cp "$WORK/card1/0002.mkv" "$MNT/inbox/scratch/below/"
    refute rm "$1/inbox/scratch/below/0002.mkv"
    same "$WORK/card1/0002.mkv" "$1/inbox/scratch/below/0002.mkv"
}

vs_mount
two_cards "$MNT"
vs_umount
DATA=$CASE_DIR/cluster
cl_up --metas 1
cl_mount "$CASE_DIR/other"
two_cards "$CASE_DIR/other"
