"""Steps that the browser tests of the library and the dashboard share."""

import os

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


def open_menu_of(b, selector):
    """If the element is in a closed menu, open that with its button."""
    b.wait("return document.querySelector(arguments[0])", selector)
    menu = b.run("return document.querySelector(arguments[0]).closest('.menu:not(:popover-open)')?.id", selector)
    if menu:
        press(b, f'[popovertarget="{menu}"]')


def press_for_disk(b, action, disk):
    """Choose an item in the menu of a disk, once its state offers it."""
    item = f'#disk-menu [data-action="{action}"]'
    b.wait("document.querySelector('#disk-menu').hidePopover(); document.querySelector(arguments[0])?.click();"
           "return document.querySelector(arguments[1])?.checkVisibility()", f'[data-disk="{disk}"] button', item)
    press(b, item)


def disk_details_have(b, disk, *texts):
    """The sheet does not follow changes, so it is opened until it has them."""
    b.wait("document.querySelector('dialog.form')?.remove(); document.querySelector(arguments[0])?.click();"
           "document.querySelector('#disk-menu [data-action=details]')?.click();"
           "return arguments[1].every((text) => document.querySelector('dialog.form')?.innerText.includes(text))",
           f'[data-disk="{disk}"] button', texts)
    b.keys(ESCAPE)
    form_closes(b)


def select(b, *names):
    for name in names:
        b.wait("const box = [...document.querySelectorAll(arguments[0])].find((e) => e.checkVisibility());"
               "box?.focus(); return box", f'input[aria-label="Select {name}"]')
        b.keys(" ")


def sign_out(b):
    press(b, "#go-settings")
    press(b, "#sign-out")


def press(b, selector):
    """Activate a button with the keyboard, wherever a refresh moves it."""
    open_menu_of(b, selector)
    b.wait("const e = document.querySelector(arguments[0]); e?.focus(); return e === document.activeElement", selector)
    b.keys(ENTER)


def form_opens(b, title):
    shows(b, "dialog.form h2", title)


def form_closes(b):
    b.wait("return !document.querySelector('dialog.form')")


def give_password(b):
    b.wait("return document.activeElement.id === 'confirm-password'")
    b.keys("correct horse" + ENTER)
    b.wait("return !document.querySelector('#confirm-password')")


def form_succeeds(b):
    """Whether the page asks for the password depends on when it last did."""
    if b.wait("return document.querySelector('#confirm-password') ? 'asks' : !document.querySelector('dialog.form')"
              ) == "asks":
        give_password(b)
    form_closes(b)


def confirm(b):
    tab_to(b, "dialog.form [type=submit]")
    b.keys(ENTER)
    form_succeeds(b)


def choose_disk(b, title, name):
    form_opens(b, title)
    b.click(f'dialog.form [value="{os.environ["WORK"]}/{name}"]')


def screen(b, width, height=800, is_dark=None):
    """By default, a phone is in dark mode."""
    is_dark = width < 600 if is_dark is None else is_dark
    b.cdp("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 600)
    b.cdp("Emulation.setEmulatedMedia",
          features=[{"name": "prefers-color-scheme", "value": "dark" if is_dark else "light"}])
