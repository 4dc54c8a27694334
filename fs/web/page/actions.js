// The actions on files and folders. Each asks in a dialog, and resolves when that has closed.
import { announce, button, messageOf, post, showForm } from "./forms.js";
import { isPerson } from "./grants.js";
import { decodePath, encodePath, folderOf, nameOf, readable, withExactPath } from "./path.js";
import { restore } from "./restore.js";
import { ask, bytes, count, make, redundancy, redundancyMeaning } from "./text.js";
import { exactPath } from "./versions.js";

/** @typedef {import("./library.js").Entry} Entry */
/** @typedef {import("./versions.js").Item} Item */

const YIELD_SHARE = 0.04; // of the space: twice that at which the trash yields
const SCHEMES = ["auto", "rs:3+2", "rs:4+2", "rs:6+3", "replicate:3", "replicate:4", "replicate:5"];

const join = (/** @type {string} */ folder, /** @type {string} */ name) => (folder ? `${folder}/${name}` : name);
const describe = (/** @type {Entry[]} */ entries) => (entries.length === 1 ? `“${entries[0].name}”` : count(entries.length, "item"));
const changed = () => dispatchEvent(new Event("library-changed"));

/** Return a function that runs `action` for all entries. After a failure, the next call retries only the rest.
 * @param {Entry[]} entries
 * @param {(entry: Entry) => Promise<{followed?: string[]}>} action resolves to the server's response
 * @param {() => string} success */
function forAll(entries, action, success) {
  const left = new Map(entries.map((entry) => [entry.path, entry]));
  return async () => {
    /** @type {Map<string, string>} */
    const errors = new Map();
    for (const [path, entry] of left) {
      await action(entry).then(({ followed = [] }) => [path, ...followed.map(decodePath)].forEach((done) => left.delete(done)),
        (error) => errors.set(path, messageOf(error)));
    }
    if (left.size < entries.length) changed();
    const [first] = left.keys();
    if (left.size) throw new Error(`${entries.length > 1 ? `${left.size} of ${entries.length} failed. ` : ""}${errors.get(first)}`);
    announce(success());
  };
}

/** @param {string} value */
function nameField(value) {
  /** @type {HTMLInputElement} */
  const input = make("input", { value, required: true, autocomplete: "off" });
  const read = () => {
    const name = input.value.trim();
    if (!name || name.includes("/")) throw new Error("A name cannot be empty or contain a slash.");
    return name;
  };
  return { input, read, label: make("label", {}, "Name", input) };
}

/** @param {Entry} entry
 * @param {string} to
 * @param {string[]} remarks gets one if other files had to stay behind */
async function moveTo(entry, to, remarks) {
  if (to === entry.path) return {};
  const response = await post(`/api/move?path=${encodePath(entry.path)}&to=${encodePath(to)}`);
  if (response.sidecars_left) remarks.push(` ${count(response.sidecars_left, "file")} belonging to “${entry.name}” could not be moved.`);
  return response;
}

/** @param {string} parent */
export function newFolder(parent) {
  const field = nameField("");
  return showForm({ title: "New folder", verb: "Create", content: [field.label], async submit() {
    await post(`/api/folder?path=${encodePath(join(parent, field.read()))}`);
    announce(`Created “${field.read()}”.`);
    changed();
  } });
}

/** @param {Entry[]} entries */
export function rename([entry]) {
  const field = nameField(entry.name);
  const dot = entry.kind === "folder" ? -1 : entry.name.lastIndexOf(".");
  /** @type {string[]} */
  const remarks = [];
  const closed = showForm({ title: `Rename ${describe([entry])}`, verb: "Rename", content: [field.label],
    submit: forAll([entry], async () => moveTo(entry, join(folderOf(entry.path), field.read()), remarks),
      () => `Renamed to “${field.read()}”.${remarks.join("")}`) });
  field.input.setSelectionRange(0, dot > 0 ? dot : entry.name.length);
  return closed;
}

/** @param {string} path
 * @returns {Promise<Entry[]>} */
export async function foldersIn(path) {
  const folders = [];
  for (let offset = 0; offset !== undefined;) {
    const page = await ask(`/api/list?path=${encodePath(path)}&limit=50&offset=${offset}`);
    const found = page.entries.filter((/** @type {Entry} */ entry) => entry.kind === "folder");
    folders.push(...found.map(withExactPath));
    offset = found.length === page.entries.length ? page.next_offset : undefined; // Folders are listed first.
  }
  return folders;
}

