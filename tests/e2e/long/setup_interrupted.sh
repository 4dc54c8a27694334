#!/usr/bin/env bash
# The conversion of a library, and the join that brings three replicas, lose power at each file that they write, each time
# on new machines. Repeating the command gives a complete cluster with the video.
# FIRST_STEP skips the earlier files.
# limit: 3600
. "$(dirname "$0")/../deploy_lib.sh"

make_bytes "$WORK/video" $((2 * INLINE))
step=$((${FIRST_STEP:-1} - 1)) is_unfinished=yes
while [ -n "$is_unfinished" ]; do
    step=$((step + 1)) is_unfinished=''
    a=a$step b=b$step c=c$step
    for name in $a $b $c; do dp_machine "$name"; done
    # shellcheck disable=SC2034  # for vs_mount
    DATA=$CASE_DIR/$a/data MNT=$CASE_DIR/$a/mnt
    mkdir "$MNT"
    vs_mount --disk "$CASE_DIR/$a/disk1" --disk "$CASE_DIR/$a/disk2"
    cp "$WORK/video" "$MNT/video"
    vs_umount

    setup=(setup --name "$a" --address "$a")
    ! dp_interrupt $a $step "${setup[@]}" || is_unfinished+=" setup"
    dp_on $a vstackfs "${setup[@]}" | finds "1 machine, 2 disks"
    same "$WORK/video" "$MNT/video"

    for name in $b $c; do dp_on $a vstackfs invite "$name" >"$WORK/$name.invitation"; done
    dp_join $b --no-mount >/dev/null
    join=(join "$WORK/$c.invitation" --address "$c" --disk "$CASE_DIR/$c/disk1")
    ! dp_interrupt $c $step "${join[@]}" || is_unfinished+=" join"
    dp_on $c vstackfs "${join[@]}" | finds "3 machines, 5 disks and 3 metadata replicas"
    same "$WORK/video" "$CASE_DIR/$c/mnt/video"
    await "$PATIENCE_S" dp_status_is $c '[.nodes[], .metas[] | select(.state == "up")] | length' 8

    echo "rename $step: interrupted:${is_unfinished:- nothing}"
    for name in $a $b $c; do dp_power_off "$name"; done
done
