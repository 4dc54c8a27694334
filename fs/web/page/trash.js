// The trash: what was deleted or overwritten, the newest first. A row is one deletion, and restores just that.
import { announce, button, byId, iconButton, messageOf, post, showForm } from "./forms.js";
import { isPerson } from "./grants.js";
import { icon } from "./icons.js";
import { iconNameOf } from "./kinds.js";
import { encodePath, folderOf, nameOf, readable } from "./path.js";
import { restore } from "./restore.js";
import { ask, bytes, count, make } from "./text.js";
import { exactPath, openVersion, previewVerb, showVersions } from "./versions.js";

/** @typedef {import("./versions.js").Item} Item */
/** @typedef {{top: Item, inside: Item[]}} Group */

const PAGE_ROWS = 200;
const DAY_S = 86400;
const list = byId("trash-list");
const bar = byId("trash-selection");
const words = /** @type {HTMLInputElement} */ (byId("trash-words"));
/** @type {WeakMap<Element, Group>} */
const groupOf = new WeakMap();
/** @type {Item[]} */
let entries = [];
const ROUTINE_DAYS = 7;
let days = 0;
let showAllRows = () => {};
let isRestoring = false;

const filesOf = (/** @type {Item[]} */ items) => items.filter((item) => item.type !== "directory");
const sizeOf = (/** @type {Item[]} */ items) => filesOf(items).reduce((sum, item) => sum + Number(item.size), 0);
const isHeld = (/** @type {Group} */ { top, inside }) => [top, ...inside].some((item) => item.hold);
const boxes = () => /** @type {HTMLInputElement[]} */ ([...list.querySelectorAll("tbody input")]);

/** Put each item into the group of the topmost folder that it was deleted with.
 * @param {Item[]} items the oldest first */
function groupsOf(items) {
  const itemOf = new Map(items.map((item) => [item.id, item]));
  // Of the versions of a path, the newest is shown, and the newest held one, which may be the last good one.
  const versions = items.filter((item) => item.change !== "deleted");
  const newestOf = (/** @type {Item[]} */ some) => new Map(some.map((item) => [exactPath(item), item])).values();
  const shownVersions = new Set([...newestOf(versions), ...newestOf(versions.filter((item) => item.hold))]);
  /** @type {Map<Item, Group>} */
  const groups = new Map();
  for (const item of items.filter((one) => one.change === "deleted" || shownVersions.has(one))) {
    let top = item;
    for (let above = itemOf.get(item.deleted_with); above; above = itemOf.get(above.deleted_with)) top = above;
    if (!groups.has(top)) groups.set(top, { top, inside: [] });
    if (top !== item) groups.get(top)?.inside.push(item);
  }
  return [...groups.values()].sort((a, b) => b.top.time_s - a.top.time_s || Number(b.top.id) - Number(a.top.id));
}

// ---- the selection ----

/** A file of a selected folder is left out, because it returns with that. */
function selected() {
  const groups = boxes().filter((box) => box.checked).flatMap((box) => groupOf.get(box) ?? []);
  const covered = new Set(groups.flatMap((group) => group.inside));
  return groups.filter((group) => !covered.has(group.top));
}

/** @param {Group} group
 * @returns {import("./restore.js").Target} */
const targetOf = ({ top, inside }) => ({ path: exactPath(top), ids: [Number((inside[0] ?? top).id), Number(top.id)] });

async function restoreSelected() {
  if (isRestoring) return;
  isRestoring = true;
  const heldFirst = selected().sort((a, b) => Number(isHeld(b)) - Number(isHeld(a)));
  announce(await restore(heldFirst.map(targetOf)));
  await load();
  isRestoring = false;
  byId("content").focus();
}

/** @param {string[]} paths [""] for all */
async function release(paths) {
  const what = paths.length === 1 ? `“${readable(paths[0])}”` : count(paths.length, "item");
  await showForm({ title: paths[0] ? `Release ${what}?` : "Release all held files?", verb: "Release", isDangerous: true,
    content: ["These files are held because their loss looked like an accident or an attack. Once released, they expire like any other, and give way to new data."],
    async submit() {
      let released = 0;
      for (const path of paths) released += Number((await post(`/api/release?path=${encodePath(path)}`)).released);
      announce(`Released ${count(released, "file")}.`);
    } });
  await load();
}

async function empty() {
  const files = filesOf(entries).filter((item) => !item.hold);
  await showForm({ title: "Empty the trash?", verb: "Empty the trash", isDangerous: true, submit: () => post("/api/empty-trash"),
    content: [`This deletes ${count(files.length, "file")}, ${bytes(sizeOf(files))} in all, permanently. Held files stay. Earlier changes can no longer be undone.`] });
  await load();
}

const summary = make("strong", { attributes: { role: "status" } });
const previewButton = button("Play", () => openVersion(selected()[0].top), { id: "trash-preview" });
const releaseButton = button("Release", () => release(selected().filter(isHeld).map(({ top }) => exactPath(top))), { id: "release-selected" });
const restoreButton = button("Restore", restoreSelected, { id: "restore", className: "button primary" });
restoreButton.prepend(icon("undo"));
bar.append(summary, previewButton, releaseButton, restoreButton, iconButton("close", "Clear the selection", () => selectAll(false)));

function updateSelection() {
  const groups = selected();
  const verb = groups.length === 1 ? previewVerb(groups[0].top) : "";
  bar.hidden = groups.length === 0;
  summary.textContent = `${groups.length} selected`;
  previewButton.hidden = !verb;
  previewButton.textContent = verb;
  releaseButton.hidden = isPerson() || !groups.some(isHeld);
}

