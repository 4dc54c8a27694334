// Plays a film that browsers cannot open by themselves: MKV, AVI, transport streams. The server makes an MP4 stream
// of it (/view), whose pieces go into the browser's buffer (Media Source Extensions).
//
// A view is one stream, from a time in the film on. It ends when the viewer jumps elsewhere, when nobody asks for it
// for a minute, and after an error: then the next one begins where the buffer ends.

import { encodePath } from "./path.js";
import { address, make } from "./text.js";

const AHEAD_S = 30; // the buffer is filled so far ahead
const START_S = 2; // With so much the browser can begin. It does so sooner if no more comes for a moment.
const START_MS = 300;
const BEHIND_S = 30; // and what was played longer ago is dropped
const GAP_S = 1; // sound and pictures do not begin at the same moment: a gap up to this is skipped
const RETRY_MS = 1000;

fetch(address("/view/ready")).catch(() => {}); // the first film begins sooner then

/** An error that another attempt would not mend. */
class Final extends Error {}

const supported = (codecs) => MediaSource.isTypeSupported(`video/mp4; codecs="${codecs}"`);

const elsewhere = (film) => `Open it in a player such as mpv or VLC: ${film.file}`;

function languageName(code) {
  try {
    return code ? new Intl.DisplayNames("en", { type: "language" }).of(code) : "";
  } catch {
    return code; // It comes from the film, and may be anything.
  }
}

