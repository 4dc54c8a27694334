// Chooses the view by the address: #/FOLDER, #search=WORDS, #recent, #trash, #storage, #settings or #play=PATH.
// So links, bookmarks and the back button work. What the viewer may not do is not shown.
import { loadGrants } from "./grants.js";
import { drawIcons } from "./icons.js";
import { leaveLibrary, loadTopFolders, markTopFolder, showFilm, showFolder, showRecent, showSearch, currentFolder, setRights } from "./library.js";
import { decodePath, folderLink, folderOf, videoInAddress } from "./path.js";
import { currentPath, followAddress } from "./player.js";
import { setViewer } from "./position.js";
import { allowSharing, updateSelection } from "./selection.js";
import { showSettings } from "./settings.js";
import { shareVideo } from "./share.js";
import { hideStorage, showStorage, watchHealth } from "./storage.js";
import { ask } from "./text.js";
import { hideTrash, showTrash } from "./trash.js";
import { mountUploads } from "./upload.js";

const words = document.getElementById("words");
const share = document.getElementById("share");
drawIcons();
const roles = ["link", "watch", "upload", "administer"]; // each may do what those before it may
const me = await ask("/api/me").catch(() => ({ role: "watch" })); // The library says what is wrong.
const linked = decodePath(/[?&]film=([^&]*)/.exec(location.search)?.[1] ?? ""); // by a link to this film alone
const may = (role) => roles.indexOf(me.role) >= roles.indexOf(role);
const hasSettings = Boolean(me.name || me.manages);
const edits = me.person ? await loadGrants() > 0 : Boolean(me.manages);
let shown = null; // the hash of the view that is shown, which stays behind the player

function route() {
  const video = videoInAddress();
  const hash = video === null ? location.hash.slice(1) : shown ?? folderLink(folderOf(video)).slice(1);
  followAddress();
  if (hash === "content" && shown !== null) return; // The skip link only moves the focus.
  const view = hash === "content" ? "" : hash;
  if (view !== shown) show(view);
}

function show(hash) {
  if (linked && hash && may("watch")) { // With the link, its path means the shared file, whatever has that name now.
    location.replace(`/${location.hash}`);
    return;
  }
  const isStorage = hash === "storage";
  const isRefresh = hash === shown;
  const isSettings = hash === "settings" && hasSettings;
  if (!isRefresh) leaveLibrary();
  shown = hash;
  document.getElementById("library").hidden = isStorage || isSettings || hash === "trash";
  document.getElementById("settings").hidden = !isSettings;
  document.getElementById("trash").hidden = hash !== "trash";
  document.getElementById("storage").hidden = !isStorage;
  for (const name of ["library", "recent", "trash", "storage", "settings"])
    document.getElementById(`go-${name}`).ariaCurrent = name === (["recent", "trash", "storage", "settings"].includes(hash) ? hash : "library") ? "page" : null;
  markTopFolder();
  updateSelection();
  if (hash !== "trash") hideTrash();
  if (!hash.startsWith("search=")) words.value = "";
  if (isStorage) {
    showStorage(Boolean(me.manages));
    return;
  }
  hideStorage();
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
  } else if (isSettings) {
    showSettings(me);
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
addEventListener("library-changed", () => { // for example after an upload
  show(shown);
  loadTopFolders();
});

for (const element of document.querySelectorAll("[data-needs]")) element.hidden = !may(element.dataset.needs);
document.getElementById("go-trash").hidden = !edits;
setRights({ createsFolders: may("upload"), manages: Boolean(me.manages) });
if (may("upload")) mountUploads(document.getElementById("upload-area"), currentFolder, edits);
if (me.read_only) document.getElementById("go-storage").hidden = true;
else if (may("administer")) watchHealth();
if (may("watch")) loadTopFolders();
document.getElementById("go-settings").hidden = !hasSettings;
if (me.name && (me.person ? edits : may("administer")) && !linked) {
  share.hidden = false;
  share.addEventListener("click", () => shareVideo(currentPath()));
  allowSharing();
}
setViewer(me.name ?? "");
route();
