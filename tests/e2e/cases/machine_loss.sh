#!/usr/bin/env bash
# Three machines with two disks each store at 1.67x or less, and survive one machine or any two disks. Writes continue
# while a machine is away, and get full protection afterwards without a command.
. "$(dirname "$0")/../machines_lib.sh"

VSTACK_MACHINE=alpha cl_up --metas 3 --nodes 6
machine_is beta n3 n4 2
machine_is gamma n5 n6 3
verdict_is 'ok none 1/3'
videos_add 1 3
videos_are rs:3+2

machine_off n5 n6 3
videos_play
videos_add 4 6
equal "scheme without a machine" "$(vattr "$MNT/video6" stored_as)" rs:2+2
machine_on gamma
videos_are rs:3+2
verdict_is 'ok none 1/3'

vs redundancy config cold=rs:4+2 --mount "$MNT" >/dev/null
videos_are rs:4+2
verdict_is 'ok none 1/3'
machine_off n1 n2 1
videos_play
machine_on alpha
machine_off n1 n4
videos_play
