// The section of Settings in which an administrator gives people their folders.
import { folderBrowser } from "./actions.js";
import { heading } from "./activity.js";
import { announce, button, post, settingRow, settingRows, showForm } from "./forms.js";
import { encodePath, readable } from "./path.js";
import { ask, make } from "./text.js";

/** @typedef {{inode: number, path: string, access: string}} Grant `path` is "." for the top folder. */
/** @typedef {{name: string, grants: Grant[], needs_password?: boolean, is_system_account?: boolean}} Person */

/** @type {Record<string, string>} */
const ACCESS = { read: "Watch", write: "Change" };

const titleOf = (/** @type {Grant} */ { path }) => (path === "." ? "The whole library" : readable(path));
const field = (/** @type {string} */ text, /** @type {HTMLElement} */ input) => make("label", {}, text, input);

/** @param {object} request */
async function send(request) {
  /** @type {{warnings?: string[]}} */
  const { warnings = [] } = await post("/api/people", request);
  announce(warnings.join(" "));
}

/** Resolves to null if the dialog is cancelled.
 * @returns {Promise<Grant | null>} */
async function chooseFolder() {
  const browser = folderBrowser("", "Folder", () => true);
  /** @type {Grant | null} */
  let chosen = null;
  await showForm({ title: "Choose a folder", verb: "Choose", content: browser.content, async submit() {
    const path = browser.path();
    const { inode } = await ask(`/api/inode?path=${encodePath(path)}`);
    chosen = { inode, path: path || ".", access: "read" };
  } });
  return chosen;
}

/** The rows in which `grants` is edited.
 * @param {Grant[]} grants */
function grantList(grants) {
  const list = make("ul", { className: "choices grants" });
  const add = button("Choose a folder", async () => {
    const chosen = await chooseFolder();
    if (chosen && !grants.some(({ inode }) => inode === chosen.inode)) grants.push(chosen);
    render();
  }, { id: "add-grant" });
  /** @param {Grant} grant */
  function row(grant) {
    const access = make("select", { attributes: { "aria-label": `Access to ${titleOf(grant)}` }, onchange() { grant.access = access.value; } },
      ...Object.entries(ACCESS).map(([value, text]) => new Option(text, value, false, value === grant.access)));
    return make("li", {}, make("span", { textContent: titleOf(grant) }), access, button("Remove", () => {
      grants.splice(grants.indexOf(grant), 1);
      render();
      add.focus();
    }, { attributes: { "aria-label": `Remove ${titleOf(grant)}` } }));
  }
  const render = () => list.replaceChildren(...grants.map(row));
  render();
  return [list, make("div", {}, add)];
}

/** @param {Person | null} person null for a new one */
function editPerson(person) {
  const name = make("input", { id: "person-name", required: true, autocomplete: "off", value: person?.name ?? "", hidden: Boolean(person) });
  const needsPassword = !person || Boolean(person.needs_password);
  const password = make("input", { id: "person-password", type: "password", autocomplete: "new-password", minLength: 8, required: needsPassword });
  const grants = (person?.grants ?? []).map((grant) => ({ ...grant }));
  return showForm({ title: person ? `Edit ${person.name}` : "Add a person", verb: person ? "Save" : "Add",
    content: ["They see only these folders, in this page and in the share.", person ? name : field("Name", name),
      field(needsPassword ? "Their password" : "New password (optional)", password), ...grantList(grants)],
    submit: () => send({ action: person ? "change" : "add", name: name.value.trim(), password: password.value || undefined,
      grants: grants.map(({ inode, access }) => ({ inode, access })) }) });
}

/** @param {Person} person */
const removePerson = ({ name }) => showForm({ title: `Remove ${name}?`, verb: "Remove", isDangerous: true,
  content: ["Their sessions, connections and links end at once. Their files stay."], submit: () => send({ action: "remove", name }) });

/** @param {Person} person
 * @param {() => Promise<void>} reload */
function personRow(person, reload) {
  const folders = Object.entries(ACCESS).flatMap(([access, text]) => {
    const titles = person.grants.filter((grant) => grant.access === access).map(titleOf);
    return titles.length ? [`May ${text.toLowerCase()}: ${titles.join(", ")}`] : [];
  }).join(". ") || "Has no folder";
  const action = (/** @type {string} */ verb, /** @type {typeof removePerson} */ run) =>
    button(verb, () => run(person).then(reload), { attributes: { "aria-label": `${verb} ${person.name}` } });
  if (person.is_system_account) return settingRow(person.name, folders, "An account of this machine; only “vstackfs user” changes it");
  return settingRow(person.name, folders, person.needs_password ? "Needs a new password" : "", action("Edit", editPerson), action("Remove", removePerson));
}

/** Empty unless the machine is from `vstackfs setup`.
 * @param {() => Promise<void>} reload is called after a change
 * @returns {Promise<Node[]>} */
export async function peopleSection(reload) {
  /** @type {{people?: Person[]}} */
  const { people } = await ask("/api/people");
  if (!people) return [];
  return [
    make("div", { className: "with-button" }, heading("People", "One password for this page and the share"),
      button("Add person", () => editPerson(null).then(reload), { id: "add-person" })),
    people.length ? settingRows(...people.map((person) => personRow(person, reload)))
      : make("p", { className: "note", textContent: "There are none. A person sees only the folders that you choose." }),
  ];
}
