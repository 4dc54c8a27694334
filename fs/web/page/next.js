// Leads on to the next video. An episode starts by itself after a countdown; any other video is only offered.
import { nameOf, videoLink } from "./path.js";
import { make } from "./text.js";

const COUNTDOWN_S = 5;

/** Episodes have the same name up to their first number.
 * @param {string} path @param {string} next */
function isEpisode(path, next) {
  const [a, b] = [path, next].map((p) => /^(\D*)\d.*\./.exec(nameOf(p))?.[1].toLowerCase());
  return a !== undefined && a === b;
}

/** Returns the row with the link to `next`.
 * @param {HTMLVideoElement} video @param {string} path @param {string} next @param {AbortSignal} signal
 * @param {(path: string) => void} play @returns {HTMLElement} */
export function offerNext(video, path, next, signal, play) {
  const link = make("a", { id: "next", href: videoLink(next), textContent: `Next: ${nameOf(next).replace(/\.[^.]*$/, "")}` });
  const countdown = make("span");
  const cancel = make("button", { id: "stay", type: "button", className: "button", textContent: "Cancel", hidden: true });
  let timer = 0;

  function stop() {
    clearTimeout(timer);
    if (document.activeElement === cancel) link.focus();
    countdown.textContent = "";
    cancel.hidden = true;
  }

  /** @param {number} left */
  function count(left) {
    countdown.textContent = `starts in ${left} s`;
    timer = setTimeout(() => (left > 1 ? count(left - 1) : play(next)), 1000);
  }

  link.addEventListener("click", (/** @type {MouseEvent} */ event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return; // a new tab or window
    event.preventDefault();
    play(next);
  });
  cancel.addEventListener("click", stop);
  video.addEventListener("ended", () => {
    stop();
    if (!isEpisode(path, next)) return;
    cancel.hidden = false;
    cancel.focus();
    count(COUNTDOWN_S);
  }, { signal });
  video.addEventListener("seeking", stop, { signal });
  signal.addEventListener("abort", stop);
  return make("div", { className: "actions" }, link, countdown, cancel);
}
