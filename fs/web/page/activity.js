// The lower part of the Storage view: what is playing and being uploaded, and the details that are folded away.
import { charts } from "./charts.js";
import { icon } from "./icons.js";
import { bytes, count, duration, make, redundancy, table } from "./text.js";

/** @typedef {Record<string, any>} Report an object of /api/live or /api/inbox */

const RESULTS_MAX = 5;

/** @param {string} title
 * @param {string} remark */
export const heading = (title, remark) => make("h2", { className: "heading" }, title, make("span", { textContent: remark }));

/** @param {string} path */
function nameCell(path) {
  const slash = path.lastIndexOf("/");
  return make("p", { className: "name" }, make("b", { textContent: path.slice(slash + 1) }), path.slice(0, Math.max(0, slash)).replaceAll("/", " / "));
}

/** @param {Report} stream */
function streamRow(stream) {
  const sources = Object.keys(stream.node_bytes ?? {});
  const position = stream.film_ms === undefined ? `${bytes(stream.position)} of ${bytes(stream.size)}`
    : `${duration(stream.position_ms)} of ${duration(stream.film_ms)}`;
  return make("li", {}, icon("video"), nameCell(stream.path || "a deleted file"),
    make("label", { className: "fill" }, make("progress", { max: Number(stream.size) || 1, value: Number(stream.position) }), position),
    make("p", { className: "buffer", textContent: stream.kind === "copy" ? "being copied" : `${Math.round(stream.buffered_ms / 1000)} s buffered` }),
    make("p", { className: "sources", textContent: `${bytes(stream.bytes_per_second)}/s from ${sources.join(", ") || "the cache"}` }));
}

/** @param {Report} status */
function streams(status) {
  /** @type {Report[]} */
  const list = status.streams ?? [];
  const stalls = list.reduce((sum, stream) => sum + Number(stream.stalls), 0);
  const remark = list.length ? `${count(status.streams_count, "video")}, ${stalls ? count(stalls, "stall") : "no stalls"}` : "nothing";
  return make("section", { id: "streams" }, heading("Playing now", remark),
    make("ul", { className: "streams card", hidden: list.length === 0 }, ...list.map(streamRow)));
}

/** @param {{files?: Report[], results?: Report[]}} inbox */
function uploads({ files = [], results = [] }) {
  const row = (/** @type {string} */ path, /** @type {string} */ textContent) =>
    make("li", {}, icon("upload"), nameCell(path), make("p", { className: "reason", textContent }));
  const rows = [...files.map((file) => row(file.name, `${bytes(file.size)}: ${file.reason ?? file.state}`)),
    ...results.slice(-RESULTS_MAX).reverse().map((result) => row(result.path ?? result.name, result.reason ?? result.what))];
  return make("section", { id: "inbox", hidden: rows.length === 0 },
    heading("Uploads", files.length ? `${count(files.length, "file")} in the inbox` : "finished"), make("ul", { className: "streams card" }, ...rows));
}

/** @param {Report} status
 * @param {Report} inbox */
export const activity = (status, inbox) => make("div", {}, streams(status), uploads(inbox));

/** @param {string} id
 * @param {string} title
 * @param {string} remark
 * @param {...(Node | null)} content */
const fold = (id, title, remark, ...content) => make("details", { id, className: "card fold" },
  make("summary", {}, icon("next"), make("b", { textContent: title }), make("span", { textContent: remark })), make("div", {}, ...content));

/** @param {Report} reads */
function readsNote({ streams: open = {}, cache_bytes: used = 0, cache_bytes_max: max = 0 }) {
  return make("p", { className: "note", textContent: `Cache: ${bytes(used)} of ${bytes(max)}. Open files: ${open.playback ?? 0} playing, ${
    open.copy ?? 0} being copied, ${open.scan ?? 0} being scanned.` });
}

/** @param {Report[]} list */
const replicas = (list) => table(["Replica", "State", "Role", "Applied"], list.map((replica) => [String(replica.id),
  make("span", { className: "status", dataset: { state: replica.state }, textContent: replica.state, title: replica.why ?? "" }),
  replica.role, String(replica.applied ?? "–")]));

/** @param {unknown} value
 * @returns {HTMLElement} */
function outline(value) {
  if (value === null || typeof value !== "object") return make("span", { textContent: String(value) });
  return make("ul", {}, ...Object.entries(value).map(([key, member]) => make("li", {}, `${key}: `, outline(member))));
}

/** @param {Report} status
 * @param {import("./charts.js").Sample[]} samples */
export function details(status, samples) {
  /** @type {Report[]} */
  const metas = status.metas ?? [];
  const up = metas.filter(({ state }) => state === "up").length;
  return make("div", {},
    fold("scheduler", "Read scheduler", "Throughput, stalls, disk latency and repair in the last hour",
      make("div", { className: "charts" }, ...charts(samples)), readsNote(status.reads ?? {})),
    metas.length ? fold("replicas", "Metadata", `${up} of ${count(metas.length, "replica")} up`, replicas(metas)) : null,
    fold("metrics", "All metrics", `New files are stored as ${redundancy(status.new_files_stored_as ?? "–")}`, outline(status)));
}
