#!/usr/bin/env python3
"""Managing the library in a real Chromium; tests/e2e/cases/web_library.sh starts it.

    web_library.py URL_WITH_SIGN_IN URL_WITHOUT
"""

import os
import subprocess
import sys
import tarfile
import time

from browser import Browser
from timing import HANG_S
from web_check import check, check_readable
from web_forms import (BACKSPACE, DELETE, ENTER, ESCAPE, F2, RIGHT, TAB, confirm, form_closes, form_opens,
                       form_succeeds, open_menu_of, press, screen, select, shows, sign_out, tab_to)

PRIVATE, OPEN = sys.argv[1:]
MNT, WORK = os.environ["MNT"], os.environ["WORK"]
BY_NAME = ["Series", "Ärger im Hafen", "Caf\ufffd", "Léon", "Zoo"]


def lists(b, *names):
    b.wait("return [...document.querySelectorAll('.tile .name')].map((e) => e.textContent).join('/') === arguments[0]",
           "/".join(names))


def box(name):
    return f'input[aria-label="Select {name}"]'


def has(*paths):
    check("missing", paths, all(os.path.lexists(f"{MNT}/{path}") for path in paths))


def sign_in(b, name):
    b.wait("return document.activeElement.id === 'name'")
    b.keys(name + TAB + "correct horse" + ENTER)
    lists(b, *BY_NAME)


def offers(b):
    return b.run("return ['#new-folder', '.pick'].filter((s) => document.querySelector(s)?.hidden === false)")


def roles(b):
    b.open(OPEN)
    lists(b, *BY_NAME)
    check("without sign-in", offers(b), offers(b) == ["#new-folder"])
    b.open(PRIVATE)
    for name, expected in (("bob", []), ("uma", ["#new-folder"])):
        sign_in(b, name)
        check(name, offers(b), offers(b) == expected)
        check(f"storage terms for {name}", "", b.run("return !document.querySelector('.scheme')"))
        sign_out(b)
    sign_in(b, "anna")


def sorting(b):
    open_menu_of(b, "#sort")
    for value, names in (("date desc", ["Léon", "Caf\ufffd", "Zoo", "Ärger im Hafen"]),
                         ("size desc", ["Caf\ufffd", "Zoo", "Léon", "Ärger im Hafen"]),
                         ("length asc", ["Caf\ufffd", "Ärger im Hafen", "Léon", "Zoo"]),
                         ("name desc", BY_NAME[:0:-1]), ("name asc", BY_NAME[1:])):
        b.click(f'#sort [value="{value}"]')
        lists(b, "Series", *names)
    b.click("#layout")
    b.ask("POST", "/refresh", {})
    lists(b, *BY_NAME)
    shows(b, "#entries.rows", "Mar 1, 2021")
    b.click("#go-recent")
    lists(b, "Pilot", "Ärger im Hafen", "Léon", "Zoo", "Caf\ufffd")
    b.click("#go-library")
    lists(b, *BY_NAME)


def search(b):
    b.type("#words", "LEO")
    lists(b, "Léon")
    b.keys(3 * BACKSPACE + "hafen arg")
    lists(b, "Ärger im Hafen")
    b.keys(9 * BACKSPACE + "pil")
    lists(b, "Pilot")
    shows(b, "#entries", "in Series")
    b.keys(3 * BACKSPACE)
    lists(b, *BY_NAME)


def select_range(b):
    b.click(box("Caf\ufffd.mkv"))
    b.run("document.querySelector(arguments[0]).dispatchEvent(new MouseEvent('click', {shiftKey: true}))",
          box("Zoo.mp4"))
    shows(b, "#selection", "3 selected")
    b.wait("return [...document.images].every((image) => image.complete)")
    check_readable(b, "list")
    press(b, "#select-all")
    shows(b, "#selection", "5 selected")
    b.keys(ESCAPE)
    b.wait("return document.querySelector('#selection').hidden")


def new_folder(b):
    tab_to(b, "#library-more")
    b.keys(ENTER)
    tab_to(b, "#new-folder")
    b.keys(ENTER)
    form_opens(b, "New folder")
    b.keys("Series" + ENTER)
    shows(b, "dialog.form .error", "already exists")
    b.keys(6 * BACKSPACE + "Best & #1" + ENTER)
    form_closes(b)
    lists(b, "Best & #1", *BY_NAME)


