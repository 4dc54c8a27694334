// Chooses the view by the address: #/FOLDER, #search=WORDS, #recent, #trash, #live, #account or #play=PATH.
// So links, bookmarks and the back button work. What the viewer may not do is not shown.
import { showAccount } from "./accounts.js";
import { leaveLibrary, showFilm, showFolder, showRecent, showSearch, currentFolder, setRights } from "./library.js";
import { showLive, hideLive, watchHealth } from "./dashboard.js";
import { decodePath, folderLink, folderOf, videoInAddress } from "./path.js";
import { currentPath, followAddress } from "./player.js";
import { setViewer } from "./position.js";
import { mountShare } from "./share.js";
import { ask } from "./text.js";
import { showTrash } from "./trash.js";
import { mountUploads } from "./upload.js";

const words = document.getElementById("words");
const share = document.getElementById("share");
const signOut = document.getElementById("sign-out");
const roles = ["link", "watch", "upload", "administer"]; // each may do what those before it may
const me = await ask("/api/me").catch(() => ({ role: "watch" })); // The library says what is wrong.
const linked = decodePath(/[?&]film=([^&]*)/.exec(location.search)?.[1] ?? ""); // by a link to this film alone
const may = (role) => roles.indexOf(me.role) >= roles.indexOf(role);
let shown = null; // the hash of the view that is shown, which stays behind the player

function route() {
  const video = videoInAddress();
  const hash = video === null ? location.hash.slice(1) : shown ?? folderLink(folderOf(video)).slice(1);
  followAddress();
  if (hash === "content" && shown !== null) return; // The skip link only moves the focus.
  if (hash !== shown) show(hash === "content" ? "" : hash);
}

function show(hash) {
  const isLive = hash === "live";
  const isRefresh = hash === shown;
  const isAccount = hash === "account" && Boolean(me.name);
  if (!isRefresh) leaveLibrary();
  shown = hash;
  document.getElementById("library").hidden = isLive || isAccount || hash === "trash";
  document.getElementById("account").hidden = !isAccount;
  document.getElementById("trash").hidden = hash !== "trash";
  document.getElementById("live").hidden = !isLive;
  for (const name of ["library", "recent", "trash", "live", "account"])
    document.getElementById(`go-${name}`).ariaCurrent = name === (["recent", "trash", "live", "account"].includes(hash) ? hash : "library") ? "page" : null;
  if (!hash.startsWith("search=")) words.value = "";
  if (isLive) {
    showLive(Boolean(me.manages));
    return;
  }
  hideLive();
  if (linked && (!hash || !may("watch"))) {
    showFilm(linked, me.until_s);
    return;
  }
  if (hash.startsWith("search=")) {
    const text = decodePath(hash.slice(7));
    if (text !== words.value.trim()) words.value = text;
    showSearch(text);
  } else if (hash === "trash") {
    showTrash(isRefresh);
  } else if (isAccount) {
    showAccount(me);
  } else if (hash === "recent") {
    showRecent();
  } else {
    showFolder(hash.split("/").filter(Boolean).map(decodePath).join("/"));
  }
}

// A search takes one step in the history, however much is typed. Clearing it returns to the view before.
let beforeSearch = "/";
function search() {
  const text = words.value.trim();
  const isSearching = shown?.startsWith("search=");
  if (!text && !isSearching) return;
  if (!isSearching) beforeSearch = shown || "/";
  history[isSearching ? "replaceState" : "pushState"](null, "", `#${text ? `search=${encodeURIComponent(text)}` : beforeSearch}`);
  route();
}
words.addEventListener("input", search);
document.getElementById("search").addEventListener("submit", (event) => {
  event.preventDefault();
  document.getElementById("content").focus(); // closes the keyboard of a phone
});
addEventListener("hashchange", route);
addEventListener("library-changed", () => show(shown)); // for example after an upload

for (const element of document.querySelectorAll("[data-needs]")) element.hidden = !may(element.dataset.needs);
document.getElementById("go-trash").hidden = !me.manages;
setRights({ createsFolders: may("upload"), manages: Boolean(me.manages) });
if (may("upload")) mountUploads(document.getElementById("upload"), currentFolder, Boolean(me.manages));
if (may("administer")) watchHealth();
if (me.name) {
  signOut.hidden = document.getElementById("go-account").hidden = false;
  signOut.title = `You are ${me.name}`;
  signOut.addEventListener("click", () => fetch("/sign-out", { method: "POST" }).finally(() => location.reload()));
  if (may("administer")) mountShare(share, document.getElementById("shared"), currentPath);
  share.hidden = !may("administer");
}
setViewer(me.name ?? "");
route();
