# shellcheck shell=bash
# The copy commands on one file system. It needs VSTACKFS and `set -e`, and also runs in a small machine.

# attributes_of DIR: what a copy must preserve.
attributes_of() {
    (cd "$1" && find . -mindepth 1 -path './.vstack*' -prune -o -printf '%p %y %m %U:%G %l\n' -type f -printf '%p %n %T@\n' | sort &&
        find . -path './.vstack*' -prune -o -type f -print0 | sort -z | xargs -0 cksum &&
        getfattr -n user.rating dir/video && getfacl -n dir/video dir/shared)
}

# copy_both_ways DIR LIBRARY [posix]: DIR is on the file system under test, and both are empty.
copy_both_ways() {
    local source=$1/source library=$2 pass
    mkdir -p "$source/dir/shared" "$1/mirror" "$1/exported"
    head -c 200000 /dev/urandom >"$source/dir/video"
    echo note >"$source/note"
    ln "$source/dir/video" "$source/link"
    ln -s dir/video "$source/symlink"
    chown 1234:1235 "$source/dir/video"
    chmod 640 "$source/dir/video"
    setfattr -n user.rating -v 5 "$source/dir/video"
    [ "${3:-}" != posix ] || { setfacl -m u:4321:r "$source/dir/video" && setfacl -m d:g:4321:rx "$source/dir/shared"; }

    for pass in first second; do
        "$VSTACKFS" import "$source" "$library"
        diff <(attributes_of "$source") <(attributes_of "$library")
        "$VSTACKFS" mirror --verify "$library" "$1/mirror"
        diff <(attributes_of "$source") <(attributes_of "$1/mirror")
        "$VSTACKFS" export "$library" "$1/exported"
        diff <(attributes_of "$source") <(attributes_of "$1/exported")
        [ $pass = second ] || echo more >"$source/dir/new"
    done

    mv "$library/note" "$library/dir/note"
    rm "$library/dir/new"
    chmod 600 "$library/link"
    "$VSTACKFS" mirror "$library" "$1/mirror"
    diff <(attributes_of "$library") <(attributes_of "$1/mirror")
    rm -r "${library:?}"/*
    "$VSTACKFS" mirror --restore "$1/mirror" "$library"
    diff <(attributes_of "$library") <(attributes_of "$1/mirror")
}
