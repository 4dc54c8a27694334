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
from web_forms import choose_disk, confirm, disk_details_have, form_opens, press, press_for_disk, shows

MNT, WORK, DATA = (os.environ[name] for name in ("MNT", "WORK", "DATA"))
SURVIVORS = ("n1", "n2", "n4", "n5", "n6")


def set_faults(profile, *names):
    for name in names:
        subprocess.run([os.environ["VSTACKFS"], "node", "fault", name, profile, "--mount", MNT], check=True,
                       stdout=subprocess.DEVNULL)


def row_of(name):
    return f'[data-disk="{name}"]'


def shows_time_left(b, selector, before):
    b.wait(r"return new RegExp(arguments[1] + '\\s*about \\d+ \\w+ left', 'i')"
           ".test(document.querySelector(arguments[0])?.innerText)", selector, before)


def replace_dead(b):
    shows(b, ".problem", "Disk n3 is down")
    set_faults("low-bandwidth", *SURVIVORS)
    press_for_disk(b, "replace", "n3")
    choose_disk(b, "Replace n3", "new")
    confirm(b)
    shows(b, "#notice", "n3 is now n7")
    shows_time_left(b, ".problem", "")
    set_faults("clear", *SURVIVORS)
    b.wait("return document.querySelector('.verdict').dataset.state === 'ok'")
    b.wait("return document.querySelectorAll('#disks li').length === 6")
    disk_details_have(b, "n7", "Test 1G", "SN-new", "Passed, 35 °C")


def slow_drain(b):
    set_faults("low-bandwidth", *SURVIVORS)
    press_for_disk(b, "drain", "n6")
    form_opens(b, "Drain n6?")
    confirm(b)
    shows_time_left(b, row_of("n6"), "other disks,")
    set_faults("clear", *SURVIVORS)
    press_for_disk(b, "use", "n6")
    form_opens(b, "Use n6 again?")
    confirm(b)
    shows(b, row_of("n6") + " .state", "Up")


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
    shows(b, ".problem .button", "Move data off")
    disk_details_have(b, "n7", "Passed, 61 °C")
    press_for_disk(b, "replace", "n7")
    choose_disk(b, "Replace n7", "spare")
    confirm(b)
    shows(b, "#notice", "n7 is being drained")
    change_smart("SN-new", {"smart_status": {"passed": False}})
    disk_details_have(b, "n7", "Failed")
    shows(b, ".problem .button", "Remove disk")
    press(b, ".problem .button")
    form_opens(b, "Remove n7?")
    confirm(b)
    shows(b, "#notice", "n7 was removed")
    b.wait("return document.querySelectorAll('#disks li').length === 6")


def other_machine(b):
    """To the page, a node at another loopback address is on another machine."""
    with open(f"{DATA}/cluster.json") as file:
        cluster = json.load(file)
    os.mkdir(f"{WORK}/far")
    far = subprocess.Popen([os.environ["VSTACK_NODE"], "--id", "far", "--listen", "127.0.0.2:0", "--data",
                            f"{WORK}/far", "--cluster", cluster["cluster"], "--metas", cluster["metas"][0]["url"],
                            "--trust-local-users"])
    try:
        shows(b, "#disks", "127.0.0.2")
        press(b, 'header [data-action="add"]')
        choose_disk(b, "Add a disk", "third")
        shows(b, "dialog.form", "To add a disk to another machine")
        confirm(b)
        b.wait("return document.querySelectorAll('.machine:first-child li').length === 7")
    finally:
        far.kill()
        far.wait()
    press_for_disk(b, "replace", "far")
    shows(b, "#notice", "Connect a new disk to 127.0.0.2, and choose “Replace” on that machine's page.")


with Browser(1280, 900) as browser:
    browser.open(f"{sys.argv[1]}#storage")
    for step in (replace_dead, slow_drain, replace_failing, other_machine):
        print(step.__name__, flush=True)
        step(browser)
    check("the console has errors", browser.console(), not browser.console())