/** The part of a dialog in which a folder is chosen.
 * @param {string} start
 * @param {string} label
 * @param {(folder: Entry) => boolean} isOffered */
export function folderBrowser(start, label, isOffered) {
  const where = make("p", { className: "destination", tabIndex: -1 });
  const list = make("ul", { className: "folders" });
  let destination = "";
  const link = (/** @type {string} */ text, /** @type {string} */ path) => make("li", {}, button(text, () => open(path)));
  /** @param {string} path */
  async function open(path) {
    destination = path;
    where.textContent = `${label}: ${readable(path ? `Library/${path}` : "Library")}`;
    if (list.contains(document.activeElement)) where.focus();
    list.replaceChildren();
    const rows = await foldersIn(path).then(
      (folders) => folders.filter(isOffered).map((folder) => link(folder.name, folder.path)),
      (error) => [make("li", { textContent: messageOf(error) })]);
    if (destination === path) list.replaceChildren(...(path ? [link("↑ Parent folder", folderOf(path))] : []), ...rows);
  }
  open(start);
  return { content: [where, list], path: () => destination };
}

/** @param {Entry[]} entries */
export function move(entries) {
  const browser = folderBrowser(folderOf(entries[0].path), "To", (folder) => !entries.some((entry) => entry.path === folder.path));
  /** @type {string[]} */
  const remarks = [];
  return showForm({ title: `Move ${describe(entries)}`, verb: "Move here", content: browser.content,
    submit: forAll(entries, (entry) => moveTo(entry, join(browser.path(), entry.path.slice(entry.path.lastIndexOf("/") + 1)), remarks),
      () => `Moved ${describe(entries)} to ${readable(browser.path()) || "the top folder"}.${remarks.join("")}`) });
}

/** @param {string} path */
export async function downloadFolder(path) {
  const url = `/archive?path=${encodePath(path)}`;
  const isReadable = await fetch(url, { method: "HEAD" }).then((response) => response.ok, () => false);
  if (isReadable) make("a", { href: url, download: `${nameOf(path)}.tar` }).click();
  else ask(url).catch((error) => announce(messageOf(error))); // A failed download would not say why.
}

/** What a deletion of these entries would do now. Its `halves` are those of Live Photos that were not selected.
 * @param {Entry[]} entries */
async function planDeletion(entries) {
  const plan = { files: 0, bytes: 0, unkept: 0, days: 0, isSpaceLow: false, halves: /** @type {Entry[]} */ ([]) };
  const paths = new Set(entries.map(({ path }) => path));
  for (const path of paths) {
    const one = await ask(`/api/deletion?path=${encodePath(path)}`);
    const half = one.other_half && withExactPath({ url_path: one.other_half, kind: "file" });
    if (half && !paths.has(half.path)) {
      paths.add(half.path);
      plan.halves.push(half);
    }
    plan.files += Number(one.files);
    plan.bytes += Number(one.bytes);
    plan.unkept += Number(one.unkept_files);
    plan.days = Math.max(plan.days, Number(one.days));
  }
  if (isPerson()) return plan; // The state of the disks is for administrators.
  // The free space includes the trash, which yields when little else is left.
  const { space, trash, nodes } = await ask("/api/live");
  const [free, trashed] = [Number(space.room_bytes), Number(trash.bytes) - Number(space.archive_trash_bytes ?? 0)];
  const isNearlyFull = !(free - trashed > YIELD_SHARE * (free + Number(space.file_bytes)));
  plan.isSpaceLow = isNearlyFull || nodes.some((/** @type {{full?: boolean}} */ node) => node.full);
  return plan;
}

/** @param {Awaited<ReturnType<typeof planDeletion>>} plan
 * @returns {[string, boolean]} what the trash does, and whether that is a warning */
function deletionPromise({ files, unkept, days, isSpaceLow }) {
  if (unkept === files && (files > 0 || days === 0)) return ["The trash does not keep this. The deletion cannot be undone.", true];
  if (unkept > 0) return [`The trash does not keep ${unkept} of these files. Their deletion cannot be undone.`, true];
  if (isSpaceLow) return ["The disks are nearly full, so the trash may keep this for only a week. Drafts and a recorder's clips may go at once.", true];
  return [`You can restore it from the trash for up to ${count(days, "day")}, while there is space.`, false];
}

