// Subtitles: sidecar files and the video's own text tracks, as text tracks of the video element. The browser renders
// them, and its own subtitle menu works too, which matters in full screen.
import { checkSession, encodePath, nameOf, withExactPath } from "./path.js";
import { recall, remember } from "./position.js";
import { address, make } from "./text.js";
import { languageName, trackName } from "./tracks.js";

// The cues of an embedded track are spread over the file, so they are fetched in windows around the position.
const WINDOW_S = 30;
const RETRY_MS = 5000;

/**
 * @typedef {object} Subtitles
 * @property {string} label
 * @property {string} language its name, or ""
 * @property {boolean} forced
 * @property {string} url
 * @property {boolean} isEmbedded
 */

/** @param {string} path @param {import("./tracks.js").Track} track @param {number} index @returns {Subtitles} */
function embedded(path, track, index) {
  const name = trackName(track, index);
  return {
    label: track.forced && !/forced/i.test(name) ? `${name} (forced)` : name,
    language: languageName(track.language),
    forced: track.forced,
    url: `/view/subtitles?path=${encodePath(path)}&track=${track.number}`,
    isEmbedded: true,
  };
}

/** @param {string} path @param {{url_path: string, language: string}} file @returns {Subtitles} */
function sidecar(path, file) {
  const language = languageName(file.language);
  const tags = withExactPath(file).name.slice(nameOf(path).replace(/\.[^.]*$/, "").length + 1).split(".");
  const format = tags.pop()?.toUpperCase();
  const name = tags.map((tag) => (tag === file.language ? language : tag)).join(", ");
  return {
    label: name ? `${name} (${format} file)` : `${format} file`,
    language,
    forced: tags.some((tag) => /^(forced|foreign)$/i.test(tag)),
    url: `/view/subtitles?path=${file.url_path}`,
    isEmbedded: false,
  };
}

/** Read the WebVTT that the server writes: no identifiers, no comments, and one possible setting.
 * @param {string} text */
function parseCues(text) {
  const seconds = (/** @type {string} */ time) => time.split(":").reduce((sum, part) => sum * 60 + Number(part), 0);
  return text.split("\n\n").slice(1, -1).map((block) => {
    const [timing, ...lines] = block.split("\n");
    const [start, , end, setting] = timing.split(" ");
    const cue = new VTTCue(seconds(start), seconds(end), lines.join("\n"));
    if (setting) cue.line = 0;
    return cue;
  });
}

/** Add a track element whose cues are loaded while it is shown. Returns it, and the function that loads them.
 * @param {HTMLVideoElement} video @param {Subtitles} subtitles @param {AbortSignal} signal
 * @param {(message: string) => void} report */
function addTrack(video, subtitles, signal, report) {
  // Cues that are added before a track element has loaded are lost, so it loads an empty file first.
  const src = URL.createObjectURL(new Blob(["WEBVTT\n\n"], { type: "text/vtt" }));
  const element = /** @type {HTMLTrackElement} */ (make("track", { kind: "subtitles", label: subtitles.label, src }));
  const loaded = new Set();
  let isBusy = false;

  async function load() {
    if (isBusy || signal.aborted || element.track.mode !== "showing" || element.readyState !== element.LOADED) return;
    const now = Math.floor(video.currentTime / WINDOW_S);
    const part = (subtitles.isEmbedded ? [now, now + 1, now - 1] : [0]).find((n) => n >= 0 && !loaded.has(n));
    if (part === undefined) return;
    const range = subtitles.isEmbedded ? `&from=${part * WINDOW_S}&to=${(part + 1) * WINDOW_S}` : "";
    let delayMs = 0;
    isBusy = true;
    try {
      const response = await fetch(address(subtitles.url + range), { signal }).then(checkSession);
      if (response.ok) for (const cue of parseCues(await response.text())) element.track.addCue(cue);
      else if (response.status === 503) throw new Error("busy");
      else report((await response.json()).error);
      loaded.add(part);
    } catch {
      delayMs = RETRY_MS; // The server is busy or unreachable.
    }
    setTimeout(() => {
      isBusy = false;
      load();
    }, delayMs);
  }

  element.addEventListener("load", load);
  signal.addEventListener("abort", () => {
    element.track.mode = "disabled";
    element.remove();
    URL.revokeObjectURL(src);
  });
  video.append(element);
  return { track: element.track, load };
}

/** Offer the subtitles of the video at `path` until `signal` aborts. Returns the menu, or null if there are none.
 * @param {HTMLVideoElement} video @param {string} path @param {import("./tracks.js").Track[]} tracks
 * @param {{url_path: string, language: string}[]} files @param {AbortSignal} signal
 * @param {(message: string) => void} report @returns {HTMLElement | null} */
export function offerSubtitles(video, path, tracks, files, signal, report) {
  const all = [...files.map((file) => sidecar(path, file)),
    ...tracks.flatMap((track, i) => (track.convertible ? [embedded(path, track, i)] : []))];
  const images = tracks.flatMap((track, i) => (track.convertible ? [] : [trackName(track, i)]));
  if (all.length + images.length === 0) return null;
  const added = all.map((subtitles) => addTrack(video, subtitles, signal, report));
  const menu = make("select", { id: "subtitles" }, new Option("Off", "-1"),
    ...all.map(({ label }, i) => new Option(label, String(i))),
    ...images.map((name) => make("option", { textContent: `${name} (needs another player)`, disabled: true })));
  const load = () => added.forEach((one) => one.load());
  const select = (/** @type {number} */ chosen) => {
    added.forEach(({ track }, i) => { track.mode = i === chosen ? "showing" : "disabled"; });
    menu.value = String(chosen);
  };

  menu.addEventListener("change", () => {
    select(Number(menu.value));
    remember("subtitles", all[Number(menu.value)]?.language ?? null);
  });
  video.textTracks.addEventListener("change", () => {
    const shown = added.flatMap(({ track }, i) => (track.mode === "showing" ? [i] : []));
    // The browser's menu shows one track. A second one is the browser's own choice, by its language settings.
    if (shown.length > 1) select(Number(menu.value));
    else menu.value = String(shown[0] ?? -1);
    load();
  }, { signal });
  video.addEventListener("timeupdate", load, { signal });
  video.addEventListener("seeking", load, { signal });
  const language = recall("subtitles");
  const preferred = all.findIndex((subtitles) => subtitles.language === language && !subtitles.forced);
  select(preferred >= 0 ? preferred : all.findIndex((subtitles) => subtitles.forced));
  return make("label", {}, "Subtitles", menu);
}
