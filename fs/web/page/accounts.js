// The sections of Settings with the viewer's password and, for administrators, the users and the share links.
import { heading } from "./activity.js";
import { announce, button, moment, post, settingRow, settingRows, showForm } from "./forms.js";
import { decodePath, readable } from "./path.js";
import { ask, make } from "./text.js";

/** @typedef {{name: string, role: string, unix_user?: string, person?: boolean}} User */
/** @typedef {{id: string, link: string, user?: string, until_s: number}} Link */

/** @type {Record<string, string>} */
const ROLES = { watch: "May watch", upload: "May watch and upload", administer: "Administrator" };
/** @type {User} */
let me;
/** @type {() => Promise<void>} */
let reloadView;

const field = (/** @type {string} */ text, /** @type {HTMLElement} */ input) => make("label", {}, text, input);
const newPassword = (/** @type {boolean} */ required) => make("input", { type: "password", autocomplete: "new-password", minLength: 8, required });

/** @param {Parameters<typeof showForm>[0]} form */
async function change(form) {
  await showForm(form);
  await reloadView();
}

function changePassword() {
  const old = make("input", { type: "password", autocomplete: "current-password", required: true });
  const [fresh, again] = [newPassword(true), newPassword(true)];
  return showForm({ title: "Change your password", verb: "Change",
    content: [make("input", { hidden: true, autocomplete: "username", value: me.name }), field("Current password", old), field("New password", fresh), field("New password again", again), "Your other devices will be signed out."],
    async submit() {
      if (fresh.value !== again.value) throw new Error("The new passwords do not match.");
      await post("/sign-in", { name: me.name, password: old.value, new_password: fresh.value, page: true });
      announce("Your password was changed.");
    } });
}

/** @param {User | null} user null for a new one */
function editUser(user) {
  const name = make("input", { required: true, autocomplete: "username", value: user?.name ?? "", hidden: Boolean(user) });
  const password = newPassword(!user);
  const role = make("select", {}, ...Object.entries(ROLES).map(([value, text]) => new Option(text, value, false, value === user?.role)));
  const unix = make("input", { value: user?.unix_user ?? "", autocomplete: "off" });
  return change({ title: user ? `Edit ${user.name}` : "Add a user", verb: "Save",
    content: [user ? name : field("Name", name), field(user ? "New password (optional)" : "Password", password), field("Role", role),
      field("Unix user (optional)", unix), "With a Unix user, the file permissions of that account apply. Without one, an administrator sees the whole library, and others see what everybody or the library's group may read."],
    submit: () => post("/api/users", { action: user ? "change" : "add", name: user?.name ?? name.value.trim(),
      password: password.value || undefined, role: role.value, unix_user: unix.value.trim() }) });
}

/** @param {string} verb
 * @param {string} name
 * @param {() => unknown} action */
const rowButton = (verb, name, action) => button(verb, action, { attributes: { "aria-label": `${verb} ${name}` } });

/** @param {User} user */
const removeUser = ({ name }) => change({ title: `Remove ${name}?`, verb: "Remove", isDangerous: true,
  content: ["The user is signed out at once. Their share links stop working, and their files stay."], submit: () => post("/api/users", { name, remove: true }) });

/** @param {User} user */
function userRow(user) {
  const tie = user.unix_user ? `As the Unix user ${user.unix_user}` : "";
  const rights = user.person ? "One password for this page and the share" : ROLES[user.role];
  if (user.name === me.name) return settingRow(`${user.name} (you)`, rights, tie, button("Change password", changePassword, { id: "change-password" }));
  return settingRow(user.name, ROLES[user.role], tie, rowButton("Edit", user.name, () => editUser(user)), rowButton("Remove", user.name, () => removeUser(user)));
}

/** @param {Link} link */
function linkRow({ id, link, user, until_s: until }) {
  const path = readable(decodePath(/film=([^&]*)/.exec(link)?.[1] ?? ""));
  return settingRow(path, `Until ${moment(until)}`, user ? `Created by ${user}` : "",
    rowButton("Revoke", path, () => change({ title: `Revoke the link to “${path}”?`, verb: "Revoke", isDangerous: true,
      content: ["The link stops working at once."], submit: () => post(`/api/links?revoke=${id}`) })));
}

/** @param {Link[]} links */
const linkSection = (links) => [
  heading("Share links", "Each plays one video without sign-in"),
  links.length ? settingRows(...links.map(linkRow)) : make("p", { className: "note", textContent: "There are none. To share a video, press “Create a link” below the player." }),
];

/** @param {User} viewer
 * @param {() => Promise<void>} reload is called after a change
 * @returns {Promise<Node[]>} */
export async function accountSections(viewer, reload) {
  me = viewer;
  reloadView = reload;
  if (!me.person && me.role !== "administer") return [settingRows(userRow(me))];
  if (me.person || me.unix_user) return [settingRows(userRow(me)), ...linkSection((await ask("/api/links")).links)];
  /** @type {[{users: User[]}, {links: Link[]}]} */
  const [{ users }, { links }] = await Promise.all([ask("/api/users"), ask("/api/links")]);
  return [
    make("div", { className: "with-button" }, heading("Users", "Of this page alone"), button("Add user", () => editUser(null), { id: "add-user" })),
    settingRows(...users.filter((user) => !user.person).map(userRow)),
    ...linkSection(links),
  ];
}
