// The dashboard's disks, grouped by machine, and the maintenance actions.
import { messageOf, post, showForm, withButtons } from "./forms.js";
import { ask, bytes, card, count, make } from "./text.js";

/** @typedef {{id: string, state: string, path: string, data?: string, why?: string, bucket?: boolean, full?: boolean,
 *   hung?: boolean, fragments: number, free_bytes: number, total_bytes: number, corrupt_records: number,
 *   scrub_percent?: number, scrub_paused?: boolean, verified_s?: number, latency_us?: number, score?: number, in_flight?: number,
 *   scrub_left_s?: number, device?: string, model?: string, serial?: string, temperature_c?: number, warning?: string,
 *   smart_failed?: boolean, smart_passed?: boolean}} Disk */
/** @typedef {{state: string, error?: string, report?: {passed: boolean, faults: string[], reads_failed: number,
 *   rebuilt_bytes: number}}} Drill */

/** @typedef {{state: string, error?: string, report?: {files: {path: string, state: string}[]}}} Check */

const CHECK_ROWS = 200;
/** @type {Record<string, string>} */
const DAMAGE = { lost: "a part is lost", away: "cannot be read until the missing disks are back", degraded: "at risk" };

/** @param {number | undefined} seconds */
export function timeLeft(seconds) {
  if (!seconds) return "";
  const [unit, name] = seconds >= 172800 ? [86400, "day"] : seconds >= 7200 ? [3600, "hour"] : seconds >= 120 ? [60, "minute"] : [1, "second"];
  return `about ${count(Math.round(seconds / Number(unit)), name)} left`;
}

const joined = (/** @type {unknown[]} */ ...parts) => parts.filter(Boolean).join(", ");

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
  (disk.state !== "up" ? disk.state : disk.hung ? "hung" : disk.full ? "full" : disk.why || disk.warning ? "failing" : "up");
const placeOf = (/** @type {Disk} */ disk) => disk.data ?? disk.path;
const small = (/** @type {string} */ textContent) => make("small", { textContent });

/** Nodes of older versions report only `smart_failed`.
 * @param {Disk} disk */
function smartText(disk) {
  if (disk.smart_failed || disk.smart_passed === false) return "SMART: failed";
  return disk.smart_passed ? "SMART: passed" : disk.bucket || disk.state === "down" ? "" : "SMART: unknown";
}

/** The dashboard passes clicks on these to runAction().
 * @param {string} text
 * @param {string} action
 * @param {string} [node] */
const actionButton = (text, action, node = "") => make("button",
  { type: "button", className: "button", textContent: text, dataset: { action, node }, attributes: { "aria-label": `${text} ${node}`.trim() } });

/** One item for each disk that needs attention. It repeats “Replace”, because the table is far below.
 * @param {Disk[]} disks
 * @param {boolean} manages
 * @param {string} advice what the banner says already */
export const diskProblems = (disks, manages, advice) => disks.filter((disk) => stateOf(disk) !== "up").map((disk) => {
  const offers = manages && !disk.bucket && !["full", "draining"].includes(stateOf(disk));
  return make("li", {},
    `${disk.id} (${placeOf(disk)}${machineOf(disk) === "This machine" ? "" : ` on ${machineOf(disk)}`}) is ${stateOf(disk).replace("readonly", "read-only")}. `,
    offers && stateOf(disk) !== "failing" && !advice.includes("“Replace”") ? "If its disk has failed, press “Replace” beside it. " : null,
    offers ? actionButton("Replace", "replace", disk.id) : null);
});

/** @param {Disk} disk
 * @param {boolean} manages
 * @param {number} [repairLeftS] */
