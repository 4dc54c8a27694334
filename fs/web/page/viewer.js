// The photo viewer: one photo of the list at a time. The back button closes it.
import { byId, messageOf } from "./forms.js";
import { isHeif } from "./kinds.js";
import { explainIfLost } from "./lost.js";
import { encodePath } from "./path.js";
import { address, ask, bytes } from "./text.js";

/** @typedef {{name: string, path: string, size?: number, modified_s?: number}} Photo */

const SWIPE_PX = 48;
const dialog = /** @type {HTMLDialogElement} */ (byId("viewer"));
const image = /** @type {HTMLImageElement} */ (byId("photo"));
const download = /** @type {HTMLAnchorElement} */ (byId("photo-download"));
/** @type {Photo} */
let photo;
/** @type {Photo[] | null} null until the list has arrived */
let photos = null;
/** @type {Promise<unknown>} */
let listed = Promise.resolve();
let listing = new AbortController();
/** @type {(Node | string)[] | null} why this photo is not shown */
let trouble = null;
let listTrouble = "";

const position = () => photos?.findIndex(({ path }) => path === photo.path) ?? -1;

function showFacts() {
  const facts = [position() >= 0 && `${position() + 1} of ${photos?.length}`, photo.size !== undefined && bytes(photo.size), listTrouble];
  byId("photo-facts").replaceChildren(...trouble ?? [facts.filter(Boolean).join(" · ")]);
  byId("photo-previous").hidden = byId("photo-next").hidden = photos !== null && photos.length < 2;
}

/** Few browsers decode HEIF, so the server converts it.
 * @param {Photo} of */
const sourceOf = ({ path, modified_s: modified }) =>
  (isHeif(path) ? `/frame?path=${encodePath(path)}&large=1&at=${modified ?? 0}` : `/file?path=${encodePath(path)}`);

/** @param {Photo} next */
function show(next) {
  photo = next;
  trouble = null;
  download.href = address(`/file?path=${encodePath(photo.path)}`);
  image.toggleAttribute("data-loaded", false); // A browser keeps the previous picture until this one has arrived.
  image.src = address(sourceOf(photo));
  byId("photo-name").textContent = image.alt = download.download = photo.name;
  showFacts();
}

/** @param {number} by The list wraps around. */
async function step(by) {
  const { signal } = listing;
  await listed;
  if (!signal.aborted && photos && photos.length > 1) show(photos[(position() + by + photos.length) % photos.length]);
}

/** @param {Photo} first is shown at once
 * @param {(signal: AbortSignal) => Promise<Photo[]>} [listAll] finds the photos before and after it */
export function viewPhotos(first, listAll = async () => [first]) {
  const { signal } = listing = new AbortController();
  photos = null;
  listTrouble = "";
  listed = listAll(signal).catch((error) => {
    if (!signal.aborted) listTrouble = messageOf(error);
    return [];
  }).then((all) => {
    if (signal.aborted) return;
    photos = all;
    showFacts();
  });
  show(first);
  history.pushState({ isViewer: true }, "");
  dialog.showModal();
}

/** @param {Photo} of */
async function whyNotShown(of) {
  const lost = await explainIfLost(of.path);
  if (lost) return lost;
  const cause = isHeif(of.path) ? await ask(sourceOf(of)).then(() => "", messageOf) : "";
  return [cause || "This photo cannot be shown here.", " Download it to view it."];
}

image.addEventListener("load", () => image.toggleAttribute("data-loaded", true));
image.addEventListener("error", async () => {
  const failed = photo;
  const why = await whyNotShown(failed);
  if (failed !== photo) return;
  trouble = why;
  showFacts();
});

// Two fingers zoom, and one moves a zoomed picture.
/** @type {Touch | null} */
let swipeStart = null;
image.addEventListener("touchstart", ({ touches }) => {
  swipeStart = touches.length === 1 && (visualViewport?.scale ?? 1) < 1.1 ? touches[0] : null;
}, { passive: true });
image.addEventListener("touchend", ({ changedTouches: [end] }) => {
  if (!swipeStart) return;
  const [right, down] = [end.clientX - swipeStart.clientX, end.clientY - swipeStart.clientY];
  if (Math.abs(right) > Math.max(SWIPE_PX, Math.abs(down))) step(-Math.sign(right));
});
byId("photo-previous").addEventListener("click", () => step(-1));
byId("photo-next").addEventListener("click", () => step(1));
byId("viewer-close").addEventListener("click", () => dialog.close());
dialog.addEventListener("click", (event) => event.target === dialog && dialog.close());
dialog.addEventListener("keydown", ({ key }) => {
  if (key === "ArrowLeft") step(-1);
  if (key === "ArrowRight") step(1);
});
dialog.addEventListener("close", () => {
  if (dialog.open) return;
  listing.abort();
  if (history.state?.isViewer) history.back();
});
addEventListener("popstate", () => dialog.close());
