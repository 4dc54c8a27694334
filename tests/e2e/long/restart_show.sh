#!/usr/bin/env bash
# mpv plays from a container's bind mount through PLAYER_KILLS kills of the worker and an upgrade. Then writers that
# check what was acknowledged run through WRITER_KILLS kills. The library is encrypted. Prints the pauses.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../restart_lib.sh"
need_root "it makes a mount namespace"
need_resend
PLAYER_KILLS=${PLAYER_KILLS:-20} WRITER_KILLS=${WRITER_KILLS:-200}

player=''
at_exit() {
    [ -z "$player" ] || kill "$player"
}

sample=$(make_video mkv "${VIDEO_SIZE:-large}")
install_program
(umask 077 && echo 'correct horse battery' >"$WORK/key")
vs_mount --encrypt --key-file "$WORK/key"
rm "$WORK/key"
cp "$sample" "$MNT/video.mkv"
mkdir "$WORK/media"

# The player loops until it is stopped. It has no cache, and the kernel's is dropped.
# shellcheck disable=SC2016
unshare --mount --propagation private sh -c 'mount --bind "$0" "$1" && cd "$1" && umount -l "$0" &&
    exec mpv --no-config --vo=null --ao=null --vd-lavc-skipframe=nonkey --cache=no --loop-file=inf --quiet \
        --msg-level=all=warn,cplayer=info video.mkv' "$MNT" "$WORK/media" >"$WORK/played" 2>&1 </dev/null &
player=$!
await "$PATIENCE_S" grep -q '^VO:' "$WORK/played"

bytes_read() {
    awk '$1 == "rchar:" { print $2 }' "/proc/$player/io"
}
reads_beyond() {
    [ "$(bytes_read)" -gt "$1" ]
}
plays_on() {
    dd if="$MNT/video.mkv" iflag=nocache count=0 status=none
    await "$PATIENCE_S" reads_beyond $(($(bytes_read) + 100000))
}
for round in $(seq "$PLAYER_KILLS"); do
    kill_worker
    plays_on
    [ "$round" -eq $((PLAYER_KILLS / 2)) ] || continue
    install_program
    vs restart "$MNT"
    [ "/proc/$(worker_pid)/exe" -ef "$VSTACKFS" ] || fail "the worker runs the old program"
    plays_on
done
! grep -iE 'error|fail|corrupt|invalid|not connected' "$WORK/played" || fail "the player has noticed something"
kill "$player"
wait "$player" || :
player=''

restart_checks "kills_under_load=$WRITER_KILLS"
same "$sample" "$MNT/video.mkv"
vs fsck "$MNT"
