#!/usr/bin/env bash
# The folders of a numbered card have the group, ACLs and extended attributes that they had in the inbox, like those of the first.
. "$(dirname "$0")/../lib.sh"
need_root "it sets groups"
attributes() { (cd "$1" && stat -c '%n %u %g %a' . BDMV BDMV/STREAM && getfattr -d -m '^(user\.tag|system)' -e hex . BDMV BDMV/STREAM); }

vs_mount
# What a new folder inherits here must not widen those of the card.
chgrp 4000 "$MNT" "$MNT/inbox"
chmod 2775 "$MNT" "$MNT/inbox"
mkdir -p "$WORK/AVCHD/BDMV/STREAM"
chgrp -R 4001 "$WORK/AVCHD"
chmod 2750 "$WORK/AVCHD"{,/BDMV,/BDMV/STREAM}
setfacl -m u:4002:rx "$WORK/AVCHD"
setfacl -m u:4003:rx,d:u:4003:r "$WORK/AVCHD/BDMV"
setfattr -n user.tag -v red "$WORK/AVCHD"
setfattr -n user.tag -v blue "$WORK/AVCHD/BDMV/STREAM"

copy_card() { # FOLDER_IN_THE_LIBRARY
    echo "$1" >"$WORK/AVCHD/BDMV/STREAM/0.MTS"
    rsync -aAX --ignore-times "$WORK/AVCHD" "$MNT/inbox/"
    await "$PATIENCE_S" exists "$MNT/$1/BDMV/STREAM/0.MTS"
    equal "the clip" "$(<"$MNT/$1/BDMV/STREAM/0.MTS")" "$1"
    diff <(attributes "$WORK/AVCHD") <(attributes "$MNT/$1") || fail "$1 differs from the card"
}
copy_card AVCHD
copy_card 'AVCHD (2)'
setfacl -m d:g:4000:rwx "$MNT" "$MNT/inbox"
copy_card 'AVCHD (3)'
