#!/usr/bin/env bash
# The small form of tests/e2e/long/restart_show.sh: mpv in a container plays through kills of the worker and an upgrade.
PLAYER_KILLS=2 WRITER_KILLS=1 VIDEO_SIZE=small
. "$(dirname "$0")/../long/restart_show.sh"
