// The tracks of a video, and the ways in which this browser can play them. The container's name decides nothing by
// itself: every video is judged by its codecs.

/**
 * @typedef {object} Track
 * @property {number} number
 * @property {"video" | "audio" | "subtitles" | "other"} type
 * @property {string} codec the name for people
 * @property {string} codec_id the name in libavcodec
 * @property {string} mime_codec the name in an MP4 stream, or ""
 * @property {string} language
 * @property {string} title
 * @property {number} channels
 * @property {boolean} default
 * @property {boolean} forced
 * @property {boolean} convertible audio that the server can convert, or subtitles that are text
 * @property {boolean} unused
 *
 * @typedef {object} Info the response to /view/info
 * @property {string} container
 * @property {number} duration_ms
 * @property {Track[]} tracks
 * @property {number} [video] the track that the server can remux
 * @property {string} [trouble] why it cannot
 *
 * @typedef {"direct" | "copy" | "convert" | "silent"} Method the file itself; or remuxed, with the audio copied,
 *   converted or left out
 */

const CONVERTED_CODEC = "mp4a.40.2";
/** The containers that browsers open themselves: their MIME type, and the codecs that it is specified for.
 * @type {Record<string, [string, RegExp]>} */
const DIRECT = {
  mov: ["video/mp4", /./],
  matroska: ["video/webm", /^(vp8|vp9|av1|vorbis|opus)$/],
  ogg: ["video/ogg", /./],
};

/** Safari on the iPhone has only the managed variant.
 * @type {typeof MediaSource | undefined} */
export const Source = window.MediaSource ?? Reflect.get(window, "ManagedMediaSource");

/** @param {Info} info @param {Track["type"]} type */
export const tracksOf = (info, type) => info.tracks.filter((track) => track.type === type && !track.unused);

/** @param {Info} info @param {Track[]} tracks */
function playsDirectly(info, tracks) {
  const [type, allowed] = DIRECT[info.container] ?? [];
  const codecs = tracks.map((track) => (track.codec_id === "mp3" ? "mp3" : track.mime_codec || track.codec_id));
  return Boolean(allowed) && tracks.every((track) => allowed.test(track.codec_id))
    && document.createElement("video").canPlayType(`${type}; codecs="${codecs}"`) !== "";
}

/** @param {string[]} codecs */
const playsRemuxed = (...codecs) => codecs.every(Boolean) && Source?.isTypeSupported(`video/mp4; codecs="${codecs}"`);

/** The methods that can play the video with this audio track, the best one first.
 * @param {Info} info @param {Track | undefined} audio @returns {Method[]} */
export function methodsFor(info, audio) {
  const video = tracksOf(info, "video")[0];
  const remuxed = info.video !== undefined ? video.mime_codec : "";
  const sounds = tracksOf(info, "audio");
  const isDirect = playsDirectly(info, [video, audio].filter((track) => track !== undefined));
  /** @type {[Method, boolean | undefined][]} */
  const methods = [
    ["direct", isDirect && sounds.length <= 1],
    ["copy", audio ? playsRemuxed(remuxed, audio.mime_codec) : playsRemuxed(remuxed)],
    ["convert", audio?.convertible && playsRemuxed(remuxed, CONVERTED_CODEC)],
    // Of several audio tracks, a browser plays the one that it likes; so this is only a fallback.
    ["direct", isDirect && sounds.length > 1 && audio === sounds[0]],
    ["silent", audio && playsRemuxed(remuxed)],
  ];
  return methods.filter(([, works]) => works).map(([method]) => method);
}

/** The audio tracks that can be heard in this browser.
 * @param {Info} info */
export const audibleTracks = (info) =>
  tracksOf(info, "audio").filter((track) => methodsFor(info, track).some((method) => method !== "silent"));

/** Why methodsFor() has found nothing.
 * @param {Info} info */
export function whyUnplayable(info) {
  const video = tracksOf(info, "video")[0];
  const audio = tracksOf(info, "audio")[0];
  if (!video && audio) return `This browser cannot play ${audio.codec} audio.`;
  if (info.trouble) return info.trouble;
  return Source ? `This browser cannot show ${video.codec} video.` : "This browser cannot play remuxed video.";
}

/** @param {string} code from a file, so it may be anything */
export function languageName(code) {
  try {
    return code && code !== "und" ? new Intl.DisplayNames("en", { type: "language" }).of(code) ?? code : "";
  } catch {
    return code;
  }
}

/** "French, Commentary", or "Track 2".
 * @param {Track} track @param {number} index among the tracks of its type */
export function trackName(track, index) {
  const language = languageName(track.language);
  return [track.title.includes(language) ? "" : language, track.title].filter(Boolean).join(", ") || `Track ${index + 1}`;
}