function row(disk, manages, repairLeftS) {
  const isDown = disk.state === "down";
  const used = disk.total_bytes - disk.free_bytes;
  const scrub = disk.scrub_percent !== undefined ? joined(`${disk.scrub_paused ? "scrub paused" : "scrubbing"}: ${disk.scrub_percent} %`, timeLeft(disk.scrub_left_s))
    : disk.verified_s ? `scrubbed ${new Date(disk.verified_s * 1000).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" })}` : "";
  const errors = [withButtons(disk.why ?? ""), disk.warning, disk.corrupt_records > 0 && count(disk.corrupt_records, "corrupt record")].filter(Boolean).join(" ");
  const cells = [
    make("span", {}, make("strong", { textContent: disk.id }), small(placeOf(disk)),
      small(joined(disk.model, disk.serial && `serial ${disk.serial}`, disk.device)),
      small(joined(disk.temperature_c && `${disk.temperature_c} °C`, smartText(disk)))),
    make("span", { className: "state", dataset: { state: stateOf(disk) }, textContent: stateOf(disk) }),
    isDown || !Number(disk.total_bytes) ? "–"
      : make("span", {}, meter(used, disk.total_bytes, `${bytes(used)} of ${bytes(disk.total_bytes)} used`),
        small(disk.state === "draining" ? joined(`${count(disk.fragments, "fragment")} to move`, disk.fragments > 0 && timeLeft(repairLeftS)) : `${bytes(disk.free_bytes)} free`)),
    isDown || disk.latency_us === undefined ? "–"
      : make("span", {}, `${(disk.latency_us / 1000).toFixed(1)} ms`, small(`score ${disk.score}, ${count(disk.in_flight ?? 0, "request")}`)),
    make("span", {}, make("span", { className: errors ? "error" : "", textContent: errors || "none" }), small(isDown ? "" : scrub)),
  ];
  if (manages) {
    cells.push(make("span", { className: "buttons" },
      disk.state === "draining" ? actionButton("Stop draining", "undrain", disk.id) : actionButton("Drain", "drain", disk.id),
      isDown || disk.bucket ? null : actionButton("Scrub", "scrub", disk.id),
      ["up", "full"].includes(stateOf(disk)) ? null : actionButton("Replace", "replace", disk.id),
      isDown || (disk.state === "draining" && !Number(disk.fragments)) ? actionButton("Remove", "remove", disk.id) : null,
      disk.warning ? actionButton("Accept warning", "acknowledge", disk.id) : null));
  }
  return cells;
}

/** @param {Disk[]} disks
 * @param {boolean} manages
 * @param {number} [repairLeftS] a drain is a repair */
export function diskCard(disks, manages, repairLeftS) {
  const heads = ["Disk", "State", "Space", "Latency", "Errors", ...(manages ? ["Actions"] : [])];
  const element = card("Disks", ...[...new Set(disks.map(machineOf))].map((machine) => {
    const own = disks.filter((disk) => machineOf(disk) === machine);
    const up = own.filter((disk) => disk.state !== "down").length;
    return make("section", { className: "machine" }, make("h3", { textContent: `${machine}: ${up} of ${own.length} up` }),
      stackingTable(heads, own.map((disk) => row(disk, manages, repairLeftS))));
  }));
  element.id = "disks";
  return element;
}

/** @param {Drill | null} drill */
function drillText(drill) {
  if (drill?.state === "running") return "A drill is running.";
  if (drill?.error) return `The last drill did not run: ${withButtons(drill.error)}`;
  if (!drill?.report) return "";
  const { passed, faults, reads_failed: failed, rebuilt_bytes: rebuilt } = drill.report;
  return `The last drill ${passed ? "passed" : "failed"} (${faults.join(", ")}): ${
    passed ? "no playback stalled" : failed ? `${count(failed, "read")} failed` : "playback stalled"}, and ${bytes(rebuilt)} were rebuilt from other disks.`;
}

/** @param {Check | null} check */
function checkResult(check) {
  const files = [...check?.report?.files ?? []].sort((a, b) => Number(a.state === "degraded") - Number(b.state === "degraded"));
  const text = check?.state === "running" ? "All files are being checked." : check?.error ? `The last check failed: ${withButtons(check.error)}`
    : check?.report ? `The last check found ${count(files.length, "damaged file")}.` : "";
  return make("div", { id: "check" }, make("p", { attributes: { role: "status" }, textContent: text }),
    make("ul", {}, ...files.slice(0, CHECK_ROWS).map((file) => make("li", { textContent: `${file.path}: ${DAMAGE[file.state] ?? file.state}` }))),
    files.length > CHECK_ROWS ? make("p", { textContent: `and ${files.length - CHECK_ROWS} more` }) : null);
}

/** @param {Disk} disk
 * @param {string[]} hosts the names and addresses of the server */
