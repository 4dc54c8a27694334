"""Playback in a real Chromium: tests/e2e/cases/web_playback.sh makes the videos and starts it.

    web_playback.py URL WORK_DIRECTORY
"""

import os
import sys
import time
import urllib.parse
import urllib.request

from browser import Browser
from timing import HANG_S
from web_check import check, check_readable
from web_forms import give_password

URL, WORK = sys.argv[1:]
TAB, ENTER, ESCAPE, DOWN = "\ue004", "\ue007", "\ue00c", "\ue015"
EPISODE = "Harbour/Season 1/Harbour S01E09.mkv"
V = "const v = document.getElementById('video');"
# The strongest frequency that the video element emits, in Hz; 0 for silence.
TONE = V + """
if (!window.analyser) {
  const context = new AudioContext();
  window.analyser = new AnalyserNode(context, { fftSize: 4096, smoothingTimeConstant: 0 });
  context.createMediaElementSource(v).connect(analyser).connect(context.destination);
}
const levels = new Float32Array(analyser.frequencyBinCount);
analyser.getFloatFrequencyData(levels);
const peak = Math.max(...levels);
const tone = peak > -70 ? levels.indexOf(peak) * analyser.context.sampleRate / analyser.fftSize : 0;
"""


def load(b, fragment):
    """Load the page anew."""
    b.open("about:blank")
    b.open(f"{URL}/{fragment}")


def play(b, path):
    b.run("location.hash = '#play=' + encodeURI(arguments[0])", path)
    shows(b, path.split("/")[-1])


def shows(b, name):
    b.wait("return document.getElementById('player').open"
           " && document.getElementById('film').textContent === arguments[0]", name)


def message(b):
    return b.run("return document.querySelector('#playback .trouble').textContent")


def reaches(b, seconds):
    b.wait(V + "return v.videoWidth > 0 && !v.seeking && v.currentTime > arguments[0]", seconds)
    check("a message", message(b), not message(b))


def seek(b, seconds):
    b.wait(V + "return v.readyState > 0")
    b.run(V + "v.currentTime = arguments[0]", seconds)


def hears(b, hertz, start=0, end=2.5):
    """Wait for a tone between these times. The part repeats, in case this process is too slow to catch it."""
    b.wait(TONE + """const [hertz, start, end] = arguments;
        if (v.currentTime > end || v.ended) { v.currentTime = start; v.play(); }
        return !v.seeking && v.readyState > 2 && v.currentTime > start + .3 && Math.abs(tone - hertz) < 30""",
           hertz, start, end)
    check("a message", message(b), not message(b))


def tab_to(b, selector):
    for _ in range(40):
        if b.run("return document.activeElement.matches(arguments[0])", selector):
            return
        b.keys(TAB)
    check("not reached by keyboard", selector, False)


def press(b, selector):
    """Click a control that moves while the picture and the menus arrive."""
    b.wait("const e = document.querySelector(arguments[0]); e?.click(); return Boolean(e)", selector)


def screen(b, width):
    b.cdp("Emulation.setDeviceMetricsOverride", width=width, height=844, deviceScaleFactor=1, mobile=width < 600)


def look(b, name):
    for width, suffix in ((1280, ""), (390, "-390")):
        screen(b, width)
        check_readable(b, name + suffix)
        wider = b.run("const d = document.getElementById('player'); return d.scrollWidth - d.clientWidth")
        check(f"{name}{suffix}: wider than the player by", wider, wider <= 0)


def audio(b):
    hears(b, 440, 0, 50)
    seek(b, 75)
    hears(b, 880, 75, 85)
    tab_to(b, "#audio")
    b.keys(DOWN)
    b.wait(V + "return v.readyState > 0")
    check("the position after a change of track", "", b.run(V + "return v.currentTime >= 75"))
    hears(b, 1760, 75, 85)
    for name in ("dts.mkv", "flac.mkv", "song.mp3"):
        play(b, f"Audio/{name}")
        hears(b, 440)


def cue(b, label, expected):
    if label:
        b.wait("""const menu = document.getElementById('subtitles');
            const option = [...menu?.options ?? []].find((o) => o.text === arguments[0]);
            if (option) { menu.value = option.value; menu.dispatchEvent(new Event('change')); }
            return option""", label)
    html = b.wait(V + """const cues = [...v.textTracks].find((t) => t.mode === 'showing')?.cues ?? [];
        const box = document.createElement('p');
        for (const c of cues)
          if (c.startTime <= v.currentTime && v.currentTime < c.endTime) box.append(c.getCueAsHTML());
        return box.innerHTML""")
    check(f"the cue of {label}", html, expected in html and "<img" not in html)


