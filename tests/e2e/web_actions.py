#!/usr/bin/env python3
"""The steps of tests/e2e/cases/web_actions.sh.

    web_actions.py URL
"""

import json
import os
import pathlib
import re
import subprocess
import sys

from browser import Browser
from web_check import check, check_readable
from web_forms import (ENTER, ESCAPE, RIGHT, TAB, confirm, form_closes, form_opens, give_password, press,
                       press_for_disk, screen, select, shows, sign_out)

URL = sys.argv[1]
MNT, WORK = (pathlib.Path(os.environ[name]) for name in ("MNT", "WORK"))
SUBMIT = "dialog.form [type=submit]"
FIRST_SHOT = '[title="Many/shot 1.jpg"]'
# The requests whose address has this text wait for release(), or get the error page of a proxy.
DISTURB = """
const [text, isSlow] = arguments, real = window.realFetch ??= window.fetch;
const released = new Promise((resolve) => { window.release = () => { window.fetch = real; resolve(); }; });
window.fetch = async (url, options) => {
  if (url.includes(text) && !isSlow) return new Response("<html>Bad Gateway</html>", {status: 502});
  if (url.includes(text)) await released;
  return real(url, options);
};"""


def text_of(b, selector):
    return b.run("return document.querySelector(arguments[0]).innerText", selector)


def is_visible(b, selector):
    return b.run("return document.querySelector(arguments[0])?.checkVisibility({opacityProperty: true})", selector)


def names(folder):
    return sorted(str(path.relative_to(MNT / folder)) for path in (MNT / folder).rglob("*") if path.is_file())


def has(folder, *expected):
    check(folder, names(folder), names(folder) == sorted(expected))


def go(b, fragment):
    """The view is loaded exactly once, and no old row stays that could be mistaken for a new one."""
    b.run("for (const list of document.querySelectorAll('#entries, #trash-list')) list.replaceChildren();"
          "document.querySelector('#more').hidden = true;"
          "if (location.hash === arguments[0]) dispatchEvent(new Event('library-changed'));"
          "else location.hash = arguments[0]", fragment)


def restore_selected(b, result):
    press(b, "#restore")
    shows(b, "#notice", result)
    b.wait("return document.activeElement.id === 'content'")


def open_folder(b, folder):
    go(b, f"#/{folder}")
    b.wait("return document.querySelector('#entries li')?.dataset.path.replace(/\\/[^/]*$/, '') === arguments[0]",
           folder)


def look(b, name):
    """With large text, too."""
    for size in ("150%", ""):
        b.run("document.documentElement.style.fontSize = arguments[0]", size)
        check_readable(b, name)
        if os.environ.get("SHOTS"):
            b.screenshot(f"{os.environ['SHOTS']}/{name}-{b.run('return innerWidth')}-{size[:3] or 100}.png")


def dismiss(b):
    b.keys(ESCAPE)
    form_closes(b)


def sign_in(b, name):
    b.wait("return document.activeElement.id === 'name'")
    b.keys(name + TAB + "correct horse" + ENTER)
    shows(b, "#entries", "Many")


def submit_with_password(b):
    press(b, SUBMIT)
    if b.wait("return document.querySelector('#confirm-password') ? 'asks'"
              " : document.querySelector('dialog.form .error').textContent") == "asks":
        give_password(b)


def web_user(*arguments):
    return subprocess.run([os.environ["VSTACKFS"], "web-user", *arguments, "--web-users", WORK / "users"], text=True,
                          input="correct horse\n", stdout=subprocess.PIPE, check=True).stdout


def rename(b, old, stem):
    select(b, old)
    press(b, "#rename")
    form_opens(b, "Rename")
    b.keys(stem + ENTER)


