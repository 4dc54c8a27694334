#!/usr/bin/env bash
# A library that was stored on one machine spreads over three by moving fragments. A scheme that takes more space waits
# for consent. The verdict counts the metadata replicas too.
. "$(dirname "$0")/../machines_lib.sh"

VSTACK_MACHINE=alpha cl_up --metas 3 --nodes 7
videos_add 1 8
videos_are rs:3+2
verdict_is 'ok none 0/1'

# ---- two machines, then 3+2+2 disks ----
machine_is beta n4 n5
verdict_is 'ok none 0/2'
await "$PATIENCE_S" both_report '.tolerates | "\(.scheme) \(.extra_bytes >= 800000)"' 'rs:2+2 true'
recoded=$(cluster_status '.repair.recoded_bytes // 0')
machine_is gamma n6 n7
verdict_is 'degraded machine_metadata 0/3'
await "$PATIENCE_S" advice_matches '3 of 3 metadata replicas are on one machine'
# Recoding one video writes 500,000 bytes. A small metadata snapshot may have been stored during a restart.
at_most "recoded bytes" "$(cluster_status '.repair.recoded_bytes // 0')" $((recoded + 400000))
spread_replicas() {
    machine_is beta 2
    machine_is gamma 3
}
cured_by machine_metadata spread_replicas
verdict_is 'ok none 1/3'
machine_off n1 n2 n3 1
videos_play
machine_on alpha

# ---- 5+1+1 disks ----
machine_is alpha n4 n6
verdict_is 'degraded machine_data 0/3'
await "$PATIENCE_S" advice_matches 'takes [0-9.]* KiB more disk space, run: .vstackfs redundancy config cold=rs:2.2.'
await "$PATIENCE_S" status_is '"\(.new_files_stored_as) \(.repair.state) \(.repair.chunks_to_recode)"' 'rs:2+2 idle 0'
videos_are rs:3+2
videos_add 9 9
cl_stored_as "$MNT/video9" rs:2+2
cured_by_pasting machine_data cold=
verdict_is 'ok none 1/3'
videos_are rs:2+2
machine_off n1 n2 n3 n4 n6 1
videos_play
