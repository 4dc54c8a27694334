#!/usr/bin/env bash
# Play a stored video with VLC: play-vlc.sh VIDEO [vlc options]
# VLC reads small pieces close to where it plays; the mount reads whole chunks behind it. VLC refuses
# to run as root: play as the user who watches (the mount needs allow_other, which root's mounts have).
set -euo pipefail
video=${1:?usage: play-vlc.sh VIDEO}
shift
exec cvlc --file-caching=1000 "$@" "$video" vlc://quit
