// The Settings view: the mirror, the alerts, and the sections of accounts.js.
import { accountSections } from "./accounts.js";
import { heading } from "./activity.js";
import { ago } from "./answers.js";
import { chooseDisk } from "./disk-choice.js";
import { chooseBackupFolders, foldersSection } from "./folders.js";
import { announce, button, byId, messageOf, post, settingRow, settingRows, showForm } from "./forms.js";
import { peopleSection } from "./people.js";
import { ask, bytes, make } from "./text.js";

/** @typedef {{hour: number, edited: boolean, decrypts: boolean, encrypted: boolean, takes_turns: boolean, path?: string, running?: boolean, failed?: boolean,
 *   total_bytes?: number, used_bytes?: number, model?: string, serial?: string}} Mirror */
/** @typedef {{edited: boolean, origin?: string}} Alerts */
/** @typedef {import("./accounts.js").User & {manages?: boolean}} Viewer */

const RUNNING_REFRESH_MS = 3000;
const view = byId("settings");
/** @type {Viewer} */
let me;
let refreshTimer = 0;

const clockTime = (/** @type {number} */ hour) => `${String(hour).padStart(2, "0")}:00`;

/** A button that reloads the view after its action.
 * @param {string} id
 * @param {string} text
 * @param {() => Promise<unknown>} action */
const actionButton = (id, text, action) => button(text, async () => {
  await action().catch((error) => announce(messageOf(error)));
  await load();
}, { id });

// ---- the mirror ----

/** @param {Mirror} mirror */
function changeMirrorDisk({ path, decrypts }) {
  return chooseDisk({ title: "Choose the mirror's disk", verb: "Use", lead: path ? `The copies in ${path} stay, but are no longer updated.` : "",
    effect: `The first run begins at once.${decrypts ? " The copies are not encrypted." : ""}`, use: (disk) => post(`/api/mirror?action=disk&${disk}`) });
}

/** @param {Mirror} mirror */
function changeMirrorHour({ hour }) {
  const select = make("select", {}, ...Array.from({ length: 24 }, (_, each) => new Option(clockTime(each), String(each), false, each === hour)));
  return showForm({ title: "Change the schedule", verb: "Save", content: [make("label", {}, "Every day, by the server's clock, at", select)],
    submit: () => post(`/api/mirror?action=hour&hour=${select.value}`) });
}

/** @param {Mirror} mirror
 * @param {number | undefined} completedS */
function lastRunText({ running, failed }, completedS) {
  const last = completedS ? `Last complete run: ${ago(completedS)}` : "No run has been complete yet";
  if (running) return `Running now. ${last}`;
  return failed ? `The latest run was not complete; see Storage. ${last}` : last;
}

/** @param {Mirror} mirror
 * @param {{destination: string, completed_s?: number}[]} records
 * @param {number} libraryBytes */
function mirrorRows(mirror, records, libraryBytes) {
  const { path, edited, total_bytes: total, used_bytes: used = 0 } = mirror;
  const changeDisk = edited ? null : actionButton("mirror-disk", path ? "Change…" : "Choose…", () => changeMirrorDisk(mirror));
  if (!path) return [settingRow("Disk", "Not set", records.length ? "Storage shows the mirrors that were set up by hand." : "Your videos have no second copy.", changeDisk)];
  const unmounted = mirror.takes_turns ? "It takes turns with another, and is mounted only for its runs." : "It is not mounted.";
  return [
    settingRow("Disk", [mirror.model, mirror.serial].filter(Boolean).join(", ") || path,
      total ? `${bytes(used)} of ${bytes(total)} used, at ${path}` : unmounted, changeDisk),
    settingRow("Folders", total && libraryBytes > total ? "This disk cannot hold everything" : "All but those with “No backup”",
      `The library has ${bytes(libraryBytes)}.`, actionButton("mirror-folders", "Choose…", chooseBackupFolders)),
    settingRow("Schedule", edited ? "Set by hand, on the server" : `Every day at ${clockTime(mirror.hour)}`,
      lastRunText(mirror, records.find((record) => record.destination === path)?.completed_s),
      actionButton("mirror-run", "Run now", () => post("/api/mirror?action=run").then(() => announce("The mirror has started."))),
      edited ? null : actionButton("mirror-hour", "Change…", () => changeMirrorHour(mirror))),
  ];
}