/** Offer "Undo" for what this deletion has put into the trash, and for nothing that was deleted before or afterwards.
 * @param {Entry[]} entries
 * @param {Item[]} before what the trash had
 * @param {string} what names them */
async function offerUndo(entries, before, what) {
  const lastOlder = before.at(-1)?.id ?? -1;
  const added = (await trashItems(entries) ?? []).filter((item) => Number(item.id) > lastOlder && item.change === "deleted");
  const paths = new Set(added.map(exactPath));
  if (!entries.every((entry) => paths.has(entry.path))) return;
  /** @type {[number, number]} */
  const ids = [Number(added[0].id), Number(added.at(-1)?.id)];
  announce(`Moved ${what} to the trash.`, () => restore(entries.map(({ path }) => ({ path, ids }))));
}

/** @param {Entry[]} entries
 * @returns {Promise<Item[] | null>} the oldest first; null if the trash cannot be read */
function trashItems(entries) {
  let common = entries[0].path;
  while (common && !entries.every(({ path }) => path === common || path.startsWith(`${common}/`))) common = folderOf(common);
  return ask(`/api/trash?path=${encodePath(common)}`)
    .then((/** @type {{entries: Item[]}} */ answer) => answer.entries.sort((a, b) => Number(a.id) - Number(b.id)), () => null);
}

/** @param {Entry[]} entries */
export async function remove(entries) {
  const usage = make("p", { textContent: "Counting the files …", attributes: { role: "status" } });
  const promise = make("p", { attributes: { role: "status" } });
  let all = entries;
  /** @type {(() => Promise<void>) | undefined} */
  let deleteAll;
  let isKept = false;
  /** @type {Item[] | null} */
  let before = null;
  planDeletion(entries).then((plan) => {
    const [text, isWarning] = deletionPromise(plan);
    usage.textContent = `This deletes ${count(plan.files, "file")}, ${bytes(plan.bytes)} in all.`;
    if (plan.halves.length === 1) usage.append(` That includes ${describe(plan.halves)}, the other half of a Live Photo.`);
    if (plan.halves.length > 1) usage.append(` That includes the other halves of ${plan.halves.length} Live Photos.`);
    all = [...entries, ...plan.halves];
    Object.assign(promise, { textContent: text, className: isWarning ? "warning" : "" });
    isKept = plan.unkept === 0;
  }, (error) => {
    usage.textContent = `The files cannot be counted. ${messageOf(error)}`;
    Object.assign(promise, { textContent: "It is not known whether the trash keeps them. The deletion may be final.", className: "warning" });
  }).finally(() => {
    deleteAll = forAll(all, (entry) => post(`/api/delete?path=${encodePath(entry.path)}`), () => `Deleted ${describe(entries)}.`);
  });
  return showForm({ title: `Delete ${describe(entries)}?`, verb: "Delete", isDangerous: true, content: [usage, promise], async submit() {
    if (!deleteAll) throw new Error("Wait until the files are counted.");
    before ??= await trashItems(all);
    await deleteAll();
    if (isKept && before) await offerUndo(all, before, describe(entries));
  } });
}

/** @param {Entry[]} entries */
export async function setRedundancy(entries) {
  const url = (/** @type {Entry} */ entry) => `/api/redundancy?path=${encodePath(entry.path)}`;
  /** @type {string} */
  const current = await ask(url(entries[0])).then((answer) => answer.scheme, () => "auto");
  const label = (/** @type {string} */ scheme) =>
    (scheme === "auto" ? "Automatic" : scheme.includes("@") ? scheme : `${redundancy(scheme)}: ${redundancyMeaning(scheme)}`);
  const select = make("select", {}, ...[...new Set([...SCHEMES, current])]
    .map((value) => make("option", { value, textContent: label(value), selected: value === current })));
  return showForm({ title: `Protection of ${describe(entries)}`, verb: "Set",
    content: [make("label", {}, "Scheme", select), "A folder's setting applies to everything in it. Stored data is converted in the background."],
    submit: forAll(entries, (entry) => post(`${url(entry)}&scheme=${encodeURIComponent(select.value)}`),
      () => `Set the protection of ${describe(entries)} to ${select.value}.`) });
}
