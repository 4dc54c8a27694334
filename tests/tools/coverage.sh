#!/usr/bin/env bash
# Prints the line coverage of the three programs per directory, from the counters in BUILD/profiles. `make coverage` runs it.
#
#   tests/tools/coverage.sh BUILD
#
# BUILD/coverage/ gets each source file with the execution count of each line.
set -euo pipefail
build=$(realpath "${1:?usage: tests/tools/coverage.sh BUILD}")
cd "$(dirname "$(realpath "$0")")/../.."

llvm-profdata-22 merge -sparse "$build"/profiles/*.profraw -o "$build/merged.profdata"
inputs=(-instr-profile "$build/merged.profdata" "$build/vstackfs" -object "$build/vstack-meta" -object "$build/vstack-node")

rm -rf "$build/coverage"
llvm-cov-22 show -show-instantiations=false -output-dir "$build/coverage" "${inputs[@]}"

printf '\n%-20s %8s %8s %8s\n' directory lines executed percent
# In the lcov format, SF is a source file, and DA one of its lines with its count.
llvm-cov-22 export -format=lcov -skip-functions "${inputs[@]}" | awk -F '[:,]' -v root="$PWD/" '
    function row(name, all, run) { return sprintf("%-20s %8d %8d %8.1f", name, all, run, 100 * run / all) }
    $1 == "SF" {
        dir = index($0, "SF:" root) == 1 ? substr($0, length("SF:" root) + 1) : ""
        if (dir ~ /^build\// || !sub(/\/[^\/]*$/, "", dir)) dir = ""
    }
    $1 == "DA" && dir != "" { lines[dir]++; executed[dir] += $3 != 0; all_lines++; all_executed += $3 != 0 }
    END {
        if (!all_lines) { print "coverage: the programs were not built from " root >"/dev/stderr"; exit 1 }
        for (dir in lines) print row(dir, lines[dir], executed[dir]) | "sort"
        close("sort")
        print row("total", all_lines, all_executed)
    }'
echo "counts per line: $build/coverage/"