def touch(b, *points):
    for kind, (x, y) in zip(["touchStart"] + ["touchMove"] * len(points), points):
        b.cdp("Input.dispatchTouchEvent", type=kind, touchPoints=[{"x": x, "y": y}])
    b.cdp("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])


# ---- the trash ----

def folder_row(b, top):
    """An episode that was deleted earlier is no part of its folder's row."""
    open_folder(b, top)
    select(b, "Series")
    press(b, "#delete")
    shows(b, "dialog.form", "This deletes 5 files")
    confirm(b)
    go(b, "#trash")
    select(b, f"{top}/Series")
    restore_selected(b, f"Restored “{top}/Series”.")
    has(f"{top}/Series", "1.txt", "2.txt", "4.txt", "5.txt", "Extras/6.txt")
    b.wait("return document.querySelector(arguments[0])", f'[aria-label="Select {top}/Series/3.txt"]')


def rows_of_one_name(b, top):
    clip = MNT / top / "A clip with a name that is much longer than the screen of a phone is wide.mp4"
    for content in ("first", "second"):
        clip.write_text(content)
        clip.unlink()
    go(b, "#trash")
    boxes = f'[aria-label="Select {top}/{clip.name}"]'
    b.wait("return document.querySelector(arguments[0])", boxes)
    rows = b.run("return document.querySelectorAll(arguments[0]).length", boxes)
    check("rows", rows, rows == 2)
    b.run("document.querySelectorAll(arguments[0])[1].click()", boxes)
    restore_selected(b, clip.name)
    check("the older row", clip.read_text(), clip.read_text() == "first")


def selection_bar(b, top):
    go(b, "#trash")
    select(b, f"{top}/Damaged.mp4")
    shows(b, "#trash-selection", "Release")
    for size in ("150%", ""):
        lines, right = b.run("document.documentElement.style.fontSize = arguments[0];"
                             "const bar = document.querySelector('#trash-selection'), text = new Range();"
                             "text.selectNodeContents(bar.firstChild); return [text.getClientRects().length,"
                             " bar.lastChild.getBoundingClientRect().right - innerWidth]", size)
        check("lines of the summary, and pixels beyond the screen", (lines, right), lines == 1 and right <= 0)
    look(b, "trash-selection")


def good_version(b, top):
    open_folder(b, top)
    press(b, f'[title="{top}/Damaged.mp4"]')
    b.wait("return document.querySelector('#playback .trouble')?.textContent")
    check("the advice", text_of(b, "#playback"), "VLC" not in text_of(b, "#playback"))
    look(b, "damaged")
    press(b, "#play-earlier")
    b.wait("return document.querySelector('video').videoWidth > 0")
    go(b, f"#play={top}/Damaged.mp4")
    press(b, "#restore-earlier")
    shows(b, "#notice", f"The damaged version is now “{top}/Damaged (2).mp4”.")
    check("the video", "", (MNT / top / "Damaged.mp4").read_bytes() == (WORK / "short.mov").read_bytes())


def go_back(b, folder, name):
    open_folder(b, folder)
    select(b, name)
    press(b, "#versions")
    shows(b, "dialog.form", "This makes")
    confirm(b)


def artwork(b, top):
    """Only artwork and subtitles follow a video, to a new name and back."""
    def family():
        return [name for name in names(top) if name.startswith(("Old", "New"))]

    before = family()
    open_folder(b, top)
    shown = text_of(b, "#entries")
    check("numbered photos", shown, "Old-1.jpg" in shown and "poster" not in shown)
    rename(b, "Old.mp4", "New")
    form_closes(b)
    check("renamed", family(), family() == ["New-poster.jpg", "New.mp4", "New.srt", "Old-1.jpg", "Old-2.jpg"])
    go_back(b, top, "New.mp4")
    check("undone", family(), family() == before)


# ---- photos ----

def live_photo_moves(b, top):
    phone = f"{top}/Phone"
    open_folder(b, phone)
    before = names(phone)
    (MNT / phone / "Taken.MOV").touch()
    rename(b, "IMG_0001.JPG", "Taken")
    shows(b, "dialog.form .error", "'Taken.MOV' already exists")
    dismiss(b)
    (MNT / phone / "Taken.MOV").unlink()
    has(phone, *before)
    open_folder(b, phone)
    rename(b, "IMG_0001.JPG", "Beach")
    form_closes(b)
    has(phone, *(name.replace("IMG_0001", "Beach") for name in before))
    go_back(b, phone, "Beach.JPG")
    has(phone, *before)

    open_folder(b, phone)
    select(b, *(f"IMG_000{n}.{extension}" for n in (2, 3) for extension in ("JPG", "MOV")))
    press(b, "#move")
    shows(b, ".folders", "Sorted")
    press(b, ".folders li:last-child button")
    shows(b, ".destination", "Sorted")
    confirm(b)
    shows(b, "#notice", "Moved 4 items")
    has(f"{phone}/Sorted", "IMG_0002.JPG", "IMG_0002.MOV", "IMG_0003.JPG", "IMG_0003.MOV")


def live_photo_goes(b, top):
    """IMG_0004.MOV is too long for a Live Photo."""
    phone = f"{top}/Phone"
    before = names(phone)
    related = [b.run("return fetch(arguments[0]).then((r) => r.json())", f"/view/related?path={phone}/IMG_000{n}.MOV")
               for n in (0, 1)]
    check("episodes", related, related[0]["next"]["path"].endswith("IMG_0004.MOV") and "next" not in related[1])
    open_folder(b, phone)
    select(b, "IMG_0001.JPG", "IMG_0004.JPG")
    press(b, "#delete")
    shows(b, "dialog.form", "That includes “IMG_0001.MOV”, the other half of a Live Photo.")
    look(b, "live-photo")
    confirm(b)
    has(phone, *set(before) - {"IMG_0001.JPG", "IMG_0001.MOV", "IMG_0004.JPG"})
    press(b, "#undo-last")
    shows(b, "#notice", "Restored 3 items.")
    has(phone, *before)


def close_viewer(b):
    b.keys(ESCAPE)
    b.wait("return !document.querySelector('#viewer').open && !history.state?.isViewer")


def whole_list(b, _):
    for fragment, noun in (("#/Many", "items"), ("#search=shot", "results")):
        go(b, fragment)
        shows(b, "#count", f"230 {noun}")
        b.wait("const tile = document.querySelector(arguments[0]); tile?.click(); return tile", FIRST_SHOT)
        shows(b, "#photo-facts", "1 of 230")
        press(b, "#photo-previous")
        shows(b, "#viewer", "shot 230.jpg")
        close_viewer(b)


def swipe(b, _):
    open_folder(b, "Many")
    press(b, FIRST_SHOT)
    b.wait("return document.querySelector('#photo').naturalWidth")
    touch(b, (300, 300), (200, 305), (100, 310))
    shows(b, "#photo-name", "shot 2.jpg")
    touch(b, (100, 300), (200, 305), (300, 310))
    shows(b, "#photo-name", "shot 1.jpg")
    close_viewer(b)


def heic(b, _):
    open_folder(b, "Other")
    press(b, '[title="Other/a.jpg"]')
    b.wait("const photo = document.querySelector('#photo');"
           "return photo.complete && photo.checkVisibility({opacityProperty: true})")
    # This runs when the name changes, so before any response.
    b.run("new MutationObserver(() => { window.wasShown ??= document.querySelector('#photo')"
          ".checkVisibility({opacityProperty: true}); })"
          ".observe(document.querySelector('#photo-name'), {childList: true}); window.wasShown = undefined")
    b.keys(RIGHT)
    shows(b, "#photo-name", "b.heic")
    check("the previous photo stays", "", b.run("return window.wasShown") is False)
    if os.environ.get("HAS_OLD_LIBHEIF"):
        shows(b, "#photo-facts", "install libheif1 from bookworm-backports")
        look(b, "heic")
    close_viewer(b)


def tap_selects(b, top):
    open_folder(b, top)
    press(b, "#start-selection")
    b.click(f'[title="{top}/Old.mp4"]')
    check("a tap plays", "", not is_visible(b, "#player"))
    shows(b, "#selection", "1 selected")
    look(b, "selection")
    b.keys(ESCAPE)


# ---- dialogs and states ----

def slow_dialog(b, top):
    """Nothing pretends to cancel a request, and its result is shown even if the browser closes the dialog."""
    open_folder(b, top)
    for result in ("Created “Slow”.", "already exists"):
        b.run(DISTURB, "/api/folder", True)
        press(b, "#new-folder")
        form_opens(b, "New folder")
        b.keys("Slow" + ENTER)
        b.wait("return document.querySelector('dialog.form [aria-busy]')")
        check("Cancel is offered", "", "Cancel" not in text_of(b, "dialog.form"))
        b.keys(3 * ESCAPE)
        check("Escape closes the dialog", "", is_visible(b, "dialog.form"))
        look(b, "busy")
        b.run("document.querySelector('dialog.form').close()")
        form_closes(b)
        b.run("release()")
        shows(b, "#notice", result)


def is_plain(text):
    check("a message for people", text, text and not re.search(r"[{}<]|JSON|\b50\d\b|Invalid argument", text))


def failing_server(b, top):
    open_folder(b, top)
    b.run(DISTURB, "/api/folder", False)
    press(b, "#new-folder")
    form_opens(b, "New folder")
    b.keys("Failed" + ENTER)
    is_plain(b.wait("return document.querySelector('dialog.form .error').textContent"))
    shows(b, "dialog.form", "Cancel")
    dismiss(b)
    b.run(DISTURB, "/api/live", False)
    go(b, "#storage")
    shows(b, ".verdict", "cannot be shown")
    is_plain(text_of(b, ".verdict"))
    b.run("release()")
    shows(b, "#live", "Survives the loss of")


def wrong_address(b, _):
    b.open(f"{URL}file?path=nothing")
    is_plain(text_of(b, "body"))
    b.open(URL)


def offline(b, _):
    go(b, "#storage")
    shows(b, "#live", "Survives the loss of")
    b.cdp("Network.enable")
    for is_offline, text in ((True, "This device is offline."), (False, "Survives the loss of")):
        b.cdp("Network.emulateNetworkConditions", offline=is_offline, latency=0, downloadThroughput=-1,
              uploadThroughput=-1)
        shows(b, "#live", text)
        check("the verdict", text_of(b, "#live"), "is down" not in text_of(b, "#live"))


def outdated_users(b, _):
    def users():
        return {user["name"]: user["role"] for user in json.loads(web_user("list", "--json"))}

    go(b, "#settings")
    press(b, "#add-user")
    form_opens(b, "Add a user")
    web_user("add", "carl", "--role", "upload")
    b.keys("carl" + TAB + "battery staple")
    submit_with_password(b)
    shows(b, "dialog.form .error", "carl exists already")
    check("the role", users(), users()["carl"] == "upload")
    dismiss(b)
    press(b, '[aria-label="Edit carl"]')
    form_opens(b, "Edit carl")
    web_user("remove", "carl")
    b.keys("battery staple")
    submit_with_password(b)
    shows(b, "dialog.form .error", "no user carl any more")
    check("the users", users(), "carl" not in users())
    dismiss(b)
    b.wait("return !document.querySelector('#settings').innerText.includes('carl')")


def stuck_drain(b, _):
    go(b, "#storage")
    press_for_disk(b, "drain", "n5")
    confirm(b)
    shows(b, '[data-disk="n5"]', "No other disk can take its data.")
    look(b, "drain")
    press_for_disk(b, "use", "n5")
    confirm(b)
    shows(b, '[data-disk="n5"] .state', "Up")


def missing_role(b):
    sign_out(b)
    sign_in(b, "bob")
    go(b, "#storage")
    shows(b, ".verdict", "needs the role administer")
    check("the verdict", text_of(b, ".verdict"), "is down" not in text_of(b, ".verdict"))


def tied_administrator(b):
    sign_out(b)
    sign_in(b, "tina")
    b.run("import('/forms.js').then(({post}) => post(arguments[0])).then(() => { window.isShared = true; })",
          "/api/link?path=phone/Old.mp4")
    give_password(b)
    b.wait("return window.isShared")
    go(b, "#settings")
    shows(b, "#settings", "As the Unix user games")
    look(b, "tied")
    press(b, '[aria-label="Revoke phone/Old.mp4"]')
    confirm(b)
    shows(b, "#settings", "There are none")
    press(b, "#change-password")
    form_opens(b, "Change your password")
    b.keys(TAB.join(3 * ["correct horse"]) + ENTER)
    shows(b, "#notice", "Your password was changed.")


STEPS = (folder_row, rows_of_one_name, selection_bar, good_version, artwork, live_photo_moves, live_photo_goes,
         whole_list, swipe, heic, tap_selects, slow_dialog, failing_server, wrong_address, offline, outdated_users,
         stuck_drain)

with Browser(1280, 800) as browser:
    browser.open(URL)
    sign_in(browser, "anna")
    for folder, width in (("desktop", 1280), ("phone", 390)):
        screen(browser, width)
        for step in STEPS:
            print(folder, step.__name__, flush=True)
            step(browser, folder)
    missing_role(browser)
    tied_administrator(browser)
    errors = [line for line in browser.console() if "Failed to load resource" not in line]
    check("the console has errors", errors, not errors)
