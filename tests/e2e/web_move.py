#!/usr/bin/env python3
"""web_move.py URL PASSWORD TEXT...: anna signs in with a real Chromium, and the Storage view shows each TEXT."""

import sys

from browser import Browser
from web_forms import ENTER, TAB

url, password, *texts = sys.argv[1:]

with Browser(arguments=["--ignore-certificate-errors"]) as b:  # Setup has signed the certificate itself.
    b.open(url)
    b.wait("return document.activeElement.id === 'name'")
    b.keys("anna" + TAB + password + ENTER)
    b.wait("return document.querySelector('#go-storage')?.checkVisibility()")
    b.click("#go-storage")
    for text in texts:
        b.wait("return document.querySelector('#storage').innerText.includes(arguments[0])", text)