/** Show the film at `path` in `video`. `player` names the viewing to the server. close() ends it. */
export function openView(video, path, player) {
  const media = new MediaSource();
  const url = URL.createObjectURL(media);
  const note = document.createElement("p");
  const sound = make("label");
  let buffer = null; // made for the codecs of the first view
  let audio = ""; // the track that this browser can play
  let view = null; // { id, end }: `end` is where its last piece ended in the film, if that is known
  let filmEnd = Infinity;
  let abort = new AbortController();
  let wake = () => {};
  let isOutdated = false; // the buffer has another sound than the viewer wants
  let closed = false;

  note.setAttribute("role", "status");
  note.className = "trouble";
  note.hidden = true;
  video.after(note, sound);

  function say(text) {
    note.textContent = text;
    note.hidden = !text;
  }

  const isPlayable = () => video.readyState >= HTMLMediaElement.HAVE_FUTURE_DATA;

  // ---- the server ----

  async function ask(path, options) {
    const answer = await fetch(address(path), { signal: abort.signal, ...options });
    if (answer.ok) return answer;
    const { error, code } = await answer.json();
    if (["missing", "denied", "folder", "path", "parser"].includes(code)) throw new Final(error);
    throw Object.assign(new Error(error), { code });
  }

  function end(id) {
    fetch(address(`/view?id=${id}`), { method: "DELETE", keepalive: true }).catch(() => {}); // or it ends by itself
  }

  /** End the view. A request to it that is under way fails. */
  function leave() {
    abort.abort();
    abort = new AbortController();
    if (view) end(view.id);
    view = null;
  }

  async function begin(request) {
    const mine = abort;
    const film = await (await ask(request + audio, { signal: null })).json();
    if (film.trouble) throw new Final(`${film.trouble} ${elsewhere(film)}`);
    if (mine !== abort) {
      end(film.id);
      throw new DOMException("The viewer is elsewhere now.", "AbortError");
    }
    view = { id: film.id, end: null };
    return film;
  }

  /** The tracks whose sound this browser can play beside the film's pictures. */
  function playableSounds(film) {
    const pictures = film.tracks[film.video].mime_codec;
    return film.tracks.filter((t) => t.type === "audio" && t.mime_codec && supported(`${pictures},${t.mime_codec}`));
  }

  /** Let the viewer choose the sound, if there are several. */
  function offerSounds(film) {
    const sounds = playableSounds(film);
    if (sounds.length < 2) return;
    const choice = make("select", {}, ...sounds.map((t, i) =>
      make("option", { value: t.number, textContent: `${i + 1}: ${languageName(t.language)} ${t.codec}`, selected: t.number === film.audio })));
    choice.addEventListener("change", () => {
      audio = `&audio=${choice.value}`;
      isOutdated = true;
      leave();
      wake();
    });
    sound.replaceChildren("Sound ", choice);
  }

  function makeBuffer(film) {
    const silent = film.audio === undefined && film.tracks.find((t) => t.type === "audio");
    if (!MediaSource.isTypeSupported(film.mime)) {
      throw new Final(`This browser cannot show ${film.tracks[film.video].codec} video. ${elsewhere(film)}`);
    }
    if (silent) say(`This browser cannot play the audio track (${silent.codec}). ${elsewhere(film)}`);
    buffer = media.addSourceBuffer(film.mime);
    if (film.duration_ms) media.duration = film.duration_ms / 1000;
    audio = `&audio=${film.audio ?? "none"}`;
    offerSounds(film);
  }

  async function open(from) {
    const request = `/view/open?path=${encodePath(path)}&from=${Math.floor(from)}&player=${player}`;
    let film = await begin(request);
    if (!buffer && !MediaSource.isTypeSupported(film.mime)) {
      audio = `&audio=${playableSounds(film)[0]?.number ?? "none"}`;
      leave();
      film = await begin(request);
    }
    if (buffer) buffer.changeType(film.mime); // This also forgets a piece whose rest will not come.
    else makeBuffer(film);
  }

  // ---- the buffer ----

  function ranges() {
    const b = buffer ? buffer.buffered : { length: 0 };
    return Array.from({ length: b.length }, (_, i) => ({ start: b.start(i), end: b.end(i) }));
  }

  /** The range that is played at `time`. Browsers themselves skip a gap at the beginning of a film. */
  const rangeAt = (time) => ranges().find((r) => (r.start <= time || r.start < GAP_S) && time < r.end);

  function change(action) {
    return new Promise((resolve, reject) => {
      buffer.addEventListener("updateend", resolve, { once: true });
      try {
        action();
      } catch (error) {
        buffer.removeEventListener("updateend", resolve);
        reject(error);
      }
    });
  }

  async function append(bytes) {
    const before = ranges();
    const old = video.currentTime - BEHIND_S;
    if (before.length && before[0].start < old - BEHIND_S) await change(() => buffer.remove(0, old));
    for (;;) {
      try {
        await change(() => buffer.appendBuffer(bytes));
        break;
      } catch (error) {
        if (error.name !== "QuotaExceededError") throw error;
        // The browser has less room than AHEAD_S needs: go on when more was played.
        await change(() => buffer.remove(0, Math.max(video.currentTime - 2, 0.1)));
        await somethingMoved();
      }
    }
    const grown = ranges().find((r) => !before.some((b) => b.end === r.end));
    if (view && grown) view.end = grown.end;
  }

  // ---- playing ----

  function somethingMoved(limitMs) {
    return new Promise((resolve) => {
      wake = resolve;
      if (limitMs) setTimeout(resolve, limitMs);
    });
  }

  /** Fetch the next piece, if the buffer needs one. */
  async function step() {
    if (isOutdated) {
      isOutdated = false;
      await change(() => buffer.remove(0, Infinity));
    }
    const now = video.currentTime;
    const range = rangeAt(now);
    const next = ranges().find((r) => r.start > now && r.start - now <= GAP_S);
    if (!range && next) {
      video.currentTime = next.start + 0.001;
      return;
    }
    const from = range ? range.end : now;
    if ((range && from - now >= AHEAD_S) || from >= filmEnd) {
      // An append since then has opened the stream again, and at its end the browser would wait for more.
      if (from >= filmEnd && media.readyState === "open") media.endOfStream();
      await somethingMoved();
      return;
    }
    if (range && from - now >= START_S && !isPlayable()) await somethingMoved(START_MS);
    if (view && view.end !== null && Math.abs(view.end - from) > GAP_S) leave();
    if (!view) await open(from);
    const answer = await ask(`/view/next?id=${view.id}`);
    if (answer.status !== 204) {
      await append(await answer.arrayBuffer());
      return;
    }
    filmEnd = from;
    view = null;
  }

  async function run() {
    while (!closed) {
      try {
        await step();
        if (buffer && note.dataset.waiting) {
          delete note.dataset.waiting;
          say("");
        }
      } catch (error) {
        if (closed || error.name === "AbortError") continue;
        leave();
        if (error instanceof Final || video.error) {
          say(error.message);
          if (!buffer) { // The browser would go on to show that it waits.
            video.removeAttribute("src");
            video.load();
          }
          return;
        }
        if (error.code === "ended") continue;
        if (!isPlayable()) {
          note.dataset.waiting = "yes";
          say(`Waiting for the video: ${error.message}`);
        }
        await somethingMoved(RETRY_MS);
      }
    }
  }

  function seeking() {
    if (!rangeAt(video.currentTime)) leave();
    wake();
  }

  function moved() {
    wake();
  }

  function close() {
    if (closed) return;
    closed = true;
    leave();
    wake();
    video.removeEventListener("seeking", seeking);
    video.removeEventListener("timeupdate", moved);
    video.removeEventListener("canplay", moved);
    removeEventListener("pagehide", close);
    URL.revokeObjectURL(url);
    note.remove();
    sound.remove();
  }

  video.addEventListener("seeking", seeking);
  video.addEventListener("timeupdate", moved);
  video.addEventListener("canplay", moved);
  addEventListener("pagehide", close);
  media.addEventListener("sourceopen", run, { once: true });
  video.src = url;
  video.play().catch(() => {}); // a browser may want a click first
  return { close };
}
