// The photo viewer: one photo of the list at a time. The back button closes it.
import { byId } from "./forms.js";
import { isHeif } from "./kinds.js";
import { explainIfLost } from "./lost.js";
import { encodePath } from "./path.js";
import { address, bytes } from "./text.js";

/** @typedef {{name: string, path: string, size?: number, modified_s?: number}} Photo */

const dialog = /** @type {HTMLDialogElement} */ (byId("viewer"));
const image = /** @type {HTMLImageElement} */ (byId("photo"));
const download = /** @type {HTMLAnchorElement} */ (byId("photo-download"));
/** @type {Photo[]} */
let photos = [];
let index = 0;

/** @param {number} wanted The list wraps around. */
function show(wanted) {
  index = (wanted + photos.length) % photos.length;
  const { name, path, size, modified_s: modified } = photos[index];
  download.href = address(`/file?path=${encodePath(path)}`);
  // Few browsers decode HEIF, so the server converts it.
  image.src = isHeif(path) ? address(`/frame?path=${encodePath(path)}&large=1&at=${modified ?? 0}`) : download.href;
  byId("photo-name").textContent = image.alt = download.download = name;
  byId("photo-facts").textContent = `${index + 1} of ${photos.length}${size === undefined ? "" : ` · ${bytes(size)}`}`;
  byId("photo-previous").hidden = byId("photo-next").hidden = photos.length < 2;
}

/** @param {Photo[]} all
 * @param {Photo} first one of them */
export function viewPhotos(all, first) {
  photos = all;
  show(all.indexOf(first));
  history.pushState({ isViewer: true }, "");
  dialog.showModal();
}

image.addEventListener("error", async () => {
  const photo = photos[index];
  const lost = await explainIfLost(photo.path);
  if (photo === photos[index]) byId("photo-facts").replaceChildren(...lost ?? ["This photo cannot be shown here. Download it to view it."]);
});
byId("photo-previous").addEventListener("click", () => show(index - 1));
byId("photo-next").addEventListener("click", () => show(index + 1));
byId("viewer-close").addEventListener("click", () => dialog.close());
dialog.addEventListener("click", (event) => event.target === dialog && dialog.close());
dialog.addEventListener("keydown", ({ key }) => {
  if (key === "ArrowLeft") show(index - 1);
  if (key === "ArrowRight") show(index + 1);
});
dialog.addEventListener("close", () => {
  if (!dialog.open && history.state?.isViewer) history.back();
});
addEventListener("popstate", () => dialog.close());
