#!/usr/bin/env bash
# man.sh PROGRAM [COMMAND]: print the man page of a program, or of a command of vstackfs with its subcommands. All text
# comes from the program's tables, by way of its --help (common/os/usage.c).
set -euo pipefail

program=$1 command=${2:-}
name=$(basename "$program")
version=$("$program" --version)
see="vstackfs vstack-meta vstack-node"
[ -z "$command" ] || see=vstackfs
[ "$name$command" != vstackfs ] || see="$("$program" --complete help | sed 's/^/vstackfs-/' | xargs) $see"

helps() {
    "$program" ${command:+"$command"} --help
    if [ "$name$command" = vstackfs ]; then
        "$program" mount --help
    elif [ -n "$command" ]; then
        for subcommand in $("$program" --complete help "$command"); do "$program" "$command" "$subcommand" --help; done
    fi
}

helps | awk -v name="$name" -v page="$name${command:+-$command}" -v version="${version##* }" -v see="$see" \
    -f "$(dirname "$0")/man.awk"
