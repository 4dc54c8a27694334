// The library: videos, photos and folders as tiles or as a list, a page at a time.
import { downloadFolder, newFolder } from "./actions.js";
import { announce, byId, messageOf } from "./forms.js";
import { grantsAllow, isPerson } from "./grants.js";
import { icon } from "./icons.js";
import { iconNameOf, isPhoto, isPlayable } from "./kinds.js";
import { encodePath, folderLink, folderOf, nameOf, readable, withExactPath } from "./path.js";
import { play } from "./player.js";
import { checkbox, selected, setLoader, updateSelection } from "./selection.js";
import { address, ask, bytes, count, duration, make, redundancy, redundancyMeaning } from "./text.js";
import { showVersions } from "./versions.js";
import { viewPhotos } from "./viewer.js";

/** @typedef {{name: string, path: string, url_path: string, kind: string, modified_s?: number, size?: number,
 *   duration_ms?: number, redundancy?: string, views?: number, state?: string}} Entry */
/** @typedef {{entries: Entry[], total: number, next_offset?: number, incomplete?: boolean, hidden?: number}} Page */
/** @typedef {{kind: "folder" | "search" | "recent" | "link", url: string, noun: string, empty: string, hint?: string, suffix?: string}} View */

const TOP_FOLDERS_MAX = 8;
const SEARCH_ROWS = 24;
const PAGE_ROWS_MAX = 1000; // the server's limit
const SEARCH_PAUSE_MS = 150; // after the last key, before the server checks its index for changes
/** @type {Record<string, string>} */
const TROUBLES = { lost: "Cannot be played", uploading: "Still being uploaded" };

const entries = byId("entries");
const counter = byId("count");
const more = byId("more");
const sort = /** @type {HTMLSelectElement} */ (byId("sort"));
const layout = byId("layout");
const allFiles = byId("all-files");
let folder = "";
let rights = { createsFolders: false, manages: false };
/** @type {View | null} */
let view = null;
let request = new AbortController();
/** @type {number | undefined} */
let nextOffset;
/** Where each view was left, for the way back.
 * @type {Map<string, {rows: number, top: number, path?: string}>} */
const places = new Map();
/** The views whose pictures are mostly upright, so that a return to them does not change their layout.
 * @type {Set<string>} */
const posterViews = new Set();
/** @type {WeakMap<Element, Entry>} */
const entryOf = new WeakMap();
let isAway = false;
/** @type {string | undefined} */
let lastUsed;
history.scrollRestoration = "manual";

export const currentFolder = () => folder;
/** Whether the viewer may move and delete what is in this folder. */
const mayEditIn = (/** @type {string} */ path) => rights.manages || (isPerson() && grantsAllow(path));
const mayAddTo = (/** @type {string} */ path) => rights.createsFolders && grantsAllow(path);

/** @param {typeof rights} value */
export function setRights(value) {
  rights = value;
}

/** @param {string} path
 * @param {string} [title] of a view that is not a folder */
function showCrumbs(path, title) {
  const parts = path ? path.split("/") : [];
  const names = ["Library", ...parts.map(readable), ...(title ? [title] : [])];
  const links = names.slice(0, -1).map((textContent, i) => make("a", { href: folderLink(parts.slice(0, i).join("/")), textContent }));
  byId("crumbs").replaceChildren(...links, names[names.length - 1]);
  markTopFolder();
}

/** The side bar marks the top-level folder of the view, or else the library. */
export function markTopFolder() {
  const links = /** @type {HTMLAnchorElement[]} */ ([...byId("top-folders").children]);
  const isFolderView = !byId("library").hidden && !byId("go-recent").ariaCurrent;
  for (const link of links) link.ariaCurrent = isFolderView && link.hash === folderLink(folder.split("/")[0]) ? "true" : null;
}

export async function loadTopFolders() {
  /** @type {Page} */
  const page = await ask(`/api/list?limit=${TOP_FOLDERS_MAX}`).catch(() => ({ entries: [] }));
  byId("top-folders").replaceChildren(...page.entries.filter((entry) => entry.kind === "folder").map(withExactPath)
    .map((entry) => make("a", { href: folderLink(entry.path), textContent: entry.name })));
  markTopFolder();
}

/** Tiles have the shape of a poster if most pictures that have arrived are upright. */
function chooseShape() {
  const [loaded, upright] = ["loaded", "upright"].map((mark) => entries.querySelectorAll(`img[data-${mark}]`).length);
  if (!view || loaded === 0) return;
  if (entries.toggleAttribute("data-posters", 2 * upright > loaded)) posterViews.add(view.url);
  else posterViews.delete(view.url);
}

