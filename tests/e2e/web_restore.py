#!/usr/bin/env python3
"""The steps of tests/e2e/cases/web_restore.sh.

    web_restore.py URL STEP...
"""

import os
import pathlib
import subprocess
import sys

from browser import Browser
from web_check import check, check_readable
from web_forms import ESCAPE, confirm, form_closes, form_opens, press, press_for_disk, screen, select, shows

URL, MNT = sys.argv[1], pathlib.Path(os.environ["MNT"])


def answer(b, title, choice):
    form_opens(b, title)
    check_readable(b, "restore")
    b.click(f'dialog.form [value="{choice}"]')
    confirm(b)


def restore(b, *paths):
    b.wait("return document.querySelector('#trash-selection').hidden")
    select(b, *paths)
    press(b, "#restore")


def overwritten(b):
    b.open(f"{URL}#trash")
    restore(b, "Family/v0.mp4")
    shows(b, "#notice", "Restored “Family/v0.mp4”. The damaged version is now “Family/v0 (2).mp4”.")
    restore(b, "Family/v1.mp4")
    form_opens(b, "“Family/v1.mp4” exists")
    b.keys(ESCAPE)
    shows(b, "#notice", "Nothing was restored.")
    check("the question has changed the folder", "", len(os.listdir(MNT / "Family")) == 5)
    restore(b, "Family/v1.mp4")
    answer(b, "exists", "keep")
    shows(b, "#notice", "Both versions were kept; the restored one is “Family/v1 (2).mp4”.")
    restore(b, "Family/v2.mp4", "Family/v3.mp4")
    answer(b, "2 of these files exist", "replace")
    shows(b, "#notice", "Restored 2 items. This replaced 2 files.")


def undo(b):
    """What was deleted before or afterwards stays deleted, and a name that was taken meanwhile is asked about."""
    trip = MNT / "Trip"
    trip.mkdir()
    for name in ("earlier", "a", "b"):
        (trip / name).write_text("first")
    (trip / "earlier").unlink()
    press(b, "#go-library")
    select(b, "Trip")
    press(b, "#delete")
    shows(b, "dialog.form", "This deletes 2 files")
    confirm(b)
    trip.mkdir()
    for name in ("later", "a", "b"):
        (trip / name).write_text("second")
    for name in ("later", "a"):
        (trip / name).unlink()
    press(b, "#undo-last")
    answer(b, "“Trip/b” exists", "keep")
    shows(b, "#notice", "Restored “Trip”.")
    files = {path.name: path.read_text() for path in trip.iterdir()}
    check("the folder", files, files == {"a": "first", "b": "second", "b (2)": "first"})


def moved(b):
    """A video and its subtitles return into their folder, which was renamed."""
    (MNT / "Party").mkdir()
    for name in ("cake.srt", "cake.mp4", "cake-poster.jpg"):
        (MNT / "Party" / name).write_text(name)
        (MNT / "Party" / name).unlink()
    (MNT / "Party").rename(MNT / "Birthday")
    press(b, "#go-trash")
    restore(b, "Party/cake.mp4")
    shows(b, "#notice", "Restored “Birthday/cake.mp4”.")
    names = sorted(os.listdir(MNT / "Birthday"))
    check("the folder", names, names == ["cake-poster.jpg", "cake.mp4", "cake.srt"])

    # The video's row is the newer one, so the subtitles are back before their own row is restored.
    for name in ("cake.srt", "cake.mp4"):
        (MNT / "Birthday" / name).unlink()
    press(b, "#go-library")
    press(b, "#go-trash")
    restore(b, "Birthday/cake.mp4", "Birthday/cake.srt")
    shows(b, "#notice", "Restored 2 items.")


def lost(b):
    b.open(f"{URL}#play=Family/v2.mp4")
    shows(b, "#playback", "too many of the disks that hold it are missing")
    text = b.run("return document.querySelector('#player').innerText")
    check("other advice", text, "player" not in text and "error" not in text)
    check_readable(b, "lost")
    press(b, "#playback .trouble a")
    shows(b, ".problem", f"The mirror in {os.environ['WORK']}/mirror has the library as of")
    b.wait("return !document.querySelector('#player').open")


def archive(b):
    for width in (390, 1280):
        screen(b, width)
        b.open(f"{URL}#/Family")
        press(b, "#download-folder")
        shows(b, "#notice", "This folder cannot be downloaded, because 'Family/v0")
        press(b, "#go-storage")
        shows(b, ".problem", "cannot be read")


def paste(b, pattern):
    """Run the command that the card offers to copy, once it has this text."""
    shows(b, ".problem .remedy", pattern)
    command = b.run("return document.querySelector('.problem .remedy code').textContent")
    subprocess.run(["bash", "-c", command], check=True, stdin=subprocess.DEVNULL,
                   env={**os.environ, "PATH": f"{os.path.dirname(os.environ['VSTACKFS'])}:{os.environ['PATH']}"})


def dead_disks(b):
    """The page refuses before it touches a new disk, and its commands lead to a healthy library."""
    text = b.run("return document.querySelector('.problem').innerText")
    check("the order of the advice", text, 0 < text.find("cables") < text.find("Only if no disk comes back"))
    for width, action in ((390, "replace"), (1280, "remove")):
        screen(b, width)
        press_for_disk(b, action, "n1")
        form_opens(b, "Files need n1")
        shows(b, "dialog.form .command", "--give-up-files")
        check_readable(b, f"needed-{width}")
        b.keys(ESCAPE)
        form_closes(b)
    error = b.run("return fetch('/api/node?action=replace&node=n1&sequence=1&serial=x', {method: 'POST'})"
                  ".then((r) => r.json())")
    check("the new disk is looked at first", error, error["code"] == "needed")
    for node in ("n1", "n2", "n3"):
        os.mkdir(f"{os.environ['DATA']}/nodes/{node}")
        paste(b, f"node replace {node} ")
    paste(b, "mirror --restore --damaged")
    b.wait("return document.querySelector('.verdict').dataset.state === 'ok'")


with Browser(1280, 900) as browser:
    for step in sys.argv[2:]:
        globals()[step](browser)
