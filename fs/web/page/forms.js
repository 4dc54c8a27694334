// Dialogs, and the requests that change something.
import { icon } from "./icons.js";
import { checkSession } from "./path.js";
import { ask, make, refusal, unreachable } from "./text.js";

/** An element of index.html.
 * @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** @param {number} seconds since 1970 */
export const moment = (seconds) => new Date(seconds * 1000).toLocaleString("en", { dateStyle: "medium", timeStyle: "medium" });

/** A row of the Settings view.
 * @param {string} name
 * @param {string} value
 * @param {string} note
 * @param {...(Node | null)} buttons */
export const settingRow = (name, value, note, ...buttons) => make("li", {}, make("b", { className: "name", textContent: name }),
  make("div", {}, value, make("p", { className: "note", textContent: note })), make("div", { className: "buttons" }, ...buttons));

/** @param {...Node} rows */
export const settingRows = (...rows) => make("ul", { className: "listing card" }, ...rows);

/** @param {string} text
 * @param {() => unknown} onclick
 * @param {object} [props]
 * @returns {HTMLButtonElement} */
export const button = (text, onclick, props = {}) =>
  make("button", { type: "button", className: "button", textContent: text, onclick, ...props });

/** @param {string} name of an icon
 * @param {string} label
 * @param {(() => unknown) | null} onclick
 * @returns {HTMLButtonElement} */
export const iconButton = (name, label, onclick) =>
  make("button", { type: "button", className: "icon", onclick, attributes: { "aria-label": label } }, icon(name));

// A menu closes before its item runs, so that a dialog returns the focus to the menu's button.
addEventListener("click", ({ target }) => {
  const menu = target instanceof Element ? target.closest(".menu button")?.parentElement : null;
  if (menu?.matches(":popover-open")) menu.hidePopover();
}, { capture: true });

// Proves for a few minutes that the password was entered again. Unlike the cookie, it is never stored.
let confirmation = "";

async function confirmPassword() {
  const { name } = await ask("/api/me");
  const password = make("input", { id: "confirm-password", type: "password", autocomplete: "current-password", required: true });
  confirmation = "";
  await showForm({ title: "Enter your password", verb: "Confirm",
    content: ["This cannot be undone, or changes how the library is protected.", make("input", { hidden: true, autocomplete: "username", value: name }),
      make("label", {}, `Password of ${name}`, password)],
    async submit() { ({ confirmation } = await post("/sign-in", { name, password: password.value, confirm: true })); } });
  if (!confirmation) throw new Error("This was not done, because it needs your password.");
}

/** POST, and return the JSON response. It asks for the password if the server wants that. An error has the server's message.
 * @param {string} url
 * @param {object} [data] is sent as JSON
 * @returns {Promise<any>} */
export async function post(url, data) {
  const response = await fetch(url, { method: "POST", headers: { "X-Confirmation": confirmation }, body: JSON.stringify(data) }).catch(() => null);
  if (!response) throw unreachable();
  const body = await response.json().catch(() => ({}));
  if (body.code === "confirm") return confirmPassword().then(() => post(url, data));
  if (body.code !== "password") checkSession(response);
  if (!response.ok) throw refusal(body);
  return body;
}

/** Show `form` in a modal dialog, and resolve when that has closed.
 * @param {HTMLFormElement} form
 * @returns {Promise<void>} */
function showDialog(form) {
  /** @type {HTMLDialogElement} */
  const dialog = make("dialog", { className: "form", attributes: { "aria-label": form.querySelector("h2")?.textContent } }, form);
  // A request cannot be taken back. Browsers let a page refuse only the first Escape, unless it takes the key.
  dialog.addEventListener("cancel", (event) => form.ariaBusy && event.preventDefault());
  dialog.addEventListener("keydown", (event) => form.ariaBusy && event.key === "Escape" && event.preventDefault());
  document.body.append(dialog);
  dialog.showModal();
  /** @type {HTMLElement | null} */ (form.querySelector("input:not([hidden]), select, .buttons button"))?.focus();
  return new Promise((resolve) => dialog.addEventListener("close", () => {
    dialog.remove();
    resolve();
  }));
}

/** @param {string} title
 * @param {(Node | string)[]} content
 * @param {...Node} end */
const formOf = (title, content, ...end) => make("form", {}, make("h2", { textContent: title }),
  ...content.map((part) => (typeof part === "string" ? make("p", { textContent: part }) : part)), ...end);

/** Show a dialog that only informs.
 * @param {string} title
 * @param {(Node | string)[]} content */
export function showSheet(title, content) {
  const form = formOf(title, content, make("div", { className: "buttons" }, button("Close", () => form.closest("dialog").close())));
  form.onsubmit = (/** @type {Event} */ event) => event.preventDefault();
  return showDialog(form);
}

/** Show a modal form. While `submit` runs, it cannot be cancelled. If that throws, the dialog stays open and shows the
 * error. Without a field to fill in, the focus starts on "Cancel". Resolves when the dialog has closed and `submit` has returned.
 * @param {{title: string, verb: string, content: (Node | string)[], submit: () => Promise<unknown>, isDangerous?: boolean}} form */
export async function showForm({ title, verb, content, submit, isDangerous = false }) {
  const error = make("p", { className: "error", attributes: { role: "alert" } });
  const progress = make("p", { className: "note", attributes: { role: "status" } });
  const confirm = make("button", { className: `button ${isDangerous ? "danger" : "primary"}`, type: "submit", textContent: verb });
  const close = () => form.closest("dialog").close();
  const cancel = button("Cancel", close);
  const form = formOf(title, content, error, make("div", { className: "buttons" }, progress, cancel, confirm));
  let work = Promise.resolve();

  /** @param {boolean} isBusy */
  function setBusy(isBusy) {
    form.ariaBusy = isBusy ? "true" : null;
    cancel.hidden = isBusy;
    progress.textContent = isBusy ? "Working …" : "";
  }

  async function run() {
    setBusy(true);
    error.textContent = "";
    try {
      await submit();
      close();
    } catch (failure) {
      error.textContent = messageOf(failure);
      if (!form.isConnected) announce(messageOf(failure)); // A phone's back button closes any dialog.
    }
    setBusy(false);
  }

  form.onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    if (!form.ariaBusy) work = run();
  };
  await showDialog(form);
  await work;
}

/** Report the result of an action, also to screen readers. It stays until it is closed or the view changes.
 * @param {string} text "" closes it
 * @param {() => Promise<string>} [undo] runs at most once, and resolves to its own result */
export function announce(text, undo) {
  const undoButton = undo && button("Undo", async () => {
    announce("Restoring …");
    announce(await undo());
    dispatchEvent(new Event("library-changed"));
    byId("content").focus();
  }, { id: "undo-last" });
  undoButton?.prepend(icon("undo"));
  const parts = [make("p", { textContent: text }), undoButton ?? "", iconButton("close", "Close", () => announce(""))];
  byId("notice").replaceChildren(...(text ? parts : []));
}
