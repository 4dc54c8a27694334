// The disks of the Storage view, grouped by machine, with a menu and a sheet of details for each.
import { heading } from "./activity.js";
import { ago } from "./answers.js";
import { showSheet } from "./forms.js";
import { icon } from "./icons.js";
import { bytes, count, figures, make } from "./text.js";
import { timeSpan } from "./verdict.js";

/** @typedef {{id: string, state: string, path: string, data?: string, why?: string, bucket?: boolean, full?: boolean,
 *   hung?: boolean, idle?: boolean, disk_type?: string, fragments: number, free_bytes: number, total_bytes: number,
 *   scrub_found?: number, scrub_percent?: number, scrub_paused?: boolean, verified_s?: number, latency_us?: number,
 *   score?: number, in_flight?: number, scrub_left_s?: number, device?: string, model?: string, serial?: string,
 *   temperature_c?: number, warning?: string, smart_failed?: boolean, smart_passed?: boolean}} Disk */
/** @typedef {{seconds_left?: number, chunks_due?: number, chunks_waiting?: number, deletion_hold?: boolean}} Repair */

export const THIS_MACHINE = "This machine";
export const OBJECT_STORAGE = "Object storage";
const WORKING = ["Up", "Awake", "Asleep"];

const joined = (/** @type {unknown[]} */ ...parts) => parts.filter(Boolean).join(", ");
const timeLeft = (/** @type {number | undefined} */ seconds) => seconds && `about ${timeSpan(seconds)} left`;
const placeOf = (/** @type {Disk} */ disk) => disk.data ?? disk.path;

/** @param {Disk} disk */
export function machineOf(disk) {
  const host = /^https?:\/\/(\[[^\]]*\]|[^:/]*)/.exec(disk.path)?.[1];
  if (!host) return disk.bucket ? OBJECT_STORAGE : THIS_MACHINE;
  return ["127.0.0.1", "localhost", "[::1]"].includes(host) ? THIS_MACHINE : host;
}

/** Only a hard disk sleeps.
 * @param {Disk} disk */
function stateOf(disk) {
  const other = { down: "Down", readonly: "Read-only", draining: "Draining" }[disk.state];
  if (other) return other;
  if (disk.hung) return "Hung";
  if (disk.full) return "Full";
  if (disk.why || disk.warning) return "Failing";
  if (disk.idle) return "Asleep";
  return disk.disk_type === "hdd" ? "Awake" : "Up";
}

/** @param {Disk} disk */
function scrubText(disk) {
  if (disk.scrub_percent === undefined) return "";
  return joined(`${disk.scrub_paused ? "Scrub paused" : "Scrubbing"}: ${disk.scrub_percent} %`, timeLeft(disk.scrub_left_s));
}

/** @param {Disk} disk
 * @param {Repair} repair A drain is a repair. */
function workText(disk, repair) {
  if (disk.state !== "draining") return scrubText(disk);
  if (!(disk.fragments > 0)) return "It is empty, and can be removed";
  if (repair.chunks_due) return joined("Its data is moving to the other disks", timeLeft(repair.seconds_left));
  if (repair.chunks_waiting) return "No other disk can take its data. Add a disk, or stop draining.";
  return repair.deletion_hold ? "Its data stays until the deletion hold is released" : "Its data is waiting to be moved";
}

/** @param {Disk} disk
 * @param {Repair} repair */
function bay(disk, repair) {
  const state = stateOf(disk);
  const isDown = disk.state === "down";
  const hasSize = !isDown && Number(disk.total_bytes) > 0;
  const percent = Math.round(100 * (1 - disk.free_bytes / disk.total_bytes));
  const isFaulty = !WORKING.includes(state) && state !== "Draining";
  const work = isDown ? "" : workText(disk, repair);
  return make("li", { dataset: { disk: disk.id, ...(isFaulty ? { tone: "warn" } : {}) } },
    make("h3", {}, disk.id, make("span", { textContent: hasSize ? bytes(disk.total_bytes) : "" })),
    make("button", { type: "button", className: "icon", dataset: { action: "menu", node: disk.id },
      attributes: { popovertarget: "disk-menu", "aria-label": `Menu of ${disk.id}` } }, icon("more")),
    make("code", { textContent: disk.serial ?? placeOf(disk), title: placeOf(disk) }),
    make("p", { className: `state ${state === "Up" || state === "Awake" ? "awake" : ""}` },
      isFaulty ? icon("alert") : null, state === "Asleep" ? icon("moon") : null, state,
      !isDown && disk.temperature_c ? make("span", { textContent: `${disk.temperature_c} °C` }) : null),
    hasSize ? make("label", { className: "fill" }, make("progress", { max: 100, value: percent }), `${percent} %`)
      : make("p", { className: "fill", textContent: isDown && repair.chunks_due ? "Being rebuilt elsewhere" : "" }),
    work ? make("p", { className: "note", textContent: work }) : null);
}

