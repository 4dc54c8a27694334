#!/usr/bin/env bash
# cp -a, rsync -aX and tar --xattrs carry everything into the mount, out of it and within it, for root
# and for an ordinary user, without a word of complaint.
. "$(dirname "$0")/../lib.sh"
need_nobody
for tool in getfattr setfattr rsync tar; do
    command -v "$tool" >/dev/null || skip "$tool is not installed"
done

plain=$(mktemp -d /tmp/vstack-copies.XXXXXX) # where an ordinary user gets to
at_exit() {
    rm -rf --one-file-system "$plain"
}
chmod 755 "$plain"
vs_mount -o alias=3600 # the tools set attributes by name after a file has left the inbox

# attributes FOLDER: what a copy has to have, as text.
attributes() {
    (cd "$1" && find . -type l -o -print0 | sort -z | xargs -0 getfattr -d -m "$2" --)
}

# copy HOW FROM TO
copy() {
    case $1 in
    cp) cp -a "$2" "$3" ;;
    xattr) cp -r --preserve=mode,timestamps,xattr "$2" "$3" ;;
    rsync) rsync -aX "$2/" "$3/" ;;
    tar) mkdir "$3" && tar -C "$2" --xattrs --xattrs-include='*' -cf - . | tar -C "$3" --xattrs --xattrs-include='*' -xpf - ;;
    esac
}
export -f copy

# copies_as WHO FROM TO PATTERN: by each tool; PATTERN: the names of attributes that WHO may copy.
copies_as() {
    local who=$1 from=$2 to=$3 pattern=$4 how said
    for how in cp xattr rsync tar; do
        said=$("$who" bash -c 'copy "$@" 2>&1' _ $how "$from" "$to/$how") || fail "$who: $how $from $to: $said"
        equal "what $how has to say of $from" "$said" ""
        equal "$how $from $to" "$(fingerprint "$to/$how")" "$(fingerprint "$from")"
        equal "attributes, $how $from $to" "$(attributes "$to/$how" "$pattern")" "$(attributes "$from" "$pattern")"
    done
    "$who" rm -r "$to"/{cp,xattr,rsync,tar}
}

# source_of WHO FOLDER
source_of() {
    "$1" mkdir -p "$2/folder"
    "$1" sh -c "echo small >'$2/small'; head -c 100000 /dev/urandom >'$2/folder/large'; ln -s small '$2/link'; mkfifo '$2/fifo'"
    "$1" setfattr -n user.note -v "a note" "$2/small"
    "$1" setfattr -n user.empty "$2/folder/large"
    "$1" setfattr -n user.folder -v "$(printf '%02000d' 7)" "$2/folder"
    "$1" chmod 640 "$2/small"
    # All of them: rsync takes a time for the same when only the fraction of a second differs.
    "$1" touch -h -d '2001-02-03 04:05:06.789' "$2"/{small,link,fifo,folder/large,folder}
}

run() {
    "$@"
}
for who in run as_nobody; do
    for base in "$plain" "$MNT"; do
        mkdir -m 777 "$base/$who"
        source_of $who "$base/$who/source"
    done
    # An attribute that only root may see must not stop anybody else.
    setfattr -n trusted.secret -v x "$plain/$who/source/small" "$MNT/$who/source/small" "$MNT/$who/source/folder"
done
setfattr -n security.label -v x "$plain/run/source/small" "$MNT/run/source/small"
copies_as run "$plain/run/source" "$MNT/run" -
copies_as run "$MNT/run/source" "$plain/run" -
copies_as run "$MNT/run/source" "$MNT/run" -
copies_as as_nobody "$MNT/as_nobody/source" "$plain/as_nobody" '^user\.'
copies_as as_nobody "$plain/as_nobody/source" "$MNT/as_nobody" '^user\.'
copies_as as_nobody "$MNT/as_nobody/source" "$MNT/as_nobody" '^user\.'

# Through the inbox everything arrives in the library.
arrived() {
    [ "$(fingerprint "$MNT/$1"; attributes "$MNT/$1" -)" = "$(fingerprint "$plain/run/source"; attributes "$plain/run/source" -)" ]
}
for how in cp rsync tar; do
    copy $how "$plain/run/source" "$MNT/inbox/$how"
    await "$PATIENCE_S" arrived $how
done
