// The dashboard's disks, grouped by machine, and the maintenance actions.
import { post, showForm } from "./forms.js";
import { bytes, card, count, make } from "./text.js";

/** @typedef {{id: string, state: string, path: string, data?: string, why?: string, bucket?: boolean, full?: boolean,
 *   hung?: boolean, fragments: number, free_bytes: number, total_bytes: number, corrupt_records: number,
 *   scrub_percent?: number, scrub_paused?: boolean, verified_s?: number, latency_us?: number, score?: number, in_flight?: number}} Disk */
/** @typedef {{state: string, error?: string, report?: {passed: boolean, faults: string[], reads_failed: number,
 *   rebuilt_bytes: number}}} Drill */

/** @param {number} value
 * @param {number} max
 * @param {string} label */
export const meter = (value, max, label) => make("meter", { min: 0, max: max || 1, value, title: label, attributes: { "aria-label": label } });

/** A table whose rows become blocks on a narrow screen.
 * @param {string[]} heads
 * @param {(Node | string)[][]} rows */
export const stackingTable = (heads, rows) => make("table", { className: "stacking" },
  make("thead", {}, make("tr", {}, ...heads.map((head) => make("th", { scope: "col", textContent: head })))),
  make("tbody", {}, ...rows.map((row) => make("tr", {}, ...row.map((cell, i) => make("td", { dataset: { label: heads[i] } }, cell))))));

/** @param {Disk} disk */
function machineOf(disk) {
  const host = /^https?:\/\/(\[[^\]]*\]|[^:/]*)/.exec(disk.path)?.[1];
  if (!host) return disk.bucket ? "Object storage" : "This machine";
  return ["127.0.0.1", "localhost", "[::1]"].includes(host) ? "This machine" : host;
}

const stateOf = (/** @type {Disk} */ disk) =>
  (disk.state !== "up" ? disk.state : disk.hung ? "hung" : disk.full ? "full" : disk.why ? "failing" : "up");
const placeOf = (/** @type {Disk} */ disk) => disk.data ?? disk.path;
const small = (/** @type {string} */ textContent) => make("small", { textContent });

/** One sentence for each disk that needs attention.
 * @param {Disk[]} disks */
export const diskProblems = (disks) => disks.filter((disk) => stateOf(disk) !== "up").map((disk) =>
  `${disk.id} (${placeOf(disk)}${machineOf(disk) === "This machine" ? "" : ` on ${machineOf(disk)}`}) is ${stateOf(disk).replace("readonly", "read-only")}.`);

/** The dashboard passes clicks on these to runAction().
 * @param {string} text
 * @param {string} action
 * @param {string} [node] */
const actionButton = (text, action, node = "") => make("button",
  { type: "button", className: "button", textContent: text, dataset: { action, node }, attributes: { "aria-label": `${text} ${node}`.trim() } });

/** @param {Disk} disk
 * @param {boolean} manages */
function row(disk, manages) {
  const isDown = disk.state === "down";
  const used = disk.total_bytes - disk.free_bytes;
  const scrub = disk.scrub_percent !== undefined ? `${disk.scrub_paused ? "scrub paused" : "scrubbing"}: ${disk.scrub_percent} %`
    : disk.verified_s ? `scrubbed ${new Date(disk.verified_s * 1000).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" })}` : "";
  const errors = [disk.why, disk.corrupt_records > 0 && count(disk.corrupt_records, "corrupt record")].filter(Boolean).join(" ");
  const cells = [
    make("span", {}, make("strong", { textContent: disk.id }), small(placeOf(disk))),
    make("span", { className: "state", dataset: { state: stateOf(disk) }, textContent: stateOf(disk) }),
    isDown || !Number(disk.total_bytes) ? "–"
      : make("span", {}, meter(used, disk.total_bytes, `${bytes(used)} of ${bytes(disk.total_bytes)} used`),
        small(disk.state === "draining" ? `${count(disk.fragments, "fragment")} left` : `${bytes(disk.free_bytes)} free`)),
    isDown || disk.latency_us === undefined ? "–"
      : make("span", {}, `${(disk.latency_us / 1000).toFixed(1)} ms`, small(`score ${disk.score}, ${count(disk.in_flight ?? 0, "request")}`)),
    make("span", {}, make("span", { className: errors ? "error" : "", textContent: errors || "none" }), small(isDown ? "" : scrub)),
  ];
  if (manages) {
    cells.push(make("span", { className: "buttons" },
      disk.state === "draining" ? actionButton("Stop draining", "undrain", disk.id) : actionButton("Drain", "drain", disk.id),
      isDown || disk.bucket ? null : actionButton("Scrub", "scrub", disk.id)));
  }
  return cells;
}

/** @param {Disk[]} disks
 * @param {boolean} manages */
export function diskCard(disks, manages) {
  const heads = ["Disk", "State", "Space", "Latency", "Errors", ...(manages ? ["Actions"] : [])];
  const element = card("Disks", ...[...new Set(disks.map(machineOf))].map((machine) => {
    const own = disks.filter((disk) => machineOf(disk) === machine);
    const up = own.filter((disk) => disk.state !== "down").length;
    return make("section", { className: "machine" }, make("h3", { textContent: `${machine}: ${up} of ${own.length} up` }),
      stackingTable(heads, own.map((disk) => row(disk, manages))));
  }));
  element.id = "disks";
  return element;
}

/** @param {Drill | null} drill */
function drillText(drill) {
  if (drill?.state === "running") return "A drill is running.";
  if (drill?.error) return `The last drill did not run: ${drill.error.replace(/^vstackfs: /, "")}`;
  if (!drill?.report) return "";
  const { passed, faults, reads_failed: failed, rebuilt_bytes: rebuilt } = drill.report;
  return `The last drill ${passed ? "passed" : "failed"} (${faults.join(", ")}): ${
    passed ? "no playback stalled" : failed ? `${count(failed, "read")} failed` : "playback stalled"}, and ${bytes(rebuilt)} were rebuilt from other disks.`;
}

/** @param {Drill | null} drill
 * @param {boolean} manages */
export function maintenanceCard(drill, manages) {
  if (!manages) return card("Maintenance", make("p", { textContent: "Draining, scrubs and drills need sign-in (--web-users) or --web-manage." }));
  return card("Maintenance", make("div", { className: "buttons" }, actionButton("Scrub all disks", "scrub"), actionButton("Run a drill", "drill")),
    make("p", { id: "drill", attributes: { role: "status" }, textContent: drillText(drill) }));
}

/** Ask for confirmation, and run the action of a button. Resolves to a sentence about the result, or "".
 * @param {string} action
 * @param {string} node */
export async function runAction(action, node) {
  const query = node ? `node=${encodeURIComponent(node)}` : "";
  let result = "";
  if (action === "drain") {
    await showForm({ title: `Drain ${node}?`, verb: "Drain", isDangerous: true, submit: () => post(`/api/drain?${query}`),
      content: [`New videos are no longer stored on ${node}, and its data moves to the other disks. Videos stay readable. You can stop at any time.`] });
  } else if (action === "undrain") {
    await showForm({ title: `Stop draining ${node}?`, verb: "Stop draining", submit: () => post(`/api/drain?${query}&stop=1`),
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
