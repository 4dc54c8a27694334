// Returns a file, a folder or the library to an earlier state, after a preview of the changes.
import { announce, button, messageOf, moment, post, showForm } from "./forms.js";
import { isPhoto, isPlayable } from "./kinds.js";
import { decodePath, encodePath, nameOf, readable } from "./path.js";
import { play } from "./player.js";
import { ask, bytes, count, make } from "./text.js";
import { viewPhotos } from "./viewer.js";

/** @typedef {{id?: number, path: string, path_hex?: string, type: string, change: string, time_s: number, size: number, hold?: string,
 *   snapshot?: string, class?: string, deleted_with?: number}} Item */
/** @typedef {{path: string, path_hex?: string, action: string, was?: string, error?: string, name_taken?: boolean, last_copy?: boolean}} Change */

const PREVIEW_ROWS = 100;
const TIMES_MAX = 50;
const BURST_S = 60; // In a folder, changes that are this close together are offered as one.
const AGES = [[600, "10 minutes ago"], [3600, "An hour ago"], [86400, "A day ago"]];
/** @type {Record<string, string>} */
const VERBS = { restore: "Restore", remove: "Delete", rename: "Rename back to", revert: "Revert the content of" };

export const exactPath = (/** @type {Item | Change} */ item) => (item.path_hex ? decodePath(item.path_hex.replace(/../g, "%$&")) : item.path);

/** "Play", "View", or "" if the page cannot show this version.
 * @param {Item} item */
export function previewVerb(item) {
  if (!item.snapshot || item.type === "directory") return "";
  if (isPlayable(item.path)) return "Play";
  return isPhoto(item.path) ? "View" : "";
}

/** Show a deleted or overwritten file from the snapshot just before that change.
 * @param {Item} item */
export function openVersion(item) {
  const path = `.vstack/snapshots/${item.snapshot}/${exactPath(item)}`;
  const entry = { path, name: `${nameOf(path)}, as before ${moment(item.time_s)}`, size: item.size, isVersion: true };
  if (isPhoto(item.path)) viewPhotos(entry);
  else play(entry);
}

/** The times just before each change, the newest first.
 * @param {Item[]} items
 * @param {boolean} isFile */
function timesOf(items, isFile) {
  /** @type {Item[][]} */
  const bursts = [];
  let last = -Infinity;
  for (const item of [...items].sort((a, b) => a.time_s - b.time_s)) {
    if (item.time_s - last > (isFile ? 0 : BURST_S)) bursts.push([]);
    bursts.at(-1)?.push(item);
    last = item.time_s;
  }
  return bursts.slice(-TIMES_MAX).reverse().map(([first, ...rest]) => new Option(`Before ${moment(first.time_s)} (${
    isFile ? bytes(first.size) : `${count(rest.length + 1, "item")} deleted or overwritten`})`, String(first.time_s)));
}

/** A sentence about the content that these changes take from the library, or "".
 * @param {Change[]} changes
 * @param {string} verb */
function lastCopiesText(changes, verb) {
  const files = changes.filter((change) => change.last_copy).length;
  return files ? ` The newer content of ${count(files, "file")} ${verb} to the trash, where it expires. It may be the last copy.` : "";
}

/** @param {string} path
 * @param {boolean} isFile */
export async function showVersions(path, isFile) {
  /** @type {Item[]} */
  const items = await ask(`/api/trash?path=${encodePath(path)}`).then((answer) => answer.entries, () => []);
  const now = Math.floor(Date.now() / 1000);
  /** @type {HTMLSelectElement} */
  const time = make("select", {}, ...timesOf(items, isFile), ...AGES.map(([age, text]) => new Option(String(text), String(now - Number(age)))));
  const summary = make("p", { attributes: { role: "status" } });
  const list = make("ul", { className: "folders preview", tabIndex: 0, attributes: { "aria-label": "Preview" } });
  const url = () => `/api/undo?path=${encodePath(path)}&since=${time.value}`;
  const chosen = () => (isFile ? items.find((item) => String(item.time_s) === time.value && previewVerb(item)) : undefined);
  const open = button("", () => openVersion(/** @type {Item} */ (chosen())), { id: "open-version" });
  let previewed = "";

  async function preview() {
    const mine = url();
    const version = chosen();
    open.hidden = !version;
    open.textContent = version ? `${previewVerb(version)} this version` : "";
    summary.textContent = "Finding the changes …";
    list.replaceChildren();
    /** @type {{changes: Change[], history_begins_s?: number, error?: string}} */
    const { changes, history_begins_s: begins, error } = await post(`${mine}&dry_run=1`).catch((failure) => ({ changes: [], error: messageOf(failure) }));
    if (mine !== url()) return;
    previewed = error ? "" : mine;
    summary.textContent = error ?? `${changes.length ? `This makes ${count(changes.length, "change")}.` : "Nothing has changed since then."}${lastCopiesText(changes, "goes")}${
      begins ? ` Changes before ${moment(begins)} are not recorded.` : ""}`;
    list.append(...changes.slice(0, PREVIEW_ROWS).map((change) => make("li", { className: change.error ? "error" : "", textContent:
      `${VERBS[change.action] ?? "Revert the attributes of"} ${readable(exactPath(change))}${change.error ? `: ${change.error}` : ""}` })));
    if (changes.length > PREVIEW_ROWS) list.append(make("li", { textContent: `and ${changes.length - PREVIEW_ROWS} more` }));
  }

  time.addEventListener("change", preview);
  preview();
  return showForm({ title: path ? `Earlier versions of “${readable(path)}”` : "Undo changes in the whole library", verb: "Go back",
    content: [make("label", {}, "Go back to", time), open, summary, list, "What is replaced moves to the trash, so this can be undone too."],
    async submit() {
      if (previewed !== url()) throw new Error("Wait for the preview.");
      const { changes, changed, failed } = await post(url());
      announce(`Made ${count(changed, "change")}.${failed ? ` ${count(failed, "change")} could not be made.` : ""}${lastCopiesText(changes, "went")}`);
      dispatchEvent(new Event("library-changed"));
    } });
}
