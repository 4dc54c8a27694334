#!/usr/bin/env bash
# Films that arrive over HTTP: whole or in pieces, through a cut connection and the end of the server, with
# any name, a hundred at once. What is in the library is always a whole film.
. "$(dirname "$0")/../lib.sh"

port=0
serve() { # on the same port as before
    rm -f "$CASE_DIR/web.out" # what an earlier one said
    "$VSTACKFS" web "$MNT" --listen "127.0.0.1:$port" >"$CASE_DIR/web.out" 2>>"$CASE_DIR/vstackfs.err" &
    server=$!
    await "$PATIENCE_S" grep -q 'ready on' "$CASE_DIR/web.out"
    port=$(sed -n 's/.*:\([0-9]*\)$/\1/p' "$CASE_DIR/web.out")
    upload=http://127.0.0.1:$port/upload
}
ask() { # ask FILTER CURL_ARGUMENT...: of the answer, whatever its status
    curl -sS --noproxy '*' "${@:2}" | jq -r "$1"
}
begin() { # begin NAME FILE [ID]
    ask .id -d '' --url-query "path=$1" --url-query "size=$(stat -c %s "$2")" --url-query "modified=1000000000000" \
        ${3:+--url-query "id=$3"} "$upload"
}
piece() { # piece FILE OFFSET BYTES FILTER: of the upload $id
    dd if="$1" bs=1M iflag=skip_bytes,count_bytes skip="$2" count="$3" status=none | ask "$4" --data-binary @- "$upload/$id?offset=$2"
}

# A film that does not say how long it is would be published as a half, if anything closed it too early.
film=$WORK/film.ts
make_bytes "$film" $((5 * MIB + 77))
vs_mount -o write-buffer=32M --web 127.0.0.1:0
page=$(sed -n 's/.*the web page is at //p' "$CASE_DIR/vstackfs.out")
equal "by the mount's own page" "$(ask .path --url-query path=own/film.srt -d text "${page}upload")" own/film.srt
equal "who may read it" "$(stat -c %a "$MNT/own" "$MNT/own/film.srt" | xargs)" "755 644"
serve

# Whole, with names that other programs could misread; taken ones as with cp.
for name in "it's <script>\"&?#%41 📼.ts" Series/1/film.ts; do
    head -c 5000000 "$film" >"$WORK/whole"
    equal "the place of $name" "$(ask .path --url-query "path=$name" --data-binary "@$WORK/whole" "$upload")" "$name"
    same "$WORK/whole" "$MNT/$name"
done
equal "the same again" "$(ask '.path + ": " + .note' --url-query path=Series/1/film.ts --data-binary "@$WORK/whole" "$upload")" \
    "Series/1/film.ts: same content was there already"
equal "another one" "$(ask '.path + ": " + .note' --url-query path=Series/1/film.ts -d other "$upload")" \
    "Series/1/film (2).ts: name was taken, both are kept"
equal "a film for a larger store" "$(ask .code -d '' --url-query path=large.ts --url-query size=$((1 << 60)) "$upload")" full
equal "what is left of it" "$(find "$MNT/inbox" -name 'large*')" ""

# In pieces; one is sent twice, and the connection is cut in the middle of another.
id=$(begin film.ts "$film")
equal "the first piece" "$(piece "$film" 0 "$MIB" '.state, .offset' | xargs)" "receiving $MIB"
equal "the first piece again" "$(piece "$film" 0 "$MIB" '.code, .offset' | xargs)" "offset $MIB"
exec {cut}<>"/dev/tcp/127.0.0.1/$port"
{
    printf 'POST /upload/%s?offset=%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %s\r\n\r\n' "$id" "$MIB" $((4 * MIB))
    dd if="$film" bs=1M skip=1 count=2 status=none
} >&"$cut"
there() {
    at=$(ask .offset "$upload/status/$id")
    [ "$at" -gt "$MIB" ]
}
await "$PATIENCE_S" there # what arrives is written at once
exec {cut}>&-
absent "$MNT/film.ts"

# The server is killed, and with it all that it had open.
kill -KILL "$server"
refute wait "$server"
serve
absent_in "$MNT" film.ts
equal "a server that has forgotten it" "$(ask .code "$upload/status/$id")" id
equal "the id" "$(begin film.ts "$film" "$id")" "$id"
there || fail "the killed server had written more than $at bytes"
equal "the rest" "$(piece "$film" "$at" "$((8 * MIB))" '.state, .path' | xargs)" "stored film.ts"
same "$film" "$MNT/film.ts"
equal "its time" "$(stat -c %Y "$MNT/film.ts")" 1000000000

