// Paths in the library. A file name is bytes, which need not be UTF-8. In the page's strings, each byte that is not
// valid UTF-8 is a lone surrogate, U+DC80 to U+DCFF (as in Python's "surrogateescape"). Put a path into a URL with
// encodePath(), never with encodeURIComponent() or URLSearchParams, and show it with readable().

const ESCAPE = 0xdc00;
const ESCAPED_BYTE = /[\udc80-\udcff]/gu;
// One percent-encoded character of any length, or else one byte.
const ENCODED = /%[cd][\da-f]%[89ab][\da-f]|%e[\da-f](?:%[89ab][\da-f]){2}|%f[0-4](?:%[89ab][\da-f]){3}|%[\da-f]{2}/gi;

/** Percent-encode the bytes of a path. Slashes stay.
 * @param {string} path */
export function encodePath(path) {
  return Array.from(path, (character) => {
    const byte = character.charCodeAt(0) - ESCAPE;
    if (byte >= 0x80 && byte <= 0xff) return `%${byte.toString(16).toUpperCase()}`;
    return character === "/" ? "/" : encodeURIComponent(character);
  }).join("");
}

/** The inverse of encodePath(). A percent sign that encodes nothing stays.
 * @param {string} text */
export function decodePath(text) {
  return text.replace(ENCODED, (encoded) => {
    try {
      return decodeURIComponent(encoded);
    } catch {
      return String.fromCharCode(...encoded.split("%").slice(1).map((hex) => ESCAPE + parseInt(hex, 16)));
    }
  });
}

/** A path as text for people. Bytes that are not UTF-8 become U+FFFD.
 * @param {string} path */
export function readable(path) {
  return path.replace(ESCAPED_BYTE, "\ufffd");
}

/** @param {string} path */
export const folderOf = (path) => path.slice(0, Math.max(path.lastIndexOf("/"), 0));

/** @param {string} path */
export const nameOf = (path) => readable(path.slice(path.lastIndexOf("/") + 1));

/** An entry of a listing, with its exact `path` and a readable `name`.
 * @template {{url_path: string}} T
 * @param {T} entry */
export function withExactPath(entry) {
  const path = decodePath(entry.url_path);
  return { ...entry, path, name: nameOf(path) };
}

/** The page's URL for a folder.
 * @param {string} path */
export const folderLink = (path) => `#/${encodePath(path)}`;

/** The page's URL for a video.
 * @param {string} path */
export const videoLink = (path) => `#play=${encodePath(path)}`;

/** If the session has expired, go to the sign-in form, which leads back here.
 * @template {{status: number}} T
 * @param {T} response */
export function checkSession(response) {
  if (response.status === 401) location.replace(`/sign-in.html${location.search}${location.hash}`);
  return response;
}

/** The path of the video that the current URL names, or null. */
export const videoInAddress = () => (location.hash.startsWith("#play=") ? decodePath(location.hash.slice(6)) : null);
