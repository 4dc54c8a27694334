#!/usr/bin/env bash
# The time of a search among FOLDERS * PER_FOLDER files, as the page sends it: first from the index, then checked
# against the mount.
# limit: 3600
# alone: it has bounds on elapsed time
. "$(dirname "$0")/../lib.sh"

vs_mount --web 127.0.0.1:0
python3 - "$MNT" "$(grep -o 'http://[^ ]*' "$CASE_DIR/vstackfs.out")" "${FOLDERS:-2000}" "${PER_FOLDER:-50}" <<'END' |
import concurrent.futures, http.client, json, os, statistics, sys, time, urllib.parse

mnt, url, folders, per_folder = sys.argv[1], urllib.parse.urlsplit(sys.argv[2]), *map(int, sys.argv[3:])

def fill(n):
    os.mkdir(f"{mnt}/Série {n}")
    for e in range(per_folder):
        os.close(os.open(f"{mnt}/Série {n}/Die Brücke {n}x - Épisode {e}.mkv", os.O_CREAT | os.O_WRONLY))

def search(words, more=""):
    server = http.client.HTTPConnection(url.netloc)
    start = time.monotonic()
    server.request("GET", f"/api/search?limit=24&q={urllib.parse.quote(words)}{more}")
    total = json.load(server.getresponse())["total"]
    return total, (time.monotonic() - start) * 1000

with concurrent.futures.ThreadPoolExecutor(32) as pool:
    list(pool.map(fill, range(folders)))
total, ms = search("brucke")
assert total == folders * per_folder, total
print(f"files {total}\nfirst_search_ms {ms:.0f}")
for name, more in (("index", "&cached=1"), ("checked", "")):
    times = [search(words, more)[1] for words in ("e", "brucke", "episode 7", "17x EPISODE", "nothing") * 4]
    print(f"{name}_median_ms {statistics.median(times):.0f}\n{name}_max_ms {max(times):.0f}")
END
    tee "$WORK/times"
timely at_most "the slowest search, in ms" "$(sed -n 's/^index_max_ms //p' "$WORK/times")" 200
