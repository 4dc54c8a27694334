// What a file is, by its name. A video that has just arrived has no other description yet.

const VIDEO = /\.(mp4|m4v|mov|webm|ogv|mkv|avi|ts|m2ts|mts|mpg|mpeg|vob|flv|3gp|wmv|asf|divx|ogm|rm|rmvb)$/i;
const AUDIO = /\.(mp3|m4a|ogg|oga|opus|flac|wav)$/i;
const PHOTO = /\.(jpe?g|png|webp|gif|hei[cf])$/i;
const HEIF = /\.hei[cf]$/i;

export const isVideo = (/** @type {string} */ name) => VIDEO.test(name);
export const isAudio = (/** @type {string} */ name) => AUDIO.test(name);
export const isPlayable = (/** @type {string} */ name) => isVideo(name) || isAudio(name);
export const isPhoto = (/** @type {string} */ name) => PHOTO.test(name);
export const isHeif = (/** @type {string} */ name) => HEIF.test(name);

/** @param {string} name
 * @param {boolean} isFolder */
export function iconNameOf(name, isFolder) {
  if (isFolder) return "folder";
  if (isPlayable(name)) return "video";
  return isPhoto(name) ? "photo" : "file";
}
