#!/usr/bin/env python3
"""One of two visits with the same browser profile; tests/e2e/cases/web_household.sh starts it.

    web_household.py first|second PORT
"""

import os
import sys
import time

from browser import Browser
from web_check import check
from web_forms import ENTER, TAB, confirm, form_opens, press, shows, sign_out

VISIT, PORT = sys.argv[1:]
URL, WORK = f"https://nas.home:{PORT}/", os.environ["WORK"]


def sign_in(b, name):
    b.wait("return document.activeElement.id === 'name'")
    b.keys(name + TAB + "correct horse" + ENTER)
    shows(b, "#count", "item")


def status(b, path):
    return b.run("return fetch(arguments[0]).then((r) => r.status)", path)


def first(b):
    sign_in(b, "ben")
    check("a private file", "", status(b, "/file?path=Closed/diary.txt") == 403)
    b.run("location.hash = '#/Closed'")
    b.wait("return /permission|access|may not/i.test(document.body.innerText)")
    check("a private folder is listed", "", "diary" not in b.run("return document.body.innerText"))
    b.run("location.hash = '#/Kids'")
    b.wait("return document.title.includes('Kids')")
    b.type("#upload-films", f"{WORK}/letter.txt")
    b.wait("return document.querySelector('.uploads').textContent.includes('Stored as Shared/letter.txt')")
    sign_out(b)
    sign_in(b, "anna")
    # Versions are told apart by their second, and the next change follows this visit.
    b.wait("return Date.now() / 1000 > arguments[0] + 1.1", int(time.time()))


def second(b):
    shows(b, "#count", "item")
    b.run("location.hash = '#storage'")
    shows(b, ".verdict", "1 file cannot be read")
    shows(b, ".problem .files", "Wedding.mp4")
    press(b, "#go-trash")
    shows(b, "#trash", "Held")
    press(b, "#release")
    form_opens(b, "Release all held files?")
    confirm(b)
    shows(b, "#notice", "Released 1 file.")
    b.wait("return document.querySelector('#release').hidden")
    press(b, "#undo")
    form_opens(b, "Undo changes in the whole library")
    shows(b, "dialog.form .preview", "Restore Closed/diary.txt")
    confirm(b)
    shows(b, "#notice", "Made 1 change.")


with Browser(arguments=(f"--user-data-dir={WORK}/profile", "--host-resolver-rules=MAP nas.home 127.0.0.1",
                        "--ignore-certificate-errors")) as browser:
    browser.open(URL)
    {"first": first, "second": second}[VISIT](browser)
