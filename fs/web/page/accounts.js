// The viewer's password and, for administrators, the users and the share links.
import { announce, button, byId, listRow, messageOf, moment, post, showForm } from "./forms.js";
import { decodePath, readable } from "./path.js";
import { ask, card, make } from "./text.js";

/** @typedef {{name: string, role: string, unix_user?: string}} User */
/** @typedef {{id: string, link: string, user?: string, until_s: number}} Link */

/** @type {Record<string, string>} */
const ROLES = { watch: "May watch", upload: "May watch and upload", administer: "Administrator" };
/** @type {User} */
let me;

const field = (/** @type {string} */ text, /** @type {HTMLElement} */ input) => make("label", {}, text, input);
const newPassword = (/** @type {boolean} */ required) => make("input", { type: "password", autocomplete: "new-password", minLength: 8, required });

/** @param {Parameters<typeof showForm>[0]} form */
async function change(form) {
  await showForm(form);
  await load();
  byId("content").focus();
}

function changePassword() {
  const old = make("input", { type: "password", autocomplete: "current-password", required: true });
  const [fresh, again] = [newPassword(true), newPassword(true)];
  return showForm({ title: "Change your password", verb: "Change",
    content: [make("input", { hidden: true, autocomplete: "username", value: me.name }), field("Current password", old), field("New password", fresh), field("New password again", again), "Your other devices will be signed out."],
    async submit() {
      if (fresh.value !== again.value) throw new Error("The new passwords do not match.");
      await post("/sign-in", { name: me.name, password: old.value, new_password: fresh.value });
      announce("Your password was changed.");
    } });
}

/** @param {User | null} user null for a new one
 * @param {User[]} users */
function editUser(user, users) {
  const name = make("input", { required: true, autocomplete: "username", value: user?.name ?? "", hidden: Boolean(user) });
  const password = newPassword(!user);
  const role = make("select", {}, ...Object.entries(ROLES).map(([value, text]) => new Option(text, value, false, value === user?.role)));
  const unix = make("input", { value: user?.unix_user ?? "", autocomplete: "off" });
  return change({ title: user ? `Edit ${user.name}` : "Add a user", verb: "Save",
    content: [user ? name : field("Name", name), field(user ? "New password (optional)" : "Password", password), field("Role", role),
      field("Unix user (optional)", unix), "With a Unix user, the file permissions of that account apply. Without one, the user sees the whole library."],
    async submit() {
      if (!user && users.some((other) => other.name === name.value.trim())) throw new Error("This user exists already.");
      await post("/api/users", { name: user?.name ?? name.value.trim(), password: password.value || undefined, role: role.value, unix_user: unix.value.trim() });
    } });
}

/** @param {string} verb
 * @param {string} name
 * @param {() => unknown} action */
const rowButton = (verb, name, action) => button(verb, action, { attributes: { "aria-label": `${verb} ${name}` } });

/** @param {{users: User[]}} answer */
const userList = ({ users }) => [
  make("ul", { className: "listing" }, ...users.map((user) => listRow(user.name, `${ROLES[user.role]}${user.unix_user ? ` · as the Unix user ${user.unix_user}` : ""}`,
    ...(user.name === me.name ? [] : [rowButton("Edit", user.name, () => editUser(user, users)),
      rowButton("Remove", user.name, () => change({ title: `Remove ${user.name}?`, verb: "Remove", isDangerous: true,
        content: ["The user is signed out at once. Their files stay."], submit: () => post("/api/users", { name: user.name, remove: true }) }))])))),
  button("Add a user", () => editUser(null, users), { id: "add-user" })];

/** @param {Link} link */
function linkRow({ id, link, user, until_s: until }) {
  const path = readable(decodePath(/film=([^&]*)/.exec(link)?.[1] ?? ""));
  return listRow(path, `${user ? `by ${user} · ` : ""}until ${moment(until)}`,
    rowButton("Revoke", path, () => change({ title: `Revoke the link to “${path}”?`, verb: "Revoke", isDangerous: true,
      content: ["The link stops working at once."], submit: () => post(`/api/links?revoke=${id}`) })));
}

/** @param {{links: Link[]}} answer */
const linkList = ({ links }) => [links.length ? make("ul", { className: "listing" }, ...links.map(linkRow))
  : make("p", { textContent: "There are none. To share a video, press “Create a link” below the player." })];

async function load() {
  const failure = (/** @type {unknown} */ error) => [make("p", { textContent: messageOf(error) })];
  const cards = me.role !== "administer" ? [] : [card("Users", ...await ask("/api/users").then(userList, failure)),
    card("Share links", ...await ask("/api/links").then(linkList, failure))];
  const signOut = () => fetch("/sign-out", { method: "POST" }).finally(() => location.replace("/"));
  byId("account").replaceChildren(make("header", {}, make("h1", { textContent: "Account" })),
    card(`Signed in as ${me.name}`, make("div", { className: "buttons" },
      button("Change password", changePassword, { id: "change-password" }), button("Sign out", signOut, { id: "sign-out" }))), ...cards);
}

/** @param {User} viewer */
export function showAccount(viewer) {
  me = viewer;
  document.title = "Account – V-Stack";
  announce("");
  return load();
}