/** "6 awake, 1 down"
 * @param {Disk[]} disks */
function tally(disks) {
  const states = disks.map((disk) => stateOf(disk).toLowerCase());
  return [...new Set(states)].map((state) => `${states.filter((other) => other === state).length} ${state}`).join(", ");
}

/** @param {Disk[]} disks
 * @param {Repair} repair */
export function diskGroups(disks, repair) {
  const machines = [...new Set(disks.map(machineOf))];
  return make("div", { id: "disks" }, ...machines.map((machine) => {
    const own = disks.filter((disk) => machineOf(disk) === machine);
    return make("section", { className: "machine" }, heading(machines.length === 1 && machine === THIS_MACHINE ? "Disks" : machine, tally(own)),
      make("ul", { className: "bays card" }, ...own.map((disk) => bay(disk, repair))));
  }));
}

/** @param {HTMLElement} menu
 * @param {Disk} disk
 * @param {boolean} manages */
export function fillDiskMenu(menu, disk, manages) {
  const isDown = disk.state === "down";
  const isDraining = disk.state === "draining";
  /** @type {[string, string, unknown][]} */
  const items = [
    ["details", "Details", true],
    ["scrub", "Scrub now…", !isDown && !disk.bucket],
    ["acknowledge", "Accept warning…", disk.warning && !isDown],
    ["replace", "Replace…", !disk.bucket],
    ["drain", "Move data off (drain)…", !isDown && !isDraining],
    ["use", "Stop draining…", isDraining],
    ["remove", "Remove…", isDown || (isDraining && !Number(disk.fragments))],
  ];
  menu.replaceChildren(...items.filter(([action, , applies]) => applies && (manages || action === "details")).map(([action, textContent]) =>
    make("button", { type: "button", textContent, className: action === "remove" ? "danger" : "", dataset: { action, node: disk.id } })));
}

/** @param {Disk} disk */
function smartText(disk) {
  if (disk.smart_passed === false) return "Failed";
  return disk.smart_passed ? "Passed" : "Unknown";
}

/** @param {Disk} disk */
export function showDiskDetails(disk) {
  const isUp = disk.state !== "down";
  const hasLatency = isUp && disk.latency_us !== undefined;
  const damage = disk.scrub_found ? count(disk.scrub_found, "damaged record") : "no damage";
  return showSheet(`${disk.bucket ? "Bucket" : "Disk"} ${disk.id}`, [figures([
    ["State", joined(stateOf(disk), disk.why, disk.warning)],
    ["Serial number", disk.serial],
    ["Model", disk.model],
    ["Device", disk.device],
    ["Path", placeOf(disk)],
    ["Address", disk.data ? disk.path : null],
    ["Free", isUp && Number(disk.total_bytes) ? `${bytes(disk.free_bytes)} of ${bytes(disk.total_bytes)}` : null],
    ["SMART", isUp && !disk.bucket ? joined(smartText(disk), disk.temperature_c && `${disk.temperature_c} °C`) : null],
    ["Last scrub", disk.verified_s ? joined(ago(disk.verified_s), damage) : null],
    ["Read latency", hasLatency ? `${(Number(disk.latency_us) / 1000).toFixed(1)} ms, ${count(disk.in_flight ?? 0, "request")} waiting` : null],
    ["Read score", hasLatency ? `${disk.score}; reads prefer disks with a higher score` : null],
  ])]);
}
