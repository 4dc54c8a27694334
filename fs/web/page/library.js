// The library: films and folders with their pictures and facts, a page at a time.
import { address, ask, bytes, count, duration, make, redundancy, redundancyMeaning } from "./text.js";
import { encodePath, folderLink, nameOf, readable, withExactPath } from "./path.js";
import { isPlayable, play } from "./player.js";

const entries = document.getElementById("entries");
const crumbs = document.getElementById("crumbs");
const counter = document.getElementById("count");
const more = document.getElementById("more");
let folder = "";
let asking = null; // stops the request of a view that is left

export function currentFolder() {
  return folder;
}

function showCrumbs(path) {
  const parts = path ? path.split("/") : [];
  const links = parts.map((name, i) => make("a", { href: folderLink(parts.slice(0, i + 1).join("/")), textContent: readable(name) }));
  links.unshift(make("a", { href: "#/", textContent: "Library" }));
  links.at(-1).setAttribute("aria-current", "page");
  crumbs.replaceChildren(...links);
}

/** The words for a file's state that need attention. */
const troubles = {
  degraded: "reduced redundancy",
  lost: "a part cannot be read",
  uploading: "still being written",
};

function fact(text, title) {
  return make("span", { textContent: text, title });
}

function tile(entry) {
  const isFolder = entry.kind === "folder";
  const dot = entry.name.lastIndexOf(".");
  const [title, type] = isFolder || dot < 1 ? [entry.name, ""] : [entry.name.slice(0, dot), entry.name.slice(dot + 1)];
  const picture = make("span", { className: "picture", dataset: { kind: entry.kind } },
    make("span", { className: "type", textContent: isFolder ? "Folder" : type.toUpperCase().slice(0, 5) }));
  if (entry.kind !== "file") {
    const image = make("img", { alt: "", loading: "lazy", decoding: "async" });
    image.addEventListener("error", () => image.remove()); // there is no picture of it
    // With another time of change it is another picture, so browsers may keep it.
    image.src = address(`/frame?path=${encodePath(entry.path)}&at=${entry.modified_s}`);
    picture.append(image);
  }
  if (entry.duration_ms) picture.append(make("span", { className: "time", textContent: duration(entry.duration_ms) }));
  const facts = make("span", { className: "facts" });
  if (entry.size !== undefined) facts.append(fact(bytes(entry.size), "size"));
  if (entry.redundancy && entry.redundancy !== "metadata") facts.append(fact(redundancy(entry.redundancy), redundancyMeaning(entry.redundancy)));
  if (entry.views) facts.append(fact(count(entry.views, "view"), "how often it was played"));
  const name = make("span", { className: "name", textContent: title });
  const parts = [picture, name, facts];
  if (troubles[entry.state])
    parts.push(make("span", { className: "trouble", dataset: { state: entry.state }, textContent: troubles[entry.state] }));
  if (isFolder) return make("li", {}, make("a", { className: "tile", href: folderLink(entry.path) }, ...parts));
  if (entry.kind === "file" && !isPlayable(entry.name)) {
    const href = address(`/file?path=${encodePath(entry.path)}`);
    return make("li", {}, make("a", { className: "tile", title: readable(entry.path), download: entry.name, href }, ...parts));
  }
  const button = make("button", { className: "tile", type: "button", title: readable(entry.path) }, ...parts);
  button.addEventListener("click", () => play(entry));
  return make("li", {}, button);
}

async function load(query, offset, noun) {
  asking?.abort();
  const mine = asking = new AbortController();
  more.hidden = true;
  if (offset === 0) {
    entries.replaceChildren();
    counter.textContent = "";
  }
  try {
    const page = await ask(`${query}&offset=${offset}`, mine.signal);
    entries.append(...page.entries.map(withExactPath).map(tile));
    counter.textContent = page.incomplete ? `more than ${count(page.total, noun)}` : count(page.total, noun);
    if (page.total === 0)
      counter.textContent = noun !== "item" ? "No name has all of these words."
        : `No videos here yet.${document.getElementById("upload").hasChildNodes() ? " Drop some on this page." : ""}`;
    if (page.next_offset) {
      more.hidden = false;
      more.onclick = () => load(query, page.next_offset, noun);
    }
  } catch (error) {
    if (error.name !== "AbortError") counter.textContent = error.message;
  }
}

// Who scrolls to the end wants more.
new IntersectionObserver(([end]) => end.isIntersecting && more.click(), { rootMargin: "600px" }).observe(more);

export function showFolder(path) {
  folder = path;
  document.title = path ? `${nameOf(path)} – V-Stack` : "V-Stack";
  showCrumbs(path);
  return load(`/api/list?path=${encodePath(path)}`, 0, "item");
}

export function showSearch(text) {
  folder = "";
  document.title = `${text} – V-Stack`;
  showCrumbs("");
  return load(`/api/search?q=${encodeURIComponent(text)}`, 0, "result");
}

/** Show the one film of a link. */
export async function showFilm(path, untilS) {
  await load(`/api/film?path=${encodePath(path)}`, 0, "film");
  if (untilS) counter.textContent = `This link works until ${new Date(untilS * 1000).toLocaleString("en", { dateStyle: "long", timeStyle: "short" })}.`;
}
