#!/usr/bin/env bash
# vstackfs safe says yes only for complete copies: of a file or a directory, with or without the original.
. "$(dirname "$0")/../lib.sh"

declare -A CODES=([yes]=0 [no]=1 [unknown]=3)
says() { # yes|no|unknown PATTERN ARGUMENT...
    local code=0
    vs safe "${@:3}" >"$WORK/verdict" || code=$?
    equal "exit code of safe ${*:3}: $(cat "$WORK/verdict")" $code "${CODES[$1]}"
    finds -- "$2" <"$WORK/verdict" || fail "safe ${*:3} said: $(cat "$WORK/verdict")"
}
is_committed() { # NAME SIZE
    [ "$(vs info --json "$MNT/$1" | jq '"\(.size) \(.sha256 != null)"')" = "\"$2 true\"" ]
}

CARD=$WORK/card
mkdir -p "$CARD/DCIM/empty" "$WORK/unmounted"
cp "$(make_video mkv small)" "$CARD/DCIM/a.mkv"
cp "$(make_video ts small)" "$CARD/DCIM/b.ts"
make_bytes "$CARD/large.bin" $((16 * MIB + 5)) # two ranges of the comparison
touch "$CARD/empty.txt"
ln -s DCIM/a.mkv "$CARD/link"
head -c 16 /dev/urandom | base64 >"$WORK/key"
chmod 600 "$WORK/key"
vs_mount -o commit=1 --encrypt --key-file "$WORK/key" --cache-dir "$WORK/cache"
redundant_storage

# ---- complete copies ----
cp -a "$CARD" "$MNT/card"
says unknown 'card: unknown: 3 of 5 files' "$MNT/card"
says unknown 'unknown: 3 of 5 files' "$MNT"
mkdir "$MNT/videos"
cp "$CARD/DCIM/a.mkv" "$MNT/videos"
says yes 'videos: yes: 1 file$' "$MNT/videos"
says yes 'card/: yes: 4 files' "$MNT/card/" --original "$CARD/"
says yes 'a.mkv: yes' "$MNT/card/DCIM/a.mkv" --original "$CARD/DCIM/a.mkv"

# ---- formats without a length ----
says unknown 'unknown: .*use --original' "$MNT/card/DCIM/b.ts"
says unknown '"completeness_unchecked":\s*1' "$MNT/card/DCIM" --json
equal "the report" "$(jq -c '[.safe, .files, (.unsafe[].file | sub(".*/"; ""))]' "$WORK/verdict")" '[false,1,"b.ts"]'
says yes '"completeness_unchecked":\s*0' "$MNT/card/DCIM" --json --original "$CARD/DCIM"

# ---- what is no evidence ----
says no 'the original has no files' "$MNT/card" --original "$WORK/unmounted"
says no 'has no files' "$WORK/unmounted"
says no 'not a file in a V-Stack mount' "$CARD" --original "$CARD"
says no 'this same file' "$MNT/card" --original "$MNT/card"
says no 'another file type' "$MNT/card" --original "$CARD/large.bin"
cp -as "$CARD" "$MNT/links"
says no 'large.bin: no' "$MNT/links"
says no 'large.bin: no: the original is of another file type' "$MNT/links" --original "$CARD"

# ---- differences ----
cp -a "$CARD" "$WORK/other"
echo new >"$WORK/other/DCIM/new.txt"
printf 12345 | dd of="$WORK/other/large.bin" bs=1 seek=$((16 * MIB)) conv=notrunc status=none
echo longer >"$WORK/other/empty.txt"
ln -sfn large.bin "$WORK/other/link"
says no 'no: 4 entries are not safe' "$MNT/card" --original "$WORK/other"
says no '"safe":.*false' "$MNT/card" --original "$WORK/other" --json
equal "unsafe entries" "$(jq -r '[.unsafe[].file | sub(".*/card/"; "")] | sort | join(" ")' "$WORK/verdict")" \
    "DCIM/new.txt empty.txt large.bin link"

# ---- cut-off videos ----
mkdir "$MNT/cut"
for name in a.mkv b.ts; do
    head -c $(($(stat -c %s "$CARD/DCIM/$name") / 2 | 1)) "$CARD/DCIM/$name" | tee "$WORK/$name" "$MNT/inbox/$name" >"$MNT/cut/$name"
    says no 'cut off' "$MNT/cut/$name"
    says no 'bytes, and the original' "$MNT/cut/$name" --original "$CARD/DCIM/$name"
    says yes ': yes' "$MNT/cut/$name" --original "$WORK/$name" # The original is no better.
done
for name in a.mkv b.ts; do
    vs inbox publish $name --mount "$MNT"
    published "$MNT/$name"
    says no 'cut off' "$MNT/$name"
done
touch "$MNT/cut/c.mp4"
echo bytes >"$MNT/cut/d.bin.part"
says no 'no: 4 entries are not safe' "$MNT/cut"

# ---- a crash, in a format that does not store its length ----
writers=()
for name in crashed finished; do
    mkfifo "$WORK/$name"
    cat "$WORK/$name" >"$MNT/$name" &
    writers+=($!)
done
exec 5>"$WORK/crashed" 6>"$WORK/finished"
for size in 100000 200000; do # The second checkpoint shows that the first one has ended.
    head -c 100000 /dev/urandom | tee /dev/fd/5 >&6
    for name in crashed finished; do await "$PATIENCE_S" is_committed $name $size; done
done
exec 6>&-
wait "${writers[1]}"
says unknown ': unknown' "$MNT/finished"
vs_kill9
exec 5>&-
wait "${writers[0]}" || :
vs_mount --key-file "$WORK/key" --cache-dir "$WORK/cache"
says no 'its writer has not finished it' "$MNT/crashed"
says unknown ': unknown' "$MNT/finished"
echo rest >>"$MNT/crashed"
says unknown ': unknown' "$MNT/crashed"

# ---- the content comes from the nodes, although the caches have it ----
same "$CARD/large.bin" "$MNT/card/large.bin"
run_workers # The first scrub would find the damage.
python3 - "$DATA"/nodes/n[123] <<'EOF'
import pathlib, sys
for path in (p for d in sys.argv[1:] for p in pathlib.Path(d).rglob("*") if p.is_file()):
    with open(path, "r+b") as f:
        for offset in range(1 << 20, min(path.stat().st_size, 16 << 20) - 8, 1 << 16):
            f.seek(offset)
            f.write(b"damaged!")
EOF
# No ordinary read comes first: if the kernel has evicted a page, that read finds the damage.
says no 'cannot be read' "$MNT/card/large.bin" --original "$CARD/large.bin"
vs_umount
