# shellcheck shell=bash
# Words for the cases about grants. Their people are accounts that every Debian system has, and the library's group is `video`.
# Source it after lib.sh.
# shellcheck source=tests/e2e/folder_lib.sh
. "$ROOT/tests/e2e/folder_lib.sh"

# grant FOLDER [ACCESS:NAME...]: replaces the grants of a folder of the library.
grant() {
    local one list=
    for one in "${@:2}"; do list+=",${one%:*} $(id -u "${one#*:}") $(id -g "${one#*:}") ${one#*:}"; done
    list=${list#,}
    control "{\"command\":\"folder\",\"inode\":$(stat -c %i "$MNT/$1"),\"set\":{\"grants\":\"${list:-none}\"}}" | jq -e .ok >/dev/null
}

# The top of the library, as `vstackfs setup` leaves it.
share_with_group() {
    chmod 755 "$CASE_DIR" "$WORK"
    chgrp video "$MNT" "$MNT/inbox"
    chmod 2775 "$MNT" "$MNT/inbox"
    umask 002
}