/** @param {Entry} entry */
function picture(entry) {
  const element = make("span", { className: "picture" }, icon(iconNameOf(entry.name, entry.kind === "folder")));
  if (entry.kind !== "file" || isPhoto(entry.name)) {
    const image = make("img", { alt: "", loading: "lazy", decoding: "async" });
    image.addEventListener("error", () => image.remove()); // It has no thumbnail.
    image.addEventListener("load", () => {
      image.toggleAttribute("data-loaded", true);
      image.toggleAttribute("data-upright", image.naturalHeight > image.naturalWidth);
      if (scrollY === 0) chooseShape(); // Further down, a change of shape would move what is being looked at.
    });
    image.src = address(`/frame?path=${encodePath(entry.path)}&at=${entry.modified_s}`); // cacheable until it changes
    element.append(image);
  }
  if (entry.duration_ms) element.append(make("span", { className: "time" }, icon("play"), duration(entry.duration_ms)));
  return element;
}

/** "1 h 44 min"
 * @param {number} ms */
function length(ms) {
  const minutes = Math.round(ms / 60000);
  if (ms < 60000) return `${Math.round(ms / 1000)} s`;
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/** Only those who manage the library see how a file is stored.
 * @param {Entry} entry */
function facts(entry) {
  const date = entry.modified_s && new Date(entry.modified_s * 1000).toLocaleDateString("en", { dateStyle: "medium" });
  const scheme = rights.manages && entry.redundancy !== "metadata" && entry.redundancy;
  const all = [
    ["kind", entry.kind === "folder" && "Folder", ""],
    ["length", entry.duration_ms && length(entry.duration_ms), "length"],
    ["size", entry.size !== undefined && bytes(entry.size), "size"],
    ["scheme", scheme && redundancy(scheme), scheme && redundancyMeaning(scheme)],
    ["views", entry.views && count(entry.views, "view"), "how often it was played"],
    ["date", date, "modified"],
  ];
  return make("span", { className: "facts" },
    ...all.filter(([, text]) => text).map(([className, textContent, title]) => make("span", { className, textContent, title })));
}

/** All photos of the view, including those that the grid has not loaded.
 * @param {AbortSignal} signal */
async function listPhotos(signal) {
  const all = [...entries.querySelectorAll(".tile")].flatMap((element) => entryOf.get(element) ?? []);
  const url = `${view?.url.replace(/&limit=\d+$/, "")}${view?.suffix ?? ""}&limit=${PAGE_ROWS_MAX}`;
  for (let offset = nextOffset; offset;) {
    /** @type {Page} */
    const page = await ask(`${url}&offset=${offset}`, signal);
    all.push(...page.entries.filter(({ kind }) => kind !== "folder" && kind !== "missing").map(withExactPath));
    offset = page.next_offset;
  }
  // A file that is added between two requests moves the others to a later offset.
  return [...new Map(all.filter(({ name }) => isPhoto(name)).map((entry) => [entry.path, entry])).values()];
}

/** @param {Entry} entry */
function tile(entry) {
  const isFolder = entry.kind === "folder";
  const plays = !isFolder && (entry.kind === "film" || isPlayable(entry.name));
  const parent = view?.kind === "search" || view?.kind === "recent" ? readable(folderOf(entry.path)) : "";
  const trouble = entry.state === "lost" && !plays ? "Cannot be read" : TROUBLES[entry.state ?? ""];
  const parts = [
    picture(entry),
    make("span", { className: "label" },
      make("span", { className: "name", textContent: plays ? entry.name.replace(/(?<=.)\.[^.]*$/, "") : entry.name }),
      parent ? make("span", { className: "parent", textContent: `in ${parent}` }) : null,
      trouble ? make("span", { className: "trouble", dataset: { state: entry.state }, textContent: trouble }) : null),
    facts(entry),
  ];
  const props = { className: "tile", title: readable(entry.path) };
  if (isFolder) return make("a", { className: "tile", href: folderLink(entry.path) }, ...parts);
  if (!plays && !isPhoto(entry.name))
    return make("a", { ...props, download: entry.name, href: address(`/file?path=${encodePath(entry.path)}`) }, ...parts);
  const element = make("button", { ...props, type: "button", onclick: () => (isPhoto(entry.name) ? viewPhotos(entry, listPhotos) : play(entry)) }, ...parts);
  entryOf.set(element, entry);
  return element;
}

/** @param {string} text
 * @param {string} [hint] */
function showEmpty(text, hint) {
  byId("empty-view").hidden = !text;
  byId("empty-view").replaceChildren(icon("library"), make("b", { textContent: text }), make("p", { textContent: hint ?? "" }));
}

/** @param {string | undefined} path percent-encoded */
function focusTile(path) {
  const row = /** @type {HTMLElement[]} */ ([...entries.children]).find((li) => li.dataset.path === path);
  /** @type {HTMLElement | undefined} */ (row?.firstElementChild)?.focus({ preventScroll: true });
}

/** @param {View} of
 * @param {Page} page
 * @param {number} offset */
function render(of, page, offset) {
  const checked = new Set(selected().map((entry) => entry.path));
  const focused = document.activeElement?.closest("li")?.dataset.path;
  const hadFocus = offset === 0 && (entries.contains(document.activeElement) || byId("selection").contains(document.activeElement));
  const rows = page.entries.filter((entry) => of.kind === "folder" || entry.kind !== "missing").map(withExactPath)
    .map((entry) => make("li", { dataset: { path: encodePath(entry.path) } }, tile(entry), mayEditIn(folderOf(entry.path)) && of.kind !== "link" ? checkbox(entry, checked.has(entry.path)) : null));
  if (offset === 0) entries.replaceChildren(...rows);
  else entries.append(...rows);
  showEmpty(page.total === 0 ? of.empty : "", of.hint);
  counter.textContent = `${page.incomplete ? "more than " : ""}${count(page.total, of.noun)}`;
  if (page.hidden) counter.textContent += `, and ${count(page.hidden, "hidden file")}`;
  allFiles.hidden = of.kind !== "folder" || (!page.hidden && allFiles.ariaPressed !== "true");
  nextOffset = page.next_offset;
  more.hidden = !nextOffset;
  more.onclick = () => load(of, nextOffset);
  updateSelection();
  if (hadFocus) focusTile(focused);
  if (hadFocus && !document.activeElement?.checkVisibility()) byId("content").focus();
  else if (hadFocus && document.activeElement === document.body) byId("content").focus();
}

/** A search first shows what the server's index has, and then any correction.
 * At least `rows` entries are loaded, if there are as many.
 * @param {View} of */
async function load(of, offset = 0, rows = 0) {
  request.abort();
  const { signal } = request = new AbortController();
  const url = `${of.url}${of.suffix ?? ""}&offset=${offset}`;
  more.hidden = true;
  try {
    const cached = of.kind === "search" ? await ask(`${url}&cached=1`, signal) : null;
    if (signal.aborted) return;
    if (cached?.total || (cached && offset > 0)) render(of, cached, offset);
    if (cached && offset > 0) return;
    if (cached) await new Promise((resolve) => setTimeout(resolve, cached.total ? SEARCH_PAUSE_MS : 0));
    let page = await ask(url, signal);
    if (page.total === 0 && page.hidden) { // for example, a folder of subtitles
      of.suffix = "&all=1";
      page = await ask(url + of.suffix, signal);
    }
    while (page.next_offset && page.next_offset < rows) {
      const next = await ask(`${of.url}${of.suffix ?? ""}&offset=${page.next_offset}`, signal);
      page = { ...next, entries: [...page.entries, ...next.entries] };
    }
    if (!signal.aborted && (!cached?.total || JSON.stringify(page) !== JSON.stringify(cached))) render(of, page, offset);
  } catch (error) {
    if (signal.aborted) return;
    if (entries.children.length === 0) showEmpty(messageOf(error));
    else announce(messageOf(error));
  }
}

/** @param {View} next */
async function show(next) {
  const isSame = next.url === view?.url;
  const place = places.get(next.url);
  const returns = !isSame || isAway;
  isAway = false;
  if (!isSame) announce("");
  if (!isSame && (next.kind !== "search" || view?.kind !== "search")) {
    entries.replaceChildren();
    entries.toggleAttribute("data-posters", posterViews.has(next.url));
    delete entries.dataset.selecting;
    counter.textContent = "";
    showEmpty("");
    updateSelection();
  }
  view = next;
  byId("sorting").hidden = next.kind !== "folder";
  byId("new-folder").hidden = next.kind !== "folder" || !mayAddTo(folder);
  if (isPerson()) byId("upload").hidden = byId("choose-folder").hidden = !mayAddTo(folder);
  byId("download-folder").hidden = next.kind !== "folder" || !folder;
  byId("start-selection").hidden = next.kind === "link" || !mayEditIn(folder);
  byId("folder-versions").hidden = next.kind !== "folder" || !rights.manages;
  await load(next, 0, isSame ? entries.children.length : place?.rows);
  if (view !== next || !returns || next.kind === "search") return;
  scrollTo(0, place?.top ?? 0);
  if (document.activeElement === document.body) focusTile(place?.path);
}

/** Call this before another view is shown. */
export function leaveLibrary() {
  if (!view || isAway) return;
  places.set(view.url, { rows: entries.children.length, top: scrollY, path: lastUsed });
  isAway = true;
}

setLoader(async () => {
  if (view && nextOffset) await load(view, nextOffset, Infinity);
});
entries.addEventListener("focusin", ({ target }) => { lastUsed = /** @type {HTMLElement} */ (target).closest("li")?.dataset.path; });

// The arrow keys, Home and End move between the entries.
entries.addEventListener("keydown", (event) => {
  const rows = /** @type {HTMLElement[]} */ ([...entries.children]);
  const at = rows.findIndex((row) => row.contains(document.activeElement));
  const columns = rows.filter((row) => row.offsetTop === rows[0].offsetTop).length;
  const to = { ArrowLeft: at - 1, ArrowRight: at + 1, ArrowUp: at - columns, ArrowDown: at + columns, Home: 0, End: rows.length - 1 }[event.key];
  if (to === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  /** @type {HTMLElement | undefined} */ (rows[to]?.firstElementChild)?.focus();
});

/** @param {string} path */
export function showFolder(path) {
  const [key, order] = sort.value.split(" ");
  const top = isPerson() ? "You have no folders yet" : "The library is empty";
  folder = path;
  document.title = path ? `${nameOf(path)} – V-Stack` : "V-Stack";
  showCrumbs(path);
  return show({ kind: "folder", url: `/api/list?path=${encodePath(path)}&sort=${key}&order=${order}${allFiles.ariaPressed === "true" ? "&all=1" : ""}`, noun: "item",
    empty: path ? "This folder is empty" : top,
    hint: mayAddTo(path) ? "Press “Upload”, or drop videos, photos and folders on this page." : "" });
}

/** @param {string} text */
export function showSearch(text) {
  folder = "";
  document.title = `${text} – V-Stack`;
  showCrumbs("", "Search");
  return show({ kind: "search", url: `/api/search?q=${encodeURIComponent(text)}&limit=${SEARCH_ROWS}`, noun: "result",
    empty: "No name has all of these words" });
}

export function showRecent() {
  folder = "";
  document.title = "Recently added – V-Stack";
  showCrumbs("", "Recently added");
  return show({ kind: "recent", url: "/api/recent?limit=100", noun: "item", empty: "No videos yet" });
}

/** Show the one video of a share link.
 * @param {string} path
 * @param {number} [untilS] */
export async function showFilm(path, untilS) {
  byId("crumbs").textContent = "Shared with you";
  await show({ kind: "link", url: `/api/film?path=${encodePath(path)}`, noun: "video", empty: "" });
  if (untilS) counter.textContent = `This link works until ${new Date(untilS * 1000).toLocaleString("en", { dateStyle: "long", timeStyle: "short" })}.`;
}

/** Return a preference of this browser, after storing `value` if it is given.
 * @param {string} key
 * @param {string} [value] */
function preference(key, value) {
  try {
    if (value) localStorage.setItem(key, value);
    return localStorage.getItem(key);
  } catch {
    return value; // Storage is disabled.
  }
}

/** @param {boolean} isList */
function setLayout(isList) {
  entries.className = isList ? "rows" : "grid";
  layout.ariaPressed = String(isList);
}

sort.value = preference("sort") ?? "";
if (!sort.value) sort.selectedIndex = 0;
sort.addEventListener("change", () => {
  preference("sort", sort.value);
  showFolder(folder);
});
setLayout(preference("layout") === "list");
layout.addEventListener("click", () => setLayout(preference("layout", entries.className === "grid" ? "list" : "grid") === "list"));
allFiles.addEventListener("click", () => {
  allFiles.ariaPressed = String(allFiles.ariaPressed !== "true");
  showFolder(folder);
});
byId("download-folder").addEventListener("click", () => downloadFolder(folder));
byId("folder-versions").addEventListener("click", () => showVersions(folder, false));
byId("new-folder").addEventListener("click", () => newFolder(folder));
// Build the server's index while the user starts to type.
byId("words").addEventListener("focus", () => ask("/api/search?q=/&limit=0").catch(() => {}));
new IntersectionObserver(([end]) => end.isIntersecting && more.click(), { rootMargin: "600px" }).observe(more);
