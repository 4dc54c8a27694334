// What the replicas have agreed on for one chunk, as a picture: who answers, who accepted the same, where the fragments are.
import { ask, bytes, card, figures, make, redundancy, redundancyMeaning, table } from "./text.js";

const PAUSE_MS = 2000;
const RADIUS = 24;
const ROWS = { message: 22, replica: 78, value: 176, node: 268 }; // heights of the picture's parts, in pixels
const NODE_WIDTH = 62;
const WIDTH_MAX = 720;

function draw(tag, attributes, text) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  if (text !== undefined) element.textContent = text;
  return element;
}

const ballot = (b) => (b ? `round ${b.round} of replica ${b.pid}` : "nothing");
const key = (b) => `${b.round}.${b.pid}.${b.incarnation}`;
const milliseconds = (us) => `${(us / 1000).toFixed(us < 10000 ? 1 : 0)} ms`;

/** The accepted values, each with the replicas that have it. The value of a single replica has no ballot. */
function values(replicas) {
  const found = new Map();
  replicas.forEach((replica, i) => {
    if (replica.state === "unreachable" || replica.state === "absent") return;
    const name = replica.accepted ? key(replica.accepted) : "alone";
    if (!found.has(name)) found.set(name, { replica, by: [] });
    found.get(name).by.push(i);
  });
  return [...found.values()];
}

/** The question of the replica that was asked, and the answers to it. */
function messages(replicas, asked, at) {
  const from = replicas.findIndex((replica) => replica.id === asked);
  if (from < 0) return [];
  return replicas.flatMap((replica, i) => {
    if (i === from) return [];
    const away = replica.state === "unreachable";
    const side = Math.sign(at(i) - at(from)) * RADIUS * 0.7;
    const [x1, x2] = [at(from) + side, at(i) - side];
    const top = ROWS.message + 10 * (Math.abs(i - from) === 1);
    return [
      draw("path", { class: away ? "message away" : "message", d: `M${x1} ${ROWS.replica - 17} Q${(x1 + x2) / 2} ${2 * top - ROWS.replica + 17} ${x2} ${ROWS.replica - 17}` }),
      draw("text", { x: at(i), y: ROWS.replica - RADIUS - 8, class: away ? "away" : "" }, away ? "no response" : milliseconds(replica.answered_us ?? 0)),
    ];
  });
}

function fragments(list, width, x, y) {
  const perRow = Math.max(1, Math.min(list.length, Math.floor(width / NODE_WIDTH)));
  const left = (width - perRow * NODE_WIDTH) / 2;
  return list.flatMap((fragment, i) => {
    const [cx, top] = [left + (i % perRow + 0.5) * NODE_WIDTH, y + Math.floor(i / perRow) * 56];
    return [
      i < perRow ? draw("path", { class: "link", d: `M${x} ${ROWS.value + 24} C${x} ${y - 20} ${cx} ${y - 40} ${cx} ${top}` }) : "",
      draw("rect", { class: "node", x: cx - NODE_WIDTH / 2 + 4, y: top, width: NODE_WIDTH - 8, height: 44, rx: 6 }),
      draw("text", { x: cx, y: top + 19 }, fragment.name || `node ${fragment.node}`),
      draw("text", { x: cx, y: top + 35, class: "faint" }, `part ${fragment.fragment + 1}`),
    ];
  });
}

function describe(consensus) {
  const said = consensus.replicas.map((r) => `replica ${r.id}: ${r.state === "unreachable" ? "no response" : r.accepted ? `accepted ${ballot(r.accepted)}` : r.state}`);
  return `${consensus.agreed ? "A majority agrees" : "No majority agrees"}. ${said.join("; ")}.`;
}

