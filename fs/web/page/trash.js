// The trash: what was deleted or overwritten, the newest first, and a button to restore each.
import { announce, button, byId, messageOf, post } from "./forms.js";
import { decodePath, encodePath, readable } from "./path.js";
import { ask, bytes, count, make } from "./text.js";

/** @typedef {{path: string, path_hex?: string, type: string, change: string, time_s: number, size: number}} Item */

const PAGE_ROWS = 200;
const section = byId("trash");

const exactPath = (/** @type {Item} */ item) => (item.path_hex ? decodePath(item.path_hex.replace(/../g, "%$&")) : item.path);

/** @param {string} path */
async function restore(path) {
  try {
    /** @type {{changes: {path: string, path_hex?: string, error?: string}[]}} */
    const { changes } = await post(`/api/restore?path=${encodePath(path)}`);
    const failed = changes.filter((change) => change.error);
    const what = changes.length === 1 ? `“${readable(exactPath(/** @type {Item} */ (changes[0])))}”` : count(changes.length, "item");
    announce(failed.length ? `${count(failed.length, "item")} could not be restored. ${failed[0].path}: ${failed[0].error}.` : `Restored ${what}.`);
  } catch (error) {
    announce(messageOf(error));
  }
  await load();
  byId("content").focus();
}

/** @param {Item} item */
function row(item) {
  const path = exactPath(item);
  const isFolder = item.type === "directory";
  const when = new Date(item.time_s * 1000).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" });
  const restoreButton = button("Restore", () => {
    restoreButton.onclick = null; // A second click would restore an older version.
    restore(path);
  }, { attributes: { "aria-label": `Restore ${readable(path)}` } });
  return make("li", {}, make("span", { className: "label" },
    make("span", { className: "name", textContent: readable(path) }),
    make("span", { className: "facts", textContent: `${isFolder ? "Folder" : bytes(item.size)} · ${item.change} ${when}` })), restoreButton);
}

async function load() {
  try {
    /** @type {{entries: Item[], trash: {days: number}}} */
    const { entries, trash } = await ask("/api/trash");
    // A path is restored from its newest entry, so older ones are left out.
    const items = [...new Map(entries.map((item) => [exactPath(item), item])).values()].reverse().sort((a, b) => b.time_s - a.time_s);
    const list = make("ul", {}, ...items.splice(0, PAGE_ROWS).map(row));
    const more = button("Show more", () => {
      list.append(...items.splice(0, PAGE_ROWS).map(row));
      more.hidden = items.length === 0;
    }, { hidden: items.length === 0 });
    section.replaceChildren(make("div", { className: "bar" }, make("h2", { textContent: "Trash" }),
      make("p", { textContent: trash.days ? `Files are kept for up to ${count(trash.days, "day")}.` : "The trash is turned off." })),
    entries.length ? list : make("p", { textContent: "The trash is empty." }), more);
  } catch (error) {
    section.replaceChildren(make("p", { className: "note", textContent: messageOf(error) }));
  }
}

export function showTrash() {
  document.title = "Trash – V-Stack";
  announce("");
  section.replaceChildren();
  return load();
}
