// The verdict of a report, and a card for each of its problems. The words are the server's.
import { copyButton } from "./copy.js";
import { icon } from "./icons.js";
import { count, make } from "./text.js";

/** @typedef {{text: string, command?: string, action?: string, node?: string}} Remedy */
/** @typedef {{cause: string, state: string, title: string, place?: string, consequence?: string, nodes: string[], files?: string[],
 *   files_count?: number, rebuilt_percent?: number, seconds_left?: number, remedies: Remedy[]}} Problem */
/** @typedef {{state: string, summary?: string, problems?: Problem[], files?: number, chunks?: number,
 *   tolerates?: {disks: number}}} Verdict */
/** @typedef {(remedy: Remedy, isPrimary: boolean) => HTMLElement | null} ButtonMaker */

/** @type {[number, string][]} */
const UNITS = [[365 * 86400, "year"], [30 * 86400, "month"], [86400, "day"], [3600, "hour"], [60, "minute"]];

/** "9 hours", as common/base/time_span.h writes it.
 * @param {number} seconds */
export function timeSpan(seconds) {
  const [size, name] = UNITS.find(([unit]) => seconds >= 2 * unit) ?? [1, "second"];
  return count(Math.round(seconds / size), name);
}

const capitalized = (/** @type {string} */ text) => text.charAt(0).toUpperCase() + text.slice(1);
const toneOf = (/** @type {string} */ state) => (state === "lost" || state === "down" ? "bad" : "warn");

/** "Protected" needs a count that has found every file to survive the loss of a disk.
 * @param {Verdict} report
 * @param {string} totals
 * @returns {[string, string]} the headline, and the line below it */
function wordsOf(report, totals) {
  const summary = capitalized(report.summary ?? "");
  const faults = (report.problems ?? []).filter((problem) => problem.state !== "ok").length;
  const remark = summary === "All is well" ? totals : `${summary}. ${totals}`;
  if (report.state === "ok" && !report.tolerates) return [totals ? "Checking the files" : "No fault was found", remark];
  if (report.state === "ok") return [Number(report.tolerates?.disks) > 0 ? "All files are protected" : "No fault was found", remark];
  if (report.state === "unknown") return ["The state of the library cannot be shown", summary];
  if (report.state === "down") return ["The library is down", summary];
  if (report.state === "lost") return [summary, "Keep all disks as they are until you have read this"];
  if (faults === 0 || report.chunks === undefined) return [faults ? count(faults, "problem") : summary, totals];
  return [`${count(faults, "problem")}, but no file is lost`, report.files === 1 ? "Your file can be read" : `All ${count(report.files ?? 0, "file")} can be read`];
}

/** @param {Verdict} report
 * @param {string} totals a line about the size of the library, or "" */
export function verdictHeadline(report, totals) {
  const [headline, detail] = wordsOf(report, totals);
  const isOk = report.state === "ok";
  return make("div", { className: "verdict", dataset: { state: report.state, tone: isOk ? "good" : toneOf(report.state) } },
    icon(isOk ? "shield" : "alert"), make("h2", { textContent: headline }), make("p", { textContent: detail }));
}

/** @param {Problem} problem */
function progress({ rebuilt_percent: percent, seconds_left: left }) {
  if (percent === undefined) return null;
  return make("label", { className: "work" }, make("b", { textContent: left ? `About ${timeSpan(left)} left` : "Rebuilding" }),
    make("span", { textContent: `${percent} % rebuilt` }), make("progress", { max: 100, value: percent }));
}

/** @param {Problem} problem */
function fileList({ files = [], files_count: total = 0 }) {
  if (files.length === 0) return null;
  return make("ul", { className: "files" }, ...files.map((textContent) => make("li", { textContent })),
    total > files.length ? make("li", { textContent: `and ${total - files.length} more` }) : null);
}

const commandOf = (/** @type {Remedy} */ remedy) => (remedy.command ? make("code", { className: "command", textContent: remedy.command }) : null);

/** The card has one button, for the first remedy that is a command. The later remedies are folded away.
 * @param {Problem} problem
 * @param {boolean} isFirst
 * @param {ButtonMaker} makeButton */
function problemCard(problem, isFirst, makeButton) {
  const at = problem.remedies.findIndex((remedy) => remedy.command);
  const manual = at < 0 ? problem.remedies : problem.remedies.slice(0, at);
  const main = problem.remedies[at];
  const button = main?.action ? makeButton(main, isFirst) : null;
  const folded = at < 0 ? [] : problem.remedies.slice(button ? at : at + 1);
  const sentences = [problem.consequence, ...manual.map((remedy) => remedy.text), main && !button ? main.text : ""];
  const symbol = problem.cause.startsWith("mirror") ? "mirror" : "alert";
  const others = folded.length ? make("details", {}, make("summary", { textContent: button ? "In a terminal" : "Other remedies" }),
    make("ul", {}, ...folded.map((remedy) => make("li", {}, remedy.text, commandOf(remedy))))) : null;
  const action = make("div", { className: "remedy" }, progress(problem),
    ...(button || !main ? [button] : [commandOf(main), copyButton("Copy command")]));
  return make("article", { className: "card problem", dataset: { cause: problem.cause, tone: toneOf(problem.state) } },
    make("h3", {}, icon(problem.rebuilt_percent === undefined ? symbol : "rebuild"), problem.title),
    problem.place ? make("p", {}, make("code", { textContent: problem.place })) : null,
    fileList(problem),
    make("p", { textContent: sentences.filter(Boolean).join(" ") }),
    ...(button ? [others, action] : [action, others]));
}

/** @param {Verdict} report
 * @param {ButtonMaker} makeButton returns null if the viewer must use the command */
export const problemCards = (report, makeButton) =>
  make("div", { className: "problems" }, ...(report.problems ?? []).map((problem, i) => problemCard(problem, i === 0, makeButton)));
