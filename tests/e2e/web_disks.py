#!/usr/bin/env python3
"""Replacing a disk and restoring a folder in a real Chromium; tests/e2e/cases/web_disks.sh starts it.

    web_disks.py URL
"""

import os
import sys

from browser import Browser
from web_check import check
from web_forms import choose_disk, confirm, form_opens, inspect, press, screen, shows

URL, WORK = sys.argv[1], os.environ["WORK"]


def look(b, name, desktop_height=600):
    for width, height, suffix in ((390, 800, "-390"), (1280, desktop_height, "")):
        screen(b, width, height)
        inspect(b, name + suffix)


def row(n):
    return f"#disks tbody tr:nth-child({n})"


def replace(b):
    b.open(f"{URL}#live")
    shows(b, ".advice", "press “Replace” beside n3")
    text = b.run("return document.querySelector('#live').innerText")
    check("a command instead of a button", text, "vstackfs " not in text and " --" not in text)
    look(b, "disk-failed", 1300)
    press(b, '[data-action="check"]')
    shows(b, "#check", "\nFamily/Wedding.mp4: at risk")
    choose_disk(b, '[data-action="replace"]', "Replace n3", "new")
    look(b, "disk-replace", 700)
    confirm(b)
    shows(b, "#notice", "n3 is now empty")
    b.wait("return document.querySelector('.advice').dataset.state === 'ok'")
    check("the dot lags behind", "", b.run("return document.querySelector('#health').dataset.state === 'ok'"))
    smart(b)
    look(b, "disk-replaced", 1300)
    choose_disk(b, '[data-action="add"]', "Add a disk", "spare")
    check("a disk in use is offered", "",
          not b.run("return document.querySelector(arguments[0])", f'[value="{WORK}/new"]'))
    confirm(b)
    shows(b, "#disks h3", "6 of 6 up")
    shows(b, row(6), "SMART: unknown")


def smart(b):
    """Only the disk of n3 has SMART data."""
    shows(b, row(3), "Test 1G, serial SN-new, loop")
    shows(b, row(3), "35 °C, SMART: passed")


def scrub(b):
    press(b, '[data-action="scrub"][data-node="n1"]')
    form_opens(b, "Scrub n1?")
    confirm(b)
    b.wait(r"return /scrubbing: \d+ %, about \d+ \w+ left/.test(document.querySelector(arguments[0]).innerText)",
           row(1))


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
    shows(b, "#notice", "Restored “Family”.")
    press(b, "#go-library")
    b.wait("return document.images.length === 2 && [...document.images].every((image) => image.naturalWidth)")
    check("cropped posters", "",
          b.run("return [...document.images].every((image) => getComputedStyle(image).objectFit === 'contain')"))
    look(b, "folder-restored")


with Browser(1280, 900) as browser:
    for step in (replace, scrub, restore):
        step(browser)
    check("the console has errors", browser.console(), not browser.console())
