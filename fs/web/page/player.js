// The player's dialog and its URL. playback.js plays the video in it.
import { checkSession, encodePath, folderLink, folderOf, nameOf, readable, videoInAddress, videoLink, withExactPath } from "./path.js";
import { Playback } from "./playback.js";
import { address, ask, bytes, count, duration } from "./text.js";

const dialog = document.getElementById("player");
const video = document.getElementById("video");
const download = document.getElementById("download");
const SEEK_S = 5;
const KEEP_MS = 30000; // The server closes a film after a few minutes without a request.
const PAUSE_MS = 600000; // After so long a pause it may.
let playback = null;
let session = ""; // names this viewing to the server, which keeps the film open for it, and counts one view
let film = null;
let pausedSince = Infinity;
let leaving = null; // while history.back() is under way: resolves when it is done

// The first sound makes a browser start another process, which the first film would wait for. So it plays in silence
// as soon as the page is there.
const silence = new Audio();
silence.muted = true;
silence.preload = "auto";
silence.src = URL.createObjectURL(new Blob([Uint8Array.from(
  atob("UklGRiwAAABXQVZFZm10IBAAAAABAAEAQB8AAEAfAAABAAgAZGF0YQgAAACAgICAgICAgA=="), (c) => c.charCodeAt(0))]));

/** The path of the film that is shown. */
export const currentPath = () => film?.path ?? "";

function showFacts(entry) {
  const facts = [
    entry.duration_ms && duration(entry.duration_ms),
    entry.size !== undefined && bytes(entry.size),
    entry.views !== undefined && count(entry.views, "view"),
    !entry.isVersion && folderOf(entry.path) && `in ${readable(folderOf(entry.path))}`,
  ];
  document.getElementById("facts").textContent = facts.filter(Boolean).join(" · ");
}

/** Play an entry of a listing, under its own URL. The player takes one step in the history, whatever it plays. */
export async function play(entry) {
  if (leaving) await leaving;
  if (videoInAddress() === null) history.pushState({ isPlayer: true }, "", videoLink(entry.path));
  else history.replaceState(history.state, "", videoLink(entry.path));
  show(entry);
}

async function entryOf(path) {
  const page = await ask(`/api/film?path=${encodePath(path)}`).catch(() => null); // Playback reports the error.
  return page ? withExactPath(page.entries[0]) : { path, name: nameOf(path) };
}

/** Open or close the player, as the URL says. */
export async function followAddress() {
  const path = videoInAddress();
  if (path === null) {
    dialog.close();
  } else if (path !== film?.path) {
    const entry = await entryOf(path);
    if (path === videoInAddress()) show(entry);
  }
}

/** Return to the URL of the view behind the player. */
function leaveAddress() {
  const path = videoInAddress();
  if (path === null || leaving) return;
  if (!history.state?.isPlayer) {
    location.replace(folderLink(folderOf(path)));
    return;
  }
  leaving = new Promise((resolve) => addEventListener("popstate", resolve, { once: true })).then(() => { leaving = null; });
  history.back();
}

function show(entry) {
  stop(); // The close event of the film before this one may still be on its way.
  film = entry;
  document.getElementById("film").textContent = entry.name;
  dialog.toggleAttribute("data-version", Boolean(entry.isVersion));
  showFacts(entry);
  download.href = address(`/file?path=${encodePath(entry.path)}`);
  download.download = nameOf(entry.path);
  if (!dialog.open) dialog.showModal();
  session = Math.random().toString(36).slice(2);
  playback = new Playback(video, document.getElementById("playback"), entry, session, playNext);
  video.focus(); // so that the space bar pauses
}

async function playNext(path) {
  const before = film;
  const entry = await entryOf(path);
  if (film === before) play(entry);
}

function endSession() {
  if (session) navigator.sendBeacon(address(`/file/end?view=${session}`));
  session = "";
}
addEventListener("pagehide", endSession);

// A browser that has all of a short film, or pauses, asks for no more bytes.
video.addEventListener("pause", () => { pausedSince = Date.now(); });
video.addEventListener("play", () => { pausedSince = Infinity; });
setInterval(() => {
  if (session && Date.now() - pausedSince < PAUSE_MS)
    fetch(address(`/file?path=${encodePath(film.path)}&view=${session}`), { method: "HEAD" }).then(checkSession).catch(() => {});
}, KEEP_MS);

function stop() {
  if (!film) return;
  playback.close();
  playback = film = null;
  endSession();
}
dialog.addEventListener("close", () => {
  if (dialog.open) return; // The next video was chosen before this event arrived.
  stop();
  leaveAddress();
});
// The browser's own keys seek by a share of the length, which is more than a minute in a long video.
const seekBy = (seconds) => { video.currentTime = Math.max(0, Math.min(video.duration || 0, video.currentTime + seconds)); };
const KEYS = {
  ArrowLeft: () => seekBy(-SEEK_S),
  ArrowRight: () => seekBy(SEEK_S),
  f: () => (document.fullscreenElement ? document.exitFullscreen() : video.requestFullscreen()).catch(() => {}),
  m: () => { video.muted = !video.muted; },
};
dialog.addEventListener("keydown", (event) => {
  if (!Object.hasOwn(KEYS, event.key) || event.altKey || event.ctrlKey || event.metaKey || event.target.matches("input, select")) return;
  event.preventDefault();
  event.stopPropagation();
  KEYS[event.key]();
}, { capture: true });
document.getElementById("close").addEventListener("click", () => dialog.close());
dialog.addEventListener("click", (event) => event.target === dialog && dialog.close());
