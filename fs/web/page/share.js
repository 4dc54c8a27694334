// Creates a link that plays one video without sign-in.
import { copyButton } from "./copy.js";
import { moment, post, showForm, showSheet } from "./forms.js";
import { encodePath, nameOf } from "./path.js";
import { make } from "./text.js";

const LIFETIMES = { "1h": "An hour", "1d": "A day", "7d": "A week", "30d": "30 days", "366d": "A year" };
const DEFAULT_LIFETIME = "7d";

/** @param {string} path */
export async function shareVideo(path) {
  const lifetime = make("select", {}, ...Object.entries(LIFETIMES).map(([value, text]) => new Option(text, value, false, value === DEFAULT_LIFETIME)));
  /** @type {{link: string, until_s: number}[]} */
  const created = [];
  await showForm({ title: `Share “${nameOf(path)}”`, verb: "Create a link",
    content: [make("label", {}, "The link works for", lifetime), "Anyone with the link can watch and download this video. You can revoke it under “Settings”."],
    submit: async () => created.push(await post(`/api/link?path=${encodePath(path)}&valid=${lifetime.value}`)) });
  for (const { link, until_s: until } of created) {
    const field = make("input", { id: "shared", readOnly: true, value: location.origin + link, onfocus: () => field.select(), attributes: { "aria-label": "Link" } });
    await showSheet("Your link", [make("div", { className: "with-button" }, field, copyButton("Copy link")), `It works until ${moment(until)}.`]);
  }
}
