#!/usr/bin/env python3
"""The dashboard of a cluster in a real Chromium; tests/e2e/cases/web_dashboard.sh starts it.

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
from web_forms import BACKSPACE, ENTER, ESCAPE, confirm, form_closes, form_opens, inspect, press, screen, shows, tab_to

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


def row(n):
    return f"#disks tbody tr:nth-child({n})"


def action(name, of=""):
    return f'[data-action="{name}"][data-node="{of}"]'


def disks(b):
    shows(b, "#disks h3", "This machine: 6 of 6 up")
    shows(b, row(1), node("n1")["data"])
    shows(b, row(1), " free")
    # All nodes of a test are on one machine, so two get other addresses on their way to the page's code.
    titles = b.run("""return Promise.all([import('/disks.js'), fetch('/api/live').then((r) => r.json())])
        .then(([page, {nodes}]) => {
          nodes[1].path = 'https://attic:7001'; nodes[4].path = 'https://attic:7002';
          return [...page.diskCard(nodes, false).querySelectorAll('.machine')]
            .map((m) => [m.firstChild.textContent.split(':')[0], m.querySelectorAll('tbody tr').length]); })""")
    check("machines", titles, titles == [["This machine", 4], ["attic", 2]])


def streams(b):
    b.wait(r"return /n\d \d+ %/.test(document.querySelector('#streams .sources')?.textContent)")
    b.wait("return document.querySelector('#streams [data-label=Buffer] meter')?.value > 0")
    shows(b, "#streams", "Wedding.mp4")


def scrub(b):
    until("the first scrub", lambda: "verified_s" in node("n2"))
    first = node("n2")["verified_s"]
    until("the next second", lambda: time.time() > first + 1)
    tab_to(b, action("scrub", "n2"))
    b.keys(ENTER)
    form_opens(b, "Scrub n2?")
    confirm(b)
    shows(b, "#notice", "Started a scrub of n2.")
    until("the requested scrub", lambda: node("n2")["verified_s"] > first)
    check("the focus survives refreshes", "", b.run("return document.activeElement.dataset.action === 'scrub'"))


def drill(b):
    """The drill chooses its faults at random, and its verdict depends on the machine's speed."""
    press(b, action("drill"))
    form_opens(b, "Run a drill?")
    check_readable(b, "drill")
    b.run("document.querySelector('dialog.form input').select()")
    b.keys(BACKSPACE + "3" + ENTER)
    form_closes(b)
    b.wait(r"return /The last drill ((passed|failed) \(n\d=|did not run: inconclusive)/"
           ".test(document.querySelector('#drill')?.textContent)")


def drain(b):
    press(b, action("drain", "n6"))
    form_opens(b, "Drain n6?")
    b.keys(ESCAPE)
    form_closes(b)
    check("a cancelled drain", node("n6"), node("n6")["state"] != "draining")
    press(b, action("drain", "n6"))
    form_opens(b, "Drain n6?")
    confirm(b)
    shows(b, row(6) + " .state", "draining")
    shows(b, ".advice", "” beside n6")
    press(b, action("undrain", "n6"))
    form_opens(b, "Stop draining n6?")
    confirm(b)
    shows(b, row(6) + " .state", "up")


def dead_disk(b):
    place = node("n3")["data"]
    os.kill(N3, signal.SIGKILL)
    shows(b, ".advice", f"n3 ({place}) is down. If its disk has failed, press “Replace” beside it.")
    shows(b, row(3) + " .state", "down")
    text = b.run("return document.querySelector(arguments[0]).innerHTML", row(3))
    check("a dead disk has no space, and an error", text,
          "<meter" not in text and " free" not in text and "Storage node n3" in text)


def charts(b):
    """Each has a line; and that of reads leaves the axis."""
    b.wait("const all = [...document.querySelectorAll('.chart svg')];"
           "return all.length === 4 && all.every((c) => c.querySelector('path')?.getAttribute('d').includes('L'))"
           " && !all[0].ariaLabel.endsWith(' 0 B/s')")


viewer = threading.Thread(target=watch)
with Browser(390, 800) as browser:
    screen(browser, 390)
    browser.open(f"{URL}#live")
    disks(browser)
    viewer.start()
    try:
        for step in (streams, scrub, drill, drain, dead_disk, charts):
            step(browser)
        browser.open("about:blank")
        browser.open(f"{URL}#live")
        shows(browser, "#streams", "playing")
        screen(browser, 390, 1900)
        inspect(browser, "live-390")
        screen(browser, 1280, 1400)
        inspect(browser, "live")
    finally:
        stop.set()
        viewer.join()
    check("the console has errors", browser.console(), not browser.console())
