// Hands a video to another player, such as VLC or mpv: as a stream link, a playlist file, or a link that opens an app.
import { copyButton } from "./copy.js";
import { checkSession, encodePath, nameOf } from "./path.js";
import { address, make } from "./text.js";

/** A link that opens a player app on this phone, or null on other devices.
 * @param {string} url */
function appLink(url) {
  const [scheme, rest] = url.split("://");
  const isApple = /iPhone|iPad|Macintosh/.test(navigator.userAgent) && navigator.maxTouchPoints > 1;
  if (/Android/.test(navigator.userAgent))
    return make("a", { className: "button", href: `intent://${rest}#Intent;scheme=${scheme};type=video/*;end`, textContent: "Open in an app" });
  if (!isApple) return null;
  return make("a", { className: "button", href: `vlc-x-callback://x-callback-url/stream?url=${encodeURIComponent(url)}`, textContent: "Open in VLC" });
}

/** The page writes the playlist, because behind a proxy only the browser knows the server's public URL.
 * @param {string} path @param {string} url @param {AbortSignal} signal */
function playlistLink(path, url, signal) {
  const title = nameOf(path).replace(/\.[^.]*$/, "").replace(/[\p{Cc}\u2028\u2029]/gu, " "); // A new line is a new entry.
  const href = URL.createObjectURL(new Blob([`#EXTM3U\n#EXTINF:-1,${title}\n${url}\n`], { type: "audio/x-mpegurl" }));
  signal.addEventListener("abort", () => URL.revokeObjectURL(href));
  return make("a", { id: "playlist", className: "button", href, download: `${title}.m3u`, textContent: "Download playlist" });
}

/** @param {string} path @param {AbortSignal} signal @returns {Promise<(HTMLElement | null)[]>} */
async function streamLinks(path, signal) {
  const response = await fetch(address(`/api/stream-link?path=${encodePath(path)}`), { method: "POST", signal }).then(checkSession);
  const body = await response.json();
  if (!response.ok) return [make("p", { textContent: body.error })];
  const url = location.origin + body.link;
  const field = make("input", { id: "stream-link", className: "field", readOnly: true, value: url, onfocus: () => field.select(),
    attributes: { "aria-label": "Stream link for VLC or mpv" } });
  const until = new Date(body.until_s * 1000).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" });
  return [
    make("div", { className: "with-button" }, field, copyButton("Copy link")),
    make("div", { className: "actions" }, appLink(url), playlistLink(path, url, signal)),
    body.until_s ? make("p", { textContent: `Anyone with this link can play the file until ${until}.` }) : null,
  ];
}

/** A closed panel, which requests its link when it is opened.
 * @param {string} path @param {AbortSignal} signal @returns {HTMLDetailsElement} */
export function externalPanel(path, signal) {
  const content = make("div");
  const panel = make("details", { id: "external" }, make("summary", { textContent: "Open in another player" }), content);
  panel.addEventListener("toggle", async () => {
    if (!panel.open) return;
    const parts = await streamLinks(path, signal).catch(() => [make("p", { textContent: "The server does not respond." })]);
    content.replaceChildren(...parts.filter(Boolean));
  });
  return panel;
}
