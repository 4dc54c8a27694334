// Elements and figures as text. Names come from anybody, so they only ever become text, never HTML.

/** Make an element. `props` are its properties; those in `attributes` and `dataset` are set one by one. */
export function make(tag, props = {}, ...children) {
  const { attributes = {}, dataset = {}, ...rest } = props;
  const element = Object.assign(document.createElement(tag), rest);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  Object.assign(element.dataset, dataset);
  element.append(...children.filter((child) => child !== null && child !== undefined));
  return element;
}

/** 1536 is "1.5 KiB". */
export function bytes(n) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  let unit = 0;
  for (n = Number(n); n >= 1024 && unit < units.length - 1; unit++) n /= 1024;
  return `${unit > 0 && n < 100 ? n.toFixed(1) : Math.round(n)} ${units[unit]}`;
}

/** 3725000 is "1:02:05". */
export function duration(ms) {
  const s = Math.round(ms / 1000);
  const two = (n) => String(n).padStart(2, "0");
  const minutes = Math.floor(s / 60) % 60;
  return s < 3600 ? `${minutes}:${two(s % 60)}` : `${Math.floor(s / 3600)}:${two(minutes)}:${two(s % 60)}`;
}

/** "3 films", "1 film". */
export function count(n, noun) {
  return `${Number(n).toLocaleString("en")} ${noun}${Number(n) === 1 ? "" : "s"}`;
}

/** "rs:3+2" is "3+2": any 2 of 5 nodes may be lost. */
export function redundancy(form) {
  const [, kind, what] = /^(rs|replicate):(.*)$/.exec(form) ?? [];
  return kind === "rs" ? what : kind === "replicate" ? `${what} copies` : form;
}

export function redundancyMeaning(form) {
  const [, k, m] = /^rs:(\d+)\+(\d+)$/.exec(form) ?? [];
  const copies = /^replicate:(\d+)$/.exec(form)?.[1];
  if (k) return `any ${m} of ${Number(k) + Number(m)} disks may fail`;
  if (copies) return copies > 1 ? `any ${copies - 1} of ${copies} disks may fail` : "one copy: no disk may fail";
  return form === "metadata" ? "a small file, stored in the metadata" : form;
}

// Who has followed a link to one film shows it with each request.
const link = new URLSearchParams(location.search).has("link") ? location.search.slice(1) : "";

/** The address of a request: its path, and what proves that the viewer may ask for it. */
export const address = (path) => (link ? `${path}${path.includes("?") ? "&" : "?"}${link}` : path);

/** The error of a request that has got no response. */
export const unreachable = () => new Error(navigator.onLine
  ? "The server does not respond. Check the network, and whether the library is mounted." : "This device is offline.");

/** The error of a response that is not OK, with the server's sentence and `code`. That of a proxy has neither. */
export const refusal = (body) => Object.assign(
  new Error(body?.error ?? "The server, or a proxy in front of it, has failed. Try again."), { code: body?.code });

/** Ask the server for JSON. */
export async function ask(path, signal) {
  let answer;
  try {
    answer = await fetch(address(path), { signal });
  } catch (error) {
    throw error.name === "AbortError" ? error : unreachable();
  }
  const body = await answer.json().catch(() => ({}));
  if (answer.status === 401) location.replace(`/sign-in.html${location.search}${location.hash}`);
  if (!answer.ok) throw refusal(body);
  return body;
}

export function card(title, ...children) {
  return make("section", { className: "card" }, make("h2", { textContent: title }), ...children);
}

export function figures(rows) {
  return make("dl", { className: "figures" }, ...rows.filter((row) => row && row[1] !== undefined && row[1] !== null)
    .map(([name, value]) => make("div", {}, make("dt", { textContent: name }), make("dd", { textContent: value }))));
}

export function table(heads, rows) {
  return make("div", { className: "wide", tabIndex: 0 }, make("table", {},
    make("thead", {}, make("tr", {}, ...heads.map((head) => make("th", { scope: "col", textContent: head })))),
    make("tbody", {}, ...rows.map((row) => make("tr", {}, ...row.map((cell) => make("td", {}, cell ?? "")))))));
}
