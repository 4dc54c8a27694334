#!/bin/bash
# Runs in the root folder of tests/e2e/cases/user_mount.sh: anna, who is not root, mounts a store in her
# home and uses it; ben looks. Says "all is well" at its end.
set -eu

says() { # PATTERN COMMAND...: it fails, with a sentence like that
    local pattern=$1 said
    shift
    if said=$("$@" 2>&1); then
        echo "succeeded, and should not: $*"
        return 1
    fi
    echo "$said"
    grep -q -- "$pattern" <<<"$said"
}
as() { # USER COMMAND...
    local id
    id=$(id -u "$1")
    HOME=/home/$1 setpriv --reuid "$id" --regid "$id" --clear-groups -- "${@:2}"
}

mkdir -p "$WORK/home" /home
mount --bind "$WORK/home" /home # import --move refuses a library in memory
for user in anna:1501 ben:1502; do
    echo "${user%:*}:x:${user#*:}:${user#*:}::/home/${user%:*}:/bin/sh" >>/etc/passwd
    install -d -m 755 -o "${user#*:}" -g "${user#*:}" "/home/${user%:*}"
done
as anna mkdir /home/anna/videos
says "chmod 666 /dev/fuse" as anna "$VSTACKFS" --data /home/anna/films /home/anna/videos
chmod 666 /dev/fuse # as on every Debian, by a rule of udev
cd /home/anna

echo "she mounts with nothing but two names"
as anna "$VSTACKFS" --data /home/anna/films /home/anna/videos
as anna cp "$WORK/film.mkv" videos/inbox/
as anna timeout "$PATIENCE_S" sh -c 'until [ -e videos/film.mkv ]; do sleep 0.05; done'
as anna cmp "$WORK/film.mkv" videos/film.mkv
as anna "$VSTACKFS" redundancy config redundant_storage=yes --mount videos
as anna "$VSTACKFS" safe videos/film.mkv
as anna "$VSTACKFS" status || [ $? -eq 3 ]
[ "$(as anna stat -c %U videos/film.mkv)" = anna ]
says "Permission denied" as ben ls videos
says "Permission denied" ls videos # not even root
says "mounted by another user" as ben "$VSTACKFS" umount /home/anna/videos

echo "she and root can restart it, and her mount outlives its worker"
says "mounted by another user" as ben "$VSTACKFS" restart /home/anna/videos
"$VSTACKFS" restart /home/anna/videos
as anna "$VSTACKFS" restart
if printf '6.9\n%s\n' "$(uname -r)" | sort -C -V; then
    kill -KILL "$(pgrep -n -x -P "$(<films/lock)" vstackfs-worker)"
fi
as anna cmp "$WORK/film.mkv" videos/film.mkv
as anna "$VSTACKFS" umount videos

echo "others may look only if /etc/fuse.conf allows it"
sed -i '/^user_allow_other/d' /etc/fuse.conf
says "user_allow_other" as anna "$VSTACKFS" -o allow_other --data /home/anna/films /home/anna/videos
echo user_allow_other >>/etc/fuse.conf
as anna "$VSTACKFS" -o allow_other --data /home/anna/films /home/anna/videos
as ben cmp "$WORK/film.mkv" videos/film.mkv
says "Permission denied" as ben rm -f videos/film.mkv
as anna chmod 600 videos/film.mkv
says "Permission denied" as ben cat videos/film.mkv
as anna cmp "$WORK/film.mkv" videos/film.mkv

echo "owner and mode decide, whoever has mounted"
as anna mkdir -m 3777 videos/shared
as anna touch videos/shared/hers
as ben touch videos/shared/his
[ "$(stat -c %U:%g videos/shared/his)" = ben:1501 ]
says "Operation not permitted" as ben rm -f videos/shared/hers
says "Operation not permitted" as anna chown ben videos/shared/hers
chown ben videos/shared/hers # root may
as anna rm -f videos/shared/hers videos/shared/his # and so may the owner of the folder
as anna chmod 644 videos/film.mkv
as ben test -r videos/film.mkv -a ! -w videos/film.mkv

echo "import and export move what is the user's, and leave the rest"
install -d -o anna "$WORK/hers"
install -d -o ben "$WORK/his"
as anna mkdir -p card/locked videos/card
as anna cp "$WORK/film.mkv" card/locked/
as anna ln card/locked/film.mkv card/link.mkv
as anna setfattr -n user.tag -v 1 card/link.mkv
as anna chmod 444 card/link.mkv
as anna chmod 555 card/locked
install -m 600 -o ben "$WORK/film.mkv" card/unreadable
install -m 644 -o ben "$WORK/film.mkv" card/foreign
as anna "$VSTACKFS" import --move card videos/card >output && exit 1
cat output
grep -q 'unreadable: left: .*Permission denied' output
grep -q 'foreign: left: cannot copy its owner' output
grep -q 'link.mkv: left: it was copied, but cannot be deleted' output
ls card/unreadable card/foreign card/locked/film.mkv
rm card/unreadable card/foreign videos/card/foreign
as anna chmod 755 card/locked videos/card/locked
as anna "$VSTACKFS" import --move card videos/card
[ -z "$(ls -A card)" ]
says "left: cannot copy its owner" as ben "$VSTACKFS" export videos/card "$WORK/his"
says "left: cannot copy its owner" as ben "$VSTACKFS" export --move --yes videos/card "$WORK/his"
says "owner of the mount" as ben "$VSTACKFS" import --move "$WORK/his" videos/shared
as anna "$VSTACKFS" export --move --yes videos/card "$WORK/hers"
cmp "$WORK/film.mkv" "$WORK/hers/link.mkv"
[ "$(stat -c '%U %a %h' "$WORK/hers/locked/film.mkv") $(getfattr --absolute-names --only-values -n user.tag "$WORK/hers/link.mkv")" = "anna 444 2 1" ]
[ -z "$(ls -A videos/card)" ]

echo "trusted attributes are root's"
setfattr -n trusted.note -v 1 videos/film.mkv
[ -n "$(getfattr -m - videos/film.mkv)" ]
says "No such attribute" as anna getfattr -n trusted.note videos/film.mkv
says "Operation not permitted" as anna setfattr -n trusted.note -v 2 videos/film.mkv
says "Operation not permitted" as anna setfattr -x trusted.note videos/film.mkv
[ -z "$(as anna getfattr -m - videos/film.mkv)" ]

says "mounted by another user" as ben "$VSTACKFS" umount videos
"$VSTACKFS" umount videos # root may
echo "all is well"
