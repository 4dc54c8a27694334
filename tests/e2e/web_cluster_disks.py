#!/usr/bin/env python3
"""Replacing and adding the disks of a cluster in a real Chromium; tests/e2e/long/web_cluster_disks.sh starts it.

    web_cluster_disks.py URL
"""

import glob
import json
import os
import subprocess
import sys

from browser import Browser
from web_check import check
from web_forms import choose_disk, confirm, form_opens, press, shows

MNT, WORK, DATA = (os.environ[name] for name in ("MNT", "WORK", "DATA"))
SURVIVORS = ("n1", "n2", "n4", "n5", "n6")


def action(name, of=""):
    return f'[data-action="{name}"][data-node="{of}"]'


def set_faults(profile, *names):
    for name in names:
        subprocess.run([os.environ["VSTACKFS"], "node", "fault", name, profile, "--mount", MNT], check=True,
                       stdout=subprocess.DEVNULL)


def row_of(name):
    return f'#disks tr:has([data-node="{name}"])'


def shows_time_left(b, selector, before):
    b.wait(r"return new RegExp(arguments[1] + '\\s*about \\d+ \\w+ left')"
           ".test(document.querySelector(arguments[0])?.innerText)", selector, before)


def replace_dead(b):
    shows(b, ".advice", "press “Replace”")
    set_faults("low-bandwidth", *SURVIVORS)
    choose_disk(b, action("replace", "n3"), "Replace n3", "new")
    confirm(b)
    shows(b, "#notice", "n3 is now n7")
    shows_time_left(b, "#live", "Time")
    set_faults("clear", *SURVIVORS)
    b.wait("return document.querySelector('.advice').dataset.state === 'ok'")
    shows(b, "#disks h3", "6 of 6 up")
    shows(b, row_of("n7"), "Test 1G, serial SN-new")
    shows(b, row_of("n7"), "35 °C, SMART: passed")


def slow_drain(b):
    set_faults("low-bandwidth", *SURVIVORS)
    press(b, action("drain", "n6"))
    form_opens(b, "Drain n6?")
    confirm(b)
    shows_time_left(b, row_of("n6"), "to move,")
    set_faults("clear", *SURVIVORS)
    press(b, action("undrain", "n6"))
    form_opens(b, "Stop draining n6?")
    confirm(b)
    shows(b, row_of("n6") + " .state", "up")


def change_smart(serial, change):
    """Rewrite the report of smartctl, as the timer does."""
    for path in glob.glob(f"{os.environ['VSTACK_SMART_DIR']}/*.json"):
        with open(path) as file:
            report = json.load(file)
        if report["serial_number"] == serial:
            with open(f"{path}.new", "w") as file:
                json.dump({**report, **change}, file)
            os.rename(f"{path}.new", path)


def replace_failing(b):
    """A disk that still works is drained."""
    change_smart("SN-new", {"temperature": {"current": 61}})
    shows(b, ".advice", "press “Add a disk” if needed, and press “Drain” beside n7; to keep it, press “Accept warning”")
    shows(b, row_of("n7"), "61 °C, SMART: passed")
    choose_disk(b, action("replace", "n7"), "Replace n7", "spare")
    confirm(b)
    shows(b, "#notice", "n7 is being drained")
    change_smart("SN-new", {"smart_status": {"passed": False}})
    shows(b, row_of("n7"), "SMART: failed")
    shows(b, ".advice", "it has been drained; press “Remove” beside n7")
    press(b, action("remove", "n7"))
    form_opens(b, "Remove n7?")
    confirm(b)
    shows(b, "#notice", "n7 was removed")
    shows(b, "#disks h3", "6 of 6 up")


def other_machine(b):
    """To the page, a node at another loopback address is on another machine."""
    with open(f"{DATA}/cluster.json") as file:
        cluster = json.load(file)
    os.mkdir(f"{WORK}/far")
    far = subprocess.Popen([os.environ["VSTACK_NODE"], "--id", "far", "--listen", "127.0.0.2:0", "--data",
                            f"{WORK}/far", "--cluster", cluster["cluster"], "--metas", cluster["metas"][0]["url"]])
    try:
        shows(b, "#disks", "127.0.0.2: 1 of 1 up")
        choose_disk(b, action("add"), "Add a disk", "third")
        shows(b, "dialog.form", "To add a disk to another machine")
        confirm(b)
        shows(b, "#disks h3", "This machine: 7 of 7 up")
    finally:
        far.kill()
        far.wait()
    press(b, action("replace", "far"))
    shows(b, "#notice", "Mount an empty disk on 127.0.0.2, and press “Replace” on that machine's page.")


with Browser(1280, 900) as browser:
    browser.open(f"{sys.argv[1]}#live")
    for step in (replace_dead, slow_drain, replace_failing, other_machine):
        print(step.__name__, flush=True)
        step(browser)
    check("the console has errors", browser.console(), not browser.console())
