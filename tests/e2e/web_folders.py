#!/usr/bin/env python3
"""The steps of tests/e2e/cases/web_folders.sh.

    web_folders.py URL
"""

import os
import sys

from browser import Browser
from web_check import check, check_readable
from web_forms import ENTER, TAB, confirm, form_closes, form_opens, give_password, press, screen, shows


def look(b, name):
    for width in (390, 1180):
        screen(b, width, 768)
        check_readable(b, f"{name}-{width}")
        if os.environ.get("SHOTS"):
            b.screenshot(f"{os.environ['SHOTS']}/{name}-{width}.png")


def set_limit(b, gib):
    b.run("document.querySelector('#folder-limit').value = arguments[0]", gib)


def add(b):
    press(b, "#add-folder")
    shows(b, "dialog.form .folders", "Cameras")
    press(b, "dialog.form .folders button")
    shows(b, "dialog.form .destination", "Cameras")
    press(b, "dialog.form [type=submit]")
    form_opens(b, "Cameras")
    set_limit(b, "0.001")
    for value in ("no-hold", "no", "home"):
        b.click(f'dialog.form [value="{value}"]')
    look(b, "folder")
    press(b, "dialog.form [type=submit]")
    give_password(b)
    shows(b, "dialog.form .error", "more than this limit")
    set_limit(b, "4096")
    press(b, "dialog.form [type=submit]")
    form_closes(b)
    shows(b, "#settings", "of at most 4")
    shows(b, "#settings", "No backup. Written to five disks")
    look(b, "folders")


def edit(b):
    press(b, '[aria-label="Edit the folder Family"]')
    form_opens(b, "Family")
    set_limit(b, "")
    b.click('dialog.form [value="hold"]')
    confirm(b)
    shows(b, "#settings", "Archive")


with Browser(1180, 768) as browser:
    browser.open(f"{sys.argv[1]}#settings")
    browser.wait("return document.activeElement.id === 'name'")
    browser.keys("anna" + TAB + "correct horse" + ENTER)
    for step in (add, edit):
        step(browser)
    errors = [line for line in browser.console() if "Failed to load resource" not in line]
    check("the console has errors", errors, not errors)