def subtitles(b):
    load(b, "#/Harbour/Season%201")
    b.wait("return document.querySelector('.tile')")
    tiles = b.run("return [...document.querySelectorAll('.tile .name')].map((e) => e.textContent)")
    check("tiles", tiles, tiles == ["Harbour S01E09", "Harbour S01E10"])
    b.click("button.tile")
    reaches(b, 0)
    check("the preferred language", "", b.run("return document.getElementById('audio').value === '2'"))
    b.run(V + "v.pause(); v.currentTime = 1")
    cue(b, "Russian (SRT file)", "Привет, как твои дела?")
    cue(b, "SRT file", "Où est le café ?")
    cue(b, "Polish (SRT file)", "Właśnie się śmieję, proszę usiąść.")
    cue(b, "German (ASS file)", "Grüße")
    cue(b, "Spanish (VTT file)", "&lt;script&gt;¡Hola!")
    tab_to(b, "#subtitles")
    b.keys("E")
    cue(b, None, "<i>The tide is turning.</i>")
    b.wait(V + "return !v.seeking && v.readyState > 1")
    look(b, "subtitles")
    seek(b, 67)
    b.run(V + "v.focus()")
    b.keys("\ue014")  # right arrow
    check("an arrow key", "", b.run(V + "return Math.abs(v.currentTime - 72) < .01"))
    cue(b, None, "1 &lt; 2")
    b.run(V + "v.textTracks[0].mode = 'showing'")  # as the browser does by its own preferences
    b.wait(V + "return [...v.textTracks].filter((t) => t.mode === 'showing').length === 1")
    cue(b, None, "1 &lt; 2")


def position_and_next(b):
    """Continues where subtitles() has paused."""
    address = b.run("return location.hash")
    check("the URL", address, urllib.parse.unquote(address) == "#play=" + EPISODE)
    b.wait(V + "return !v.seeking")
    b.keys(ESCAPE)
    b.wait("return location.hash === '#/Harbour/Season%201'")
    b.wait(V + "return !v.src")
    b.run(V + "v.addEventListener('playing', () => v.pause(), { once: true }); history.forward()")
    shows(b, "Harbour S01E09.mkv")
    b.wait("return document.getElementById('playback').textContent.includes('Resumed at 1:12')")
    b.wait(V + "return v.paused && v.readyState > 2 && v.currentTime >= 72")
    seek(b, 30)
    b.run("history.back()")
    b.wait("return !document.getElementById('player').open && !document.getElementById('video').src")
    load(b, address)
    b.wait(V + "return v.readyState > 1 && !v.pause()")
    check("resumed", "", b.run(V + "return v.currentTime >= 30"))
    tab_to(b, "#restart")
    b.keys(ENTER)
    b.wait(V + "return v.currentTime < 1")

    b.wait("return document.getElementById('next')?.textContent === 'Next: Harbour S01E10'")
    b.run(V + "v.addEventListener('ended', () => document.getElementById('stay').click(), { once: true });"
          "v.currentTime = 89.8; v.play()")
    b.wait(V + "return v.ended && document.activeElement.id === 'next'")
    b.run(V + "v.addEventListener('playing', () => v.pause(), { once: true })")
    b.keys(ENTER)
    shows(b, "Harbour S01E10.mp4")
    cue(b, None, "The tide is turning.")  # in the language that was chosen before
    b.wait(V + "return v.paused && v.readyState > 2 && document.getElementById('next')")
    b.run(V + "v.currentTime = 2.8; v.play()")
    shows(b, "Harbour S02E01.mkv")  # by itself, from the next season
    check("no position once watched", "", b.run("return !localStorage['vstack-positions:anna'].includes('S01')"))
    b.click("#close")
    b.wait("return location.hash === '#/Harbour/Season%202'")


