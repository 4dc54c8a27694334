#!/usr/bin/env bash
# Runs flake8 and eslint on the Python and JavaScript files of a tree, and mypy and tsc on those outside tests/.
# Files listed in ROOT/tests/lint/exempt.txt are left out. Exit code 0: no finding.
#
#   tests/lint/python_js.sh ROOT
#
# tests/tools/js_tools.sh installs eslint and tsc.
# shellcheck disable=SC2317  # check() calls functions by name
set -uo pipefail
here=$(dirname "$(realpath "$0")")
cd "${1:?usage: tests/lint/python_js.sh ROOT}" || exit 2
EXEMPT=tests/lint/exempt.txt
TOOLS=$("$here/../tools/js_tools.sh")
failed=0

# list_files FIND_TEST...: matching files that are not exempt.
list_files() {
    find . \( -path './build*' -o -path ./.git \) -prune -o -type f \( "$@" \) -printf '%P\n' | sort | grep -vxFf "$EXEMPT"
}

# tsc also checks the exempt files that these import; such findings are dropped.
check_js_types() {
    local output status config
    config=$(mktemp --suffix .json)
    # A page is served from one URL path together with common/page, hence rootDirs.
    python3 -c 'import json, os, sys
files = [os.path.abspath(f) for f in sys.argv[1:]]
roots = sorted({os.path.dirname(f) for f in files} | {os.path.abspath("common/page")})
json.dump({"files": files, "compilerOptions": {"rootDirs": roots}}, sys.stdout)' "$@" >"$config"
    output=$("$TOOLS/node_modules/.bin/tsc" -p "$config" --noEmit --allowJs --checkJs --strict --pretty false \
        --target es2022 --module es2022 --moduleResolution bundler --lib es2022,dom)
    status=$?
    rm -f "$config"
    [ "$status" -ne 0 ] || return 0
    [[ $output == *"error TS"* ]] || { echo "tsc failed: $output"; return 1; }
    awk -F '(' 'NR == FNR { exempt[$0]; next } /^[^ ]/ && !($1 in exempt) { print; found = 1 } END { exit found }' \
        "$EXEMPT" - <<<"$output"
}

# check COMMAND... -- FILE...: does nothing without files.
check() {
    local command=()
    while [ "$1" != -- ]; do command+=("$1") && shift; done
    shift
    [ $# -eq 0 ] || "${command[@]}" "$@" || failed=1
}

while read -r path; do
    [ -e "$path" ] || { echo "$EXEMPT: $path does not exist"; failed=1; }
done < <(grep -v '^#' "$EXEMPT")

mapfile -t python < <(list_files -name '*.py')
mapfile -t python_source < <(list_files -name '*.py' ! -path './tests/*')
mapfile -t js < <(list_files -name '*.js' -o -name '*.mjs')
mapfile -t js_source < <(list_files \( -name '*.js' -o -name '*.mjs' \) ! -path './tests/*')

[ ${#js[@]} -eq 0 ] || "$here/../tools/js_tools.sh" --install >/dev/null || exit 1
check /usr/bin/flake8 --max-line-length 120 -- "${python[@]}"
check /usr/bin/mypy --strict --follow-imports silent --no-error-summary --cache-dir /dev/null -- "${python_source[@]}"
check "$TOOLS/node_modules/.bin/eslint" --config "$TOOLS/eslint.config.mjs" -- "${js[@]}"
check check_js_types -- "${js_source[@]}"
exit $failed
