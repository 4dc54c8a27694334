#!/usr/bin/env bash
# `vstackfs fsck` names what cannot be read of a film, by its times, and what to do; a film that is copied in anew,
# straight over the old one or through the inbox, is whole again, and fsck says so.
. "$(dirname "$0")/../node_lib.sh"

FILM=$MNT/Series/wedding.mkv

# fsck_says CODE ARGUMENT...: its output goes to $CASE_DIR/said.
fsck_says() {
    local want=$1 got=0
    shift
    timeout "$PATIENCE_S" "$VSTACKFS" fsck "$@" >"$CASE_DIR/said" 2>&1 || got=$?
    equal "exit code of fsck $*: $(cat "$CASE_DIR/said")" $got "$want"
}
has() {
    grep -Eq -- "$1" "$CASE_DIR/said" || fail "fsck does not say '$1': $(cat "$CASE_DIR/said")"
}

# The chunk that is the fifth from the end of the newest copy of the film.
film_chunk() {
    local name left=5
    for name in $(node_list | tac); do
        curl -sSI -m "$PATIENCE_S" "$DAEMON_URL/chunk/$name" | finds '^X-Vstack-Record: .*kind=rs.*name=wedding.mkv' || continue
        left=$((left - 1))
        [ $left -gt 0 ] || { echo "${name%%.*}"; return; }
    done
}

# Remove the fragments of a chunk of the film from three stores, as a disk would that forgets.
lose_a_chunk() {
    local n chunk=''
    vs_umount
    for n in 1 2 4; do
        NODE_DATA=$DATA/nodes/n$n
        node_start
        [ -n "$chunk" ] || chunk=$(film_chunk)
        equal "removed" "$(node_delete "$(node_list | grep "^$chunk")")" 204
        daemon_stop
    done
    vs_mount
}

cp "$(make_video mkv)" "$WORK/wedding.mkv"
vs_mount
mkdir "$MNT/Series"
cp "$WORK/wedding.mkv" "$FILM"
echo small >"$MNT/Series/tvshow.nfo"
inode=$(stat -c %i "$FILM")
vs wait "$FILM"
# Both happen in the background; fsck takes the times of a range from the description.
is_stored_and_described() { vs_info "$FILM" '.state == "stored" and .duration_ms > 0'; }
await "$PATIENCE_S" is_stored_and_described
fsck_says 0 "$MNT"
has '^2 files checked: no problems found$'

# is_whole: the film is the file that it was, and has its bytes.
is_whole() {
    same "$WORK/wedding.mkv" "$FILM"
    equal "inode" "$(stat -c %i "$FILM")" "$inode"
    await "$PATIENCE_S" is_stored_and_described
    fsck_says 0 "$MNT"
}

for way in "$MNT/inbox/Series/" "$FILM"; do
    lose_a_chunk
    refute cmp "$WORK/wedding.mkv" "$FILM"
    fsck_says 4 "$MNT"
    has "^$FILM 00:00:[0-9]{2}-00:00:[0-9]{2}  is lost$"
    has '^2 files checked, 1 cannot be read whole$'
    has 'copy them in again'
    fsck_says 4 "$FILM" --json
    equal "as JSON" "$(jq -c '[.checked, .lost, .away, .at_risk, .unchecked, .files[0].path,
        (.files[0].ranges | length), (.files[0].ranges[0] | .to_ms > .from_ms and .offset > 0)]' "$CASE_DIR/said")" \
        "[1,1,0,0,0,\"$FILM\",1,true]"
    mkdir -p "$MNT/inbox/Series"
    cp "$WORK/wedding.mkv" "$way"
    await 10 absent_in "$MNT/inbox/Series" wedding.mkv
    is_whole
done

# Stores that are away: at risk with one or two, and with three the film waits for them.
vs_umount
mv "$DATA/nodes"/n{1,2} "$WORK"
vs_mount --repair-after 3600
fsck_says 3 "$MNT/Series"
has "^$FILM 00:00:00-00:00:3[0-9]  at risk$"
vs_umount
mv "$DATA/nodes/n3" "$WORK"
vs_mount --repair-after 3600
fsck_says 4 "$MNT"
has "^$FILM 00:00:00-00:00:3[0-9]  cannot be read until the missing nodes are back$"
has '^bring the missing nodes back'
vs_umount
mv "$WORK"/n{1,2,3} "$DATA/nodes"

# Wrong bytes that nobody has read yet are found by --verify, and made again.
"$ROOT/tests/e2e/damage.py" flip "$DATA/nodes/n3" $((4 * MIB)) >"$CASE_DIR/damage.log"
vs_mount --scrub-rate 0 # The scrub could have the damage repaired before fsck sees it.
fsck_says 3 "$MNT" --verify
has "^$FILM has [0-9]+ damaged fragments"
verified() { "$VSTACKFS" fsck "$MNT" --verify; }
await 30 verified
is_whole

# What a reader could not read is known from then on, and the copy that heals it is no other file.
vs_umount
for n in 1 2 4; do "$ROOT/tests/e2e/damage.py" flip "$DATA/nodes/n$n" 65536 >>"$CASE_DIR/damage.log"; done
vs_mount
refute cmp "$WORK/wedding.mkv" "$FILM"
lost() { fsck_says 4 "$FILM" && has '  is lost$'; }
await 30 lost
cp "$WORK/wedding.mkv" "$FILM"
is_whole

fsck_says 1 "$WORK"
has 'not in a V-Stack mount'