function picture(consensus, parts, width) {
  const { replicas } = consensus;
  const at = (i) => (i + 0.5) * width / replicas.length;
  const found = values(replicas);
  const rows = Math.ceil(parts.length / Math.max(1, Math.floor(width / NODE_WIDTH)));
  const height = parts.length ? ROWS.node + rows * 56 : ROWS.value + 40;
  const svg = draw("svg", { class: "consensus", width, height, viewBox: `0 0 ${width} ${height}`, role: "img", "aria-label": describe(consensus) });
  const agreed = found.find((value) => value.by.length * 2 > replicas.length);
  found.forEach((value, v) => {
    const x = (v + 0.5) * width / found.length;
    const w = Math.min(230, width / found.length - 8);
    const good = value === agreed ? " agreed" : "";
    for (const i of value.by)
      svg.append(draw("path", { class: `link${good}`, d: `M${at(i)} ${ROWS.replica + RADIUS} C${at(i)} ${ROWS.value - 30} ${x} ${ROWS.replica + 60} ${x} ${ROWS.value - 24}` }));
    if (value === (agreed ?? found[0])) svg.append(...fragments(parts, width, x, ROWS.node));
    svg.append(
      draw("rect", { class: `value${good}`, x: x - w / 2, y: ROWS.value - 24, width: w, height: 48, rx: 8 }),
      draw("text", { x, y: ROWS.value - 4 }, value.replica.version ? `version ${value.replica.version}, ${value.replica.state}` : value.replica.state),
      draw("text", { x, y: ROWS.value + 14, class: "faint" }, `accepted by ${value.by.length} of ${replicas.length}`));
  });
  svg.append(...messages(replicas, consensus.asked, at));
  replicas.forEach((replica, i) => svg.append(
    draw("circle", { class: `replica ${replica.state}`, cx: at(i), cy: ROWS.replica, r: RADIUS }),
    draw("text", { x: at(i), y: ROWS.replica + 6, class: "id" }, String(replica.id))));
  return svg;
}

function details(consensus) {
  return card("Replicas", table(["Replica", "State", "Promised", "Accepted", "Version", "Generation"], consensus.replicas.map((r) => [
    String(r.id), make("span", { className: "status", dataset: { state: r.state === "unreachable" ? "down" : "up" }, textContent: r.state, title: r.why ?? "" }),
    r.promised ? ballot(r.promised) : "–", r.accepted ? ballot(r.accepted) : "–", String(r.version ?? "–"), String(r.generation ?? "–"),
  ])));
}

function facts(consensus) {
  const value = consensus.replicas.find((r) => r.bytes !== undefined) ?? {};
  const { asks, answers } = consensus.messages ?? {};
  return card("This chunk", figures([
    ["Name", consensus.chunk],
    ["Created by", `replica ${consensus.owner}`],
    ["Size", value.bytes !== undefined ? bytes(value.bytes) : null],
    ["Stored as", value.redundancy ? `${redundancy(value.redundancy)}: ${redundancyMeaning(value.redundancy)}` : null],
    [`Requests of replica ${consensus.asked}, for all chunks`, asks ? `${asks.out} sent, ${asks.in} received` : null],
    ["Responses", answers ? `${answers.out} sent, ${answers.in} received` : null],
  ]));
}

/** Show the register of a chunk in `place`, and keep it current. */
export async function showConsensus(place, chunk) {
  document.title = "Chunk – V-Stack";
  const frame = card("What the replicas agreed on");
  const drawing = make("div");
  const rest = make("div");
  let consensus;
  let parts = [];
  const redraw = () => consensus && drawing.replaceChildren(picture(consensus, parts, Math.min(drawing.clientWidth, WIDTH_MAX)));
  frame.append(drawing, make("p", {}, make("a", { href: `/consensus/${chunk}?json=1`, textContent: "The same as JSON" })));
  for (;;) {
    if (!document.hidden) {
      consensus = await ask(`/consensus/${chunk}?json=1`);
      parts = (await ask(`/chunk/${chunk}/fragments?digest=stored`).catch(() => ({}))).fragments ?? []; // a segment has none
      if (!frame.isConnected) {
        place.replaceChildren(frame, rest);
        addEventListener("resize", redraw);
      }
      redraw();
      const scrolled = rest.querySelector(".wide")?.scrollLeft ?? 0;
      rest.replaceChildren(details(consensus), facts(consensus));
      rest.querySelector(".wide").scrollLeft = scrolled;
    }
    await new Promise((done) => setTimeout(done, PAUSE_MS));
  }
}
