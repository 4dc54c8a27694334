#!/usr/bin/env python3
"""Replacing a disk and restoring a folder in a real Chromium; tests/e2e/cases/web_disks.sh starts it.

    web_disks.py URL
"""

import os
import sys

from browser import Browser
from web_check import check
from web_forms import choose_disk, confirm, disk_details_have, form_opens, press, press_for_disk, select, shows

URL, WORK = sys.argv[1], os.environ["WORK"]


def replace(b):
    b.open(f"{URL}#storage")
    shows(b, ".problem", "Disk n3 is down")
    text = b.run("return document.querySelector('#live').innerText")
    check("a command instead of a button", text, "vstackfs " not in text and " --" not in text)
    press(b, '#storage-menu [data-action="check"]')
    shows(b, "#check", "\nFamily/Wedding.mp4: at risk")
    press(b, ".problem .button")
    choose_disk(b, "Replace n3", "new")
    confirm(b)
    shows(b, "#notice", "n3 is now empty")
    b.wait("return document.querySelector('.verdict').dataset.state === 'ok'")
    check("the badge lags behind", "", b.run("return document.querySelector('#health').hidden"))
    disk_details_have(b, "n3", "Test 1G", "SN-new", "loop", "Passed, 35 °C")  # Only this disk has SMART data.
    press(b, '[data-action="add"]')
    choose_disk(b, "Add a disk", "spare")
    check("a disk in use is offered", "",
          not b.run("return document.querySelector(arguments[0])", f'[value="{WORK}/new"]'))
    confirm(b)
    disk_details_have(b, "n6", "Unknown")


def scrub(b):
    press_for_disk(b, "scrub", "n1")
    form_opens(b, "Scrub n1?")
    confirm(b)
    b.wait(r"return /Scrubbing: \d+ %, about \d+ \w+ left/.test(document.querySelector(arguments[0]).innerText)",
           '[data-disk="n1"]')


def restore(b):
    press(b, "#go-library")
    b.wait("return document.querySelector('.pick')")
    select(b, "Family")
    press(b, "#delete")
    shows(b, "dialog.form", "This deletes 2 files")
    confirm(b)
    press(b, "#go-trash")
    shows(b, "#trash", "Show 2 files")
    check("one row", "", b.run("return document.querySelectorAll('#trash tbody tr').length === 1"))
    press(b, "#trash tbody th button")
    shows(b, "#trash tbody", "Birthday.mp4")
    select(b, "Family")
    press(b, "#restore")
    shows(b, "#notice", "Restored “Family”.")
    press(b, "#go-library")
    b.wait("return document.querySelectorAll('#entries img[data-loaded]').length === 2")


with Browser(1280, 900) as browser:
    for step in (replace, scrub, restore):
        step(browser)
    check("the console has errors", browser.console(), not browser.console())
