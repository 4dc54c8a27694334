#!/usr/bin/env bash
# Prints the entries of tests/slow.txt that `.ci/run` leaves out on this commit: all but every fourth.
# The commit selects the first, so two runs on one commit agree, and every test has its turn.
set -euo pipefail
cd "$(dirname "$0")/../.."

SHARES=4
commit=$(packaging/commit.sh)
read -r checksum _ < <(cksum <<<"${commit%.dirty}")
grep '^[a-z]' tests/slow.txt | awk -v shares=$SHARES -v turn=$((checksum % SHARES)) 'NR % shares != turn'
