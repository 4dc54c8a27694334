// The library: videos and folders as tiles or as a list, a page at a time.
import { downloadFolder, newFolder } from "./actions.js";
import { announce, byId, messageOf } from "./forms.js";
import { encodePath, folderLink, folderOf, nameOf, readable, withExactPath } from "./path.js";
import { isPlayable, play } from "./player.js";
import { checkbox, selected, setLoader, updateSelection } from "./selection.js";
import { address, ask, bytes, count, duration, make, redundancy, redundancyMeaning } from "./text.js";

/** @typedef {{name: string, path: string, url_path: string, kind: string, modified_s?: number, size?: number,
 *   duration_ms?: number, redundancy?: string, views?: number, state?: string}} Entry */
/** @typedef {{entries: Entry[], total: number, next_offset?: number, incomplete?: boolean, hidden?: number}} Page */
/** @typedef {{kind: "folder" | "search" | "recent" | "link", url: string, noun: string, empty: string, suffix?: string}} View */

const IMAGE = /\.(jpe?g|png|webp)$/i;
const SEARCH_ROWS = 24;
const SEARCH_PAUSE_MS = 150; // after the last key, before the server checks its index for changes
/** @type {Record<string, string>} */
const TROUBLES = { degraded: "reduced redundancy", lost: "a part cannot be read", uploading: "still being written" };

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
let isAway = false;
/** @type {string | undefined} */
let lastUsed;
history.scrollRestoration = "manual";

export const currentFolder = () => folder;

/** @param {typeof rights} value */
export function setRights(value) {
  rights = value;
}

/** @param {string} path
 * @param {string} [title] of a view that is not a folder */
function showCrumbs(path, title) {
  const parts = path ? path.split("/") : [];
  const links = parts.map((name, i) => make("a", { href: folderLink(parts.slice(0, i + 1).join("/")), textContent: readable(name) }));
  links.unshift(make("a", { href: "#/", textContent: "Library" }));
  if (title) links.push(make("a", { href: location.hash, textContent: title }));
  links.at(-1).setAttribute("aria-current", "page");
  byId("crumbs").replaceChildren(...links);
}

/** @param {Entry} entry
 * @param {string} type */
function picture(entry, type) {
  const element = make("span", { className: "picture", dataset: { kind: entry.kind } }, make("span", { className: "type", textContent: type }));
  if (entry.kind !== "file" || IMAGE.test(entry.name)) {
    const image = make("img", { alt: "", loading: "lazy", decoding: "async" });
    image.addEventListener("error", () => image.remove()); // It has no thumbnail.
    image.src = address(`/frame?path=${encodePath(entry.path)}&at=${entry.modified_s}`); // cacheable until it changes
    element.append(image);
  }
  if (entry.duration_ms) element.append(make("span", { className: "time", textContent: duration(entry.duration_ms) }));
  return element;
}

/** @param {Entry} entry */
function facts(entry) {
  const date = entry.modified_s && new Date(entry.modified_s * 1000).toLocaleDateString("en", { dateStyle: "medium" });
  const scheme = entry.redundancy !== "metadata" && entry.redundancy;
  const all = [
    ["size", entry.size !== undefined && bytes(entry.size), "size"],
    ["scheme", scheme && redundancy(scheme), scheme && redundancyMeaning(scheme)],
    ["views", entry.views && count(entry.views, "view"), "how often it was played"],
    ["length", entry.duration_ms && duration(entry.duration_ms), "length"],
    ["date", date, "modified"],
  ];
  return make("span", { className: "facts" },
    ...all.filter(([, text]) => text).map(([className, textContent, title]) => make("span", { className, textContent, title })));
}

