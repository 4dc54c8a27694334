# shellcheck shell=bash
# Completion of vstackfs for bash. The program supplies the words, so they fit the installed version.
_vstackfs() {
    local word=${COMP_WORDS[COMP_CWORD]} words
    words=$(vstackfs --complete "${COMP_WORDS[@]:1:COMP_CWORD-1}" 2>/dev/null)
    [[ $word == -* ]] || words=$(grep -v '^-' <<<"$words" || :) # otherwise file names are completed
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
}
complete -o default -F _vstackfs vstackfs
