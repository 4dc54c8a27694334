// Plays one video: tries the methods that tracks.js finds, best first, and shows the controls below the picture. If
// none works, it says why and offers another player.
import { offerEarlierVersion } from "./damaged.js";
import { externalPanel } from "./external.js";
import { isAudio } from "./kinds.js";
import { explainIfLost } from "./lost.js";
import { offerNext } from "./next.js";
import { decodePath, encodePath } from "./path.js";
import { recall, remember, savedPosition, savePosition } from "./position.js";
import { offerSubtitles } from "./subtitles.js";
import { address, ask, duration, make } from "./text.js";
import { audibleTracks, languageName, methodsFor, trackName, tracksOf, whyUnplayable } from "./tracks.js";
import { openView } from "./view.js";

/** @typedef {import("./tracks.js").Info} Info */
/** @typedef {import("./tracks.js").Track} Track */
/** @typedef {import("./tracks.js").Method} Method */

const SAVE_MS = 2000;
const SKIPS_MAX = 5; // in a row, of 1, 2, 4, ... seconds

export class Playback {
  #video;
  #entry;
  #session;
  #closed = new AbortController();
  #attempt = new AbortController(); // of the current method
  /** @type {Method[]} those that are left to try */
  #methods = [];
  /** @type {Track | undefined} */
  #audio;
  #hasPicture = false;
  #isUnrecognized = false; // The server has found no video in it.
  #reason = ""; // to show if no method is left
  #time; // the position, which outlasts a change of method
  #hasDecoded = false;
  #skips = 0;
  #note = make("p", { className: "trouble", hidden: true, attributes: { role: "status" } });
  #menus = make("div", { className: "menus" });
  #external;

