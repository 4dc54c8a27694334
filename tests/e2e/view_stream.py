#!/usr/bin/env python3
"""Compare the stream that the web page gets of a film with the film itself.

    view_stream.py URL FOLDER FILM FROM_SECONDS      URL is that of the page, FILM the name in FOLDER

Each picture of the stream must be the film's, decoded, at its time, and none may be missing from the keyframe at or
before FROM_SECONDS on. All sounds must be there, too. Prints the number of pictures and the time of the first one.
"""

import fractions
import json
import subprocess
import sys
import tempfile
import urllib.parse
import urllib.request

TIME_DIFFERS_S = 0.05  # the time bases of containers differ, and AVI knows no times

opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
url, folder, film, start = sys.argv[1].rstrip("/"), sys.argv[2], sys.argv[3], float(sys.argv[4])


def content(path):
    """Return the time in seconds and the hash of each decoded picture, and the time of each packet of sound."""
    out = subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-copyts", "-i", path, "-map", "0:v:0", "-map", "0:a:0", "-c:a",
                          "copy", "-fps_mode", "passthrough", "-enc_time_base:v", "1/1000", "-f", "framemd5", "-"],
                         check=True, capture_output=True, text=True).stdout
    rows = [line.split(",") for line in out.splitlines() if not line.startswith("#")]
    sound_unit_s = float(fractions.Fraction(out.split("#tb 1:")[1].split()[0]))
    return ([(int(r[2]) / 1000, r[5].strip()) for r in rows if r[0] == "0"],
            [int(r[2]) * sound_unit_s for r in rows if r[0] == "1"])


def film_start(path):
    out = subprocess.run(["ffprobe", "-v", "error", "-show_entries", "format=start_time", "-of", "csv=p=0", path],
                         check=True, capture_output=True, text=True).stdout
    return float(out)


with opener.open(f"{url}/view/open?path={urllib.parse.quote(film)}&from={int(start)}") as answer:
    view = json.load(answer)
with tempfile.NamedTemporaryFile(suffix=".mp4") as stream:
    while True:
        with opener.open(f"{url}/view/next?id={view['id']}") as answer:
            if answer.status == 204:
                break
            stream.write(answer.read())
    stream.flush()
    got, stream_sounds = content(stream.name)
(pictures, film_sounds), first = content(f"{folder}/{film}"), film_start(f"{folder}/{film}")
want = [(time - first, md5) for time, md5 in pictures][-len(got):]
got_sounds, want_sounds = sum(t >= got[0][0] for t in stream_sounds), sum(t >= got[0][0] + first for t in film_sounds)

assert [md5 for _, md5 in got] == [md5 for _, md5 in want], f"{film}: other pictures than those of the film"
late = max(abs(a - b) for (a, _), (b, _) in zip(got, want))
assert late <= TIME_DIFFERS_S, f"{film}: a picture is {late:.3f} s from its time"
assert got[0][0] <= max(start, TIME_DIFFERS_S), f"{film}: begins at {got[0][0]} s, after {start} s"
assert abs(got_sounds - want_sounds) <= 1, f"{film}: {got_sounds} packets of sound, {want_sounds} are in the film"
print(len(got), round(got[0][0], 3))
