// The selected entries of the library, and the bar with the actions on them.
import { move, remove, rename, setRedundancy } from "./actions.js";
import { button, byId, iconButton } from "./forms.js";
import { isPerson } from "./grants.js";
import { isPlayable } from "./kinds.js";
import { shareVideo } from "./share.js";
import { make } from "./text.js";
import { showVersions } from "./versions.js";

/** @typedef {import("./library.js").Entry} Entry */

const bar = byId("selection");
const list = byId("entries");
/** @type {WeakMap<HTMLInputElement, Entry>} */
const entryOf = new WeakMap();
/** @type {HTMLInputElement | null} */
let anchor = null; // where a range starts
let isRunning = false;
let mayShare = false;
let loadAll = async () => {};

/** @param {typeof loadAll} value loads the entries that are not shown yet */
export function setLoader(value) {
  loadAll = value;
}

const boxes = () => [...list.querySelectorAll("input")];
export const selected = () => boxes().filter((box) => box.checked).flatMap((box) => entryOf.get(box) ?? []);

/** @param {(entries: Entry[]) => Promise<void>} action */
async function run(action) {
  const entries = selected();
  if (isRunning || entries.length === 0 || (action === rename && entries.length > 1)) return;
  isRunning = true;
  await action(entries).finally(() => { isRunning = false; });
  delete list.dataset.selecting;
  updateSelection();
  if (document.activeElement === document.body) byId("content").focus();
}

/** @param {boolean} isChecked */
async function selectAll(isChecked) {
  if (isChecked) await loadAll();
  else delete list.dataset.selecting;
  for (const box of boxes()) box.checked = isChecked;
  if (!isChecked && bar.contains(document.activeElement)) anchor?.focus();
  updateSelection();
}

const summary = make("strong", { attributes: { role: "status" } });
/** @type {(text: string, onclick: () => unknown, props: object) => HTMLButtonElement} */
const item = (text, onclick, props) => button(text, onclick, { className: "", ...props });
const renameItem = item("Rename…", () => run(rename), { id: "rename", title: "F2" });
const shareItem = item("Create a link…", () => run(([entry]) => shareVideo(entry.path)), { id: "share-selected" });
const versionsItem = item("Earlier versions…", () => run(([entry]) => showVersions(entry.path, entry.kind !== "folder")), { id: "versions" });
const redundancyItem = item("Protection…", () => run(setRedundancy), { id: "redundancy" });
const moreButton = iconButton("more", "More", null);
moreButton.setAttribute("popovertarget", "item-menu");
bar.append(summary,
  button("Move", () => run(move), { id: "move" }),
  button("Delete", () => run(remove), { id: "delete", title: "Delete" }),
  moreButton,
  make("div", { id: "item-menu", className: "menu", attributes: { popover: "" } },
    item("Select all", () => selectAll(true), { id: "select-all", title: "Ctrl+A" }), renameItem, shareItem, versionsItem, redundancyItem),
  Object.assign(iconButton("close", "Clear the selection", () => selectAll(false)), { id: "select-none", title: "Escape" }));

/** Call this when the entries have changed, or the library is hidden. */
export function updateSelection() {
  const entries = selected();
  const isOne = entries.length === 1;
  bar.hidden = byId("library").hidden || (entries.length === 0 && !("selecting" in list.dataset));
  summary.textContent = `${entries.length} selected`;
  renameItem.disabled = versionsItem.disabled = !isOne;
  versionsItem.hidden = redundancyItem.hidden = isPerson();
  shareItem.hidden = !mayShare || !isOne || !isPlayable(entries[0].name);
}

/** Links need sign-in. */
export function allowSharing() {
  mayShare = true;
}

// A touch screen cannot hover, so this shows the check boxes.
byId("start-selection").addEventListener("click", () => {
  list.dataset.selecting = "";
  updateSelection();
});

/** @param {Entry} entry
 * @param {boolean} checked */
export function checkbox(entry, checked) {
  /** @type {HTMLInputElement} */
  const box = make("input", { type: "checkbox", checked, attributes: { "aria-label": `Select ${entry.name}` } });
  entryOf.set(box, entry);
  box.addEventListener("click", (event) => {
    const all = event.shiftKey && anchor?.isConnected ? boxes() : [];
    const ends = [all.indexOf(box), all.indexOf(anchor ?? box)];
    for (const other of all.slice(Math.min(...ends), Math.max(...ends) + 1)) other.checked = box.checked;
    anchor = box;
    updateSelection();
  });
  return make("label", { className: "pick" }, box);
}

// A click selects an entry instead of opening it: with Ctrl or Shift, after “Select”, and by touch while others are selected.
list.addEventListener("click", (event) => {
  const box = /** @type {Element} */ (event.target).closest(".tile")?.parentElement?.querySelector("input");
  const isSelecting = "selecting" in list.dataset || (/** @type {PointerEvent} */ (event).pointerType === "touch" && !bar.hidden);
  if (!box || !(isSelecting || event.ctrlKey || event.metaKey || event.shiftKey)) return;
  event.preventDefault();
  event.stopPropagation();
  box.dispatchEvent(new MouseEvent("click", { shiftKey: event.shiftKey }));
}, { capture: true });

addEventListener("keydown", (event) => {
  if (!list.checkVisibility() || document.querySelector("dialog[open], .menu:popover-open") || event.target === byId("words")) return;
  if (event.key === "a" && (event.ctrlKey || event.metaKey) && boxes().length) selectAll(true);
  else if (bar.hidden) return;
  else if (event.key === "F2") run(rename);
  else if (event.key === "Delete") run(remove);
  else if (event.key === "Escape") selectAll(false);
  else if (event.key === "F10" && event.shiftKey) /** @type {HTMLElement} */ (bar.querySelector("button:enabled")).focus();
  else return;
  event.preventDefault();
});
