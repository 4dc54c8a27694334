"""Steps that the browser tests of the library and the dashboard share."""

import os
import subprocess

from web_check import check_readable

TAB, ENTER, ESCAPE, DELETE, BACKSPACE, F2 = "\ue004", "\ue007", "\ue00c", "\ue017", "\ue003", "\ue032"
RIGHT = "\ue014"


def shows(b, selector, text):
    b.wait("return document.querySelector(arguments[0])?.innerText.includes(arguments[1])", selector, text)


def tab_to(b, selector):
    """Press Tab until the element has the focus."""
    b.wait("return document.querySelector(arguments[0])", selector)
    for _ in range(80):
        if b.run("return document.activeElement.matches(arguments[0])", selector):
            return
        b.keys(TAB)
    raise AssertionError(f"the keyboard does not reach {selector}")


def press(b, selector):
    """Activate a button with the keyboard, wherever a refresh moves it."""
    b.wait("const e = document.querySelector(arguments[0]); e?.focus(); return e === document.activeElement", selector)
    b.keys(ENTER)


def form_opens(b, title):
    shows(b, "dialog.form h2", title)


def form_closes(b):
    b.wait("return !document.querySelector('dialog.form')")


def confirm(b):
    tab_to(b, "dialog.form [type=submit]")
    b.keys(ENTER)
    form_closes(b)


def choose_disk(b, button, title, name):
    press(b, button)
    form_opens(b, title)
    b.click(f'dialog.form [value="{os.environ["WORK"]}/{name}"]')


def screen(b, width, height=800):
    """A phone is also in dark mode."""
    b.cdp("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 600)
    b.cdp("Emulation.setEmulatedMedia",
          features=[{"name": "prefers-color-scheme", "value": "dark" if width < 600 else "light"}])


def inspect(b, name):
    """Check contrast, labels and width. For `make screenshots`, also save docs/web-NAME.webp."""
    check_readable(b, name)
    if os.environ.get("SHOTS"):
        png = f"{os.environ['WORK']}/{name}.png"
        b.screenshot(png)
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-y", "-i", png, "-quality", "80",
                        f"{os.environ['SHOTS']}/web-{name}.webp"], check=True)
