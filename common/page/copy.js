// Buttons that copy a command or a link.
import { make } from "./text.js";

const CONFIRM_MS = 3000;

/** A button that copies the text of the `code` or `input` element beside it.
 * @param {string} label
 * @returns {HTMLButtonElement} */
export const copyButton = (label) => make("button", { type: "button", className: "button", textContent: label, dataset: { copies: label } });

/** @param {Element} source */
async function copyFrom(source) {
  const text = source instanceof HTMLInputElement ? source.value : source.textContent ?? "";
  if (source instanceof HTMLInputElement) source.select();
  else getSelection()?.selectAllChildren(source);
  // The clipboard API exists only with HTTPS and on localhost.
  return await navigator.clipboard?.writeText(text).then(() => true, () => false) || document.execCommand("copy");
}

// One listener serves all buttons, because views that refresh themselves reuse their elements.
addEventListener("click", async ({ target }) => {
  if (!(target instanceof HTMLElement) || !target.dataset.copies) return;
  const source = target.parentElement?.querySelector("code, input");
  if (!source || !await copyFrom(source)) return;
  target.textContent = "Copied";
  setTimeout(() => { target.textContent = target.dataset.copies ?? target.textContent; }, CONFIRM_MS);
});
