#!/usr/bin/env bash
# Prints the directory of the JavaScript tools: eslint and tsc for the lint, and axe for the browser tests.
#
#   tests/tools/js_tools.sh [--install]
#
# With --install, npm first installs them there, in the versions of tests/lint/js/package-lock.json, unless it has already.
# They need Node.js 26.
set -euo pipefail
sources=$(dirname "$(realpath "$0")")/../lint/js
tools=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/vstack-lint/$(cat "$sources"/* | sha256sum | cut -c 1-16)

if [ "${1:-}" = --install ] && [ ! -e "$tools/installed" ]; then
    command -v npm >/dev/null || { echo "The JavaScript tools need Node.js 26, with npm." >&2; exit 1; }
    mkdir -p "$tools"
    cp "$sources"/* "$tools"
    npm ci --prefix "$tools" --include=dev --engine-strict --ignore-scripts --no-audit --no-fund --loglevel=error >&2
    touch "$tools/installed"
fi
echo "$tools"
