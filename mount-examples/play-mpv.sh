#!/usr/bin/env bash
# Play a stored video with mpv: play-mpv.sh VIDEO [mpv options]
# mpv takes the mount for a network and reads ahead at full speed into its own cache; a cache that
# holds half a minute of video is enough, the mount does the rest.
set -euo pipefail
video=${1:?usage: play-mpv.sh VIDEO}
shift
exec mpv --cache=yes --demuxer-max-bytes=64MiB --demuxer-readahead-secs=30 "$@" -- "$video"