/** @param {boolean} isChecked */
function selectAll(isChecked) {
  if (isChecked) showAllRows();
  for (const box of list.querySelectorAll("input")) box.checked = isChecked;
  updateSelection();
}

// ---- the table ----

/** "Deleted today, 09:41"
 * @param {Item} item */
function changeText(item) {
  const date = new Date(item.time_s * 1000);
  const isDaysAgo = (/** @type {number} */ n) => new Date(Date.now() - n * DAY_S * 1000).toDateString() === date.toDateString();
  const day = ["today", "yesterday"].find((_, n) => isDaysAgo(n)) ?? date.toLocaleDateString("en", { day: "numeric", month: "long" });
  return `${item.change === "deleted" ? "Deleted" : "Replaced"} ${day}, ${date.toLocaleTimeString("en", { timeStyle: "short", hour12: false })}`;
}

/** A released file stays longer than this says.
 * @param {Item} item */
function expiryText(item) {
  const keptDays = item.class === "routine" ? Math.min(days, ROUTINE_DAYS) : days;
  const leftS = item.time_s + keptDays * DAY_S - Date.now() / 1000;
  if (leftS >= DAY_S) return `in ${count(Math.floor(leftS / DAY_S + 0.01), "day")}`;
  return leftS >= 3600 ? `in ${count(Math.floor(leftS / 3600), "hour")}` : "soon";
}

/** @param {Group} group
 * @returns {HTMLElement} */
function row(group, className = "") {
  const { top, inside } = group;
  const path = exactPath(top);
  const files = filesOf(inside);
  const box = make("input", { type: "checkbox", attributes: { "aria-label": `Select ${readable(path)}` } });
  const open = make("button", { type: "button", textContent: `Show ${count(files.length, "file")}`, onclick() {
    const next = files.splice(0, PAGE_ROWS).map((item) => row({ top: item, inside: [] }, "inside"));
    last.after(...next);
    last = next[next.length - 1];
    open.textContent = `Show ${files.length} more`;
    if (files.length > 0) return;
    box.focus();
    open.remove();
  } });
  const cell = (/** @type {string} */ textContent, props = {}) => make("td", { textContent, ...props });
  const element = make("tr", { className }, make("td", {}, box),
    make("th", { scope: "row" }, icon(iconNameOf(path, top.type === "directory")), nameOf(path), files.length ? open : null),
    cell(readable(folderOf(path)).replaceAll("/", " / ") || "Library"), cell(changeText(top)), cell(bytes(sizeOf([top, ...inside]))),
    isHeld(group) ? make("td", {}, make("b", { className: "trouble", textContent: "Held", title: "It stays until it is restored or released." }))
      : cell(expiryText(top), { className: "expiry" }));
  let last = element;
  groupOf.set(box, group);
  return element;
}

function render() {
  const wanted = words.value.toLowerCase().split(" ");
  const groups = groupsOf(entries.filter((item) => wanted.every((word) => readable(exactPath(item)).toLowerCase().includes(word))));
  const body = make("tbody");
  const showRows = (/** @type {number} */ rows) => {
    for (const group of groups.splice(0, rows)) body.append(row(group));
    more.hidden = groups.length === 0;
  };
  const more = button("Show more", () => showRows(PAGE_ROWS));
  const all = make("input", { type: "checkbox", onchange: () => selectAll(all.checked), attributes: { "aria-label": "Select all" } });
  const heads = ["Name", "Was in", "Change", "Size", "Expires"].map((textContent) => make("th", { scope: "col", textContent }));
  showAllRows = () => showRows(Infinity);
  if (groups.length === 0) list.replaceChildren(make("div", { className: "empty" }, icon("trash"), entries.length ? "No name has all of these words." : "The trash is empty."));
  else list.replaceChildren(make("div", { className: "card" }, make("table", {}, make("thead", {}, make("tr", {}, make("td", {}, all), ...heads)), body)), more);
  showRows(PAGE_ROWS);
  updateSelection();
}

async function load() {
  try {
    ({ entries, trash: { days } } = await ask("/api/trash"));
  } catch (error) {
    byId("trash-note").textContent = messageOf(error);
    return;
  }
  byId("trash-total").textContent = entries.length ? `${count(filesOf(entries).length, "file")}, ${bytes(sizeOf(entries))}` : "";
  byId("trash-note").textContent = days ? `Files stay for up to ${count(days, "day")}. When the disks are nearly full, the oldest go sooner, but a last copy stays for a week.`
    : "The trash is turned off, so deletions are final.";
  byId("undo").hidden = isPerson() || !days;
  byId("release").hidden = isPerson() || !entries.some((item) => item.hold);
  byId("empty").hidden = isPerson();
  byId("empty").toggleAttribute("disabled", entries.length === 0);
  render();
}

list.addEventListener("change", updateSelection);
words.addEventListener("input", render);
byId("undo").addEventListener("click", () => showVersions("", false));
byId("trash-select-all").addEventListener("click", () => selectAll(true));
byId("release").addEventListener("click", () => release([""]));
byId("empty").addEventListener("click", empty);

/** @param {boolean} isRefresh keeps the result of the last action */
export function showTrash(isRefresh) {
  document.title = "Trash – V-Stack";
  if (!isRefresh) {
    announce("");
    words.value = "";
    list.replaceChildren();
  }
  return load();
}

export function hideTrash() {
  selectAll(false);
}