def rename(b):
    tab_to(b, box("Léon.mp4"))
    b.keys(" " + F2)
    form_opens(b, "Rename “Léon.mp4”")
    b.keys("Zoo" + ENTER)
    shows(b, "dialog.form .error", "'Zoo.mp4' already exists")
    b.keys(3 * BACKSPACE + "Nikita" + ENTER)
    form_closes(b)
    lists(b, "Best & #1", "Series", "Ärger im Hafen", "Caf\ufffd", "Nikita", "Zoo")
    has("Nikita.mp4", "Nikita.en.srt", "Nikita-poster.jpg", "Nikita.Extended.srt")


def move(b):
    select(b, "Caf\ufffd.mkv", "Nikita.mp4")
    press(b, "#move")
    form_opens(b, "Move 2 items")
    shows(b, ".folders", "Series")
    check_readable(b, "move-390")
    press(b, ".folders button")
    shows(b, ".destination", "Library/Best & #1")
    confirm(b)
    lists(b, "Best & #1", "Series", "Ärger im Hafen", "Zoo")
    has("Best & #1/Caf\udce9.mkv", "Best & #1/Nikita.mp4", "Best & #1/Nikita.en.srt")


def redundancy(b):
    select(b, "Series", "Zoo.mp4")
    check_readable(b, "list-390")
    press(b, "#redundancy")
    form_opens(b, "Protection of 2 items")
    b.click('dialog.form [value="rs:6+3"]')
    press(b, "dialog.form [type=submit]")
    shows(b, "dialog.form .error", "needs more disks")
    b.click('dialog.form [value="replicate:3"]')
    confirm(b)
    for name in ("Series", "Zoo.mp4"):
        scheme = os.getxattr(f"{MNT}/{name}", "user.vstack.redundancy")
        check(name, scheme, scheme == b"replicate:3")


def delete(b):
    """The selection of the previous step is still there."""
    shows(b, "#selection", "2 selected")
    b.keys(DELETE)
    form_opens(b, "Delete 2 items?")
    shows(b, "dialog.form", "from the trash for up to 365 days")
    check_readable(b, "delete")
    b.keys(ENTER)  # The focus starts on "Cancel".
    form_closes(b)
    has("Series/Pilot.mp4", "Zoo.mp4")
    b.keys(DELETE)
    shows(b, "dialog.form", "This deletes")
    confirm(b)
    shows(b, "#notice", "Moved 2 items to the trash.")
    press(b, "#undo-last")
    shows(b, "#notice", "Restored 2 items.")
    has("Series/Pilot.mp4", "Zoo.mp4")
    lists(b, "Best & #1", "Series", "Ärger im Hafen", "Zoo")
    select(b, "Series", "Zoo.mp4")
    b.keys(DELETE)
    shows(b, "dialog.form", "This deletes")
    confirm(b)
    lists(b, "Best & #1", "Ärger im Hafen")
    check("deleted", os.listdir(MNT), not {"Series", "Zoo.mp4"} & set(os.listdir(MNT)))


def restore(b):
    os.unlink(f"{MNT}/Best & #1/Caf\udce9.mkv")
    press(b, "#go-trash")
    shows(b, "#trash", "Zoo.mp4")
    press(b, "#trash tbody th button")  # the files of the folder
    select(b, "Series", "Series/Pilot.mp4", "Best & #1/Caf\ufffd.mkv")
    shows(b, "#trash-selection", "2 selected")
    check_readable(b, "trash-390")
    press(b, "#restore")
    shows(b, "#notice", "Restored 2 items.")
    b.wait("return !document.querySelector(arguments[0])", box("Series"))
    check("a file was restored twice", "", os.listdir(f"{MNT}/Series") == ["Pilot.mp4"])
    has("Series/Pilot.mp4", "Best & #1/Caf\udce9.mkv")
    press(b, "#go-library")
    lists(b, "Best & #1", "Series", "Ärger im Hafen")


def photos(b):
    """Sidecar files are counted, and shown on request."""
    b.run("location.hash = '#/Best%20%26%20%231'")
    shows(b, "#count", "2 items, and 3 hidden files")
    press(b, "#all-files")
    shows(b, "#count", "5 items")
    press(b, "#all-files")
    os.makedirs(f"{MNT}/Photos/zz")
    for n in range(3):
        with open(f"{MNT}/Photos/zz/{n}.jpg", "wb") as photo:
            photo.write(bytes(1024))
    b.run("location.hash = '#/Photos/zz'")
    lists(b, "0.jpg", "1.jpg", "2.jpg")
    b.run("location.hash = '#/Photos'")
    lists(b, "zz")
    select(b, "zz")
    b.keys(DELETE)
    shows(b, "dialog.form", "This deletes 3 files, 3.0 KiB in all.")
    b.keys(ESCAPE)
    form_closes(b)


