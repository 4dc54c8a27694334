// Plays a film that browsers cannot open by themselves: MKV, AVI, transport streams. The server makes an MP4 stream
// of it (/view), whose pieces go into the browser's buffer (Media Source Extensions).
//
// A view is one stream, from a time in the film on. It ends when the viewer jumps elsewhere, when nobody asks for it
// for a minute, and after an error: then the next one begins where the buffer ends.

import { checkSession } from "./path.js";
import { address, refusal, unreachable } from "./text.js";
import { Source } from "./tracks.js";

const AHEAD_S = 30; // the buffer is filled so far ahead
const START_S = 2; // With so much the browser can begin. It does so sooner if no more comes for a moment.
const START_MS = 300;
const BEHIND_S = 30; // and what was played longer ago is dropped
const GAP_S = 1; // sound and pictures do not begin at the same moment: a gap up to this is skipped
const RETRY_MS = 1000;

fetch(address("/view/ready")).catch(() => {}); // the first film begins sooner then

/** An error that another attempt would not mend. */
class Final extends Error {}

/** Show a video in `video`. `query` names the file and its audio track to the server. onWaiting(text) is called while
 * the server does not respond, and with "" afterwards; onFailure(reason) when nothing more can be played. close() ends it. */
export function openView(video, query, { audioMode, onWaiting, onFailure }) {
  const media = new Source();
  const url = URL.createObjectURL(media);
  let buffer = null; // made for the codecs of the first view
  let view = null; // { id, from, end }: the time that it was opened for, and where its last piece ended, if that is known
  const gaps = []; // { start, end }: parts of the file without pictures or without sound
  let filmEnd = Infinity;
  let abort = new AbortController();
  let wake = () => {};
  let isWaiting = false;
  let closed = false;

  const isPlayable = () => video.readyState >= HTMLMediaElement.HAVE_FUTURE_DATA;

  // ---- the server ----

  async function ask(path, options) {
    const answer = await fetch(address(path), { signal: abort.signal, ...options }).then(checkSession, (error) => {
      throw error.name === "AbortError" ? error : unreachable();
    });
    if (answer.ok) return answer;
    const error = refusal(await answer.json().catch(() => null));
    throw ["missing", "denied", "folder", "path", "parser"].includes(error.code) ? new Final(error.message) : error;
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

  async function open(from) {
    const mine = abort;
    const film = await (await ask(`/view/open?${query}&from=${Math.floor(from)}&audio_mode=${audioMode}`, { signal: null })).json();
    if (film.trouble) throw new Final(film.trouble);
    if (mine !== abort) {
      end(film.id);
      throw new DOMException("The viewer is elsewhere now.", "AbortError");
    }
    view = { id: film.id, from, end: null };
    if (buffer) {
      if (media.readyState === "open") buffer.abort(); // forgets a piece whose rest will not come
      buffer.changeType(film.mime);
      return;
    }
    buffer = media.addSourceBuffer(film.mime);
    if (film.duration_ms) media.duration = film.duration_ms / 1000;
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
    if (!view || !grown) return;
    for (const { start } of ranges()) {
      const reached = Math.max(view.from, view.end ?? 0, ...ranges().map((r) => r.end).filter((time) => time < start));
      if (start > reached && start <= grown.start && !before.some((b) => b.start === start)) gaps.push({ start: reached, end: start });
    }
    view.end = grown.end;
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
    const now = video.currentTime;
    const range = rangeAt(now);
    const isCovered = (time) => view && time >= view.from - GAP_S && time <= Math.max(view.from, view.end ?? 0) + GAP_S;
    // At a gap the browser would wait for ever.
    const next = ranges().find((r) => r.start > now && r.start !== range?.start);
    const isGap = next && (range ? !isPlayable() && !video.seeking && range.end - now < GAP_S : true)
      && (next.start - now <= GAP_S || gaps.some((gap) => gap.end === next.start && gap.start - GAP_S <= now));
    if (isGap) {
      video.currentTime = next.start + 0.001;
      return;
    }
    let from = range ? range.end : now;
    for (const gap of gaps) if (gap.start - GAP_S <= from && from <= gap.end) from = rangeAt(gap.end)?.end ?? from;
    if ((range && from - now >= AHEAD_S) || from >= filmEnd) {
      // An append since then has opened the stream again, and at its end the browser would wait for more.
      if (from >= filmEnd && media.readyState === "open") media.endOfStream();
      await somethingMoved();
      return;
    }
    if (range && from - now >= START_S && !isPlayable()) await somethingMoved(START_MS);
    if (view && !isCovered(from)) leave();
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
        if (isWaiting) onWaiting("");
        isWaiting = false;
      } catch (error) {
        if (closed || error.name === "AbortError") continue;
        leave();
        if (error.code === "audio-gap") { // Conversion fills it with silence.
          audioMode = "convert";
          continue;
        }
        if (video.error) return; // The element's error event reports it.
        if (error instanceof Final || error.name === "NotSupportedError") {
          const time = video.currentTime;
          // What is buffered is played first. After a seek, another part of the file may be readable.
          while (!closed && rangeAt(time) && rangeAt(video.currentTime)?.end - video.currentTime > GAP_S) await somethingMoved();
          if (closed || (rangeAt(time) && !rangeAt(video.currentTime))) continue;
          onFailure(error.message);
          return;
        }
        if (error.code === "ended") continue;
        if (!isPlayable()) {
          isWaiting = true;
          onWaiting(`Waiting for the video: ${error.message}`);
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
    video.removeEventListener("waiting", moved);
    removeEventListener("pagehide", close);
    URL.revokeObjectURL(url);
  }

  video.addEventListener("seeking", seeking);
  video.addEventListener("timeupdate", moved);
  video.addEventListener("canplay", moved);
  video.addEventListener("waiting", moved);
  addEventListener("pagehide", close);
  media.addEventListener("sourceopen", run, { once: true });
  video.disableRemotePlayback = !window.MediaSource; // ManagedMediaSource requires it.
  video.src = url;
  return { close };
}
