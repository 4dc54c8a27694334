// The trash: what was deleted or overwritten, the newest first, with a deleted folder as one row.
import { announce, button, byId, listRow, messageOf, moment, post, showForm, withButtons } from "./forms.js";
import { encodePath, folderOf, readable } from "./path.js";
import { ask, bytes, count, make } from "./text.js";
import { exactPath, showVersions } from "./versions.js";

/** @typedef {import("./versions.js").Item} Item */
/** @typedef {{top: Item, inside: Item[]}} Group */

const PAGE_ROWS = 200;
const section = byId("trash");

/** @param {string} path */
async function restore(path) {
  try {
    /** @type {{changes: {path: string, path_hex?: string, error?: string}[]}} */
    const { changes } = await post(`/api/restore?path=${encodePath(path)}`);
    const failed = changes.filter((change) => change.error);
    const what = `“${readable(changes.length === 1 ? exactPath(/** @type {Item} */ (changes[0])) : path)}”`;
    announce(failed.length ? `${count(failed.length, "item")} could not be restored. ${failed[0].path}: ${withButtons(failed[0].error ?? "")}.` : `Restored ${what}.`);
  } catch (error) {
    announce(messageOf(error));
  }
  await load();
  byId("content").focus();
}

/** Put each item into the group of the topmost deleted folder above it.
 * @param {Item[]} entries */
function groupsOf(entries) {
  // A path is restored from its newest entry, so older ones are left out.
  const newest = new Map(entries.map((item) => [exactPath(item), item]));
  /** @type {Map<Item, Group>} */
  const groups = new Map();
  for (const [path, item] of newest) {
    let top = item;
    for (let above = folderOf(path); above; above = folderOf(above)) {
      const folder = newest.get(above);
      if (folder?.type === "directory" && folder.time_s >= item.time_s) top = folder;
    }
    if (!groups.has(top)) groups.set(top, { top, inside: [] });
    if (top !== item) groups.get(top)?.inside.push(item);
  }
  return [...groups.values()].reverse().sort((a, b) => b.top.time_s - a.top.time_s);
}

/** @param {string} path "" for all */
async function release(path) {
  await showForm({ title: path ? `Release “${readable(path)}”?` : "Release all held files?", verb: "Release", isDangerous: true,
    content: ["These files are held because their loss looked like an accident or an attack. Once released, they expire like any other, and give way to new data."],
    submit: async () => announce(`Released ${count((await post(`/api/release?path=${encodePath(path)}`)).released, "file")}.`) });
  await load();
}

/** @param {Item[]} entries */
async function empty(entries) {
  const files = entries.filter((item) => item.type !== "directory" && !item.hold);
  await showForm({ title: "Empty the trash?", verb: "Empty the trash", isDangerous: true, submit: () => post("/api/empty-trash"),
    content: [`This deletes ${count(files.length, "file")}, ${bytes(sizeOf(files))} in all, permanently. Held files stay. Earlier changes can no longer be undone.`] });
  await load();
}

const sizeOf = (/** @type {Item[]} */ items) => items.reduce((sum, item) => sum + Number(item.size), 0);

/** @param {Group} group
 * @returns {HTMLElement} */
function row({ top, inside }) {
  const path = exactPath(top);
  const files = inside.filter((item) => item.type !== "directory");
  const isHeld = [top, ...inside].some((item) => item.hold);
  const named = (/** @type {string} */ verb) => ({ attributes: { "aria-label": `${verb} ${readable(path)}` } });
  const restoreButton = button("Restore", () => {
    restoreButton.onclick = null; // A second click would restore an older version.
    restore(path);
  }, named("Restore"));
  const open = button("Show files", () => {
    element.after(make("li", { className: "inside" }, ...paged(files.map((item) => ({ top: item, inside: [] })))));
    restoreButton.focus();
    open.remove();
  }, named("Show files of"));
  const what = top.type === "directory" ? `Folder with ${count(files.length, "file")}, ${bytes(sizeOf(files))}` : bytes(top.size);
  const element = listRow(readable(path), `${what} · ${top.change} ${moment(top.time_s)}`,
    files.length ? open : null, isHeld ? button("Release", () => release(path), named("Release")) : null, restoreButton);
  if (isHeld) element.firstChild.append(make("span", { className: "trouble", textContent: "Held: it does not expire until it is released" }));
  return element;
}

/** @param {Group[]} groups */
function paged(groups) {
  const list = make("ul", { className: "listing" }, ...groups.splice(0, PAGE_ROWS).map(row));
  const more = button("Show more", () => {
    list.append(...groups.splice(0, PAGE_ROWS).map(row));
    more.hidden = groups.length === 0;
  }, { hidden: groups.length === 0 });
  return [list, more];
}

async function load() {
  try {
    /** @type {{entries: Item[], trash: {days: number}}} */
    const { entries, trash } = await ask("/api/trash");
    section.replaceChildren(make("div", { className: "bar" }, make("h2", { textContent: "Trash" }),
      make("p", { textContent: trash.days ? `Files are kept for up to ${count(trash.days, "day")}.` : "The trash is turned off." })),
    make("div", { className: "tools", hidden: !trash.days },
      button("Undo changes", () => showVersions("", false), { id: "undo" }),
      button("Release all", () => release(""), { id: "release", hidden: !entries.some((item) => item.hold) }),
      button("Empty the trash", () => empty(entries), { id: "empty", disabled: entries.length === 0 })),
    ...(entries.length ? paged(groupsOf(entries)) : [make("p", { textContent: "The trash is empty." })]));
  } catch (error) {
    section.replaceChildren(make("p", { className: "note", textContent: messageOf(error) }));
  }
}

/** @param {boolean} isRefresh keeps the result of the last action */
export function showTrash(isRefresh) {
  document.title = "Trash – V-Stack";
  if (!isRefresh) {
    announce("");
    section.replaceChildren();
  }
  return load();
}
