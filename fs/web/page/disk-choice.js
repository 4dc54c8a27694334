// The dialog that chooses a blank or an empty disk. Its list follows the disks that are connected while it is open.
import { showForm } from "./forms.js";
import { icon } from "./icons.js";
import { ask, bytes, make } from "./text.js";

/** @typedef {{sequence: number, serial: string, name: string, model: string, port: string, bytes: number, blank: boolean,
 *   refusal?: string}} Device */
/** @typedef {{path: string, device: string, free_bytes: number}} MountedDisk */
/** @typedef {{key: string, title: string, facts: string, label: string, note: string, query?: string, formats?: boolean}} Offer
 * One without `query` is refused. */

const REFRESH_MS = 4000;

/** @param {Device} device
 * @returns {Offer} */
function deviceOffer({ sequence, serial, name, model, port, bytes: size, blank, refusal }) {
  const offer = { key: String(sequence), title: model || "Disk", facts: [bytes(size), port].filter(Boolean).join(", "), label: serial || name };
  if (refusal) return { ...offer, note: `${refusal[0].toUpperCase()}${refusal.slice(1)}.` };
  return { ...offer, formats: blank, query: `sequence=${sequence}&serial=${encodeURIComponent(serial)}`,
    note: blank ? "Blank. It is checked again before it is formatted." : "Formatted by V-Stack, and still empty." };
}

/** @param {MountedDisk} disk
 * @returns {Offer} */
function mountedOffer({ path, device, free_bytes: free }) {
  return { key: path, title: "Empty disk", facts: bytes(free), label: device, note: `Mounted at ${path}`, query: `disk=${encodeURIComponent(path)}` };
}

/** The server formats disks only for the library that systemd mounts as root. */
async function loadOffers() {
  /** @type {[{devices?: Device[]}, {disks: MountedDisk[]}]} */
  const [{ devices }, { disks }] = await Promise.all([ask("/api/devices"), ask("/api/disks")]);
  const all = [...(devices ?? []).map(deviceOffer), ...disks.map(mountedOffer)];
  return { usable: all.filter((offer) => offer.query), refused: all.filter((offer) => !offer.query), canFormat: Boolean(devices) };
}

/** @param {Offer} offer
 * @param {boolean} checked */
function offerRow({ key, title, facts, label, note, query }, checked) {
  const parts = [make("b", {}, `${title} `, make("span", { textContent: facts })), make("code", { textContent: label }),
    make("span", { className: "note", textContent: note })];
  if (!query) return make("li", { className: "choice refused" }, icon("lock"), ...parts);
  return make("li", {}, make("label", { className: "choice" }, make("input", { type: "radio", name: "disk", value: key, required: true, checked }), ...parts));
}

/** `use` gets the query that names the chosen disk. Without a usable disk, `connect` is shown instead of `lead` and `effect`.
 * @param {{title: string, verb: string, lead?: string, connect?: string, effect: string, use: (query: string) => Promise<unknown>}} texts */
export async function chooseDisk({ title, verb, lead = "", connect = "Connect a new disk.", effect, use }) {
  const [above, list, below] = [make("p"), make("ul", { className: "choices" }), make("p", { attributes: { role: "status" } })];
  const selectedKey = () => list.querySelector(":checked")?.value;
  const selected = () => offers.usable.find((offer) => offer.key === selectedKey());
  let offers = await loadOffers();

  function updateButton() {
    const submit = list.closest("form").querySelector("[type=submit]");
    submit.hidden = offers.usable.length === 0;
    submit.textContent = selected()?.formats ? `Format and ${verb.toLowerCase()}` : verb;
  }

  // The selection never moves from one disk to another by itself.
  function render() {
    const { usable, refused, canFormat } = offers;
    const key = selectedKey() ?? (usable.length === 1 ? usable[0].key : "");
    list.replaceChildren(...[...usable, ...refused].map((offer) => offerRow(offer, offer.key === key)));
    above.textContent = usable.length ? lead : `${connect} ${canFormat ? "" : "Format it and mount it. "}It will appear here.`;
    if (usable.length) below.textContent = effect;
    else if (canFormat) below.textContent = "This page formats only blank disks. To reuse another, see “man vstackfs-setup” on the server.";
    else below.textContent = "This page formats disks only for the library that “vstackfs setup” manages.";
    updateButton();
  }

  async function refresh() {
    if (!list.isConnected) return;
    const isIdle = () => list.isConnected && !list.closest("[aria-busy]") && !document.hidden;
    const fresh = isIdle() ? await loadOffers().catch(() => offers) : offers;
    if (isIdle() && JSON.stringify(fresh) !== JSON.stringify(offers)) {
      offers = fresh;
      render();
    }
    setTimeout(refresh, REFRESH_MS);
  }

  const closed = showForm({ title, verb, content: [above, list, below], async submit() {
    const offer = selected();
    if (!offer?.query) throw new Error("Choose a disk.");
    if (offer.formats) below.textContent = "The disk is being checked and formatted. This takes a minute or two.";
    await use(offer.query).finally(() => { below.textContent = effect; });
  } });
  list.addEventListener("change", updateButton);
  render();
  setTimeout(refresh, REFRESH_MS);
  return closed;
}
