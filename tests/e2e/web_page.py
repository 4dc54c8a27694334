#!/usr/bin/env python3
"""What people do with the web page, in a real Chromium: tests/e2e/cases/web_page.sh starts it.

    web_page.py URL NAME URL2

NAME: of the film in the folder "Odd names". URL2: a page with the users anna, who administers, and bob, who watches.
"""

import sys

from browser import Browser
from web_check import check, check_readable
from web_forms import form_closes, give_password, press, sign_out

URL, ODD, PRIVATE = sys.argv[1].rstrip("/"), *sys.argv[2:]
TAB, ENTER, ESCAPE = "\ue004", "\ue007", "\ue00c"


def tiles(b, count):
    b.wait("return document.querySelectorAll('.tile').length === arguments[0]", count)


def names(b):
    return b.run("return [...document.querySelectorAll('.tile .name')].map((e) => e.textContent)")


def library(b):
    b.open("about:blank")
    b.open(URL)
    tiles(b, 7)
    check("folders first, then films by name and number", names(b),
          names(b) == ["Holidays", "Odd names", "Night Train", "Part 2", "Part 10",
                       "The Lighthouse", "The Long Way Home"])
    b.wait("return [...document.querySelectorAll('.picture img')].length === 7"
           " && [...document.querySelectorAll('.picture img')].every((i) => i.naturalWidth > 0)")
    text = b.run("return document.querySelector('#entries').innerText")
    check("duration", text, "0:04" in text)


def folders_and_search(b):
    b.click("#entries li:nth-child(2) a")
    b.wait("return document.querySelector('#crumbs').textContent === 'LibraryOdd names'")
    tiles(b, 1)
    check("name", names(b), names(b) == [ODD[:-4]])
    check("a name became HTML", "", b.run("return !document.querySelector('main script, main img[onerror]')"))
    b.run("history.back()")
    tiles(b, 7)
    b.type("#words", "10 PART" + ENTER)
    tiles(b, 1)
    check("search", names(b), names(b) == ["Part 10"])
    b.click("#go-library")
    tiles(b, 7)


def play_and_seek(b):
    """A large film starts, and goes on at a place that was not loaded before."""
    b.run("document.querySelector('[title=\"Part 10.mp4\"]').click()")
    b.wait("const v = document.querySelector('video'); return v.readyState >= 3 && v.currentTime > .2")
    b.run("document.querySelector('video').currentTime = 25")
    b.wait("const v = document.querySelector('video'); return !v.seeking && v.currentTime > 25.2")
    check_readable(b, "player")


def keyboard(b):
    """From the top of the page to a playing film, and back, without a mouse."""
    b.open("about:blank")
    b.open(URL + "/#/Odd%20names")
    tiles(b, 1)
    b.keys(TAB)
    check("first stop", "", b.run("return document.activeElement.className === 'skip'"))
    for _ in range(30):
        b.keys(TAB)
        if b.run("return document.activeElement.classList.contains('tile')"):
            break
    b.keys(ENTER)
    b.wait("const v = document.querySelector('video'); return v.currentTime > 0 && v.videoWidth > 0")
    title = b.run("return document.querySelector('#film').textContent")
    check("title", title, title == ODD)
    b.keys(" ")
    b.wait("const v = document.querySelector('video'); return v.paused && v.src")
    b.keys(ESCAPE)
    b.wait("return !document.querySelector('dialog').open && !document.querySelector('video').src")
    check("focus is back", "", b.run("return document.activeElement.classList.contains('tile')"))


def live(b):
    b.open(URL + "/#storage")
    b.wait("return document.querySelectorAll('#disks li').length === 5")
    text = b.run("return document.querySelector('#live').innerText")
    check("live", text, all(word in text for word in ("Playing now", "Read scheduler", "Disks", "n5")))


def sign_in(b, name, password):
    b.wait("return document.activeElement.id === 'name'")
    b.keys(name + TAB + password + ENTER)


def screen(b, width):
    b.cdp("Emulation.setDeviceMetricsOverride", width=width, height=800, deviceScaleFactor=1, mobile=width < 600)


def people(b):
    """Sign-in by keyboard, what each role sees, and a link for who has no name here."""
    b.open(PRIVATE + "/#/Odd%20names")
    b.wait("return document.activeElement.id === 'name'")
    check_readable(b, "sign-in")
    sign_in(b, "bob", "wrong")
    b.wait("return document.querySelector('#trouble').textContent.includes('Wrong user name or password')")
    b.keys("battery staple" + ENTER)
    tiles(b, 1)  # the folder that was asked for
    shown = b.run("return ['go-library', 'go-storage', 'upload', 'go-settings']"
                  ".filter((id) => document.getElementById(id).offsetHeight > 0)")
    check("what bob sees", shown, shown == ["go-library", "go-settings"])
    sign_out(b)
    sign_in(b, "anna", "correct horse")
    tiles(b, 7)
    b.run("location.hash = '#/Odd%20names'")
    tiles(b, 1)
    check("Storage for anna", "", b.run("return document.querySelector('#go-storage').checkVisibility()"))
    b.click(".tile")
    b.run("document.querySelector('#share').click()")  # It moves while the player's controls arrive.
    press(b, "dialog.form [type=submit]")
    give_password(b)
    link = b.wait("return document.querySelector('#shared')?.value")
    b.keys(ESCAPE)
    form_closes(b)
    b.click("#close")
    b.wait("return !location.hash.startsWith('#play')")
    sign_out(b)
    b.wait("return document.activeElement.id === 'name'")
    b.open(link)
    tiles(b, 1)
    check("only the film", "", b.run("return !document.querySelector('#go-library').checkVisibility()"))
    check_readable(b, "link")
    b.click(".tile")
    b.wait("const v = document.querySelector('video'); return v.currentTime > 0 && v.videoWidth > 0")


with Browser(1280, 800) as browser:
    library(browser)
    check_readable(browser, "library")
    folders_and_search(browser)
    keyboard(browser)
    library(browser)
    play_and_seek(browser)
    live(browser)
    check_readable(browser, "live")

    # a phone at night
    screen(browser, 390)
    browser.cdp("Emulation.setEmulatedMedia",
                features=[{"name": "prefers-color-scheme", "value": "dark"}])
    check_readable(browser, "live on a phone")
    library(browser)
    check_readable(browser, "library on a phone")
    play_and_seek(browser)
    check("the console has errors", browser.console(), not browser.console())
    people(browser)
