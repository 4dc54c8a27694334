// The dashboard: state, disks, charts, streams, uploads, repair and space, from the reports of the mount.
import { charts } from "./charts.js";
import { diskCard, diskProblems, maintenanceCard, meter, runAction, stackingTable, timeLeft } from "./disks.js";
import { announce, byId, messageOf, withButtons } from "./forms.js";
import { ask, bytes, card, count, duration, figures, make, redundancy, table } from "./text.js";

/** @typedef {Record<string, any>} Report an object of /api/live or /api/inbox */

const PAUSE_MS = 2000;
const HEALTH_PAUSE_MS = 15000;
const HISTORY_PAUSE_MS = 10000;
const BUFFER_FULL_MS = 30000;
const live = byId("live");
let timer = 0;
let turn = 0; // Only the latest refresh is shown.
let isVisible = false;
let manages = false;
/** @type {import("./disks.js").Disk[]} */
let disks = [];
/** @type {{at: number, report: Report}} */
let lostFiles = { at: -Infinity, report: {} };
let past = { at: -Infinity, samples: [] };

/** @param {Report} stream */
function sources(stream) {
  /** @type {[string, number][]} */
  const nodes = Object.entries(stream.node_bytes ?? {});
  const total = nodes.reduce((sum, [, n]) => sum + n, 0);
  if (total === 0) return "cache";
  return make("span", { className: "sources" }, ...nodes.map(([id, n]) =>
    make("span", { textContent: `${id} ${Math.round(100 * n / total)} %`, title: `${bytes(n)} in the last minute` })));
}

/** @param {Report} status */
function streams(status) {
  /** @type {Report[]} */
  const list = status.streams ?? [];
  const more = Number(status.streams_count) - list.length;
  const rows = list.map((s) => [
    make("span", {}, s.path || "a deleted file", make("small", { textContent: s.kind === "copy" ? "being copied" : "playing" })),
    make("span", {}, meter(s.position, s.size, `${bytes(s.position)} of ${bytes(s.size)}`),
      s.position_ms === undefined ? "" : ` ${duration(s.position_ms)}`),
    s.buffered_ms === undefined ? "–" : make("span", {}, meter(s.buffered_ms, BUFFER_FULL_MS, "buffer"), ` ${duration(s.buffered_ms)}`),
    sources(s),
    `${bytes(s.bytes_per_second)}/s`,
    String(s.stalls),
  ]);
  const element = card("Streams", rows.length ? stackingTable(["Video", "Position", "Buffer", "Served by", "Rate", "Stalls"], rows)
    : make("p", { textContent: "Nothing is playing." }), more > 0 ? make("p", { textContent: `and ${more} more` }) : null);
  element.id = "streams";
  return element;
}

/** @param {Report} report */
const reads = (report) => card("Reads", figures([
  ["Playing", report.streams?.playback],
  ["Copies", report.streams?.copy],
  ["Library scans", report.streams?.scan],
  ["Other reads", report.streams?.random],
  ["Smallest buffer", report.streams?.playback ? duration(report.buffered_ms_min) : null],
  ["Cache", `${bytes(report.cache_bytes ?? 0)} of ${bytes(report.cache_bytes_max ?? 0)}`],
]));

/** @param {{files?: Report[], results?: Report[]}} inbox */
function uploads({ files = [], results = [] }) {
  const last = results.slice(-5).reverse();
  return card("Uploads",
    files.length ? table(["Name", "Received", "State"], files.map((f) => [f.name, bytes(f.size), f.reason ?? f.state]))
      : make("p", { textContent: "Nothing is being uploaded." }),
    last.length ? make("h3", { textContent: "Finished" }) : null,
    last.length ? make("ul", {}, ...last.map((r) => make("li", { textContent: `${r.path ?? r.name}: ${r.reason ?? r.what}` }))) : null);
}

/** @param {Report} status */
function repair(status) {
  const r = status.repair ?? {};
  return card("Repair", figures([
    ["State", { healing: "repairing", looking: "checking" }[/** @type {string} */ (r.state)] ?? r.state],
    ["Time", timeLeft(r.seconds_left) || null],
    ["Chunks at risk", status.chunks_degraded],
    ["Chunks lost", status.chunks_lost],
    ["To be repaired", r.chunks_due],
    ["Waiting", r.chunks_waiting],
    ["Repaired", r.chunks_healed],
    ["Written", r.written_bytes ? bytes(r.written_bytes) : null],
    ["Outlook", r.outlook && withButtons(r.outlook)],
    ["Bad fragments found", status.bad_fragments],
  ]));
}

/** The bytes that replicas would need to survive the loss of as many nodes.
 * @param {Report[]} schemes */
const asReplicas = (schemes) => schemes.reduce((sum, scheme) => {
  const [, m] = /^rs:\d+\+(\d+)$/.exec(scheme.redundancy) ?? [];
  return sum + (m ? Number(scheme.bytes) * (Number(m) + 1) : Number(scheme.stored_bytes));
}, 0);

/** @param {Report} status */
function space(status) {
  const s = status.space ?? {};
  const saved = asReplicas(s.forms ?? []) - Number(s.stored_bytes ?? 0);
  return card("Space", figures([
    ["Videos", `${bytes(s.file_bytes ?? 0)} in ${count(status.files ?? 0, "file")}`],
    ["On the disks", bytes(s.used_bytes ?? 0)],
    ["Saved over replication", saved > 0 ? bytes(saved) : null],
    ["Free space", bytes(s.room_bytes ?? 0)],
    ["New videos stored as", redundancy(status.new_files_stored_as ?? "")],
  ]));
}

