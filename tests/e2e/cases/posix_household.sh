#!/usr/bin/env bash
# A household shares a library, by the commands of docs/guide/SHARING.md: members of the group `media` add,
# change and remove each other's films, by hand and through the inbox; everybody else only watches.
. "$(dirname "$0")/../lib.sh"
need_nobody
for tool in groupadd usermod useradd unshare setpriv; do
    command -v $tool >/dev/null || skip "$tool is not installed"
done

recipe='groupadd media
usermod -aG media anna
chgrp -R media /mnt/videos
chmod -R g+w /mnt/videos
find /mnt/videos -type d -exec chmod g+s {} +
echo umask 002 >/etc/profile.d/media.sh'
while read -r line; do
    grep -qF -- "$line" "$ROOT/docs/guide/SHARING.md" || fail "docs/guide/SHARING.md has other commands than this case: $line"
done <<<"$recipe"

vs_mount
home=$(mktemp -d /tmp/vstack-household.XXXXXX) # where ordinary users get to
at_exit() {
    rm -rf --one-file-system "$home"
}
chmod 755 "$home"
cp "$(make_video mkv small)" "$home/film.mkv"
chmod 644 "$home/film.mkv"
mkdir -p "$MNT/Series/One"
cp "$home/film.mkv" "$MNT/Series/One/1.mkv"

# Users, groups and /mnt/videos are those of a mount namespace; the machine keeps its own.
cp -a /etc "$home/etc"
cat >"$home/run.sh" <<END
set -Eeuo pipefail
trap 'echo "line \$LINENO: \$BASH_COMMAND" >&2' ERR
# A mount that is held here would not end when another case unmounts it.
awk -v m="$MNT" '/ - fuse/ && \$5 != m { print \$5 }' /proc/self/mountinfo | while read -r other; do
    umount -l "\$other" || : # gone by itself
done
mount --bind "$home/etc" /etc
mount --bind "$home" /srv
mount -t tmpfs none /mnt
mkdir /mnt/videos
mount --bind "$MNT" /mnt/videos
for who in anna ben guest; do useradd \$who; done
$recipe
usermod -aG media ben
as() { # as USER COMMAND: from a login of its own
    setpriv --reuid "\$1" --regid "\$1" --init-groups -- env HOME=/ sh -lc "cd /mnt/videos; \$2"
}
as anna 'mkdir -p Films/Old && cat /srv/film.mkv >Films/Old/a.mkv' # cp would keep the mode of the copied file
as ben 'echo more >>Films/Old/a.mkv && mv Films/Old/a.mkv Films/b.mkv && rmdir Films/Old && mkdir Films/New'
as anna 'rm Films/b.mkv && rmdir Films/New'
as ben 'rm Series/One/1.mkv && cp /srv/film.mkv Series/One/2.mkv'
as anna 'cp /srv/film.mkv inbox/dropped.mkv && mkdir inbox/Season && cp /srv/film.mkv inbox/Season/3.mkv'
for command in 'touch Films/x' 'rm -f Series/One/2.mkv' 'sh -c "echo x >>Series/One/2.mkv"' 'touch inbox/x'; do
    ! as guest "\$command" 2>/dev/null || echo "a guest may: \$command"
done
as guest 'cmp /srv/film.mkv Series/One/2.mkv'
cd /mnt/videos
stat -c '%n %G %A' Films Series/One/2.mkv
END
said=$(unshare -m --propagation slave bash "$home/run.sh" 2>&1) || fail "$said"
equal "what was said, group and mode" "$said" "Films media drwxrwsr-x
Series/One/2.mkv media -rw-r--r--"