function isOnServer(disk, hosts) {
  const name = (/** @type {string} */ host) => host.toLowerCase().replace(/[[\]]/g, "").replace(/^([a-z][^.]*)\..*/, "$1");
  return ["This machine", "Object storage"].includes(machineOf(disk)) || hosts.some((host) => name(host) === name(machineOf(disk)));
}

/** Add a disk, or put it in the place of `old`. Resolves to a sentence about the result, or "".
 * @param {Disk | undefined} old
 * @param {Disk[]} all */
async function chooseDisk(old, all) {
  /** @type {{disks: {path: string, device: string, free_bytes: number}[], hosts: string[]}} */
  const { disks, hosts } = await ask("/api/disks");
  if (old && !isOnServer(old, hosts)) {
    return `${old.id} is in the machine ${machineOf(old)}, and this page can use only the disks of its own server. Mount an empty disk on ${
      machineOf(old)}, and press “Replace” on that machine's page. If it has no page, run there: vstackfs node replace ${old.id} DIRECTORY`;
  }
  const elsewhere = old || all.every((disk) => isOnServer(disk, hosts)) ? ""
    : " To add a disk to another machine, use that machine's page, or run there: vstackfs node add DIRECTORY";
  if (disks.length === 0) return `The server has no mounted, empty disk. Connect one, format it and mount it; then try again.${elsewhere}`;
  // A disk that still works is drained, so that its data never loses redundancy.
  const drains = old && ["up", "draining"].includes(old.state) && Number(old.fragments) > 0;
  const node = encodeURIComponent(old?.id ?? "");
  const choice = make("select", {}, ...disks.map((disk) => new Option(`${bytes(disk.free_bytes)}, ${disk.device}`, disk.path)));
  const place = make("p", { className: "place" }); // The menu is too narrow for a long path.
  choice.onchange = () => { place.textContent = `Mounted at ${choice.value}`; };
  choice.onchange();
  let result = "";
  await showForm({ title: old ? `Replace ${old.id}` : "Add a disk", verb: old ? "Replace" : "Add", content: [make("label", {}, "Empty disk", choice), place,
    !old ? `New videos use it at once.${elsewhere}`
      : drains ? `This disk is added, and the data of ${old.id} moves to the other disks. Leave ${old.id} connected until it is empty.`
        : `The data of ${old.id} is rebuilt on this disk from the others. If ${old.id} was only unplugged, plug it in again instead.`],
  async submit() {
    result ||= (await post(`/api/node?action=${old && !drains ? "replace" : "add"}&node=${node}&disk=${encodeURIComponent(choice.value)}`)).message;
    if (!drains) return;
    await post(`/api/drain?node=${node}`);
    result += `. ${old.id} is being drained; when it is empty, press “Remove” beside it.`;
  } });
  return result;
}

/** @param {Drill | null} drill
 * @param {Check | null} check
 * @param {boolean} manages */
export function maintenanceCard(drill, check, manages) {
  if (!manages) return card("Maintenance", make("p", { textContent: "Maintenance is for administrators who have signed in, and this server has no sign-in." }));
  return card("Maintenance", make("div", { className: "buttons" }, actionButton("Add a disk", "add"), actionButton("Scrub all disks", "scrub"),
    actionButton("Check all files", "check"), actionButton("Run a drill", "drill")), checkResult(check),
    make("p", { id: "drill", attributes: { role: "status" }, textContent: drillText(drill) }));
}

/** Ask for confirmation, and run the action of a button. Resolves to a sentence about the result, or "".
 * @param {string} action
 * @param {string} node
 * @param {Disk[]} disks */
export async function runAction(action, node, disks) {
  const query = node ? `node=${encodeURIComponent(node)}` : "";
  let result = "";
  if (action === "add" || action === "replace") return chooseDisk(disks.find(({ id }) => id === node), disks).catch(messageOf);
  if (action === "check") return post("/api/check").then(() => "", messageOf);
  if (action === "remove" || action === "acknowledge") {
    const removes = action === "remove";
    await showForm({ title: removes ? `Remove ${node}?` : `Accept the warning about ${node}?`, verb: removes ? "Remove" : "Accept", isDangerous: removes,
      content: [removes ? `${node} leaves the library permanently. This is refused if a file cannot be read without it.` : "The warning returns if the disk gets worse."],
      async submit() { result = (await post(`/api/node?action=${action}&${query}`)).message; } });
  } else if (action === "drain") {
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
