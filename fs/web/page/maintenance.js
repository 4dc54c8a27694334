// The actions of the Storage view, their dialogs, and the results of the last check and drill.
import { copyButton } from "./copy.js";
import { chooseDisk } from "./disk-choice.js";
import { machineOf, OBJECT_STORAGE, THIS_MACHINE } from "./disks.js";
import { messageOf, post, showForm, showSheet } from "./forms.js";
import { ask, bytes, count, make } from "./text.js";

/** @typedef {import("./disks.js").Disk} Disk */
/** @typedef {import("./verdict.js").Problem} Problem */
/** @typedef {{state: string, error?: string, report?: {passed: boolean, faults: string[], reads_failed: number,
 *   rebuilt_bytes: number}}} Drill */
/** @typedef {{state: string, error?: string, report?: {files: {path: string, state: string}[]}}} Check */

const CHECK_ROWS = 200;
/** @type {Record<string, string>} */
const DAMAGE = { lost: "a part is lost", away: "cannot be read until the missing disks are back", degraded: "at risk" };
/** The buttons for the `action` of a remedy.
 * @type {Record<string, string>} */
const REMEDIES = { add: "Add disk", replace: "Replace disk", drain: "Move data off", use: "Use the disk", remove: "Remove disk",
  acknowledge: "Accept warning", check: "Check all files", trash: "Open the trash" };

/** @type {import("./verdict.js").ButtonMaker} */
export function remedyButton({ action = "", node = "" }, isPrimary) {
  if (!REMEDIES[action]) return null;
  return make("button", { type: "button", className: `button ${isPrimary ? "primary" : ""}`, textContent: REMEDIES[action], dataset: { action, node } });
}

/** @param {Drill | null} drill */
function drillText(drill) {
  if (drill?.state === "running") return "A drill is running.";
  if (drill?.error) return `The last drill did not run: ${drill.error}`;
  if (!drill?.report) return "";
  const { passed, faults, reads_failed: failed, rebuilt_bytes: rebuilt } = drill.report;
  return `The last drill ${passed ? "passed" : "failed"} (${faults.join(", ")}): ${
    passed ? "no playback stalled" : failed ? `${count(failed, "read")} failed` : "playback stalled"}, and ${bytes(rebuilt)} were rebuilt from other disks.`;
}

/** @param {Check | null} check */
function checkResult(check) {
  const files = [...check?.report?.files ?? []].sort((a, b) => Number(a.state === "degraded") - Number(b.state === "degraded"));
  const text = check?.state === "running" ? "All files are being checked." : check?.error ? `The last check failed: ${check.error}`
    : check?.report ? `The last check found ${count(files.length, "damaged file")}.` : "";
  return make("div", { id: "check" }, make("p", { attributes: { role: "status" }, textContent: text }),
    make("ul", {}, ...files.slice(0, CHECK_ROWS).map((file) => make("li", { textContent: `${file.path}: ${DAMAGE[file.state] ?? file.state}` }))),
    files.length > CHECK_ROWS ? make("p", { textContent: `and ${files.length - CHECK_ROWS} more` }) : null);
}

/** @param {Disk} disk
 * @param {string[]} hosts the names and addresses of the server */
function isOnServer(disk, hosts) {
  const name = (/** @type {string} */ host) => host.toLowerCase().replace(/[[\]]/g, "").replace(/^([a-z][^.]*)\..*/, "$1");
  return [THIS_MACHINE, OBJECT_STORAGE].includes(machineOf(disk)) || hosts.some((host) => name(host) === name(machineOf(disk)));
}

/** Resolves to a sentence about the result, or "".
 * @param {Disk[]} all */
async function addDisk(all) {
  const { hosts } = await ask("/api/disks");
  const elsewhere = all.every((disk) => isOnServer(disk, hosts)) ? ""
    : " To add a disk to another machine, use that machine's page, or the command vstackfs node add there.";
  let result = "";
  await chooseDisk({ title: "Add a disk", verb: "Add", connect: `${elsewhere} Connect a new disk to this server.`.trim(), effect: `New videos use it at once.${elsewhere}`,
    async use(disk) { result = (await post(`/api/node?action=add&${disk}`)).message; } });
  return result;
}

/** Resolves to whether files need this disk. If so, it has shown what to do instead of replacing or removing it.
 * @param {Disk} disk
 * @param {Problem[]} problems */
async function explainIfNeeded(disk, problems) {
  const refusal = await ask(`/api/node-check?node=${encodeURIComponent(disk.id)}`).then(() => "", (error) => {
    if (error.code !== "needed") throw error;
    return messageOf(error);
  });
  if (!refusal) return false;
  const remedies = problems.find(({ cause }) => cause === "chunks_lost")?.remedies ?? [];
  const steps = remedies.slice(0, remedies.findIndex(({ action }) => action === "give-up") + 1).flatMap(({ text, command }) => [text,
    command ? make("div", { className: "remedy" }, make("code", { className: "command", textContent: command }), copyButton("Copy command")) : ""]);
  await showSheet(`Files need ${disk.id}`, [refusal, ...steps]);
  return true;
}

/** Resolves to a sentence about the result, or "".
 * @param {Disk} old
 * @param {Disk[]} all */