def codecs(b):
    play(b, "Codecs/vp8.mkv")
    reaches(b, 0)
    for name, codec in (("phone.mp4", "H.265"), ("theora.ogv", "Theora"), ("dvd.mpg", "MPEG-2")):
        play(b, f"Codecs/{name}")
        b.wait(V + "return document.getElementById('stream-link') || v.videoWidth > 0")
        if name == "dvd.mpg" or not b.run(V + "return v.videoWidth"):  # Some builds have the other two decoders.
            check(name, message(b), f"cannot show {codec} video" in message(b))
            check("no audio without a picture", name, b.run(V + "return !v.src"))
    text = b.run("return document.getElementById('player').innerText")
    check("a path on the server", text, os.path.dirname(WORK) not in text)
    look(b, "other-player")
    b.cdp("Browser.setDownloadBehavior", behavior="allow", downloadPath=WORK)
    tab_to(b, "#playlist")
    b.keys(ENTER)
    link = b.run("return document.getElementById('stream-link').value")
    expected, end = f"#EXTM3U\n#EXTINF:-1,dvd\n{link}\n", time.monotonic() + HANG_S
    while not os.path.exists(f"{WORK}/dvd.m3u") or os.path.getsize(f"{WORK}/dvd.m3u") == 0:
        check("the playlist is downloaded", os.listdir(WORK), time.monotonic() < end)
        time.sleep(0.05)
    with open(f"{WORK}/dvd.m3u", encoding="utf-8") as f:
        check("the playlist", expected, f.read() == expected)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(link) as response:
        check("the link works without a cookie", link, response.read(4) == b"\0\0\1\xba")

    b.cdp("Emulation.setUserAgentOverride", userAgent="Mozilla/5.0 (Linux; Android 14)")
    play(b, "Codecs/vp8.mkv")
    press(b, "#external summary")
    app = b.wait("return document.querySelector('#external a')?.href")
    check("the link to an app", app, app.startswith(URL.replace("http:", "intent:") + "/stream/vp8.mkv?"))


def damaged(b):
    for name, seconds in (("mute.ts", 2.5), ("looped.mkv", 12), ("dropout.ts", 5.5)):
        play(b, f"Damaged/{name}")
        b.run(V + "v.playbackRate = 4")
        b.wait(V + "return v.ended || document.getElementById('stream-link')")
        reaches(b, seconds)
    play(b, "Damaged/short-audio.mkv")
    b.wait(V + "return v.buffered.length > 0 && v.buffered.end(0) > 25")
    seek(b, 70)
    reaches(b, 70.2)
    play(b, "Damaged/late-keyframe.ts")
    reaches(b, 4.2)
    play(b, "Damaged/truncated.mp4")
    b.wait("return document.getElementById('stream-link')")
    play(b, "Damaged/nothing.mkv")
    b.wait("return document.querySelector('#playback .trouble').textContent.includes('nothing.mkv')")


def names(b):
    load(b, "")
    b.wait("return [...document.querySelectorAll('a.tile')].find((t) => t.textContent.includes('Vid\ufffdos'))"
           "?.click() ?? "
           "location.hash === '#/Vid%E9os'")
    b.wait("return document.querySelectorAll('button.tile').length === 2")
    b.click("button.tile")
    reaches(b, 0)
    load(b, b.run("return location.hash"))
    shows(b, "Caf\ufffd 50% #1 a+b.mp4")
    reaches(b, 0)
    cue(b, "SRT file", "Un")
    press(b, "#next")
    shows(b, "Th\ufffd.mkv")
    reaches(b, 0)
    press(b, "#share")
    b.wait("const form = document.querySelector('dialog.form form'); form?.requestSubmit(); return form")
    give_password(b)
    link = b.wait("return document.querySelector('#shared')?.value")
    b.cdp("Network.clearBrowserCookies")
    b.open(link)
    b.wait("return document.querySelector('button.tile')")
    b.click("button.tile")
    reaches(b, 0)


with Browser(390, 844) as browser:
    browser.open(URL + "/#play=Audio/two.mp4")  # The URL of a video outlasts the sign-in.
    browser.wait("return document.activeElement.id === 'name'")
    browser.keys("anna" + TAB + "correct horse" + ENTER)
    browser.wait("return document.getElementById('audio')")
    for part in (audio, subtitles, position_and_next, codecs, damaged, names):
        began = time.monotonic()
        part(browser)
        print(f"{part.__name__}: {time.monotonic() - began:.1f} s", flush=True)
    errors = [line for line in browser.console() if "Failed to load resource" not in line]
    check("the console has errors", errors, not errors)
