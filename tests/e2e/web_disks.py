#!/usr/bin/env python3
"""Replacing a disk and restoring a folder in a real Chromium; tests/e2e/cases/web_disks.sh starts it.

    web_disks.py URL
"""

import os
import sys

from browser import Browser
from web_check import check
from web_forms import confirm, form_opens, inspect, press, screen, shows

URL, WORK = sys.argv[1], os.environ["WORK"]


def look(b, name):
    for width, suffix in ((390, "-390"), (1280, "")):
        screen(b, width, 900)
        inspect(b, name + suffix)


def choose(b, action, title, disk):
    press(b, f'[data-action="{action}"]')
    form_opens(b, title)
    b.click(f'dialog.form [value="{WORK}/{disk}"]')


def replace(b):
    b.open(f"{URL}#live")
    shows(b, ".advice", "press “Replace” beside n3")
    look(b, "disk-failed")
    press(b, '[data-action="check"]')
    shows(b, "#check", "\nFamily/Wedding.mp4: at risk")
    choose(b, "replace", "Replace n3", "new")
    look(b, "disk-replace")
    confirm(b)
    shows(b, "#notice", "n3 is now empty")
    b.wait("return document.querySelector('.advice').dataset.state === 'ok'")
    look(b, "disk-replaced")
    choose(b, "add", "Add a disk", "spare")
    check("a disk in use is offered", "",
          not b.run("return document.querySelector(arguments[0])", f'[value="{WORK}/new"]'))
    confirm(b)
    shows(b, "#disks h3", "6 of 6 up")


def details(b):
    """Loop devices have no SMART data, and nothing here takes long, so the page's code gets these facts directly."""
    text = b.run("""return Promise.all([import('/disks.js'), fetch('/api/live').then((r) => r.json())])
        .then(([page, {nodes}]) => page.diskCard([{...nodes[0], state: 'draining', fragments: 5, model: 'WD80',
          serial: 'S1', temperature_c: 41, smart_failed: true,
          scrub_percent: 3, scrub_left_s: 10800}], true, 600).textContent)""")
    for part in ("WD80, serial S1", "41 °C, SMART: failed", "3 %, about 3 hours left", "about 10 minutes left"):
        check(part, text, part in text)


def restore(b):
    press(b, "#go-library")
    b.wait("return document.querySelector('.pick')")
    b.click('[aria-label="Select Family"]')
    press(b, "#delete")
    shows(b, "dialog.form", "This deletes 2 files")
    look(b, "folder-delete")
    confirm(b)
    press(b, "#go-trash")
    shows(b, "#trash", "Folder with 2 files")
    check("one row", "", b.run("return document.querySelectorAll('#trash li').length === 1"))
    press(b, '[aria-label="Show files of Family"]')
    shows(b, "#trash .inside", "Birthday.mp4")
    look(b, "folder-trash")
    press(b, '[aria-label="Restore Family"]')
    shows(b, "#notice", "Restored 4 items.")
    press(b, "#go-library")
    b.wait("return document.images.length === 2 && [...document.images].every((image) => image.naturalWidth)")
    look(b, "folder-restored")


with Browser(1280, 900) as browser:
    for step in (replace, details, restore):
        step(browser)
    check("the console has errors", browser.console(), not browser.console())