# A film that was written by two servers has no hash of the whole file. It is known all the same, and another one is not.
long=$WORK/long.ts
make_bytes "$long" $((12 * MIB))
half() { piece "$1" "$2" $((6 * MIB)) '.path + ": " + .note'; }
id=$(begin long.ts "$long")
half "$long" 0 >>"$CASE_DIR/said"
kill "$server"
wait "$server" || :
serve
id=$(begin long.ts "$long" "$id")
half "$long" $((6 * MIB)) >>"$CASE_DIR/said"
same "$long" "$MNT/long.ts"
refute getfattr -n user.vstack.sha256 "$MNT/long.ts"
id=$(begin long.ts "$long")
half "$long" 0 >>"$CASE_DIR/said"
equal "the film again" "$(half "$long" $((6 * MIB)))" "long.ts: same content was there already"
{ head -c -1 "$long"; tail -c 1 "$long" | tr '\0-\377' '\1-\377\0'; } >"$WORK/other"
id=$(begin long.ts "$WORK/other")
half "$WORK/other" 0 >>"$CASE_DIR/said"
equal "another one of that size" "$(half "$WORK/other" $((6 * MIB)))" "long (2).ts: name was taken, both are kept"
same "$long" "$MNT/long.ts"
same "$WORK/other" "$MNT/long (2).ts"
equal "what is left in the inbox" "$(find "$MNT/inbox" -name 'long*')" ""

# What the documentation says for curl: cut off at first, then run again.
cp "$film" "$WORK/film.mkv"
sed -n '/^\W\{3\}sh$/,/^\W\{3\}$/{/^\W\{3\}\(sh\)*$/d; p}' "$ROOT/docs/reference/WEB_API.md" | sed "s/127.0.0.1:8080/127.0.0.1:$port/" >"$WORK/documented.sh"
grep -q 'head -c 8M' "$WORK/documented.sh" || fail "docs/reference/WEB_API.md has another example"
(cd "$WORK" && sed 's/8M/3M/; s/^done/break; done/' documented.sh | bash)
absent "$MNT/Series/film.mkv"
equal "the documented loop" "$(cd "$WORK" && bash documented.sh)" stored
same "$film" "$MNT/Series/film.mkv"
mkdir -p "$MNT/inbox/Refused/film.mkv.ffffffffffffffff.part"
equal "the state of a refusal" "$(curl -s --noproxy '*' -d '' "http://127.0.0.1:$port/upload?path=Refused/film.mkv&size=$(stat -c %s "$film")&id=ffffffffffffffff" | jq -r .state)" refused
(cd "$WORK" && sed 's/Series/Refused/; s/) id=.*/) id=ffffffffffffffff/' documented.sh | timeout "$PATIENCE_S" bash) | finds 'has a folder of that name'
rm -r "$MNT/inbox/Refused"

# Given up: nothing is left.
id=$(begin bad.ts "$film")
piece "$film" 0 "$MIB" .state
curl -sS --noproxy '*' -X DELETE "$upload/$id"
await "$PATIENCE_S" absent_in "$MNT/inbox" "bad.ts.$id.part"

# A hundred at once: all have begun before the first one ends, and not all can have memory.
PYTHONPATH=$ROOT/tests/e2e python3 - "$port" "$film" <<'END'
import http.client, json, sys, threading, time
from timing import HANG_S
port, film = int(sys.argv[1]), open(sys.argv[2], "rb").read()[:1 << 20]
together = threading.Barrier(100, timeout=HANG_S)
busy, done = [], []

def ask(path, body):
    while True:
        c = http.client.HTTPConnection("127.0.0.1", port, timeout=HANG_S)
        c.request("POST", path, body)
        answer = c.getresponse()
        text = answer.read()
        c.close()
        if answer.status != 503:
            assert answer.status == 200, text
            return json.loads(text)
        busy.append(1)
        time.sleep(float(answer.headers["Retry-After"]) / 4)

def send(n):
    data = b"%d" % n + film
    a = ask(f"/upload?path=many/{n}.ts&size={len(data)}", b"")
    for end in len(data) - 9, len(data):
        together.wait()
        a = ask(f"/upload/{a['id']}?offset={a['offset']}", data[a["offset"]:end])
    assert (a["state"], a["path"]) == ("stored", f"many/{n}.ts"), a
    done.append(n)

threads = [threading.Thread(target=send, args=(n,)) for n in range(100)]
for t in threads: t.start()
for t in threads: t.join()
print("asked to wait:", len(busy))
sys.exit(len(done) != 100)
END
for n in 0 42 99; do
    same <(printf %s "$n"; head -c "$MIB" "$film") "$MNT/many/$n.ts"
done
peak() { awk '/^VmHWM/ { printf "%.0f", $2 / 1024 }' "/proc/$1/status"; }
echo "memory with 100 uploads: server $(peak "$server") MiB, mount $(peak "$(vs_worker_pid)") MiB"
case ${VARIANT:-release} in
asan | tsan) ;;
*)
    at_most "memory of the server in MiB" "$(peak "$server")" 128
    at_most "memory of the mount in MiB" "$(peak "$(vs_worker_pid)")" 200
    ;;
esac

# An upload that nobody continues does not keep the mount from ending.
id=$(begin idle.ts "$film")
piece "$film" 0 "$MIB" .state
await 30 vs umount "$MNT"
wait "$server" || fail "the server has not ended with the mount"
