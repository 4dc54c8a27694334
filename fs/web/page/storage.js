// The Storage view: polls the reports of the mount, and passes clicks on its buttons to maintenance.js.
import { activity, details } from "./activity.js";
import { answers } from "./answers.js";
import { diskGroups, fillDiskMenu, showDiskDetails } from "./disks.js";
import { announce, byId, messageOf } from "./forms.js";
import { maintenanceResults, remedyButton, runAction } from "./maintenance.js";
import { patch } from "./patch.js";
import { ask, bytes, count, make } from "./text.js";
import { problemCards, verdictHeadline } from "./verdict.js";

/** @typedef {Record<string, any> & import("./verdict.js").Verdict} Status the response of /api/live */

const PAUSE_MS = 2000;
const HEALTH_PAUSE_MS = 15000;
const HISTORY_PAUSE_MS = 10000;
const section = byId("storage");
let timer = 0;
let turn = 0; // Only the latest refresh is shown.
let isVisible = false;
let manages = false;
/** @type {import("./disks.js").Disk[]} */
let disks = [];
/** @type {import("./verdict.js").Problem[]} */
let problems = [];
/** @type {{at: number, status: Status | null}} */
let full = { at: -Infinity, status: null };
let past = { at: -Infinity, samples: [] };

async function recentSamples() {
  if (performance.now() - past.at >= HISTORY_PAUSE_MS)
    past = { at: performance.now(), samples: await ask("/api/history").then((report) => report.samples, () => past.samples) };
  return past.samples;
}

/** The live report does not search the library for the names of lost files; the full one does.
 * @param {Status} status */
async function addLostFiles(status) {
  if (status.state !== "lost" || !status.problems || status.problems[0].files) return;
  const hasOtherDisks = String(full.status?.problems?.[0]?.nodes) !== String(status.problems[0].nodes); // Its command would be outdated.
  if (performance.now() - full.at > (hasOtherDisks ? PAUSE_MS : HEALTH_PAUSE_MS)) full = { at: performance.now(), status: await ask("/api/status").catch(() => null) };
  if (full.status?.state !== "lost" || !full.status.problems) return;
  status.problems[0] = full.status.problems[0];
  status.summary = full.status.summary;
}

/** Without a problem, the verdict and the answers share a card.
 * @param {Status} status */
function overview(status) {
  const totals = status.files === undefined ? "" : `${count(status.files, "file")}, ${bytes(status.logical_bytes)}, on ${count(disks.length, "disk")}`;
  const headline = verdictHeadline(status, totals);
  const isCalm = status.state === "ok" && !status.problems?.length;
  return make("div", {}, make("div", {}, isCalm ? null : headline),
    problemCards(status, (remedy, isPrimary) => (manages ? remedyButton(remedy, isPrimary) : null)),
    make("div", { className: "card", hidden: status.files === undefined }, isCalm ? headline : null, answers(status)));
}

async function build() {
  const [status, inbox, samples, drill, check] = await Promise.all([ask("/api/live"), ask("/api/inbox").catch(() => ({})),
    recentSamples(), ...["/api/drill", "/api/check"].map((url) => (manages ? ask(url).catch(() => null) : null))]);
  for (const file of check?.report?.files ?? []) file.path = file.path.replace(`${status.mountpoint}/`, "");
  await addLostFiles(status);
  disks = status.nodes ?? [];
  problems = status.problems ?? [];
  showHealth(status);
  return make("div", {}, overview(status), maintenanceResults(drill, check), diskGroups(disks, status.repair ?? {}),
    activity(status, inbox), details(status, samples));
}

/** Only a server that cannot read its mount's report shows that the library is down.
 * @param {Error & {code?: string}} error */
const failureVerdict = (error) => ({ state: ["ended", "read"].includes(error.code ?? "") ? "down" : "unknown", summary: error.message });

async function refresh() {
  const mine = ++turn;
  clearTimeout(timer);
  const fresh = document.hidden ? null
    : await build().catch((error) => make("div", {}, verdictHeadline(failureVerdict(error), "")));
  if (mine !== turn || !isVisible) return;
  if (fresh) patch(byId("live"), fresh);
  timer = setTimeout(refresh, PAUSE_MS);
}

section.addEventListener("click", async ({ target }) => {
  const button = target instanceof Element ? target.closest("[data-action]") : null;
  if (!(button instanceof HTMLElement)) return;
  const { action = "", node = "" } = button.dataset;
  const disk = disks.find(({ id }) => id === node);
  if (disk && action === "menu") {
    fillDiskMenu(byId("disk-menu"), disk, manages);
  } else if (disk && action === "details") {
    showDiskDetails(disk);
  } else {
    announce("");
    const result = await runAction(action, node, disks, problems).catch(messageOf);
    if (result) announce(result);
    refresh();
  }
});

/** @param {boolean} mayManage */
export function showStorage(mayManage) {
  document.title = "Storage – V-Stack";
  manages = mayManage;
  for (const button of section.querySelectorAll("[data-manages]")) button.toggleAttribute("hidden", !manages);
  if (isVisible) return;
  isVisible = true;
  announce("");
  refresh();
}

export function hideStorage() {
  if (isVisible) announce("");
  isVisible = false;
  clearTimeout(timer);
}

/** @param {import("./verdict.js").Verdict} status */
function showHealth({ state, problems: all = [] }) {
  const badge = byId("health");
  const shown = Math.max(all.length, ["ok", "unknown"].includes(state) ? 0 : 1);
  badge.dataset.state = state;
  badge.hidden = shown === 0;
  badge.replaceChildren(String(shown), make("span", { className: "unseen", textContent: shown === 1 ? " problem" : " problems" }));
}

/** Keep the number of problems beside “Storage” current. */
export async function watchHealth() {
  if (!document.hidden) showHealth(await ask("/api/live").catch(failureVerdict));
  setTimeout(watchHealth, HEALTH_PAUSE_MS);
}
