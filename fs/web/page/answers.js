// The four answers of the Storage view: how many disks may fail, how full it is, and the last mirror and scrub.
// They are the rows of `vstackfs status` (fs/admin/terminal/status_view.c).
import { icon } from "./icons.js";
import { bytes, count, make } from "./text.js";
import { timeSpan } from "./verdict.js";

/** @typedef {import("./storage.js").Status} Status */
/** @typedef {{value: string, detail: string, warns?: boolean, percent?: number}} Answer */

const DAY_S = 86400;

/** @param {number} seconds since 1970 */
export const ago = (seconds) => `${timeSpan(Math.max(0, Date.now() / 1000 - seconds))} ago`;

/** @param {Status} status
 * @returns {Answer} */
function tolerance(status) {
  const { disks, machines = 0, of_machines: ofMachines = 0 } = /** @type {Record<string, number>} */ (status.tolerates ?? {});
  const isReduced = status.chunks_degraded > 0 || status.state === "lost";
  const isRebuilding = isReduced && status.repair?.chunks_due + status.repair?.chunks_planned > 0;
  let detail = `${disks > 0 ? "But not" : "Nor"} of ${ofMachines > 1 ? "a" : "this"} machine`;
  if (disks === undefined) return { value: "Unknown", detail: "The files are being checked" };
  if (machines > 0) detail = `Or any ${machines} of ${ofMachines} machines`;
  if (isRebuilding) detail = "Until the rebuild has finished";
  if (disks === 0) return { value: "No disk", detail, warns: true };
  return { value: isReduced ? count(disks, "more disk") : `Any ${count(disks, "disk")}`, detail, warns: isReduced };
}

/** @param {Status} status
 * @returns {Answer} */
function space({ space: s = {} }) {
  const [used, free] = [Number(s.file_bytes) + Number(s.archive_trash_bytes ?? 0), Number(s.room_bytes)];
  const percent = Math.round(100 * used / Math.max(1, used + free));
  if (Number.isNaN(percent)) return { value: "Unknown", detail: "" };
  if (s.too_few_nodes) return { value: "Unknown", detail: "Too few disks accept new data", warns: true };
  return { value: `${percent} % full`, percent, warns: Boolean(s.warning),
    detail: `${bytes(free)} free${s.days_left > 1 ? `, for about ${timeSpan(s.days_left * DAY_S)}` : ""}` };
}

/** Of several mirrors, this is the oldest.
 * @param {Status} status
 * @returns {Answer} */
function mirror({ mirrors = [] }) {
  const [oldest] = [...mirrors].sort((a, b) => (a.completed_s ?? 0) - (b.completed_s ?? 0));
  if (!oldest) return { value: "None", detail: "No second copy is known" };
  const others = mirrors.length > 1 ? `, and ${mirrors.length - 1} more` : "";
  return { value: oldest.completed_s ? ago(oldest.completed_s) : "Never complete", warns: oldest.overdue || oldest.damaged > 0,
    detail: oldest.overdue ? `Due every ${timeSpan(oldest.overdue_s)}` : `To ${oldest.destination}${others}` };
}

/** All data has been verified as recently as the disk whose scrub is the oldest.
 * @param {Status} status
 * @returns {Answer} */
function scrub(status) {
  /** @type {import("./disks.js").Disk[]} */
  const disks = (status.nodes ?? []).filter((/** @type {import("./disks.js").Disk} */ disk) => !disk.bucket && disk.state !== "down" && disk.fragments > 0);
  const oldest = Math.min(...disks.map((disk) => disk.verified_s ?? 0));
  const damaged = disks.filter((disk) => (disk.scrub_found ?? 0) > 0).map((disk) => disk.id).join(", ");
  const isRepaired = status.chunks_degraded === 0 && status.chunks_lost === 0 && !status.bad_fragments;
  if (disks.length === 0) return { value: "None", detail: "No disk has data" };
  if (damaged || status.bad_fragments > 0) {
    return { value: oldest ? ago(oldest) : "Not yet", warns: !isRepaired,
      detail: `Damage${damaged && ` on ${damaged}`} ${isRepaired ? "was repaired" : "is not repaired yet"}` };
  }
  return oldest ? { value: ago(oldest), detail: "No damage found" } : { value: "Not yet", detail: "Not finished on all disks" };
}

/** @param {string} symbol
 * @param {string} question
 * @param {Answer} answer */
const cell = (symbol, question, { value, detail, warns, percent }) => make("div", { dataset: warns ? { tone: "warn" } : {} },
  make("dt", {}, icon(symbol), question),
  make("dd", { className: "value" }, value, percent === undefined ? null : make("progress", { max: 100, value: percent, attributes: { "aria-label": "Space used" } })),
  make("dd", { textContent: detail }));

/** @param {Status} status */
export const answers = (status) => make("dl", { className: "answers" },
  cell("disks", "Survives the loss of", tolerance(status)), cell("fill", "Space", space(status)),
  cell("mirror", "Last mirror", mirror(status)), cell("scrub", "Last scrub", scrub(status)));
