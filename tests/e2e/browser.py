"""A real Chromium for tests, driven through chromedriver (W3C WebDriver) on loopback.

    with Browser(width=1280, height=900) as b:
        b.open("http://127.0.0.1:8080/")
        b.wait("return document.querySelector('video')?.readyState >= 2")
        b.click("#play")
        b.type("input[type=file]", "/path/film.mkv")        chooses a file
        b.screenshot("page.png")
    print(b.log)                                            what the page wrote to its console

wait() asks again until the script returns something true, and fails with the last answer after
`limit` seconds. A script may use `arguments`. Everything that was started ends with the block.
"""

import base64
import json
import os
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

from timing import HANG_S

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the key that the standard gives to elements


class BrowserError(Exception):
    pass


def missing():
    """Return what is not installed, or None."""
    return next((p for p in ("chromium", "chromedriver") if not shutil.which(p)), None)


class Browser:
    def __init__(self, width=1280, height=900, dark=False, arguments=()):
        self.log, self.session = [], None
        self.profile = tempfile.mkdtemp(prefix="browser-")
        # chromedriver needs one number for IPv6 and IPv4, and exits if the one that it has drawn is taken in the other.
        reserved = socket.socket()
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        self.driver = subprocess.Popen(
            ["chromedriver", f"--port={reserved.getsockname()[1]}"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
            text=True, env={**os.environ, "HOME": self.profile, "TMPDIR": self.profile})
        try:
            with reserved:
                port = next(int(line.split()[-1].rstrip(".")) for line in self.driver.stdout
                            if "successfully on port" in line)
            self.base = f"http://127.0.0.1:{port}/session"
            options = {
                "binary": shutil.which("chromium"),
                "args": ["--headless=new", "--no-sandbox", "--disable-gpu", "--mute-audio",
                         "--disable-dev-shm-usage", "--disable-background-networking",
                         "--no-proxy-server", f"--user-data-dir={self.profile}/profile",
                         "--force-effective-connection-type=4G",  # Loopback alone counts as slow.
                         "--autoplay-policy=no-user-gesture-required",
                         "--hide-scrollbars", f"--window-size={width},{height}"]
                + (["--force-dark-mode"] if dark else []) + list(arguments),
            }
            made = self.ask("POST", "", {"capabilities": {"alwaysMatch": {
                "timeouts": {"script": 1000 * HANG_S, "pageLoad": 1000 * HANG_S},
                "goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL"}}}})
            self.session = made["sessionId"]
            # The window's size includes the frame; pages are measured by what they see.
            self.cdp("Emulation.setDeviceMetricsOverride", width=width, height=height,
                     deviceScaleFactor=1, mobile=width < 600)
        except BaseException:
            self.close()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def ask(self, method, path, body=None):
        url = self.base + (f"/{self.session}" if self.session else "") + path
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(url, data, {"Content-Type": "application/json"},
                                         method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request, timeout=2 * HANG_S) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as e:
            value = json.load(e)["value"]
            raise BrowserError(f"{value['error']}: {value['message'].splitlines()[0]}") from None

    def cdp(self, command, **parameters):
        """Send a command of the DevTools protocol."""
        return self.ask("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def open(self, url):
        self.ask("POST", "/url", {"url": url})

    def run(self, script, *arguments):
        return self.ask("POST", "/execute/sync", {"script": script, "args": list(arguments)})

    def wait(self, script, *arguments, limit=HANG_S):
        end = time.monotonic() + limit
        while True:
            got = self.run(script, *arguments)
            if got:
                return got
            if time.monotonic() > end:
                text = self.run("return document.body?.innerText.slice(0, 4000)")
                raise BrowserError(f"after {limit} s still {got!r}: {script}; "
                                   f"console: {self.console()}; page: {text!r}")
            time.sleep(0.02)

    def element(self, selector):
        return self.ask("POST", "/element", {"using": "css selector", "value": selector})[ELEMENT]

    def click(self, selector):
        self.ask("POST", f"/element/{self.element(selector)}/click", {})

    def type(self, selector, text):
        self.ask("POST", f"/element/{self.element(selector)}/value", {"text": text})

    def keys(self, keys):
        """Press keys where the focus is; special ones are the standard's, as "\\ue004" for Tab."""
        actions = [{"type": kind, "value": k} for k in keys for kind in ("keyDown", "keyUp")]
        self.ask("POST", "/actions", {"actions": [{"type": "key", "id": "k", "actions": actions}]})

    def screenshot(self, path):
        with open(path, "wb") as f:
            f.write(base64.b64decode(self.ask("GET", "/screenshot")))

    def console(self):
        """Return all that the page wrote to its console, errors of the browser included."""
        self.log += [m["message"] for m in self.ask("POST", "/se/log", {"type": "browser"})]
        return self.log

    def close(self):
        if self.session:
            try:
                self.console()
                self.ask("DELETE", "")
            except (BrowserError, OSError):
                pass  # The browser has crashed; its driver ends it.
            self.session = None
        self.driver.terminate()
        self.driver.wait()
        self.driver.stdout.close()
        shutil.rmtree(self.profile, ignore_errors=True)
