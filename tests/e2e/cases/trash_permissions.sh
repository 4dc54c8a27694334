#!/usr/bin/env bash
# Users see and restore only what their permissions allow. What a Samba or NFS server passes on for its clients, even as
# root, cannot empty or configure the trash.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../trash_lib.sh"
need_nobody

vs_mount -o allow_other
program=$VSTACKFS
if ! as_nobody test -x "$program"; then
    program=$MNT/vstackfs
    cp "$VSTACKFS" "$program"
fi
user() {
    as_nobody "$program" "$@" --mount "$MNT" 2>>"$CASE_DIR/said"
}

cd "$MNT"
mkdir -m 755 public
mkdir -m 700 private
mkdir -m 755 private/below
mkdir -m 1777 sticky
mkdir -m 770 team
chgrp 4242 team
for file in public/a private/b private/below/c sticky/root sticky/mine team/d; do echo "$file" >$file; done
chown "$NOBODY" sticky/mine
echo original >public/page
since=$(now)
echo defaced >public/page
rm -r public/a private/b private/below sticky/root sticky/mine team/d

equal "what a user sees" "$(user trash ls --json | jq -r '[.entries[].path] | sort | join(" ")')" \
    "public/a public/page sticky/mine sticky/root"
refute user trash restore private/b
refute user trash restore public/a
refute user trash restore sticky/root
user undo --since "$since" --json >"$WORK/undone" && fail "an undo without permissions succeeded"
refute grep private "$WORK/undone"
equal "what a user has restored" "$(find . -type f ! -name vstackfs ! -name .ignore | sort | xargs)" "./public/page ./sticky/mine"
equal "a file that the user may not write" "$(cat public/page)" defaced
setpriv --reuid "$NOBODY" --regid "$NOBODY" --groups 4242 "$program" trash restore "$MNT/team/d" >/dev/null
exists team/d

before=$(trash ls --json)
refute user trash empty
refute user trash release
refute user trash config days=0
user trash config | finds 'keeps 365 days'
for command in trash-empty trash-release trash-config trash; do
    request="{\"command\":\"$command\",\"days\":0}"
    refute dd of=.vstack/trash conv=notrunc status=none <<<"$request"
    exec 3<>.vstack/control
    echo "$request" >&3
    equal "$command in the control file" "$(jq .ok <&3)" false
    exec 3>&-
done
refute setfattr -n user.vstack.trash -v 0 "$MNT"
equal "the trash afterwards" "$(trash ls --json)" "$before"