async function replaceDisk(old, all) {
  const { hosts } = await ask("/api/disks");
  if (!isOnServer(old, hosts)) {
    return `${old.id} is in the machine ${machineOf(old)}, and this page can use only the disks of its own server. Connect a new disk to ${
      machineOf(old)}, and choose “Replace” on that machine's page. If it has no page, use the command vstackfs node replace there.`;
  }
  // A disk that still works is drained, so that its data never loses redundancy.
  const drains = ["up", "draining"].includes(old.state) && Number(old.fragments) > 0;
  const hasOwnSerial = old.serial && all.every((disk) => disk === old || disk.serial !== old.serial);
  const lead = hasOwnSerial ? `The serial number of ${old.id} is ${old.serial}.` : "";
  const node = encodeURIComponent(old.id);
  let result = "";
  await chooseDisk({ title: `Replace ${old.id}`, verb: "Replace", lead,
    connect: old.state === "down" ? `${lead} Keep the old disk until the rebuild has finished, and connect a new one.` : `Leave ${old.id} connected, and connect a new disk.`,
    effect: drains ? `This disk is added, and the data of ${old.id} moves to the other disks. Leave ${old.id} connected until it is empty.`
      : `The data of ${old.id} is rebuilt on this disk from the others. Your videos stay available. If ${old.id} was only unplugged, plug it in again instead.`,
    async use(disk) {
      result ||= (await post(`/api/node?action=${drains ? "add" : "replace"}&node=${node}&${disk}`)).message;
      if (!drains) return;
      await post(`/api/drain?node=${node}`).catch((error) => {
        throw new Error(`${result}. But the drain of ${old.id} has not started: ${messageOf(error)}`);
      });
      result += `. ${old.id} is being drained; when it is empty, choose “Remove” in its menu.`;
    } });
  return result;
}

/** @param {Drill | null} drill
 * @param {Check | null} check */
export function maintenanceResults(drill, check) {
  const hasRun = [drill, check].some((command) => command && command.state !== "none");
  return make("div", { id: "results", className: "card", hidden: !hasRun }, checkResult(check),
    make("p", { id: "drill", attributes: { role: "status" }, textContent: drillText(drill) }));
}

/** Ask for confirmation, and run the action of a button. Resolves to a sentence about the result, or "".
 * @param {string} action
 * @param {string} node
 * @param {Disk[]} disks
 * @param {Problem[]} problems */
export async function runAction(action, node, disks, problems) {
  const query = node ? `node=${encodeURIComponent(node)}` : "";
  let result = "";
  const disk = disks.find(({ id }) => id === node);
  if (disk && ["replace", "remove"].includes(action) && await explainIfNeeded(disk, problems)) return "";
  if (action === "add") return addDisk(disks);
  if (action === "replace") return disk ? replaceDisk(disk, disks) : `${node} is no longer a disk of this library.`;
  if (action === "check") return post("/api/check").then(() => "");
  if (action === "trash") {
    location.hash = "#trash";
  } else if (action === "remove" || action === "acknowledge") {
    const removes = action === "remove";
    await showForm({ title: removes ? `Remove ${node}?` : `Accept the warning about ${node}?`, verb: removes ? "Remove" : "Accept", isDangerous: removes,
      content: [removes ? `${node} leaves the library permanently. This is refused if a file cannot be read without it.` : "The warning returns if the disk gets worse."],
      async submit() { result = (await post(`/api/node?action=${action}&${query}`)).message; } });
  } else if (action === "drain") {
    await showForm({ title: `Drain ${node}?`, verb: "Drain", isDangerous: true, submit: () => post(`/api/drain?${query}`),
      content: [`New videos are no longer stored on ${node}, and its data moves to the other disks, as far as they can take it. Videos stay readable. You can stop at any time.`] });
  } else if (action === "use") {
    await showForm({ title: `Use ${node} again?`, verb: "Use the disk", submit: () => post(`/api/drain?${query}&stop=1`),
      content: [`${node} will store new videos again.`] });
  } else if (action === "scrub") {
    await showForm({ title: `Scrub ${node || "all disks"}?`, verb: "Start scrub",
      content: ["A scrub reads all data and verifies its checksums; damaged fragments are repaired. It runs in the background, and can take days on a large disk."],
      async submit() {
        /** @type {{nodes: {id: string, why?: string}[]}} */
        const { nodes } = await post(`/api/scrub?${query}`);
        result = [`Started a scrub of ${nodes.filter(({ why }) => !why).map(({ id }) => id).join(", ")}.`,
          ...nodes.filter(({ why }) => why).map(({ id, why }) => `Skipped ${id}: ${why}.`)].join(" ");
      } });
  } else {
    const seconds = make("input", { type: "number", min: 3, max: 600, value: 30, required: true });
    await showForm({ title: "Run a drill?", verb: "Run drill", submit: () => post(`/api/drill?seconds=${seconds.valueAsNumber}`),
      content: ["A drill plays videos while it simulates the failure of up to two disks. No stored data changes, but viewers may notice delays.",
        make("label", {}, "Duration in seconds", seconds)] });
  }
  return result;
}