def delete_without_trash(b):
    os.mkdir(f"{MNT}/Scratch")
    write(f"{MNT}/Scratch/a.txt", "text")
    subprocess.run([os.environ["VSTACKFS"], "trash", "policy", f"{MNT}/Scratch", "off"], check=True)
    b.run("location.hash = '#/Scratch'")
    lists(b, "a.txt")
    select(b, "a.txt")
    b.keys(DELETE)
    shows(b, "dialog.form .warning", "cannot be undone")
    confirm(b)
    shows(b, "#notice", "Deleted “a.txt”.")
    check("an undo is offered", "", b.run("return !document.querySelector('#undo-last')"))


def replace_subtitles(b):
    write(f"{WORK}/Nikita.en.srt", "corrected")
    b.run("location.hash = '#/Best%20%26%20%231'")
    lists(b, "Caf\ufffd", "Nikita")
    b.type("#upload-films", f"{WORK}/Nikita.en.srt")
    form_opens(b, "“Nikita.en.srt” exists already")
    b.click('dialog.form [value="replace"]')
    confirm(b)
    b.wait("return document.querySelector('.uploads').textContent.includes('Stored as Best & #1/Nikita.en.srt')")
    holds("Best & #1/Nikita.en.srt", "corrected")
    names = os.listdir(f"{MNT}/Best & #1")
    check("a second file", names, len(names) == 5)


def long_folder(b):
    for n in range(300):
        os.makedirs(f"{MNT}/Many/{n}")
    b.run("location.hash = '#/Many'")
    shows(b, "#count", "300 items")
    select(b, "0")
    press(b, "#select-all")
    shows(b, "#selection", "300 selected")
    b.keys(ESCAPE)
    b.run("document.querySelector('[data-path=\"Many/280\"] .tile').focus()")
    b.keys(RIGHT)
    top = b.run("return scrollY")
    b.keys(ENTER)
    shows(b, "#crumbs", "281")
    shows(b, "#empty-view", "This folder is empty")
    b.run("history.back()")
    b.wait("return document.activeElement.closest('li')?.dataset.path === 'Many/281' && scrollY === arguments[0]", top)


def write(path, text):
    with open(path, "w") as file:
        file.write(text)


def holds(path, text):
    with open(f"{MNT}/{path}") as file:
        check(path, text, file.read() == text)


def name_clash(b):
    """Replacing leaves an earlier version."""
    os.mkdir(f"{MNT}/Notes")
    write(f"{MNT}/Notes/a.txt", "first")
    written = int(time.time())
    b.run("location.hash = '#/Notes'")
    lists(b, "a.txt")
    b.wait("return Date.now() / 1000 > arguments[0] + 1.1", written)  # Versions are told apart by their second.
    for choice, result in (("skip", "skipped"), ("replace", "Stored as Notes/a.txt"), ("keep", "a (2).txt")):
        write(f"{WORK}/a.txt", choice)
        b.type("#upload-films", f"{WORK}/a.txt")
        form_opens(b, "“a.txt” exists already")
        b.click(f'dialog.form [value="{choice}"]')
        confirm(b)
        b.wait("return document.querySelector('.uploads').textContent.includes(arguments[0])", result)
        holds("Notes/a.txt", "first" if choice == "skip" else "replace")
    holds("Notes/a (2).txt", "keep")
    b.wait("return document.querySelectorAll('.tile').length === 2")
    select(b, "a.txt")
    press(b, "#versions")
    form_opens(b, "Earlier versions of “Notes/a.txt”")
    shows(b, "dialog.form .preview", "Notes/a.txt")
    check_readable(b, "versions-390")
    holds("Notes/a.txt", "replace")
    confirm(b)
    holds("Notes/a.txt", "first")


