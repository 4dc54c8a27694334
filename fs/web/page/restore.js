// Restores from the trash. If a name is taken, it first asks whether to replace that file or to keep both.
// A file that the library has judged damaged gets a numbered name without a question.
import { messageOf, post, showForm } from "./forms.js";
import { encodePath, folderOf, readable } from "./path.js";
import { count, make } from "./text.js";
import { exactPath } from "./versions.js";

/** @typedef {import("./versions.js").Change} Change */
/** @typedef {{path: string, ids?: [number, number]}} Target `ids` are the first and the last entry of the trash to use. */
/** @typedef {{restored: string[], replaced: string[], renamed: string[], damaged: string[], failed: Change[]}} Outcome */

const quoted = (/** @type {string} */ path) => `“${readable(path)}”`;

/** @param {Target} target
 * @returns {Promise<Change[]>} */
function request({ path, ids }, isDryRun = false) {
  const query = `path=${encodePath(path)}${ids ? `&first=${ids[0]}&last=${ids[1]}` : ""}${isDryRun ? "&dry_run=1" : ""}`;
  return post(`/api/restore?${query}`).then((answer) => answer.changes, (error) => [{ path, action: "restore", error: messageOf(error) }]);
}

/** The files of these targets whose names are taken.
 * @param {Target[]} targets */
async function findConflicts(targets) {
  /** @type {Set<string>} */
  const paths = new Set();
  for (const target of targets)
    for (const change of await request(target, true))
      if (change.name_taken) paths.add(change.error ? exactPath(change) : target.path);
  return paths;
}

/** Resolves to "replace", "keep", or "" if the dialog is cancelled.
 * @param {string[]} paths */
async function askAboutConflicts(paths) {
  const option = (/** @type {string[]} */ [value, title, note]) => make("li", {}, make("label", { className: "choice" },
    make("input", { type: "radio", name: "conflict", value, required: true }), make("b", { textContent: title }), make("span", { className: "note", textContent: note })));
  const list = make("ul", { className: "choices" },
    option(["replace", "Replace", "The restored version gets the name, and the present one moves to the trash."]),
    option(["keep", "Keep both", "The present version keeps the name. The restored one gets a number, such as “(2)”."]));
  let choice = "";
  await showForm({ title: paths.length === 1 ? `${quoted(paths[0])} exists` : `${paths.length} of these files exist`, verb: "Restore",
    content: [paths.length === 1 ? "" : `The first is ${quoted(paths[0])}.`, list], async submit() { choice = list.querySelector(":checked").value; } });
  return choice;
}

/** Give a file that was restored under a numbered name its own, if the user has chosen that.
 * @param {string} path at its deletion; its folder may have moved since
 * @param {string} numbered
 * @param {Set<string>} toReplace
 * @param {Outcome} outcome */
async function settleName(path, numbered, toReplace, outcome) {
  const own = [folderOf(numbered), path.slice(path.lastIndexOf("/") + 1)].filter(Boolean).join("/");
  const hasReplaced = toReplace.delete(path) && await post(`/api/move?path=${encodePath(numbered)}&to=${encodePath(own)}&replace=1`).then(() => true, () => false);
  if (hasReplaced) outcome.replaced.push(own);
  else outcome.renamed.push(numbered);
}

/** The server skips a taken name in a folder, and numbers it when the file itself is asked for.
 * @param {Target} target
 * @param {Set<string>} toReplace
 * @param {Outcome} outcome
 * @returns {Promise<string>} the path of the target now */
async function restoreOne(target, toReplace, outcome) {
  const changes = await request(target);
  for (const change of changes) {
    const path = exactPath(change);
    if (change.name_taken && !change.error) await settleName(target.path, path, toReplace, outcome);
    else if (change.name_taken && path.startsWith(`${target.path}/`)) await restoreOne({ ...target, path }, toReplace, outcome);
    else if (change.error) outcome.failed.push(change);
    else if (change.action === "rename") outcome.damaged.push(path);
  }
  const moved = changes.find((change) => change.was === target.path && !change.name_taken);
  return moved ? exactPath(moved) : target.path;
}

/** @param {Outcome} outcome */
function describe({ restored, replaced, renamed, damaged, failed }) {
  return [
    restored.length && `Restored ${restored.length === 1 ? quoted(restored[0]) : count(restored.length, "item")}.`,
    replaced.length && `This replaced ${count(replaced.length, "file")}.`,
    renamed.length === 1 && `Both versions were kept; the restored one is ${quoted(renamed[0])}.`,
    renamed.length > 1 && `Both versions of ${renamed.length} files were kept; the restored ones have names such as ${quoted(renamed[0])}.`,
    damaged.length === 1 && `The damaged version is now ${quoted(damaged[0])}.`,
    damaged.length > 1 && `${damaged.length} damaged versions now have names such as ${quoted(damaged[0])}.`,
    failed.length && `${count(failed.length, "item")} could not be restored. ${readable(exactPath(failed[0]))}: ${failed[0].error}`,
  ].filter(Boolean).join(" ");
}

/** Resolves to sentences about the result. Of two targets with one path, the first gets the name.
 * @param {Target[]} targets */
export async function restore(targets) {
  const conflicts = await findConflicts(targets);
  const choice = conflicts.size > 0 ? await askAboutConflicts([...conflicts]) : "keep";
  if (!choice) return "Nothing was restored.";
  const toReplace = choice === "replace" ? conflicts : new Set();
  /** @type {Outcome} */
  const outcome = { restored: [], replaced: [], renamed: [], damaged: [], failed: [] };
  for (const target of targets) {
    const failures = outcome.failed.length;
    const path = await restoreOne(target, toReplace, outcome);
    if (outcome.failed.length === failures) outcome.restored.push(path);
  }
  return describe(outcome);
}
