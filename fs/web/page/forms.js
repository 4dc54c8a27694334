// Dialogs, and the requests that change something.
import { checkSession } from "./path.js";
import { make } from "./text.js";

/** An element of index.html.
 * @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** The commands that the server's sentences name, and what does the same here.
 * @type {[RegExp, string][]} */
const BUTTONS = [
  [/^vstackfs: /, ""],
  [/(run )?`vstackfs node replace (\S+)[^`]*`/g, "press “Replace” beside $2"],
  [/(run )?`vstackfs node drain ([^\s`]+)[^`]*`/g, "press “Drain” beside $2"],
  [/(run )?`vstackfs node remove ([^\s`]+)( --cluster [^`]*)?`/g, "press “Remove” beside $2"],
  [/(run )?`vstackfs node acknowledge ([^\s`]+)`/g, "press “Accept warning” beside $2"],
  [/(run|cancel with) `vstackfs node use ([^\s`]+)[^`]*`/g, "press “Stop draining” beside $2"],
  [/drain it first: vstackfs node drain \S+/, "press “Drain” first"],
  [/add the new disk, and drain this one/, "press “Add a disk”, and then “Drain” beside this one"],
  [/add a node if needed and/, "press “Add a disk” if needed, and"],
  [/add or replace a node/, "press “Add a disk”, or “Replace” beside a failed one"],
  [/add a disk with `vstackfs node add DIR`|add a node\b|add nodes(?= until)/g, "press “Add a disk”"],
  [/ -> down; /, "; "],
  [/ \(--repair-after\)/g, ""],
  [/run `vstackfs undo --since TIME` or `vstackfs trash release`/g, "press “Undo changes” or “Release”"],
  [/`vstackfs trash ls`/g, "“Trash”"],
  [/`vstackfs trash empty`/g, "you press “Empty the trash” under “Trash”"],
  [/`vstackfs trash release` without a path/g, "“Release all”"],
  [/`?vstackfs undo`?/g, "“Earlier versions”"],
  [/`vstackfs fsck`/g, "“Check all files”"],
  [/`?vstackfs (status|nodes|inbox ls)`?/g, "“Live”"],
  [/: vstackfs web-user role .*/, ". An administrator can change that under “Account”."],
  [/vstackfs web-user list/g, "“Account”"],
  [/run the command again/g, "try again"],
];

/** @param {string} text */
export const withButtons = (text) => BUTTONS.reduce((result, [command, name]) => result.replace(command, name), text);

/** @param {unknown} error */
export const messageOf = (error) => withButtons(error instanceof Error ? error.message : String(error));

/** @param {number} seconds since 1970 */
export const moment = (seconds) => new Date(seconds * 1000).toLocaleString("en", { dateStyle: "medium", timeStyle: "medium" });

/** A row of a list with buttons.
 * @param {string} name
 * @param {string} facts
 * @param {...(Node | null)} buttons */
export const listRow = (name, facts, ...buttons) => make("li", {},
  make("span", { className: "label" }, make("span", { className: "name", textContent: name }), make("span", { className: "facts", textContent: facts })),
  make("span", { className: "buttons" }, ...buttons));

/** @param {string} text
 * @param {() => unknown} onclick
 * @param {object} [props]
 * @returns {HTMLButtonElement} */
export const button = (text, onclick, props = {}) =>
  make("button", { type: "button", className: "button", textContent: text, onclick, ...props });

/** POST, and return the JSON response. An error has the server's message.
 * @param {string} url
 * @param {object} [data] is sent as JSON
 * @returns {Promise<any>} */
export async function post(url, data) {
  const response = await fetch(url, { method: "POST", body: JSON.stringify(data) }).catch(() => null);
  if (!response) throw new Error("The server does not respond. Is the library still mounted?");
  const body = await response.json().catch(() => ({}));
  if (body.code !== "password") checkSession(response);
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
  (form.querySelector("input:not([hidden]), select") ?? cancel).focus();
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