def download_folder(b):
    b.cdp("Browser.setDownloadBehavior", behavior="allow", downloadPath=WORK)
    press(b, "#download-folder")
    end = time.monotonic() + HANG_S
    while not os.path.exists(f"{WORK}/Notes.tar") or os.path.getsize(f"{WORK}/Notes.tar") == 0:
        check("the folder is downloaded", os.listdir(WORK), time.monotonic() < end)
        time.sleep(0.05)
    with tarfile.open(f"{WORK}/Notes.tar") as archive:
        check("the archive", archive.getnames(), archive.extractfile("Notes/a.txt").read() == b"first")


def trash_administration(b):
    press(b, "#go-trash")
    press(b, "#undo")
    form_opens(b, "Undo changes in the whole library")
    shows(b, "dialog.form", "This makes ")
    b.keys(ESCAPE)
    form_closes(b)
    check("a preview changes nothing", "", not os.path.exists(f"{MNT}/Zoo.mp4"))
    press(b, "#empty")
    form_opens(b, "Empty the trash?")
    confirm(b)
    b.wait("return !document.querySelector('#trash').textContent.includes('Zoo.mp4')")
    subprocess.run([os.environ["VSTACKFS"], "trash", "policy", f"{MNT}/Photos", "hold"], check=True)
    os.unlink(f"{MNT}/Photos/zz/0.jpg")
    b.run("dispatchEvent(new Event('library-changed'))")
    shows(b, "#trash", "Held")
    select(b, "Photos/zz/0.jpg")
    press(b, "#release-selected")
    form_opens(b, "Release")
    confirm(b)
    shows(b, "#notice", "Released 1 file.")


def accounts(b):
    token = b.run("return fetch('/sign-in', {method: 'POST', body: JSON.stringify(arguments[0])})"
                  ".then((r) => r.json())", {"name": "anna", "password": "correct horse", "confirm": True})
    link = b.run("return fetch('/api/link?path=Notes/a.txt', {method: 'POST', headers: arguments[0]})"
                 ".then((r) => r.json())", {"X-Confirmation": token["confirmation"]})["link"]

    def status(url):
        return b.run("return fetch(arguments[0], {credentials: 'omit'}).then((r) => r.status)", url)

    url = f"/file?path=Notes/a.txt&{link[2:]}"
    check("a link", url, status(url) == 200)
    press(b, "#go-settings")
    shows(b, "#settings", "Created by anna")
    check_readable(b, "account-390")
    press(b, '[aria-label="Revoke Notes/a.txt"]')
    form_opens(b, "Revoke")
    confirm(b)
    shows(b, "#settings", "There are none")
    signature = link.split("-")[1]
    check("a revoked link", url, status(url) == status(url.replace(signature, signature.upper())) == 401)
    press(b, "#add-user")
    form_opens(b, "Add a user")
    b.keys("carl" + TAB + "battery staple" + TAB + TAB + "nobody" + ENTER)
    form_succeeds(b)
    shows(b, "#settings", "As the Unix user nobody")
    press(b, '[aria-label="Remove bob"]')
    form_opens(b, "Remove bob?")
    confirm(b)
    b.wait("return !document.querySelector('#settings').textContent.includes('bob')")
    press(b, "#change-password")
    form_opens(b, "Change your password")
    b.keys("correct horse" + TAB + "another horse" + TAB + "another horse" + ENTER)
    shows(b, "#notice", "Your password was changed.")
    b.run("location.hash = '#/Many'")
    shows(b, "#count", "300 items")


def expired_session(b):
    press(b, "#new-folder")
    form_opens(b, "New folder")
    b.keys("x")
    # The page's periodic request for the state may notice the expiry first, so the form is submitted by a timer
    # of the page, which ends with it.
    b.run("setInterval(async () => { if ((await fetch('/api/me')).status === 401)"
          " document.querySelector('dialog.form form').requestSubmit(); }, 200)")
    b.ask("DELETE", "/cookie")
    b.wait("return document.activeElement.id === 'name'")
    b.keys("anna" + TAB + "another horse" + ENTER)
    shows(b, "#count", "300 items")


with Browser(1280, 800) as browser:
    for step in (roles, sorting, search, select_range):
        step(browser)
    screen(browser, 390)
    for step in (new_folder, rename, move, redundancy, delete, restore, photos, delete_without_trash,
                 replace_subtitles, long_folder, name_clash, download_folder, trash_administration, accounts,
                 expired_session):
        step(browser)
    errors = [line for line in browser.console() if "Failed to load resource" not in line]
    check("the console has errors", errors, not errors)
