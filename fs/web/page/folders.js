// The section of Settings with the folders that have settings of their own.
import { folderBrowser, foldersIn } from "./actions.js";
import { heading } from "./activity.js";
import { button, post, settingRow, settingRows, showForm } from "./forms.js";
import { encodePath, readable } from "./path.js";
import { ask, bytes, make } from "./text.js";

/** @typedef {{inode: number, path: string, used_bytes?: number, limit?: string, trash?: string, redundancy?: string,
 *   mirror?: string, disks?: string}} Folder `path` is "" for the top folder. */

const GIB = 2 ** 30;
/** @type {Record<string, string>} */
const POLICIES = {
  inherit: "Deleted files are kept like those of the folder above",
  auto: "Deleted files are kept as usual",
  hold: "Archive: deleted files stay until you release them",
  "no-hold": "Replaceable: deleting many files raises no alarm",
  off: "Deleted files are not kept",
};

const titleOf = (/** @type {Folder} */ { path }) => (path ? readable(path) : "The whole library");
const field = (/** @type {string} */ text, /** @type {HTMLElement} */ input) => make("label", {}, text, input);

/** @param {string} id
 * @param {Record<string, string>} texts by value
 * @param {string} chosen
 * @returns {HTMLSelectElement} */
const choice = (id, texts, chosen) =>
  make("select", { id }, ...Object.entries(texts).map(([value, text]) => new Option(text, value, false, value === chosen)));

/** @param {Folder} folder */
function editFolder(folder) {
  const shownLimit = folder.limit ? String(Number((Number(folder.limit) / GIB).toPrecision(6))) : "";
  const limit = make("input", { id: "folder-limit", type: "number", min: "0.000001", step: "any", value: shownLimit });
  const trash = choice("folder-trash", POLICIES, folder.trash ?? "inherit");
  const mirror = choice("folder-mirror", { yes: "Included in mirrors", no: "No backup" }, folder.mirror ?? "yes");
  const disks = choice("folder-disks", { all: "All disks", home: "Five disks, so that the others sleep" }, folder.disks ?? "all");
  return showForm({ title: titleOf(folder), verb: "Save",
    content: ["These settings also apply to the folders in it.", field("Limit in GiB; empty for none", limit),
      field("Trash", trash), field("Backup", mirror), field("New files go to", disks)],
    async submit() {
      const query = new URLSearchParams({ inode: String(folder.inode), mirror: mirror.value, disks: disks.value });
      if (limit.value !== shownLimit) query.set("limit", limit.value ? String(Math.round(Number(limit.value) * GIB)) : "none");
      await post(`/api/folder-settings?${query}`);
      if (trash.value !== (folder.trash ?? "inherit")) await post(`/api/trash-policy?path=${encodePath(folder.path)}&policy=${trash.value}`);
    } });
}

/** @param {Folder[]} folders those that have a setting */
async function addFolder(folders) {
  const browser = folderBrowser("", "Folder", () => true);
  /** @type {Folder[]} */
  const chosen = [];
  await showForm({ title: "Choose a folder", verb: "Choose", content: browser.content, async submit() {
    const path = browser.path();
    const { inode } = await ask(`/api/inode?path=${encodePath(path)}`);
    chosen.push(folders.find((folder) => folder.inode === inode) ?? { inode, path });
  } });
  if (chosen.length) await editFolder(chosen[0]);
}

/** Ask which top folders the mirrors have. */
export async function chooseBackupFolders() {
  /** @type {{folders: Folder[]}} */
  const { folders } = await ask("/api/folder-settings");
  const rows = (await foldersIn("")).filter(({ path }) => path !== "inbox").map(({ path }) => {
    const wasIncluded = !folders.some((folder) => folder.path === path && folder.mirror);
    return { path, wasIncluded, box: make("input", { type: "checkbox", checked: wasIncluded }) };
  });
  await showForm({ title: "Choose the folders to back up", verb: "Save",
    content: ["Choose those that you could not get again. The others get no backup, in any mirror.",
      ...rows.map(({ path, box }) => make("label", { className: "inline" }, box, readable(path)))],
    async submit() {
      for (const { path, box } of rows.filter((row) => row.box.checked !== row.wasIncluded)) {
        const { inode } = await ask(`/api/inode?path=${encodePath(path)}`);
        await post(`/api/folder-settings?inode=${inode}&mirror=${box.checked ? "yes" : "no"}`);
      }
    } });
}

/** @param {Folder} folder
 * @param {() => Promise<void>} reload */
function folderRow(folder, reload) {
  const { used_bytes: used = 0, limit, trash, redundancy, mirror, disks } = folder;
  const notes = [trash && POLICIES[trash], redundancy && `Stored as ${redundancy}`, mirror && "No backup",
    disks && "Written to five disks, so that the others sleep"];
  return settingRow(titleOf(folder), limit ? `${bytes(used)} of at most ${bytes(Number(limit))}` : bytes(used),
    notes.filter(Boolean).map((note) => `${note}.`).join(" "),
    button("Edit", () => editFolder(folder).then(reload), { id: `folder-${folder.inode}`, attributes: { "aria-label": `Edit the folder ${titleOf(folder)}` } }));
}

/** @param {() => Promise<void>} reload is called after a change
 * @returns {Promise<Node[]>} */
export async function foldersSection(reload) {
  /** @type {{folders: Folder[]}} */
  const { folders } = await ask("/api/folder-settings");
  return [
    make("div", { className: "with-button" }, heading("Folders", "Those with settings of their own"),
      button("Add folder", () => addFolder(folders).then(reload), { id: "add-folder" })),
    folders.length ? settingRows(...folders.map((folder) => folderRow(folder, reload)))
      : make("p", { className: "note", textContent: "No folder has any. It can have a size limit, or be an archive." }),
  ];
}
