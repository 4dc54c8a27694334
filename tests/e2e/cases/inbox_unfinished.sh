#!/usr/bin/env bash
# A copy or a download that broke off waits in the inbox for its rest, if its container says that more
# belongs to it. One that was published as a half gives its place to the whole.
. "$(dirname "$0")/../lib.sh"

in_ls() { # in_ls NAME FILTER: of its entry in inbox ls --json
    vs inbox ls --json --mount "$MNT" | jq -er --arg n "$1" ".files[] | select(.name == \$n) | $2"
}
waits_unfinished() {
    [ "$(in_ls "$1" .reason)" = "looks unfinished" ]
}
tree_has() { # names in the root that begin with $1
    find "$MNT" -maxdepth 1 -type f -name "$1*" -printf '%f\n' | sort | tr '\n' ','
}

vs_mount -o alias=3600 # rsync continues a published half by its alias
redundant_storage
has_no_end=" ts mpg " # Only a cut inside a packet shows.
n=0
ffmpeg -nostdin -v error -f lavfi -i testsrc2=s=320x180:r=25:d=1 -c:v mpeg2video -q:v 2 "$WORK/clip.mxf"
for container in "${CONTAINERS[@]}" mxf; do
    film=$WORK/clip.mxf
    [ "$container" = mxf ] || film=$(make_video "$container" small)
    ext=${film##*.} bytes=$(stat -c %s "$film")
    # As real muxers and cameras leave them, whole films are never held back.
    cp "$film" "$MNT/inbox/$container-whole.$ext"
    await 20 same "$film" "$MNT/$container-whole.$ext"
    equal "unchecked files of $container" "$(reported vs safe --json "$MNT/$container-whole.$ext" | jq .completeness_unchecked)" \
        "$([[ $has_no_end == *" $container "* ]] && echo 1 || echo 0)"
    { cat "$film"; head -c 4321 /dev/zero; echo "a trailer of the camera's own"; } >"$WORK/trailing.$ext"
    cp "$WORK/trailing.$ext" "$MNT/inbox/$container-trailing.$ext"
    await 20 same "$WORK/trailing.$ext" "$MNT/$container-trailing.$ext"

    for percent in 10 50 99; do
        name=$container-$percent.$ext
        cut=$((bytes * percent / 100))
        case $container-$percent in
        ts-50) cut=$((cut / 188 * 188)) ;;
        mpg-50) cut=$((cut / 2048 * 2048)) ;;
        ts-* | mpg-*) cut=$(((cut - 2048) / 2048 * 2048 + 1001)) ;;
        esac
        head -c $cut "$film" >"$MNT/inbox/$name"
        if [[ $has_no_end == *" $container "* && $percent = 50 ]]; then
            await 20 exists "$MNT/$name"
        else
            await 20 waits_unfinished "$name"
            absent "$MNT/$name"
            at_least "what it says must be there" "$(in_ls "$name" .whole_size)" $((cut + 1))
        fi
        # It is taken up again: as rsync and wget do it where the half is, else from the beginning.
        if [ $((n % 2)) -eq 0 ]; then
            rsync --inplace --append "$film" "$MNT/inbox/$name"
        else
            cp "$film" "$MNT/inbox/$name"
        fi
        n=$((n + 1))
        await 20 same "$film" "$MNT/$name"
        equal "beside $name" "$(tree_has "${name%.*}")" "$name,"
    done
done
equal "what is left in the inbox" "$(find "$MNT/inbox" -mindepth 1 -printf '%f\n')" .ignore

# One that was always cut off: it waits over a restart, and is published when somebody says so.
film=$(make_video mkv small)
head -c 70000 "$film" >"$MNT/inbox/cut.mkv"
await 20 waits_unfinished cut.mkv
vs inbox ls --mount "$MNT" | grep -F cut.mkv | grep -F "looks unfinished (70000 of $(stat -c %s "$film") bytes"
vs_remount
absent "$MNT/cut.mkv"
waits_unfinished cut.mkv || fail "after a restart: $(vs inbox ls --mount "$MNT")"
vs inbox publish cut.mkv --mount "$MNT"
same <(head -c 70000 "$film") "$MNT/cut.mkv"

# The whole one takes its place; another film of that name does not.
cp "$film" "$MNT/inbox/cut.mkv"
await 20 same "$film" "$MNT/cut.mkv"
equal "names" "$(tree_has cut)" "cut.mkv,"
head -c 70000 "$film" | tr '\000' '\001' >"$MNT/twin.mkv"
cp "$film" "$MNT/inbox/twin.mkv"
await 20 same "$film" "$MNT/twin (2).mkv"
same <(head -c 70000 "$film" | tr '\000' '\001') "$MNT/twin.mkv"

# Two cameras again: the first clip broke off, and what has its name then is another one.
head -c 70000 "$film" >"$MNT/inbox/CLIP1.mkv"
await 20 waits_unfinished CLIP1.mkv
cp "$(make_video webm small)" "$MNT/inbox/CLIP1.mkv"
await 20 exists "$MNT/CLIP1 (2).mkv"
same <(head -c 70000 "$film") "$MNT/CLIP1.mkv"
same "$(make_video webm small)" "$MNT/CLIP1 (2).mkv"
