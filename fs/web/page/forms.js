// Dialogs, and the requests that change something.
import { checkSession } from "./path.js";
import { make } from "./text.js";

/** An element of index.html.
 * @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** @param {string} text
 * @param {() => unknown} onclick
 * @param {object} [props]
 * @returns {HTMLButtonElement} */
export const button = (text, onclick, props = {}) =>
  make("button", { type: "button", className: "button", textContent: text, onclick, ...props });

/** POST, and return the JSON response. An error has the server's message.
 * @param {string} url
 * @returns {Promise<any>} */
export async function post(url) {
  const response = await fetch(url, { method: "POST" }).then(checkSession).catch(() => null);
  if (!response) throw new Error("The server does not respond. Is the library still mounted?");
  const body = await response.json().catch(() => ({}));
  if (!response.ok) throw new Error(body.error ?? `The server returned HTTP ${response.status}.`);
  return body;
}

/** Show a modal form. If `submit` throws, the dialog stays open and shows the error. Without a field to fill in, the
 * focus starts on "Cancel". Resolves when the dialog has closed.
 * @param {{title: string, verb: string, content: (Node | string)[], submit: () => Promise<unknown>, isDangerous?: boolean}} form
 * @returns {Promise<void>} */
export function showForm({ title, verb, content, submit, isDangerous = false }) {
  const error = make("p", { className: "error", attributes: { role: "alert" } });
  const confirm = make("button", { className: `button ${isDangerous ? "danger" : "primary"}`, type: "submit", textContent: verb });
  const cancel = button("Cancel", () => dialog.close());
  const form = make("form", {}, make("h2", { id: "form-title", textContent: title }),
    ...content.map((part) => (typeof part === "string" ? make("p", { textContent: part }) : part)),
    error, make("div", { className: "buttons" }, cancel, confirm));
  /** @type {HTMLDialogElement} */
  const dialog = make("dialog", { className: "form", attributes: { "aria-labelledby": "form-title" } }, form);
  form.onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (form.ariaBusy) return;
    form.ariaBusy = "true";
    error.textContent = "";
    try {
      await submit();
      dialog.close();
    } catch (failure) {
      error.textContent = messageOf(failure);
    }
    form.ariaBusy = null;
  };
  document.body.append(dialog);
  dialog.showModal();
  (form.querySelector("input, select") ?? cancel).focus();
  return new Promise((resolve) => dialog.addEventListener("close", () => {
    dialog.remove();
    resolve();
  }));
}

/** Report the result of an action, also to screen readers.
 * @param {string} text */
export function announce(text) {
  byId("notice").textContent = text;
}
