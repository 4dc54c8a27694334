#!/usr/bin/env python3
"""Visits each view of the web page; tests/e2e/cases/web_screens.sh starts it.

    web_screens.py URL
"""

import os
import subprocess
import sys

from browser import Browser
from web_check import check, check_readable
from web_forms import ENTER, ESCAPE, RIGHT, TAB, form_closes, form_opens, give_password, press, screen, shows

URL = sys.argv[1]
MNT, CASE_DIR, VSTACKFS = (os.environ[name] for name in ("MNT", "CASE_DIR", "VSTACKFS"))
# Videos that users upload have no captions, and the page cannot add them.
VIOLATIONS = """
return axe.run({rules: {'video-caption': {enabled: false}}, resultTypes: ['violations']}).then(({violations}) =>
  violations.map(({id, nodes}) => `${id}: ${nodes[0].html.slice(0, 200)}: ${nodes[0].failureSummary}`))"""
with open(os.environ["AXE"]) as script:
    AXE = script.read()


def look(b, name):
    if not b.run("return window.axe !== undefined"):
        b.run(AXE)
    for width, height in ((390, 800), (1366, 768)):
        for is_dark in (True, False):
            variant = f"{name}-{width}-{'dark' if is_dark else 'light'}"
            screen(b, width, height, is_dark)
            b.wait("return [...document.images].every((image) => image.complete || image.loading === 'lazy'"
                   " && image.getBoundingClientRect().top > innerHeight || !image.checkVisibility())")
            check_readable(b, variant)
            violations = b.run(VIOLATIONS)
            check(f"{variant}: axe", violations, not violations)
            if os.environ.get("SHOTS"):
                b.screenshot(f"{os.environ['SHOTS']}/{variant}.png")


def go(b, fragment):
    b.run("location.hash = arguments[0]", fragment)


def dismiss(b):
    b.keys(ESCAPE)
    form_closes(b)


def first_visit(b):
    """The command of the page adds a user who can sign in."""
    b.open(URL)
    command = b.wait("return document.querySelector('#first-visit code')?.textContent")
    look(b, "first-visit")
    subprocess.run(["bash", "-c", command], input="correct horse\n", text=True, check=True,
                   env={**os.environ, "PATH": f"{os.path.dirname(VSTACKFS)}:{os.environ['PATH']}"})
    b.run("document.querySelector('#name').focus()")
    b.keys("admin" + TAB + "correct horse" + ENTER)
    shows(b, "#top-folders", "Films")


def posters(b):
    go(b, "#/Films")
    b.wait("return 'posters' in document.querySelector('#entries').dataset")
    shows(b, "#count", "11 items, and 11 hidden files")
    look(b, "posters")
    b.click("#library-more")
    look(b, "menu")
    b.keys(ESCAPE)
    b.click('[title="Films/Amber Coast.mp4"]')
    b.wait("const v = document.querySelector('video'); return v.currentTime > 0 && !v.pause()")
    look(b, "player")
    press(b, "#share")
    form_opens(b, "Share")
    b.click('dialog.form [value="1h"]')
    press(b, "dialog.form [type=submit]")
    give_password(b)
    form_opens(b, "Your link")
    b.click("dialog.form [data-copies]")
    shows(b, "dialog.form", "Copied")
    look(b, "share")
    dismiss(b)
    b.click("#close")
    b.wait("return location.hash === '#/Films'")
    lifetime = b.run("return fetch('/api/links').then((r) => r.json())"
                     ".then(({links}) => links[0].until_s - Date.now() / 1000)")
    check("the lifetime of the link", lifetime, 3000 < lifetime <= 3601)


def photos(b):
    go(b, "#/Family/Lake%20trip")
    shows(b, "#count", "10 items")
    b.click('[title$="IMG_4102.jpg"]')
    b.keys(RIGHT)
    shows(b, "#viewer", "IMG_4103.jpg")
    shows(b, "#viewer", "3 of 9")
    look(b, "viewer")
    b.run("history.back()")
    b.wait("return !document.querySelector('#viewer').open && location.hash.endsWith('trip')")
    press(b, "#start-selection")
    for name in ("IMG_4101.jpg", "IMG_4104.jpg"):
        b.click(f'[aria-label="Select {name}"]')
    look(b, "photos")
    press(b, "#delete")
    shows(b, "dialog.form", "for up to 365 days")
    look(b, "delete")
    press(b, "dialog.form [type=submit]")
    shows(b, "#notice", "Moved 2 items to the trash")
    look(b, "undo")


def trash(b):
    go(b, "#trash")
    shows(b, "#trash", "Show 10 files")
    b.click('[aria-label="Select Films/Cold Orbit.mp4"]')
    look(b, "trash")
    press(b, "#trash-preview")
    shows(b, "#film", "Cold Orbit.mp4, as before")
    b.wait("const v = document.querySelector('video'); return v.currentTime > 0 && v.videoWidth > 0")
    check("playing has restored it", "", not os.path.exists(f"{MNT}/Films/Cold Orbit.mp4"))
    b.click("#close")
    b.wait("return location.hash === '#trash'")


def account(b):
    go(b, "#settings")
    shows(b, "#settings", "Amber Coast")
    look(b, "settings")


def lose_disks(*numbers):
    for number in numbers:
        subprocess.run(["find", f"{CASE_DIR}/disk{number}", "-mindepth", "1", "-delete"], check=True)


def storage(b):
    go(b, "#storage")
    shows(b, "#storage", "All files are protected")
    for answer in ("Any 2 disks", "% full", "offsite", "No damage found"):
        shows(b, ".answers", answer)
    look(b, "storage")
    screen(b, 390, 800)
    bottom = b.run("return document.querySelector('.answers').getBoundingClientRect().bottom")
    check("the answers are not on a phone's first screen", bottom, bottom < 700)
    lose_disks(3)
    subprocess.run([VSTACKFS, "mirror", "--overdue", "1s", MNT, f"{CASE_DIR}/offsite"], check=True)
    shows(b, "#storage", "2 problems, but no file is lost")
    shows(b, "#health", "2")
    buttons = b.run("return [...document.querySelectorAll('.problem')]"
                    ".map((card) => [...card.querySelectorAll('button')].map((button) => button.textContent))")
    check("one button on each card", buttons, buttons == [["Replace disk"], ["Copy command"]])
    look(b, "problems")
    lose_disks(1, 2, 4)
    shows(b, ".problem .files", "Films/")
    look(b, "lost")
    lose_disks(5)
    shows(b, ".answers", "Too few disks accept new data")  # not "100 % full"


with Browser(1366, 768) as browser:
    for step in (first_visit, posters, photos, trash, account, storage):
        step(browser)
    errors = [line for line in browser.console() if "Failed to load resource" not in line]
    check("the console has errors", errors, not errors)
