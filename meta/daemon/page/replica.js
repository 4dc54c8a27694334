// The page of a metadata replica: the replicas, the storage nodes, and each file's chunks, which lead to /consensus/ID.
import { ask, bytes, card, count, duration, make, table } from "./text.js";
import { showConsensus } from "./consensus.js";
import { patch } from "./patch.js";
import { problemCards, verdictHeadline } from "./verdict.js";

const PAUSE_MS = 2000;
const NAMES = 50; // files or chunks of one request
const state = document.getElementById("state");
const trouble = document.getElementById("trouble");
const more = document.getElementById("more");

function mark(name, text = name) {
  return make("span", { className: "status", dataset: { state: name }, textContent: text });
}

function link(url) {
  return url.startsWith("http://") ? make("a", { href: url, textContent: url.slice(7) }) : url;
}

function replicas(health) {
  const role = (id) => (id === health.leader || health.role === "alone" ? "leads" : "follows");
  const rows = [[`${health.id} (this one)`, mark("up"), role(health.id), link(location.origin), `running for ${duration(health.uptime_s * 1000)}`]];
  for (const peer of health.peers ?? [])
    rows.push([String(peer.id), peer.reachable ? mark("up") : mark("down", "no response"), peer.reachable ? role(peer.id) : "",
      link(peer.url), peer.heard_ms_ago === null ? "never heard" : `heard ${duration(peer.heard_ms_ago)} ago`]);
  return card("Metadata replicas", table(["Replica", "State", "Role", "Address", ""], rows));
}

function nodes(list) {
  const sorted = [...list].sort((a, b) => a.id.localeCompare(b.id, "en", { numeric: true }));
  return card("Storage nodes", table(["Node", "State", "Domain", "Address", "Fragments", "Free"], sorted.map((n) => [
    n.id, mark(n.state), n.domain, n.url?.replace("http://", ""), String(n.fragments ?? "–"),
    n.total_bytes ? `${bytes(n.free_bytes)} of ${bytes(n.total_bytes)}` : "–",
  ])));
}

async function look() {
  if (!document.hidden) {
    try {
      const [verdict, health, all] = await Promise.all([ask("/verdict"), ask("/health"),
        ask("/nodes/all?limit=1000").catch(() => null)]);
      patch(state, make("div", {}, verdictHeadline(verdict, ""), problemCards(verdict, () => null), replicas(health), all ? nodes(all.nodes) : null));
      trouble.hidden = true;
    } catch (error) {
      showTrouble(error);
    }
  }
  setTimeout(look, PAUSE_MS);
}

function showTrouble(error) {
  trouble.textContent = error.message;
  trouble.hidden = false;
}

function chunkLink(chunk) {
  const text = `${chunk.index + 1}`;
  return make("li", {}, chunk.id
    ? make("a", { href: `/consensus/${chunk.id}`, textContent: text, title: `chunk ${chunk.id}, ${bytes(chunk.bytes)}`, attributes: { "aria-label": `Chunk ${text}` } })
    : make("span", { textContent: "hole" }));
}

/** Fill the list of a file's chunks, a page at a time. */
async function showChunks(id, list, offset) {
  try {
    const manifest = await ask(`/manifest/${id}?limit=${NAMES}&offset=${offset}`);
    list.append(...(manifest.chunks ?? []).map(chunkLink));
    if (offset === 0 && !manifest.chunks?.length) list.append(make("li", { textContent: "none: stored in the metadata" }));
    if (!manifest.next_offset) return;
    const next = make("button", { type: "button", textContent: "Show more" });
    next.addEventListener("click", () => {
      next.parentElement.remove();
      showChunks(id, list, manifest.next_offset);
    });
    list.append(make("li", {}, next));
  } catch (error) {
    list.append(make("li", { textContent: error.message }));
  }
}

function file(video) {
  const list = make("ul", { className: "chunks", attributes: { "aria-label": "Chunks" } });
  const details = make("details", {}, make("summary", { textContent: `${video.path} · ${bytes(video.size)}` }), list);
  details.addEventListener("toggle", () => showChunks(video.id, list, 0), { once: true });
  return make("li", {}, details);
}

async function showFiles(offset) {
  more.hidden = true;
  try {
    const page = await ask(`/videos?limit=${NAMES}&offset=${offset}`);
    document.getElementById("films").hidden = false;
    document.getElementById("names").append(...page.videos.map(file));
    if (offset === 0 && !page.videos.length) document.getElementById("names").append(make("li", { textContent: `${count(0, "file")} so far` }));
    if (!page.next_offset) return;
    more.hidden = false;
    more.onclick = () => showFiles(page.next_offset);
  } catch (error) {
    showTrouble(error);
    if (offset === 0) setTimeout(showFiles, PAUSE_MS, 0);
    else more.hidden = false;
  }
}

/** Link to the library, if this replica serves it on a port of its own. */
async function linkLibrary() {
  const health = await ask("/health").catch(() => ({}));
  const library = document.getElementById("go-library");
  library.hidden = !health.web_port;
  if (health.web_port) library.href = `http://${location.hostname}:${health.web_port}/`;
}

const chunk = /^\/consensus\/(.*)$/.exec(location.pathname)?.[1];
linkLibrary();
if (chunk) {
  showConsensus(state, chunk).catch(showTrouble);
} else {
  document.getElementById("go-replica").setAttribute("aria-current", "page");
  look();
  showFiles(0);
}
