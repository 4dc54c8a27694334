// What the player and the photo viewer say about a file whose data is missing.
import { byId } from "./forms.js";
import { encodePath } from "./path.js";
import { ask, make } from "./text.js";

/** @param {string} path
 * @returns {Promise<(Node | string)[] | null>} null if the file is not known to be lost */
export async function explainIfLost(path) {
  const state = await ask(`/api/film?path=${encodePath(path)}`).then((page) => page.entries[0].state, () => "");
  const cause = "This file cannot be read, because too many of the disks that hold it are missing or damaged. Do not delete it: it may come back with them. ";
  if (state !== "lost") return null;
  if (byId("go-storage").hidden) return [cause, "Tell the administrator of this library."];
  return [cause, make("a", { href: "#storage", textContent: "See what to do." })];
}
