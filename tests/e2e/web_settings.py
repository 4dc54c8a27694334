#!/usr/bin/env python3
"""The steps of tests/e2e/cases/web_settings.sh.

    web_settings.py URL
"""

import os
import pathlib
import sys

from browser import Browser
from web_check import check, check_readable
from web_forms import ENTER, ESCAPE, TAB, confirm, form_closes, form_opens, give_password, press, screen, shows

WORK, DISKS = (pathlib.Path(os.environ[name]) for name in ("WORK", "DISKS"))
SUBMIT = "dialog.form [type=submit]"


def look(b, name):
    for width in (390, 1366):
        screen(b, width, 768)
        check_readable(b, f"{name}-{width}")
        if os.environ.get("SHOTS"):
            b.screenshot(f"{os.environ['SHOTS']}/{name}-{width}.png")


def make_blank(disk):
    with open(DISKS / disk, "r+b", buffering=0) as device:
        device.write(b"\0")
        os.fsync(device.fileno())


def offers_cancel_while_busy(b):
    """Submit the form, and look at it before any response can arrive."""
    return b.run("""document.querySelector(arguments[0]).click();
                    return document.querySelector('dialog.form').innerText.includes('Cancel')""", SUBMIT)


def refusals(b):
    """The helper does not rely on the dialog."""
    devices = b.run("return fetch('/api/devices').then((r) => r.json())")["devices"]
    check("the refused disks", devices, len(devices) == 5 and "Holidays" in str(devices))
    used = next(device for device in devices if "Holidays" in device["refusal"])
    for query, text in ((f"sequence={used['sequence']}&serial={used['serial']}", "not blank"),
                        (f"sequence={used['sequence']}&serial=another", "disconnected"),
                        (f"disk={os.readlink(DISKS / 'used')}", "Choose one")):
        error = b.run("return fetch(arguments[0], {method: 'POST'}).then((r) => r.text())",
                      f"/api/node?action=replace&node=n3&{query}")
        check(query, error, text in error)


def replace(b):
    press(b, '.problem [data-action="replace"]')
    shows(b, "dialog.form", "It will appear here.")
    shows(b, ".choices", 'Not blank: ext4, "Holidays".')
    check("a button without a disk", "", b.run("return document.querySelector(arguments[0]).hidden", SUBMIT))
    look(b, "replace-none")
    make_blank("new")
    shows(b, SUBMIT, "Format and replace")
    look(b, "replace")
    check("Cancel during the format", "", not offers_cancel_while_busy(b))
    shows(b, "#notice", "n3 is now empty")
    b.wait("return document.querySelector('.verdict').dataset.state === 'ok'")


def mirror(b):
    make_blank("backup")
    press(b, "#go-settings")
    press(b, "#mirror-disk")
    press(b, SUBMIT)
    b.wait("return document.activeElement.id === 'confirm-password'")
    b.keys(ESCAPE)
    shows(b, "dialog.form .error", "needs your password")
    press(b, SUBMIT)
    give_password(b)
    form_closes(b)
    shows(b, "#settings", "Last complete run")
    press(b, "#mirror-hour")
    form_opens(b, "Change the schedule")
    b.click('dialog.form [value="5"]')
    confirm(b)
    shows(b, "#settings", "Every day at 05:00")
    press(b, "#mirror-folders")
    form_opens(b, "Choose the folders to back up")
    b.click("dialog.form [type=checkbox]")
    confirm(b)
    shows(b, "#settings", "No backup.")
    press(b, "#mirror-run")
    shows(b, "#notice", "The mirror has started.")


def alerts(b):
    check("the secret is shown", "", "secret" not in b.run("return fetch('/api/settings').then((r) => r.text())"))
    (WORK / "fail").touch()
    press(b, "#alert-address")
    form_opens(b, "Change the alert address")
    b.keys((WORK / "url").read_text().strip().replace("secret-topic", "another") + ENTER)
    shows(b, "dialog.form .error", "nothing was changed")
    (WORK / "fail").unlink()
    check("Cancel during the test", "", not offers_cancel_while_busy(b))
    form_closes(b)
    press(b, "#alert-test")
    shows(b, "#notice", "A test was sent.")
    look(b, "settings")


def late_refusal(b):
    """What can be known is refused first. A formatted disk is reported, even if the command then changes nothing."""
    def post(url):
        return b.run("return fetch(arguments[0], {method: 'POST'}).then((r) => r.json())", url)

    def await_state(state):
        b.wait(f"return fetch('/api/live').then((r) => r.json()).then((r) => r.nodes[0].state === '{state}')")

    make_blank("spare")
    disk = b.wait("return fetch('/api/devices').then((r) => r.json()).then((r) => r.devices.find((d) => d.blank))")
    replacement = f"/api/node?action=replace&node=n1&sequence={disk['sequence']}&serial={disk['serial']}"
    error = post(replacement)["error"]
    check("the early refusal", error, error.startswith("n1 is up") and not any((DISKS / "spare").open("rb").read(4096)))
    post("/api/drain?node=n1")
    await_state("draining")
    error = post(replacement)["error"]
    check("the late refusal", error, error.startswith("The new disk is now formatted") and "n1 is up" in error)
    post("/api/drain?node=n1&stop=1")
    await_state("up")


with Browser(1366, 768, arguments=("--ignore-certificate-errors",)) as browser:
    browser.open(f"{sys.argv[1]}#storage")
    browser.wait("return document.activeElement.id === 'name'")
    browser.keys("anna" + TAB + "correct horse" + ENTER)
    shows(browser, ".problem", "Disk n3 is down")
    for step in (refusals, replace, mirror, alerts, late_refusal):
        step(browser)
