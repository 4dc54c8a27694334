// What happens now: streams, uploads, stores, repair and space, from the reports of the mount.
import { ask, bytes, card, count, duration, figures, make, redundancy, table } from "./text.js";

const PAUSE_MS = 2000;
const HEALTH_PAUSE_MS = 15000;
const live = document.getElementById("live");
let timer = null;
let visible = false;

function meter(value, max, label) {
  return make("meter", { min: 0, max: max || 1, value, title: label, attributes: { "aria-label": label } });
}

function streams(status) {
  const reads = status.reads ?? {};
  const kinds = reads.streams ?? {};
  return card("Streams", figures([
    ["Playing", kinds.playback],
    ["Copies", kinds.copy],
    ["Library scans", kinds.scan],
    ["Other reads", kinds.random],
    ["Smallest buffer", kinds.playback ? duration(reads.buffered_ms_min) : null],
    ["Cache", `${bytes(reads.cache_bytes ?? 0)} of ${bytes(reads.cache_bytes_max ?? 0)}`],
  ]));
}

/** Each film that is played or copied now. */
function films(status) {
  const list = status.streams ?? [];
  if (!list.length) return null;
  const more = Number(status.streams_count) - list.length;
  return card("Being read", table(["Video", "", "At", "Buffer", "Rate", "Stalls"], list.map((s) => [
    s.path || "a removed file",
    s.kind === "copy" ? "copied" : "played",
    make("span", {}, meter(s.position, s.size, `${bytes(s.position)} of ${bytes(s.size)}`),
      s.position_ms === undefined ? "" : ` ${duration(s.position_ms)}`),
    s.buffered_ms === undefined ? "–" : duration(s.buffered_ms),
    `${bytes(s.bytes_per_second)}/s`,
    String(s.stalls),
  ])), more > 0 ? make("p", { textContent: `and ${more} more` }) : null);
}

function uploads(inbox) {
  const files = inbox?.files ?? [];
  const results = (inbox?.results ?? []).slice(-5).reverse();
  return card("Uploads",
    files.length
      ? table(["Name", "Received", "State"], files.map((f) => [f.name, bytes(f.size), f.reason ?? f.state]))
      : make("p", { textContent: "Nothing is being uploaded." }),
    results.length ? make("h3", { textContent: "Finished" }) : null,
    results.length ? make("ul", {}, ...results.map((r) => make("li", { textContent: `${r.path ?? r.name}: ${r.reason ?? r.what}` }))) : null);
}

function repair(status) {
  const r = status.repair ?? {};
  return card("Repair", figures([
    ["State", r.state],
    ["Chunks at risk", status.chunks_degraded],
    ["Chunks lost", status.chunks_lost],
    ["To be repaired", r.chunks_due],
    ["Waiting", r.chunks_waiting],
    ["Repaired", r.chunks_healed],
    ["Written", r.written_bytes ? bytes(r.written_bytes) : null],
    ["Time left", r.seconds_left !== undefined ? duration(r.seconds_left * 1000) : null],
    ["Bad fragments found", status.bad_fragments],
  ]));
}

/** Bytes that copies would need, if they survived the loss of as many stores. */
function asCopies(forms) {
  return forms.reduce((sum, form) => {
    const [, m] = /^rs:\d+\+(\d+)$/.exec(form.redundancy) ?? [];
    return sum + (m ? Number(form.bytes) * (Number(m) + 1) : Number(form.stored_bytes));
  }, 0);
}

function space(status) {
  const s = status.space ?? {};
  const saved = asCopies(s.forms ?? []) - Number(s.stored_bytes ?? 0);
  return card("Space", figures([
    ["Videos", `${bytes(s.file_bytes ?? 0)} in ${count(status.files ?? 0, "file")}`],
    ["On the disks", bytes(s.used_bytes ?? 0)],
    ["Saved over replication", saved > 0 ? bytes(saved) : null],
    ["Free space", bytes(s.room_bytes ?? 0)],
    ["New videos stored as", redundancy(status.new_files_stored_as ?? "")],
  ]));
}

function nodes(list = []) {
  return card("Nodes", table(["Node", "State", "Score", "Load", "Latency", "Space"], list.map((n) => {
    const used = Number(n.total_bytes) - Number(n.free_bytes);
    const label = `${bytes(used)} of ${bytes(n.total_bytes)} used`;
    return [
      n.id,
      make("span", { className: "state", dataset: { state: n.state }, textContent: n.full ? "full" : n.state, title: n.why ?? "" }),
      n.score !== undefined ? make("span", {}, meter(n.score, 100, `score ${n.score} of 100`), ` ${n.score}`) : "–",
      count(n.in_flight ?? 0, "request"),
      n.latency_us !== undefined ? `${(n.latency_us / 1000).toFixed(1)} ms` : "–",
      n.total_bytes ? make("span", {}, meter(used, Number(n.total_bytes), label), ` ${bytes(n.free_bytes)} free`) : "–",
    ];
  })));
}

function metas(list) {
  if (!list?.length) return null;
  return card("Metadata", table(["Replica", "State", "Role", "Applied"],
    list.map((m) => [String(m.id), make("span", { className: "state", dataset: { state: m.state }, textContent: m.state, title: m.why ?? "" }), m.role, m.applied !== undefined ? String(m.applied) : "–"])));
}

/** Every figure of the report, so that nothing is missing here. */
function all(value) {
  if (value === null || typeof value !== "object") return make("span", { textContent: String(value) });
  return make("ul", {}, ...Object.entries(value).map(([key, member]) => make("li", {}, `${key}: `, all(member))));
}

function show(status, inbox) {
  const open = live.querySelector("details")?.open ?? false;
  const lost = status.lost_files ?? [];
  const scrolled = [...live.querySelectorAll(".wide")].map((element) => element.scrollLeft);
  live.replaceChildren(
    make("div", { className: "advice", dataset: { state: status.state } },
      make("strong", { textContent: status.state }), " ", status.advice ?? ""),
    lost.length ? card("Cannot be read whole", make("ul", {}, ...lost.map((path) => make("li", { textContent: path })))) : "",
    make("div", { className: "cards" }, streams(status), uploads(inbox), repair(status), space(status)),
    films(status) ?? "", nodes(status.nodes), metas(status.metas) ?? "",
    make("details", { open }, make("summary", { textContent: "All metrics" }), all(status)));
  live.querySelectorAll(".wide").forEach((element, i) => { element.scrollLeft = scrolled[i] ?? 0; });
}

async function look() {
  clearTimeout(timer);
  if (!document.hidden) {
    try {
      const [status, inbox] = await Promise.all([ask("/api/live"), ask("/api/inbox").catch(() => null)]);
      if (visible) show(status, inbox);
    } catch (error) {
      if (visible) live.replaceChildren(make("p", { className: "note", textContent: error.message }));
    }
  }
  clearTimeout(timer);
  if (visible) timer = setTimeout(look, PAUSE_MS);
}

export function showLive() {
  document.title = "Live – V-Stack";
  if (visible) return;
  visible = true;
  look();
}

export function hideLive() {
  visible = false;
  clearTimeout(timer);
}

/** Keep a dot in the colour of the mount's state. */
export async function watchHealth(dot) {
  if (!document.hidden) {
    const state = await ask("/api/live").then((status) => status.state, () => "down");
    dot.dataset.state = state;
    dot.setAttribute("aria-label", `state: ${state}`);
  }
  setTimeout(watchHealth, HEALTH_PAUSE_MS, dot);
}
