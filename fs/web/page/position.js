// What this browser remembers for each user: positions in videos, and preferred languages. Storage that is disabled
// or full only means that nothing is remembered.

const POSITIONS_MAX = 500;
const START_S = 5; // A position before this is not worth keeping.
const CREDITS_S = 120; // Within this time from the end, but at most 5% of the video, it counts as watched.

let viewer = "";

/** @param {string} name of the user who is signed in, or "" */
export function setViewer(name) {
  viewer = name;
}

/** @param {string} key @returns {unknown} */
export function recall(key) {
  try {
    return JSON.parse(localStorage.getItem(`vstack-${key}:${viewer}`) ?? "null");
  } catch {
    return null;
  }
}

/** @param {string} key @param {unknown} value */
export function remember(key, value) {
  try {
    localStorage.setItem(`vstack-${key}:${viewer}`, JSON.stringify(value));
  } catch {
    // See above.
  }
}

/** @returns {{path: string, size?: number, time: number}[]} the most recent first */
function positions() {
  const all = recall("positions");
  return Array.isArray(all) ? all : [];
}

/** Where to resume, in seconds. A file of another size is another video.
 * @param {{path: string, size?: number}} entry */
export const savedPosition = ({ path, size }) => positions().find((p) => p.path === path && p.size === size)?.time ?? 0;

/** @param {{path: string, size?: number}} entry @param {number} time @param {number} duration */
export function savePosition({ path, size }, time, duration) {
  const others = positions().filter((p) => p.path !== path).slice(0, POSITIONS_MAX - 1);
  const isUnfinished = time >= START_S && !(duration - time <= Math.min(CREDITS_S, duration / 20) && duration < Infinity);
  remember("positions", isUnfinished ? [{ path, size, time }, ...others] : others);
}
