#!/usr/bin/env bash
# Concurrent streams from simulated hard disks are read in bursts: they get about 75 % of the sequential rate, and
# under 40 % with one seek per fragment. The share is computed from the order of the reads, not from elapsed time.
STREAMS=3 VIDEO_MIB=96 UPLOADS=1 PERCENT_MIN=45
# shellcheck source=../../../bench/seeks.sh
. "$(dirname "$0")/../../../bench/seeks.sh"
