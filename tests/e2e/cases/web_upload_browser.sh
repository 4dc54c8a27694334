#!/usr/bin/env bash
# Uploads in a real Chromium: a film goes on after a pause, after the end of the server, and after a reload of
# the page; folders are dropped.
. "$(dirname "$0")/../lib.sh"

export PYTHONPATH=$ROOT/tests/e2e VSTACKFS MNT WORK
missing=$(python3 -c 'import browser; print(browser.missing() or "")')
[ -z "$missing" ] || skip "there is no $missing"

name="a <b>film</b> & \"it's\" 📼 $(printf 'long%.0s' {1..40}).ts" # it does not say how long it is, so a half would be published
name=${name//\//}
make_bytes "$WORK/$name" $((128 * MIB + 5)) # At 1 MiB/s only a hang lets it complete early.
mkdir -p "$WORK/Series/Season 1"
for n in 1 2 3 4 5; do echo "episode $n" >"$WORK/Series/Season 1/e$n.srt"; done
touch "$WORK/Series/.DS_Store"
vs_mount
NAME=$name python3 - <<'END'
import os, subprocess
from browser import Browser

mnt, work, name = os.environ["MNT"], os.environ["WORK"], os.environ["NAME"]
port = 0

def serve():
    global port
    server = subprocess.Popen([os.environ["VSTACKFS"], "web", mnt, "--listen", f"127.0.0.1:{port}"],
                              stdout=subprocess.PIPE, text=True)
    port = int(server.stdout.readline().rsplit(":", 1)[1])
    return server

def sent(b, more_than):
    return b.wait("const v = document.querySelector('.uploads progress')?.value; return v > arguments[0] ? v : 0",
                  more_than)

def limit_upload(b, bytes_per_second):
    b.cdp("Network.emulateNetworkConditions", offline=False, latency=0, downloadThroughput=-1,
          uploadThroughput=bytes_per_second)

def says(b, text):
    b.wait("return document.querySelector('.uploads').textContent.includes(arguments[0])", text)

server = serve()
with Browser(390, 800) as b:
    b.open(f"http://127.0.0.1:{port}/")
    b.wait("return document.querySelector('#upload-films')")
    b.cdp("Network.enable")
    limit_upload(b, 1 << 20)  # so slow that it is not over before the reload
    top = b.run("return document.querySelector('#entries').offsetTop")
    b.type("#upload-films", f"{work}/{name}")
    at = sent(b, 1 << 20)

    assert b.run("const bar = document.querySelector('.uploads progress').getBoundingClientRect();"
                 "return bar.width > 200 && bar.right <= innerWidth && bar.bottom <= innerHeight"), "the bar is hidden"

    # By keyboard: the button that takes the place of the pressed one has the focus.
    b.run("document.querySelector('.uploads button').focus()")
    b.keys("\ue007")
    says(b, "Paused at")
    b.keys("\ue007")
    at = sent(b, at)

    server.kill()
    server.wait()
    says(b, "The upload resumes automatically")
    assert name not in os.listdir(mnt)
    server = serve()
    at = sent(b, max(at, 3 << 20))

    b.open("about:blank")
    b.open(f"http://127.0.0.1:{port}/")
    b.wait("return document.querySelector('#upload-films')")
    limit_upload(b, -1)
    b.type("#upload-films", f"{work}/{name}")
    b.wait("return document.querySelector('.uploads [data-state=stored]')")
    says(b, f"Stored as {name}")
    first = b.run("return performance.getEntriesByType('resource').map((e) => /upload.*offset=(.*)/.exec(e.name)?.[1])"
                  ".find(Boolean)")
    assert int(first) >= 1 << 20, f"after the reload it went on at {first}"

    # An element that the pointer reaches in the moment of the drop gets a dragenter, but no dragover.
    button = b.run("return document.querySelector('#upload').getBoundingClientRect()")
    b.cdp("Input.dispatchDragEvent", type="dragEnter", x=button["x"] + 5, y=button["y"] + 5,
          data={"items": [], "files": [f"{work}/Series"], "dragOperationsMask": 1})
    b.cdp("Input.dispatchDragEvent", type="drop", x=300, y=300,
          data={"items": [], "files": [f"{work}/Series"], "dragOperationsMask": 1})
    b.wait("return document.querySelectorAll('.uploads [data-state=stored]').length === 6")
    b.wait("return document.querySelector('#entries').textContent.includes('Series')")  # the library shows it
    assert b.run("return document.querySelector('#entries').offsetTop") <= top, "uploads push the library down"
    assert b.run("return document.querySelector('#upload-panel').offsetHeight") < 60, "finished uploads take space"
    b.click("#upload-panel summary")
    b.click("#upload-clear")
    assert b.run("return document.querySelector('#upload-panel').hidden")
server.kill()
server.wait()
END
same "$WORK/$name" "$MNT/$name"
for n in 1 2 3 4 5; do same "$WORK/Series/Season 1/e$n.srt" "$MNT/Series/Season 1/e$n.srt"; done
absent "$MNT/Series/.DS_Store"
equal "what is left in the inbox" "$(find "$MNT/inbox" -type f -printf '%f\n')" .ignore
