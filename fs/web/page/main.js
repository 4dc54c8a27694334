// Chooses the view by the address: #/FOLDER, #search=WORDS or #live. So links, bookmarks and the back button work.
// What the viewer may not do is not shown.
import { showFilm, showFolder, showSearch, currentFolder } from "./library.js";
import { showLive, hideLive, watchHealth } from "./live.js";
import { currentPath } from "./player.js";
import { mountShare } from "./share.js";
import { ask } from "./text.js";
import { mountUploads } from "./upload.js";

const words = document.getElementById("words");
const share = document.getElementById("share");
const signOut = document.getElementById("sign-out");
const roles = ["link", "watch", "upload", "administer"]; // each may do what those before it may
const me = await ask("/api/me").catch(() => ({ role: "watch" })); // The library says what is wrong.
const linked = new URLSearchParams(location.search).get("film"); // by a link to this film alone
const may = (role) => roles.indexOf(me.role) >= roles.indexOf(role);

function decode(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // a % that somebody typed
  }
}

function route() {
  const hash = location.hash.slice(1);
  const isLive = hash === "live";
  if (hash === "content") return; // "Skip to the videos" moves the focus alone
  document.getElementById("library").hidden = isLive;
  document.getElementById("live").hidden = !isLive;
  document.getElementById("go-library").toggleAttribute("aria-current", !isLive);
  document.getElementById("go-live").toggleAttribute("aria-current", isLive);
  if (!hash.startsWith("search=")) words.value = "";
  if (isLive) {
    showLive();
    return;
  }
  hideLive();
  if (linked && (!hash || !may("watch"))) {
    showFilm(linked, me.until_s);
    return;
  }
  if (hash.startsWith("search=")) {
    words.value = decode(hash.slice(7));
    showSearch(words.value);
  } else {
    showFolder(hash.split("/").filter(Boolean).map(decode).join("/"));
  }
}

document.getElementById("search").addEventListener("submit", (event) => {
  event.preventDefault();
  const text = words.value.trim();
  location.hash = text ? `search=${encodeURIComponent(text)}` : "/";
});
addEventListener("hashchange", route);

for (const element of document.querySelectorAll("[data-needs]")) element.hidden = !may(element.dataset.needs);
if (may("upload")) mountUploads(document.getElementById("upload"), currentFolder);
if (may("administer")) watchHealth(document.getElementById("health"));
if (me.name) {
  signOut.hidden = false;
  signOut.title = `You are ${me.name}`;
  signOut.addEventListener("click", () => fetch("/sign-out", { method: "POST" }).finally(() => location.reload()));
  if (may("administer")) mountShare(share, document.getElementById("shared"), currentPath);
  share.hidden = !may("administer");
}
route();
