#!/usr/bin/env python3
"""The pages of a metadata replica in a real Chromium: tests/e2e/cases/web_meta.sh starts it.

    web_meta.py REPLICA LIBRARY     two URLs
"""

import sys

from browser import Browser
from web_check import check, check_readable

REPLICA, LIBRARY = (argument.rstrip("/") for argument in sys.argv[1:])
TAB, ENTER = "\ue004", "\ue007"


def phone(b):
    b.cdp("Emulation.setDeviceMetricsOverride", width=390, height=800, deviceScaleFactor=1, mobile=True)
    b.cdp("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark"}])


def play(b):
    """The library is that of the cluster, though a replica and a node are stopped."""
    b.wait("return document.querySelectorAll('.tile').length === 2")
    b.run("document.querySelector('[title=\"Night Train.mp4\"]').click()")
    b.wait("const v = document.querySelector('video'); return v.videoWidth > 0 && v.currentTime > .2")


def overview(b):
    b.open(REPLICA + "/")
    b.wait("return document.querySelectorAll('#names li').length === 2"
           " && document.querySelectorAll('#state tbody').length === 2"
           " && document.querySelector('.verdict').dataset.state === 'degraded'"
           " && document.querySelector('#state').innerText.includes('no response')")
    text = b.run("return document.querySelector('main').innerText")
    check("overview", text, all(word in text for word in ("no response", "n5", "<script>alert(1)")))
    check("a name became HTML", "", b.run("return !document.querySelector('main script, main img')"))


def open_chunk(b):
    """From the list of files to the picture of a chunk, by keyboard."""
    b.run("document.querySelector('#names summary').focus()")
    b.keys(ENTER)
    b.wait("return document.querySelector('.chunks a')")
    b.keys(TAB + ENTER)
    b.wait("return document.querySelector('svg.consensus')")


def consensus(b):
    """Two replicas have accepted the same, and the third is away. One that takes a second to respond is away, too,
    until the next refresh."""
    text, is_agreed = b.wait("""const all = (selector) => [...document.querySelectorAll(selector)];
        return all('.replica').map((r) => r.classList[1]).join(' ') === 'live live unreachable'
          && all('.node').length === 5
          && [all('svg')[0].textContent, all('.value').length === 1 && all('.value.agreed').length === 1]""")
    check("picture", text, "accepted by 2 of 3" in text and "no response" in text)
    check("agreement", "", is_agreed)


def list_after_failure(b):
    """The files are listed although the first request fails, as it does without a majority."""
    b.cdp("Network.enable")
    b.cdp("Network.setBlockedURLs", urls=["*/videos?*"])
    b.open(REPLICA + "/")
    b.wait("return performance.getEntriesByType('resource').some((r) => r.name.includes('/videos?'))")
    check("blocked list", "", b.run("return document.querySelector('#films').hidden"))
    b.cdp("Network.setBlockedURLs", urls=[])
    b.wait("return document.querySelectorAll('#names li').length === 2 && document.querySelector('#trouble').hidden")


with Browser(1280, 800) as browser:
    overview(browser)
    check_readable(browser, "replica")
    open_chunk(browser)
    consensus(browser)
    check_readable(browser, "consensus")
    href = browser.run("return document.querySelector('#go-library').href")
    check("link to the library", href, href == LIBRARY + "/")
    browser.click("#go-library")
    play(browser)

    browser.run("history.back()")
    phone(browser)
    browser.open("about:blank")
    overview(browser)
    check_readable(browser, "replica on a phone")
    open_chunk(browser)
    consensus(browser)
    check_readable(browser, "consensus on a phone")
    check("the console has errors", browser.console(), not browser.console())
    list_after_failure(browser)
