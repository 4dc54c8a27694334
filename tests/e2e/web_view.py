"""Films that browsers cannot open, in a real Chromium: web_view.py URL COMMANDS

COMMANDS is a named pipe: a line in it makes the case do something to the storage or the server. The case answers in
the pipe COMMANDS.done.
"""

import sys

from browser import Browser

url, commands = sys.argv[1:]

STATE = """
const v = document.getElementById('video');
const buffered = Array.from({ length: v.buffered.length }, (_, i) => [v.buffered.start(i), v.buffered.end(i)]);
return { time: v.currentTime, ready: v.readyState, buffered, paused: v.paused, seeking: v.seeking, error: v.error?.message,
         said: [...document.querySelectorAll('#player p')].filter(p => !p.hidden).map(p => p.textContent).join(' ') };
"""


def case(command):
    with open(commands, "w", encoding="utf-8") as f:
        f.write(command + "\n")
    with open(commands + ".done", encoding="utf-8") as f:
        f.read()


def play(b, name):
    """Click a film in the library. Returns the time in ms until its first picture, if it has one."""
    b.wait("return [...document.querySelectorAll('.tile')].some(t => t.querySelector('.name').textContent === arguments[0])",
           name)
    b.run("""
        const video = document.getElementById('video');
        window.picture = null;
        const start = performance.now();
        video.requestVideoFrameCallback(() => { window.picture = performance.now() - start; });
        [...document.querySelectorAll('.tile')].find(t => t.querySelector('.name').textContent === arguments[0]).click();
    """, name)


def seek(b, time):
    """Jump, and return the time in ms until a picture from there is shown."""
    b.run("""
        const video = document.getElementById('video'), time = arguments[0], start = performance.now();
        window.picture = null;
        const shown = (_, frame) => {
            if (!video.seeking && Math.abs(frame.mediaTime - video.currentTime) < 1)
                window.picture = performance.now() - start;
            else video.requestVideoFrameCallback(shown);
        };
        video.requestVideoFrameCallback(shown);
        video.currentTime = time;
    """, time)
    ms = b.wait("return window.picture")
    assert b.run(STATE)["time"] >= time - 1, b.run(STATE)
    goes_on(b)
    return ms


def unknown_time(b):
    """Return a time that is not in the buffer."""
    return b.run("""
        const buffered = document.getElementById('video').buffered;
        for (let time = 120; time > 0; time--) {
            let known = false;
            for (let i = 0; i < buffered.length; i++)
                known ||= buffered.start(i) - 3 < time && time < buffered.end(i) + 3;
            if (!known) return time;
        }
    """)


def goes_on(b):
    now = b.run(STATE)["time"]
    b.wait("return document.getElementById('video').currentTime > arguments[0]", now + 0.5)


with Browser() as b:
    b.open(url)
    play(b, "film")
    print(f"first picture after {b.wait('return window.picture'):.0f} ms")
    goes_on(b)
    b.wait("return [...document.querySelectorAll('#playback p')].every(p => p.hidden || !p.textContent)")
    # The buffer is filled for half a minute, and not with the whole film.
    b.wait("return document.getElementById('video').buffered.end(0) > 20")
    state = b.run(STATE)
    assert state["buffered"][0][1] - state["time"] < 80, state

    print(f"jump to a time that is not in the buffer: {seek(b, unknown_time(b)):.0f} ms")
    print(f"back to one that is: {seek(b, 5):.0f} ms")
    b.run("""
        const choice = document.querySelector('#player select');
        choice.value = [...choice.options].find(o => o.textContent.includes('French')).value;
        choice.dispatchEvent(new Event('change'));
    """)
    b.wait("return performance.getEntriesByType('resource').some(e => e.name.includes('audio=2'))")
    goes_on(b)
    case("lose a store")
    print(f"jump without a storage directory: {seek(b, unknown_time(b)):.0f} ms")
    case("stop the server")
    b.run("document.getElementById('video').currentTime = arguments[0]", unknown_time(b))
    b.wait("return document.querySelector('#player p[role=status]').textContent.startsWith('Waiting for the video')")
    case("start the server")
    goes_on(b)
    b.wait("return document.querySelector('#player p[role=status]').hidden")
    b.run("document.getElementById('video').currentTime = 158")
    b.wait("return document.getElementById('video').ended")
    # The next film is chosen before the browser has told the page that the dialog was closed.
    b.run("document.getElementById('player').close(); window.picture = null;"
          "[...document.querySelectorAll('.tile')].find(t => t.querySelector('.name').textContent === 'film').click()")
    goes_on(b)
    b.click("#close")
    b.wait("return !document.querySelector('#player p[role=status]')")
    play(b, "film")
    print(f"first picture in a browser that has played before, after {b.wait('return window.picture'):.0f} ms")
    b.click("#close")
    b.wait("return !document.querySelector('#player p[role=status]')")