/** @param {Report[]} list */
const replicas = (list) => card("Metadata", table(["Replica", "State", "Role", "Applied"], list.map((m) => [
  String(m.id), make("span", { className: "state", dataset: { state: m.state }, textContent: m.state, title: m.why ?? "" }),
  m.role, String(m.applied ?? "–")])));

/** @param {unknown} value
 * @returns {HTMLElement} */
function outline(value) {
  if (value === null || typeof value !== "object") return make("span", { textContent: String(value) });
  return make("ul", {}, ...Object.entries(value).map(([key, member]) => make("li", {}, `${key}: `, outline(member))));
}

/** @param {Report} status */
function banner(status) {
  const list = (/** @type {string[]} */ lines) => make("ul", {}, ...lines.map((textContent) => make("li", { textContent })));
  const lost = status.lost_files ?? [];
  // Who cannot manage has no buttons, and needs the commands.
  const [advice, warning] = [status.advice ?? "", status.space?.warning ?? ""].map((text) => (manages ? withButtons(text) : text));
  return make("div", { className: "advice", dataset: { state: status.state } },
    make("strong", { textContent: status.state }), " ", advice,
    make("ul", {}, ...diskProblems(status.nodes ?? [], manages, advice), warning ? make("li", { textContent: `${warning}.` }) : null),
    lost.length ? make("h3", { textContent: "Files that cannot be read completely" }) : null, list(lost),
    status.lost_files_count > lost.length ? make("p", { textContent: `and ${status.lost_files_count - lost.length} more; “Check all files” lists them.` }) : null);
}

/** Make the children of `old` equal to those of `fresh`. Elements are reused, which keeps the focus, scroll positions
 * and open <details>.
 * @param {Element} old
 * @param {Element} fresh */
function patch(old, fresh) {
  const children = [...fresh.childNodes];
  children.forEach((next, i) => {
    const node = old.childNodes[i];
    if (!node) old.append(next);
    else if (node.nodeName !== next.nodeName) node.replaceWith(next);
    else if (node instanceof Element && next instanceof Element) {
      for (const name of node.getAttributeNames()) if (name !== "open" && !next.hasAttribute(name)) node.removeAttribute(name);
      for (const { name, value } of next.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
      patch(node, next);
    } else if (node.nodeValue !== next.nodeValue) node.nodeValue = next.nodeValue;
  });
  while (old.childNodes.length > children.length) old.lastChild?.remove();
}

async function recentSamples() {
  if (performance.now() - past.at >= HISTORY_PAUSE_MS)
    past = { at: performance.now(), samples: await ask("/api/history").then((report) => report.samples, () => past.samples) };
  return past.samples;
}

/** The live report does not search the library for the names of lost files; the full one does.
 * @param {Report} status */
async function addLostFiles(status) {
  if (!status.chunks_lost || status.lost_files) return;
  if (performance.now() - lostFiles.at > HEALTH_PAUSE_MS) lostFiles = { at: performance.now(), report: await ask("/api/status").catch(() => ({})) };
  status.lost_files = lostFiles.report.lost_files;
  status.lost_files_count = lostFiles.report.lost_files_count;
}

async function build() {
  const [status, inbox, samples, drill, check] = await Promise.all([ask("/api/live"), ask("/api/inbox").catch(() => ({})),
    recentSamples(), ...["/api/drill", "/api/check"].map((url) => (manages ? ask(url).catch(() => null) : null))]);
  for (const file of check?.report?.files ?? []) file.path = file.path.replace(`${status.mountpoint}/`, "");
  await addLostFiles(status);
  disks = status.nodes ?? [];
  showHealth(status.state);
  return make("div", {}, banner(status),
    make("div", { className: "cards" }, ...charts(samples)),
    streams(status), diskCard(disks, manages, status.repair?.seconds_left), maintenanceCard(drill, check, manages),
    make("div", { className: "cards" }, reads(status.reads ?? {}), uploads(inbox), repair(status), space(status)),
    make("div", {}, status.metas?.length ? replicas(status.metas) : null),
    make("details", {}, make("summary", { textContent: "All metrics" }), outline(status)));
}

async function refresh() {
  const mine = ++turn;
  clearTimeout(timer);
  const fresh = document.hidden ? null
    : await build().catch((error) => make("div", {}, make("p", { className: "note", textContent: messageOf(error) })));
  if (mine !== turn || !isVisible) return;
  if (fresh) patch(live, fresh);
  timer = setTimeout(refresh, PAUSE_MS);
}

live.addEventListener("click", async ({ target }) => {
  if (!(target instanceof HTMLElement) || !target.dataset.action) return;
  announce(withButtons(await runAction(target.dataset.action, target.dataset.node ?? "", disks)));
  if (byId("notice").textContent) byId("notice").scrollIntoView({ block: "nearest" });
  refresh();
});

/** @param {boolean} mayManage */
export function showLive(mayManage) {
  document.title = "Live – V-Stack";
  manages = mayManage;
  if (isVisible) return;
  isVisible = true;
  announce("");
  refresh();
}

export function hideLive() {
  if (isVisible) announce("");
  isVisible = false;
  clearTimeout(timer);
}

/** @param {string} state */
function showHealth(state) {
  byId("health").dataset.state = state;
  byId("health").setAttribute("aria-label", `state: ${state}`);
}

/** Keep the dot beside “Live” in the color of the mount's state. */
export async function watchHealth() {
  if (!document.hidden) showHealth(await ask("/api/live").then((status) => status.state, () => "down"));
  setTimeout(watchHealth, HEALTH_PAUSE_MS);
}