// ---- alerts ----

function changeAlertAddress() {
  const url = make("input", { type: "url", required: true, autocomplete: "off" });
  return showForm({ title: "Change the alert address", verb: "Test and save",
    content: ["The new address gets a test, and is saved only if that succeeds. The old one is told of the change.",
      make("label", {}, "Address of ntfy, Gotify, Discord, Slack or a webhook, or mailto:NAME@HOST", url)],
    submit: () => post("/api/alerts?action=address", { url: url.value.trim() }).then(() => announce("The address was saved. Check that its test has arrived.")) });
}

/** Only the host is shown, because the rest of the address is a secret.
 * @param {Alerts} alerts */
function alertRow({ edited, origin }) {
  const test = actionButton("alert-test", "Send a test", () => post("/api/alerts?action=test").then(() => announce("A test was sent. Check that it has arrived.")));
  const change = actionButton("alert-address", origin ? "Change…" : "Set…", changeAlertAddress);
  if (edited) return settingRow("Send to", "Set by hand, on the server", "", test);
  if (!origin) return settingRow("Send to", "Not set", "Nobody is told when a disk fails.", change);
  return settingRow("Send to", origin.replace(/^\w+:\/\//, ""), "", test, change);
}

// ---- the view ----

const note = (/** @type {string} */ textContent) => make("p", { className: "note", textContent });

async function machineSections() {
  /** @type {{mirror?: Mirror, alerts?: Alerts}} */
  const { mirror, alerts } = await ask("/api/settings");
  if (!mirror || !alerts) return [note("The mirror and the alerts can be set here for the library that “vstackfs setup” manages.")];
  const { mirrors = [], logical_bytes: libraryBytes = 0 } = await ask("/api/live");
  clearTimeout(refreshTimer);
  if (mirror.running) refreshTimer = setTimeout(() => view.hidden || load(), RUNNING_REFRESH_MS);
  return [heading("Mirror", mirror.encrypted ? "A second copy, encrypted" : "A second copy, as ordinary files"), settingRows(...mirrorRows(mirror, mirrors, libraryBytes)),
    heading("Alerts", "When a disk fails, space runs low or the mirror is overdue"), settingRows(alertRow(alerts))];
}

async function load() {
  const said = new Set(); // Several sections usually fail for one reason.
  const failure = (/** @type {Error & {code?: string}} */ error) => {
    const text = error.code === "denied" ? "The library's own settings are for root and the owner of the mount." : error.message;
    const isNew = !said.has(text);
    said.add(text);
    return isNew ? [note(text)] : [];
  };
  const signOut = () => fetch("/sign-out", { method: "POST" }).finally(() => location.replace("/"));
  const sections = await Promise.all([me.manages ? peopleSection(load).catch(failure) : [],
    me.manages ? foldersSection(load).catch(failure) : [], me.manages ? machineSections().catch(failure) : [], me.name ? accountSections(me, load).catch(failure) : []]);
  const focused = view.contains(document.activeElement) ? document.activeElement?.id : undefined;
  view.replaceChildren(make("header", {}, make("div", { className: "title" }, make("h1", { textContent: "Settings" })),
    me.name ? button("Sign out", signOut, { id: "sign-out" }) : null), ...sections.flat());
  if (focused !== undefined) (document.getElementById(focused) ?? byId("content")).focus();
}

/** @param {Viewer} viewer */
export function showSettings(viewer) {
  me = viewer;
  document.title = "Settings – V-Stack";
  announce("");
  return load();
}
