#!/usr/bin/env python3
"""The steps of tests/e2e/cases/web_people.sh.

    web_people.py URL STEP...
"""

import os
import sys

from browser import Browser
from web_check import check, check_readable
from web_forms import (DELETE, ENTER, ESCAPE, F2, TAB, confirm, form_closes, form_opens, form_succeeds, press, screen,
                       select, shows, sign_out)

URL, ACME = sys.argv[1], "<b>Acme"
TOP_FORM = "dialog.form:last-of-type"


def sign_in(b, name, password="correct horse"):
    b.wait("return document.activeElement.id === 'name'")
    b.keys(name + TAB + password + ENTER)
    b.wait("return document.querySelector('#go-settings')?.checkVisibility()")


def go(b, place):
    b.run("location.hash = arguments[0]", place)


def lists(b, *names):
    b.wait("return JSON.stringify([...document.querySelectorAll('#entries > li')]"
           ".map((e) => decodeURIComponent(e.dataset.path)).sort()) === JSON.stringify(arguments[0])", sorted(names))
    check("a name outside the grants", "", "secret" not in b.run("return document.body.textContent"))


def offers(b, *ids):
    """Of the controls that depend on a grant, these are not hidden."""
    shown = b.run("return ['upload', 'new-folder', 'start-selection', 'folder-versions', 'go-storage']"
                  ".filter((id) => !document.getElementById(id).hidden)")
    check("the controls", shown, shown == list(ids))


def fetch(b, url, method="GET"):
    return b.run("return fetch(arguments[0], {method: arguments[1]}).then((r) => r.status)", url, method)


def choose_folder(b, *names):
    press(b, "#add-grant")
    for name in names:
        b.wait("const e = [...document.querySelectorAll('.folders button')]"
               ".find((e) => e.textContent === arguments[0]); e?.click(); return Boolean(e)", name)
    press(b, f"{TOP_FORM} [type=submit]")
    shows(b, ".grants", "/".join(names))


def add(b):
    sign_in(b, "anna")
    press(b, "#go-settings")
    press(b, "#add-person")
    form_opens(b, "Add a person")
    b.keys("daemon" + TAB + "correct horse")
    choose_folder(b, "Clients", ACME)
    b.click('.grants [value="write"]')
    choose_folder(b, "Stock")
    for width in (390, 1366):
        screen(b, width, 768)
        check_readable(b, f"person-{width}")
        if os.environ.get("SHOTS"):
            b.screenshot(f"{os.environ['SHOTS']}/person-{width}.png")
    press(b, "dialog.form [type=submit]")
    b.wait("return document.activeElement.id === 'confirm-password'")
    b.keys("correct horse" + ENTER)
    shows(b, "dialog.form .error", "daemon")  # The system has that name.
    b.run("document.querySelector('#person-name').value = 'carl'")
    confirm(b)
    shows(b, "#settings", f"May watch: Stock. May change: Clients/{ACME}")
    if os.environ.get("SHOTS"):
        b.screenshot(f"{os.environ['SHOTS']}/people.png")
    sign_out(b)


def work(b):
    sign_in(b, "carl")
    lists(b, ACME, "Stock")
    offers(b)
    go(b, "/Stock")
    lists(b, "Stock/sea.mp4")
    offers(b)
    check("a check box in a folder for reading", "", not b.run("return document.querySelector('#entries input')"))
    press(b, "#entries .tile")
    b.wait("return document.querySelector('video').currentTime > 0")
    b.keys(ESCAPE)
    b.wait("return !document.querySelector('#player').open && location.hash === '#/Stock'")

    go(b, f"/{ACME}")
    shows(b, "#empty-view", "This folder is empty")
    offers(b, "upload", "new-folder", "start-selection")
    b.type("#upload-films", f"{os.environ['WORK']}/cut.mp4")
    lists(b, f"{ACME}/cut.mp4")
    go(b, "search=cut")
    shows(b, "#count", "1 result")
    lists(b, f"{ACME}/cut.mp4")
    go(b, "recent")
    lists(b, f"{ACME}/cut.mp4", "Stock/sea.mp4")
    go(b, f"/{ACME}")
    lists(b, f"{ACME}/cut.mp4")

    select(b, "cut.mp4")
    b.keys(F2)
    form_opens(b, "Rename")
    b.keys("final" + ENTER)
    lists(b, f"{ACME}/final.mp4")
    form_closes(b)
    select(b, "final.mp4")
    b.keys(DELETE)
    shows(b, "dialog.form", "You can restore it from the trash")
    confirm(b)
    shows(b, "#notice", "to the trash")
    press(b, "#go-trash")
    shows(b, "#trash-total", "1 file")
    lists(b)
    select(b, f"{ACME}/final.mp4")
    press(b, "#trash-preview")
    b.wait("const v = document.querySelector('video'); return v.currentSrc.includes('snapshots') && v.currentTime > 0")
    b.keys(ESCAPE)
    b.wait("return !document.querySelector('#player').open && location.hash === '#trash'")
    press(b, "#restore")
    shows(b, "#notice", f"Restored “{ACME}/final.mp4”.")

    go(b, f"/{ACME}")
    lists(b, f"{ACME}/final.mp4")
    select(b, "final.mp4")
    press(b, "#share-selected")
    form_opens(b, "Share")
    press(b, "dialog.form [type=submit]")
    b.wait("return document.activeElement.id === 'confirm-password'")
    b.keys("correct horse" + ENTER)
    b.wait("return document.querySelector('#shared')")
    b.keys(ESCAPE)
    form_closes(b)


def change_password(b):
    press(b, "#go-settings")
    shows(b, "#settings", f"{ACME}/final.mp4")
    press(b, "#change-password")
    form_opens(b, "Change your password")
    b.keys(TAB.join(("correct horse", "battery staple", "battery staple")) + ENTER)
    shows(b, "#notice", "Your password was changed.")
    check("the session", "", fetch(b, "/api/list") == 200)


def new_password(b):
    sign_in(b, "anna")
    press(b, "#go-settings")
    shows(b, "#settings", "Needs a new password")
    press(b, '[aria-label="Edit carl"]')
    form_opens(b, "Edit carl")
    b.keys("correct horse" + ENTER)
    form_succeeds(b)


def remove(admin):
    with Browser(arguments=("--ignore-certificate-errors",)) as b:
        b.open(URL)
        sign_in(b, "carl")
        lists(b, ACME, "Stock")
        go(b, "recent")
        lists(b, f"{ACME}/final.mp4", "Stock/sea.mp4")
        link = b.run("return fetch('/api/stream-link?path=Stock/sea.mp4', {method: 'POST'})"
                     ".then((r) => r.json())")["link"]
        check("the link", link, fetch(b, link, "HEAD") == 200)
        press(admin, '[aria-label="Remove carl"]')
        form_opens(admin, "Remove carl?")
        confirm(admin)
        check("the link after the removal", link, fetch(b, link, "HEAD") == 401)
        check("the session after the removal", "", fetch(b, "/api/list") == 401)


with Browser(1366, 768, arguments=("--ignore-certificate-errors",)) as browser:
    browser.open(URL)
    for step in sys.argv[2:]:
        globals()[step](browser)
