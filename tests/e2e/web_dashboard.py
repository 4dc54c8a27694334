#!/usr/bin/env python3
"""The Storage view of a cluster in a real Chromium; tests/e2e/cases/web_dashboard.sh starts it.

    web_dashboard.py URL PID_OF_N3
"""

import json
import os
import signal
import sys
import threading
import time

from browser import Browser
from timing import HANG_S
from web_check import check, check_readable
from web_forms import (BACKSPACE, ENTER, ESCAPE, confirm, disk_details_have, form_closes, form_opens, press,
                       press_for_disk, screen, shows, tab_to)

URL, N3 = sys.argv[1], int(sys.argv[2])
MNT = os.environ["MNT"]
BYTES_PER_S = 1500000  # of the video
stop = threading.Event()


def watch():
    """Read the video at its own pace, again and again."""
    while not stop.is_set():
        with open(f"{MNT}/Wedding.mp4", "rb", buffering=0) as video:
            os.posix_fadvise(video.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            while video.read(BYTES_PER_S // 10) and not stop.wait(.1):
                pass


def node(name):
    with open(f"{MNT}/.vstack/status") as status:
        return next(n for n in json.load(status)["nodes"] if n["id"] == name)


def until(what, condition):
    end = time.monotonic() + HANG_S
    while not condition():
        check(what, "timed out", time.monotonic() < end)
        time.sleep(.2)


def bay(name):
    return f'[data-disk="{name}"]'


def disks(b):
    shows(b, "#disks h2", "6 up")
    disk_details_have(b, "n1", node("n1")["data"], "Free")
    # All nodes of a test are on one machine, so two get other addresses on their way to the page's code.
    titles = b.run("""return Promise.all([import('/disks.js'), fetch('/api/live').then((r) => r.json())])
        .then(([page, {nodes}]) => {
          nodes[1].path = 'https://attic:7001'; nodes[4].path = 'https://attic:7002';
          return [...page.diskGroups(nodes, {}).querySelectorAll('.machine')]
            .map((m) => [m.firstChild.firstChild.textContent, m.querySelectorAll('li').length]); })""")
    check("machines", titles, titles == [["This machine", 4], ["attic", 2]])


def streams(b):
    b.wait(r"return /from n\d/.test(document.querySelector('#streams .sources')?.textContent)")
    b.wait(r"return /^[1-9]\d* s buffered/.test(document.querySelector('#streams .buffer')?.textContent)")
    shows(b, "#streams", "Wedding.mp4")


def scrub(b):
    until("the first scrub", lambda: "verified_s" in node("n2"))
    first = node("n2")["verified_s"]
    until("the next second", lambda: time.time() > first + 1)
    tab_to(b, bay("n2") + " button")
    b.keys(ENTER)
    tab_to(b, '#disk-menu [data-action="scrub"]')
    b.keys(ENTER)
    form_opens(b, "Scrub n2?")
    confirm(b)
    shows(b, "#notice", "Started a scrub of n2.")
    until("the requested scrub", lambda: node("n2")["verified_s"] > first)
    check("the focus survives refreshes", "", b.run("return document.activeElement.dataset.node === 'n2'"))


def drill(b):
    """The drill chooses its faults at random, and its verdict depends on the machine's speed."""
    press(b, '[data-action="drill"]')
    form_opens(b, "Run a drill?")
    check_readable(b, "drill")
    b.run("document.querySelector('dialog.form input').select()")
    b.keys(BACKSPACE + "3" + ENTER)
    form_closes(b)
    b.wait(r"return /The last drill ((passed|failed) \(n\d=|did not run: inconclusive)/"
           ".test(document.querySelector('#drill')?.textContent)")


def drain(b):
    press_for_disk(b, "drain", "n6")
    form_opens(b, "Drain n6?")
    b.keys(ESCAPE)
    form_closes(b)
    check("a cancelled drain", node("n6"), node("n6")["state"] != "draining")
    press_for_disk(b, "drain", "n6")
    form_opens(b, "Drain n6?")
    confirm(b)
    shows(b, bay("n6") + " .state", "Draining")
    shows(b, ".verdict", "Disk n6 is being drained")
    press_for_disk(b, "use", "n6")
    form_opens(b, "Use n6 again?")
    confirm(b)
    shows(b, bay("n6") + " .state", "Up")


def dead_disk(b):
    os.kill(N3, signal.SIGKILL)
    shows(b, ".problem h3", "Disk n3 is down")
    shows(b, ".problem .remedy", "vstackfs up --dir")
    shows(b, bay("n3") + " .state", "Down")
    check("a dead disk has space", "", b.run("return !document.querySelector(arguments[0])", bay("n3") + " progress"))
    disk_details_have(b, "n3", "Storage node n3")


def charts(b):
    """Each has a line; and that of reads leaves the axis."""
    press(b, "#scheduler summary")
    b.wait("const all = [...document.querySelectorAll('.chart svg')];"
           "return all.length === 4 && all.every((c) => c.querySelector('path')?.getAttribute('d').includes('L'))"
           " && !all[0].ariaLabel.endsWith(' 0 B/s')")


viewer = threading.Thread(target=watch)
with Browser(390, 800) as browser:
    screen(browser, 390)
    browser.open(f"{URL}#storage")
    disks(browser)
    viewer.start()
    try:
        for step in (streams, scrub, drill, drain, dead_disk, charts):
            step(browser)
        check_readable(browser, "storage on a phone")
    finally:
        stop.set()
        viewer.join()
    check("the console has errors", browser.console(), not browser.console())
