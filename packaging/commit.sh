#!/bin/sh
# Prints the commit of this source tree, for --version: from git in a checkout, or the one that `git archive` has
# written into this file (.gitattributes). VSTACK_COMMIT overrides both.
# With --time it prints the time of that commit as YYYYMMDDhhmmss in UTC, or the current time if it is unknown.
set -eu
cd "$(dirname "$0")/.."

# shellcheck disable=SC2016  # git replaces it
archived='$Format:%H %ct$'

if [ "${1:-}" = --time ]; then
    { [ -e .git ] && seconds=$(git log -1 --format=%ct 2>/dev/null); } || seconds=${archived#* }
    case $seconds in *[!0-9]*) seconds=${SOURCE_DATE_EPOCH:-$(date +%s)} ;; esac
    exec date -u -d "@$seconds" +%Y%m%d%H%M%S
fi

if [ -n "${VSTACK_COMMIT:-}" ]; then
    commit=$VSTACK_COMMIT
elif [ -e .git ] && commit=$(git rev-parse --short=7 HEAD 2>/dev/null); then
    [ -z "$(git --no-optional-locks status --porcelain --untracked-files=no)" ] || commit=$commit.dirty
else
    case $archived in
    *[!0-9a-f\ ]*) commit=unknown ;;
    *) commit=$(printf %.7s "$archived") ;;
    esac
fi
printf '%.32s\n' "$(printf %s "$commit" | tr -c '0-9A-Za-z.' .)"