  /**
   * @param {HTMLVideoElement} video
   * @param {HTMLElement} controls gets the messages and menus
   * @param {{path: string, size?: number, isVersion?: boolean}} entry
   * @param {string} session names this viewing to the server
   * @param {(path: string) => void} playNext
   */
  constructor(video, controls, entry, session, playNext) {
    const { signal } = this.#closed;
    this.#video = video;
    this.#entry = entry;
    this.#session = session;
    this.#time = savedPosition(entry);
    this.#external = externalPanel(entry.path, signal);
    video.hidden = false;
    controls.replaceChildren(this.#note, this.#menus, this.#external);
    signal.addEventListener("abort", () => controls.replaceChildren());
    addEventListener("pagehide", () => this.#save(), { signal });
    this.#start(playNext);
  }

  close() {
    this.#stopAttempt();
    this.#closed.abort();
  }

  /** @param {string} text */
  #say(text) {
    this.#note.textContent = text;
    this.#note.hidden = !text;
  }

  /** @param {(path: string) => void} playNext */
  async #start(playNext) {
    const { signal } = this.#closed;
    const { path } = this.#entry;
    const related = ask(`/view/related?path=${encodePath(path)}`, signal).catch(() => ({ subtitles: [] }));
    /** @type {Info} */
    const info = await ask(`/view/info?path=${encodePath(path)}&player=${this.#session}`, signal)
      .catch((error) => ({ container: "", duration_ms: 0, tracks: [], trouble: error.message }));
    if (signal.aborted) return;
    if (!info.container && this.#entry.size === undefined) { // The URL names no file.
      this.#say(info.trouble ?? "");
      this.#video.hidden = this.#external.hidden = true;
      return;
    }
    if (this.#time > 0) this.#offerRestart();
    if (info.container) {
      this.#offerAudio(info);
    } else {
      // The server parses only video containers, and may be busy or lack libavformat. The browser can still try.
      this.#methods = ["direct"];
      this.#hasPicture = !isAudio(path);
      this.#isUnrecognized = this.#hasPicture && !this.#entry.isVersion;
      this.#reason = this.#hasPicture ? info.trouble ?? "" : "This browser cannot play this audio file.";
    }
    this.#tryNext(true);

    const { subtitles, next } = await related;
    if (signal.aborted) return;
    const menu = offerSubtitles(this.#video, path, tracksOf(info, "subtitles"), subtitles, signal, (text) => this.#say(text));
    if (menu) this.#menus.append(menu);
    if (next && !this.#entry.isVersion) this.#menus.append(offerNext(this.#video, path, decodePath(next.url_path), signal, playNext));
  }

  #offerRestart() {
    const button = make("button", { id: "restart", type: "button", className: "button", textContent: "Start over" });
    const row = make("div", { className: "actions resumed" }, `Resumed at ${duration(this.#time * 1000)}`, button);
    button.addEventListener("click", () => {
      this.#video.currentTime = this.#time = 0;
      this.#video.focus();
      row.remove();
    });
    this.#menus.after(row);
  }

  /** Choose an audio track, and offer the others.
   * @param {Info} info */
  #offerAudio(info) {
    const all = tracksOf(info, "audio");
    const audible = audibleTracks(info);
    const inLanguage = audible.filter((track) => languageName(track.language) === recall("audio"));
    const candidates = [inLanguage, audible, all].find((tracks) => tracks.length > 0) ?? [];
    const choose = (/** @type {Track | undefined} */ track) => {
      this.#audio = track;
      this.#methods = methodsFor(info, track);
      this.#reason = this.#methods.length > 0 ? "" : whyUnplayable(info);
    };
    this.#hasPicture = tracksOf(info, "video").length > 0;
    choose(candidates.find((track) => track.default) ?? candidates[0]);
    if (audible.length < 2) return;
    const layout = (/** @type {number} */ n) => ({ 1: " mono", 2: " stereo", 6: " 5.1", 8: " 7.1" })[n] ?? "";
    const menu = make("select", { id: "audio" }, ...audible.map((track, i) =>
      new Option(`${trackName(track, i)} (${track.codec}${layout(track.channels)})`, String(track.number), false, track === this.#audio)));
    menu.addEventListener("change", () => {
      const track = audible[menu.selectedIndex];
      remember("audio", languageName(track.language) || null);
      choose(track);
      this.#tryNext(!this.#video.paused);
    });
    this.#menus.append(make("label", {}, "Audio", menu));
  }

  #save() {
    const video = this.#video;
    if (video.readyState < video.HAVE_METADATA) return;
    this.#time = video.currentTime;
    savePosition(this.#entry, this.#time, video.duration);
  }

  #stopAttempt() {
    this.#save();
    this.#attempt.abort();
    this.#video.removeAttribute("src");
    this.#video.load(); // ends the download
  }

  /** No other player can help a file whose data is missing, or was overwritten.
   * @param {string} reason */
  async #giveUp(reason) {
    const { signal } = this.#attempt = new AbortController();
    const lost = await explainIfLost(this.#entry.path);
    const advice = lost ?? (this.#isUnrecognized ? await offerEarlierVersion(this.#entry.path) : null);
    if (signal.aborted) return;
    this.#external.hidden = lost !== null;
    if (advice) {
      this.#note.replaceChildren(...advice);
      this.#note.hidden = false;
      return;
    }
    this.#say(`${reason} Open it in a player such as VLC or mpv.`);
    this.#external.open = true;
    if (!this.#menus.contains(document.activeElement)) this.#external.querySelector("summary")?.focus();
  }

  /** Continue at the current position with the next method.
   * @param {boolean} plays @param {number} skipS */
  #tryNext(plays, skipS = 0) {
    const video = this.#video;
    const method = this.#methods.shift();
    const rate = video.playbackRate;
    this.#stopAttempt();
    this.#time += skipS;
    this.#say("");
    video.hidden = !method;
    if (!method) {
      this.#giveUp(this.#reason);
      return;
    }
    const { signal } = this.#attempt = new AbortController();
    const fail = (/** @type {string} */ reason) => {
      if (signal.aborted) return;
      // Browsers stop for good at a damaged frame. If no other method can help, continue behind it.
      const isDamage = video.error && this.#hasDecoded && !this.#methods.some((m) => m === "copy" || m === "convert");
      if (isDamage && this.#skips < SKIPS_MAX) {
        this.#methods.unshift(method);
        this.#tryNext(plays, 2 ** this.#skips++);
        return;
      }
      this.#reason ||= reason;
      this.#tryNext(plays);
    };
    const startS = this.#time;
    let savedMs = 0;

    video.addEventListener("loadeddata", () => { this.#hasDecoded = true; }, { signal });
    video.addEventListener("play", () => { plays = true; }, { signal });
    video.addEventListener("pause", () => {
      if (!video.error) plays = false;
      this.#save();
    }, { signal });
    video.addEventListener("timeupdate", ({ timeStamp }) => {
      if (video.currentTime > startS + 1 && !video.seeking) this.#skips = 0;
      if (timeStamp - savedMs < SAVE_MS) return;
      savedMs = timeStamp;
      this.#save();
    }, { signal });
    video.addEventListener("error", () => fail("This browser cannot decode the video."), { signal });
    video.addEventListener("loadedmetadata", () => {
      // A browser that lacks the video codec plays the audio alone, without an error.
      if (this.#hasPicture && method === "direct" && video.videoWidth === 0) fail("This browser cannot show the video track.");
    }, { signal });
    this.#load(method, signal, fail);
    video.currentTime = this.#time;
    video.playbackRate = rate;
    if (plays) video.play().catch(() => {}); // A browser may want a click first; its controls are there.
  }

  /** @param {Method} method @param {AbortSignal} signal @param {(reason: string) => void} fail */
  #load(method, signal, fail) {
    const video = this.#video;
    const path = encodePath(this.#entry.path);
    if (method === "direct") {
      video.src = address(`/file?path=${path}&view=${this.#session}`);
      return;
    }
    if (method === "silent") this.#giveUp(`This browser cannot play the audio track (${this.#audio?.codec}).`);
    const view = openView(video, `path=${path}&player=${this.#session}&audio=${method === "silent" ? "none" : this.#audio?.number ?? "none"}`, {
      audioMode: method === "convert" ? "convert" : this.#methods.includes("convert") ? "strict" : "copy",
      onWaiting: (/** @type {string} */ text) => this.#say(text),
      onFailure: fail,
    });
    signal.addEventListener("abort", view.close);
  }
}
