// What the player offers for a video that was overwritten with something else.
import { announce, button, byId, moment } from "./forms.js";
import { encodePath } from "./path.js";
import { restore } from "./restore.js";
import { ask, make } from "./text.js";
import { exactPath, openVersion, previewVerb } from "./versions.js";

/** @typedef {import("./versions.js").Item} Item */

/** @param {Item} version */
async function restoreVersion(version) {
  /** @type {HTMLDialogElement} */ (byId("player")).close();
  announce(await restore([{ path: exactPath(version), ids: [Number(version.id), Number(version.id)] }]));
  dispatchEvent(new Event("library-changed"));
}

/** The trash holds a video whose replacement it has judged damaged. Until that verdict, the newest version is offered.
 * @param {string} path of a file that is no video
 * @returns {Promise<(Node | string)[] | null>} null if the viewer has no earlier version of it */
export async function offerEarlierVersion(path) {
  if (byId("go-trash").hidden) return null;
  /** @type {Item[]} */
  const items = await ask(`/api/trash?path=${encodePath(path)}`).then((answer) => answer.entries, () => []);
  const versions = items.filter((item) => item.type === "file" && item.size > 0 && exactPath(item) === path);
  const version = versions.filter((item) => item.hold).at(-1) ?? versions.at(-1);
  if (!version) return null;
  return [`This file cannot be played, and may be damaged. The trash has its version from before ${moment(version.time_s)}.`,
    make("span", { className: "buttons" },
      previewVerb(version) ? button("Play that version", () => openVersion(version), { id: "play-earlier" }) : null,
      button("Restore it", () => restoreVersion(version), { id: "restore-earlier" }))];
}
