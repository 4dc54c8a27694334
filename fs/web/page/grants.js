// What a person may change. The top of their library has the folders that they were granted, and is itself read-only.
import { withExactPath } from "./path.js";
import { ask } from "./text.js";

/** The names of the folders that the person may write; null for any other viewer.
 * @type {Set<string> | null} */
let writable = null;

export const isPerson = () => writable !== null;

/** Whether the grants let the viewer add to this folder, and remove from it.
 * @param {string} folder */
export const grantsAllow = (folder) => writable === null || writable.has(folder.split("/")[0]);

/** Call this only for a person. */
export async function loadGrants() {
  /** @type {{entries: (import("./library.js").Entry & {access?: string})[]}} */
  const { entries } = await ask("/api/list?all=1&limit=1000").catch(() => ({ entries: [] }));
  writable = new Set(entries.filter((entry) => entry.access === "write").map((entry) => withExactPath(entry).path));
  return writable.size;
}