/** @param {Entry} entry */
function tile(entry) {
  const isFolder = entry.kind === "folder";
  const dot = entry.name.lastIndexOf(".");
  const [title, type] = isFolder || dot < 1 ? [entry.name, ""] : [entry.name.slice(0, dot), entry.name.slice(dot + 1)];
  const parent = view?.kind === "search" || view?.kind === "recent" ? readable(folderOf(entry.path)) : "";
  const trouble = TROUBLES[entry.state ?? ""];
  const parts = [
    picture(entry, isFolder ? "Folder" : type.toUpperCase().slice(0, 5)),
    make("span", { className: "label" },
      make("span", { className: "name", textContent: title }),
      parent ? make("span", { className: "parent", textContent: `in ${parent}` }) : null,
      trouble ? make("span", { className: "trouble", dataset: { state: entry.state }, textContent: trouble }) : null),
    facts(entry),
  ];
  if (isFolder) return make("a", { className: "tile", href: folderLink(entry.path) }, ...parts);
  const props = { className: "tile", title: readable(entry.path) };
  if (IMAGE.test(entry.name)) return make("a", { ...props, target: "_blank", href: address(`/file?path=${encodePath(entry.path)}`) }, ...parts);
  if (entry.kind === "file" && !isPlayable(entry.name))
    return make("a", { ...props, download: entry.name, href: address(`/file?path=${encodePath(entry.path)}`) }, ...parts);
  return make("button", { ...props, type: "button", onclick: () => play(entry) }, ...parts);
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
    .map((entry) => make("li", { dataset: { path: encodePath(entry.path) } }, tile(entry), rights.manages && of.kind !== "link" ? checkbox(entry, checked.has(entry.path)) : null));
  if (offset === 0) entries.replaceChildren(...rows);
  else entries.append(...rows);
  counter.textContent = page.total === 0 ? of.empty : `${page.incomplete ? "more than " : ""}${count(page.total, of.noun)}`;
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
    if (page.total === 0 && page.hidden) { // for example, a folder of photos
      of.suffix = "&all=1";
      page = await ask(url + of.suffix, signal);
    }
    while (page.next_offset && page.next_offset < rows) {
      const next = await ask(`${of.url}${of.suffix ?? ""}&offset=${page.next_offset}`, signal);
      page = { ...next, entries: [...page.entries, ...next.entries] };
    }
    if (!signal.aborted && (!cached?.total || JSON.stringify(page) !== JSON.stringify(cached))) render(of, page, offset);
  } catch (error) {
    if (!signal.aborted) counter.textContent = messageOf(error);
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
    counter.textContent = "";
    updateSelection();
  }
  view = next;
  byId("sorting").hidden = next.kind !== "folder";
  byId("new-folder").hidden = next.kind !== "folder" || !rights.createsFolders;
  byId("download-folder").hidden = next.kind !== "folder" || !folder;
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
  folder = path;
  document.title = path ? `${nameOf(path)} – V-Stack` : "V-Stack";
  showCrumbs(path);
  return show({ kind: "folder", url: `/api/list?path=${encodePath(path)}&sort=${key}&order=${order}${allFiles.ariaPressed === "true" ? "&all=1" : ""}`, noun: "item",
    empty: `This folder is empty.${rights.createsFolders ? " Drop videos on this page." : ""}` });
}

/** @param {string} text */
export function showSearch(text) {
  folder = "";
  document.title = `${text} – V-Stack`;
  showCrumbs("", "Search");
  return show({ kind: "search", url: `/api/search?q=${encodeURIComponent(text)}&limit=${SEARCH_ROWS}`, noun: "result",
    empty: "No name has all of these words." });
}

export function showRecent() {
  folder = "";
  document.title = "Recently added – V-Stack";
  showCrumbs("", "Recently added");
  return show({ kind: "recent", url: "/api/recent?limit=100", noun: "item", empty: "No videos yet." });
}

/** Show the one video of a share link.
 * @param {string} path
 * @param {number} [untilS] */
export async function showFilm(path, untilS) {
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
byId("new-folder").addEventListener("click", () => newFolder(folder));
// Build the server's index while the user starts to type.
byId("words").addEventListener("focus", () => ask("/api/search?q=/&limit=0").catch(() => {}));
new IntersectionObserver(([end]) => end.isIntersecting && more.click(), { rootMargin: "600px" }).observe(more);
