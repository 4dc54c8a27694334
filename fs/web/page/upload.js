// Uploads of films from the browser: dropped or chosen, also whole folders, a few at a time. A film is sent in
// pieces. After a cut connection the server says where it goes on; after a reload of the page the same file, dropped
// on the same folder again, does.
import { messageOf, post as postJson, showForm } from "./forms.js";
import { isVideo } from "./kinds.js";
import { checkSession, decodePath, encodePath, folderOf, nameOf } from "./path.js";
import { ask, bytes, count, duration, make, refusal } from "./text.js";

const AT_ONCE = 3;
const PIECE_MIN = 64 * 1024;
const PIECE_MAX = 8 * 1024 * 1024; // the server takes no more
const PIECE_MS = 2000; // pieces grow and shrink until one takes about this long
const RETRY_MS_MAX = 10000;
const ROWS_DONE_MAX = 20;
const KEEP_MS = 86400000; // the server forgets an upload after a day
const REPLACEMENT_SUFFIX = ".replacement";
const JUNK = /^(\._.*|\.DS_Store|Thumbs\.db|desktop\.ini)$/; // what systems leave in folders

/** An answer that trying again does not change. Its message is the server's sentence. */
class Refused extends Error {}
/** The user has paused or cancelled the upload. */
class Stopped extends Error {}

// ---- what the browser remembers: the ids of unfinished uploads ----

const keyOf = ({ path, file }) => `upload:${path}:${file.size}:${file.lastModified}`;

function remember(upload) {
  try {
    localStorage.setItem(keyOf(upload), `${upload.id} ${Date.now()}`);
  } catch {
    // Without this the film begins anew after a reload.
  }
}

function forgetOld() {
  for (const key of Object.keys(localStorage)) {
    if (key.startsWith("upload:") && Date.now() - Number(localStorage[key].split(" ")[1]) > KEEP_MS)
      localStorage.removeItem(key);
  }
}

// ---- requests ----

/** POST a body and return the answer. fetch() does not tell how much was sent. */
function post(upload, url, body) {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    upload.request = request;
    request.open("POST", url);
    request.responseType = "json";
    request.upload.onprogress = (event) => upload.sent(event.loaded);
    request.onload = () => {
      const answer = checkSession(request).response ?? {};
      if (request.status === 200) resolve(answer);
      else if (request.status >= 500 && request.status !== 507) reject(new Error(answer.error));
      else if (answer.code === "offset" || request.status === 404) reject(new Error());
      else reject(new Refused(refusal(answer).message));
    };
    request.onerror = () => reject(new Error("The connection was lost."));
    request.onabort = () => reject(new Stopped());
    request.send(body);
  });
}

/** Begin the upload, or learn where it goes on. */
async function begin(upload) {
  const { file } = upload;
  // The inbox would take a subtitle file or a picture for that of a video which is still to come, and let it wait.
  const isRenamed = upload.choice === "replace" && !isVideo(upload.path);
  const path = isRenamed ? upload.path + REPLACEMENT_SUFFIX : upload.path;
  const query = new URLSearchParams({ size: file.size, modified: Math.max(0, file.lastModified) });
  if (upload.id) query.set("id", upload.id);
  const replaces = upload.choice === "replace" ? `&replaces=${encodePath(upload.path)}` : "";
  const answer = await post(upload, `/upload?path=${encodePath(path)}${replaces}&${query}`, null);
  upload.id = answer.id;
  remember(upload);
  return answer;
}

/** Send all pieces. Returns the last answer, which says where the film is. */
async function send(upload) {
  let answer = await begin(upload);
  while (answer.state === "receiving") {
    const start = performance.now();
    upload.offset = answer.offset;
    upload.sent(0);
    const piece = upload.file.slice(answer.offset, answer.offset + upload.piece);
    answer = await post(upload, `/upload/${upload.id}?offset=${answer.offset}`, piece);
    upload.failures = 0;
    const fit = upload.piece * PIECE_MS / (performance.now() - start);
    upload.piece = Math.round(Math.min(PIECE_MAX, 2 * upload.piece, Math.max(PIECE_MIN, upload.piece / 2, fit)));
  }
  return answer;
}

/** A file that was moved or changed since it was chosen looks like a cut connection. */
async function checkReadable(file) {
  try {
    await file.slice(0, 1).arrayBuffer();
  } catch {
    throw new Refused("The file cannot be read any more. Choose it again.");
  }
}

/** Send the film, through any number of cuts. */
async function sendThroughCuts(upload) {
  for (;;) {
    try {
      return await send(upload);
    } catch (error) {
      if (error instanceof Refused || error instanceof Stopped) throw error;
      await checkReadable(upload.file);
      upload.piece = Math.max(PIECE_MIN, upload.piece / 2); // a slow connection is cut in the middle of a long one
      if (error.message) upload.say(`${error.message} The upload resumes automatically.`);
      const pause = Math.min(RETRY_MS_MAX, 250 * (2 ** upload.failures++ - 1)); // none at first
      await new Promise((resolve, reject) => {
        const timer = setTimeout(resolve, pause);
        upload.request = { abort: () => { clearTimeout(timer); reject(new Stopped()); } };
      });
    }
  }
}

// ---- what is chosen or dropped ----

/** Return the files of a dropped file or folder as {path, file}. */
async function filesOf(entry, folder = "") {
  const path = folder + entry.name;
  if (entry.isFile) return [{ path, file: await new Promise((resolve, reject) => entry.file(resolve, reject)) }];
  const reader = entry.createReader(), found = [];
  for (;;) {
    const some = await new Promise((resolve, reject) => reader.readEntries(resolve, reject)); // at most 100
    if (some.length === 0) return found;
    for (const inner of some) found.push(...await filesOf(inner, `${path}/`));
  }
}

// ---- names that are taken ----

/** Ask what to do: resolves to { choice: "replace", "keep" or "skip", isForAll }. */
async function askAboutClash(path, mayReplace) {
  const choice = make("select", {}, new Option("Keep both", "keep"), mayReplace ? new Option("Replace it", "replace") : null, new Option("Skip this file", "skip"));
  const all = make("input", { type: "checkbox" });
  let result = { choice: "skip", isForAll: false };
  await showForm({ title: `“${nameOf(path)}” exists already`, verb: "Continue",
    content: [make("label", {}, "What to do", choice), make("label", { className: "inline" }, all, "Do the same for the other files")],
    submit: async () => { result = { choice: choice.value, isForAll: all.checked }; } });
  return result;
}

/** The inbox has kept both files. Put the new one in the place of the old, which is safe now that all of it is stored. */
async function replaceWith(upload, answer) {
  if (answer.state !== "stored" || answer.path.startsWith("inbox/") || nameOf(answer.path) === nameOf(upload.path)) return answer;
  const folder = folderOf(decodePath(answer.url_path)); // without symbolic links
  const to = `${folder}${folder ? "/" : ""}${upload.path.split("/").at(-1)}`;
  return postJson(`/api/move?path=${answer.url_path}&to=${encodePath(to)}&replace=1`)
    .then(() => ({ ...answer, path: upload.path, note: "" }), (error) => ({ ...answer, note: `Both files were kept. ${messageOf(error)}` }));
}

// ---- the page ----

function button(text, about, onclick) {
  return make("button", { type: "button", className: "button", textContent: text, onclick, attributes: { "aria-label": `${text}: ${about}` } });
}

/** One film on its way, with its row in the list. */
class Upload {
  id = null;
  offset = 0;
  piece = 1024 * 1024;
  failures = 0;
  rate = 0; // bytes per second
  seen = { at: 0, ms: 0 }; // where the rate was last measured

  constructor({ path, file, batch }) {
    this.batch = batch; // shared by the files that were chosen together
    this.path = path;
    this.file = file;
    this.id = localStorage.getItem(keyOf(this))?.split(" ")[0] ?? null;
    this.bar = make("progress", { max: Math.max(1, file.size), value: 0, attributes: { "aria-label": path } });
    this.text = make("span", { className: "facts" });
    this.buttons = make("span", { className: "buttons" });
    this.row = make("li", {}, make("span", { className: "name", textContent: path, title: path }), this.bar, this.text, this.buttons);
  }

  say(text) {
    this.text.textContent = text;
  }

  /** `loaded` bytes of the piece at this.offset have left the browser. */
  sent(loaded) {
    const at = Math.min(this.file.size, this.offset + loaded), ms = performance.now();
    const { seen } = this;
    if (at < seen.at || seen.ms === 0) {
      this.seen = { at, ms };
    } else if (ms - seen.ms > 500) {
      const now = (at - seen.at) * 1000 / (ms - seen.ms);
      this.rate = this.rate ? 0.7 * this.rate + 0.3 * now : now;
      this.seen = { at, ms };
    }
    this.bar.value = at;
    if (at === this.file.size) {
      this.say("Being stored …");
      return;
    }
    const left = this.rate > 0 ? ` · ${bytes(this.rate)}/s · ${duration((this.file.size - at) * 1000 / this.rate)} left` : "";
    this.say(`${Math.floor(at * 100 / this.file.size)} % of ${bytes(this.file.size)}${left}`);
  }
}

/** Show what is uploaded in `element`. currentFolder() returns the path of the folder that is shown. */
export function mountUploads(element, currentFolder, mayReplace) {
  const waiting = [];
  let running = 0;
  let asking = Promise.resolve(); // one dialog at a time
  const list = make("ul", { className: "uploads" });
  const state = make("span", { attributes: { role: "status" } });
  const rest = make("button", { type: "button", className: "button", textContent: "Cancel queued uploads", hidden: true });
  const clear = make("button", { type: "button", className: "button", id: "upload-clear", textContent: "Clear finished", hidden: true });
  const panel = make("details", { id: "upload-panel", className: "card", hidden: true },
    make("summary", {}, state), list, make("div", { className: "buttons" }, rest, clear));
  let stored = 0; // since the list was last cleared
  const films = make("input", { type: "file", multiple: true, hidden: true, id: "upload-films" });
  const folder = make("input", { type: "file", webkitdirectory: true, hidden: true, id: "upload-folder" });
  const announce = (text) => {
    const left = running + waiting.length;
    state.textContent = left > 0 ? `${count(left, "file")} to go. ${text}` : text;
    clear.hidden = stored === 0;
    panel.hidden = left === 0 && !list.hasChildNodes();
    rest.hidden = waiting.length === 0;
  };

  function finish(upload, answer) {
    localStorage.removeItem(keyOf(upload));
    upload.bar.value = upload.bar.max;
    upload.row.dataset.state = answer.state;
    upload.say(answer.note ? `${answer.path}: ${answer.note}` : `Stored as ${answer.path}`);
    upload.buttons.replaceChildren(answer.state === "stored" ? "" : button("Hide", upload.path, () => {
      upload.row.remove();
      announce("Uploads");
    }));
    if (answer.state === "stored") stored++;
    if (answer.note) upload.row.dataset.note = "";
    const done = list.querySelectorAll('[data-state="stored"]');
    if (done.length > ROWS_DONE_MAX) done[0].remove();
    announce(answer.state === "stored" ? `${count(stored, "file")} uploaded.` : `${upload.path}: ${answer.note ?? ""}`);
    if (waiting.length === 0 && !list.querySelector('li:not([data-state="stored"]), [data-note]')) panel.open = false;
    if (running === 0 && waiting.length === 0) dispatchEvent(new Event("library-changed"));
  }

  function cancel(upload) {
    upload.request?.abort();
    localStorage.removeItem(keyOf(upload));
    if (upload.id) fetch(`/upload/${upload.id}`, { method: "DELETE" }).catch(() => {}); // else it goes after a day
    upload.row.remove();
    setTimeout(() => announce(`${upload.path} is cancelled.`)); // once it no longer counts as running
  }

  /** Offer to go on with an upload that has stopped. */
  function offer(upload, text, what) {
    upload.say(text);
    const again = button(what, upload.path, () => start(upload));
    upload.buttons.replaceChildren(again, button("Cancel", upload.path, () => cancel(upload)));
    return again;
  }

  async function choiceFor({ path, batch }) {
    if (!await ask(`/api/exists?path=${encodePath(path)}`).then((answer) => answer.exists, () => false)) return "keep";
    return asking = asking.then(async () => {
      if (batch.choice) return batch.choice;
      const { choice, isForAll } = await askAboutClash(path, mayReplace);
      if (isForAll) batch.choice = choice;
      return choice;
    });
  }

  async function start(upload) {
    const pause = button("Pause", upload.path, () => upload.request?.abort());
    const hadFocus = upload.buttons.contains(document.activeElement);
    upload.buttons.replaceChildren(pause, button("Cancel", upload.path, () => cancel(upload)));
    if (hadFocus) pause.focus();
    delete upload.row.dataset.state;
    running++;
    try {
      upload.choice ??= await choiceFor(upload);
      if (!upload.row.isConnected) throw new Stopped(); // It was cancelled meanwhile.
      let answer = upload.choice === "skip" ? { state: "skipped", path: upload.path, note: "skipped" } : await sendThroughCuts(upload);
      if (upload.choice === "replace") answer = await replaceWith(upload, answer);
      running--;
      finish(upload, answer);
    } catch (error) {
      const hasFocus = upload.buttons.contains(document.activeElement);
      running--;
      if (error instanceof Stopped) {
        const again = offer(upload, `Paused at ${bytes(upload.bar.value)} of ${bytes(upload.file.size)}`, "Continue");
        if (hasFocus) again.focus();
      } else {
        upload.row.dataset.state = "refused";
        offer(upload, error.message, "Try again");
        announce(`${upload.path}: ${messageOf(error)}`);
        panel.open = true;
      }
    }
    next();
  }

  function next() {
    while (running < AT_ONCE && waiting.length > 0) {
      const upload = new Upload(waiting.shift());
      list.append(upload.row);
      start(upload);
    }
    rest.hidden = waiting.length === 0;
  }

  function add(files, batch = {}) {
    const into = currentFolder();
    const wanted = files.filter(({ path }) => !JUNK.test(path.split("/").at(-1)));
    waiting.push(...wanted.map(({ path, file }) => ({ path: into ? `${into}/${path}` : path, file, batch })));
    next();
    if (wanted.length === 0) return;
    announce("");
    panel.open = true;
  }

  async function drop(event) {
    const entries = [...event.dataTransfer.items].map((item) => item.webkitGetAsEntry()).filter(Boolean);
    const batch = {};
    for (const entry of entries) {
      try {
        add(await filesOf(entry), batch);
      } catch {
        announce(`${entry.name} cannot be read. Is it still there?`);
        panel.hidden = false;
      }
    }
  }

  for (const input of [films, folder]) {
    input.addEventListener("change", () => {
      add([...input.files].map((file) => ({ path: file.webkitRelativePath || file.name, file })));
      input.value = ""; // so that the same file can be chosen again
    });
  }
  rest.addEventListener("click", () => {
    waiting.length = 0;
    announce("Queued uploads were cancelled; running ones continue.");
  });
  clear.addEventListener("click", () => {
    for (const row of list.querySelectorAll('[data-state="stored"]')) row.remove();
    stored = 0;
    announce("Uploads");
    (panel.hidden ? document.getElementById("upload") : panel.firstChild).focus();
  });
  // The whole page takes drops: beside a small area the browser would open the film instead.
  const hasFiles = (event) => event.dataTransfer?.types.includes("Files");
  // An element that has only just come under the pointer has had no dragover yet.
  for (const type of ["dragenter", "dragover"]) {
    addEventListener(type, (event) => {
      if (!hasFiles(event)) return;
      event.preventDefault();
      document.body.dataset.dropTarget = "";
    });
  }
  addEventListener("dragleave", (event) => {
    if (event.relatedTarget === null) delete document.body.dataset.dropTarget;
  });
  addEventListener("drop", (event) => {
    delete document.body.dataset.dropTarget;
    if (!hasFiles(event)) return;
    event.preventDefault();
    drop(event);
  });
  addEventListener("beforeunload", (event) => {
    if (running > 0) event.preventDefault();
  });
  forgetOld();
  document.getElementById("upload").addEventListener("click", () => films.click());
  document.getElementById("choose-folder").addEventListener("click", () => folder.click());
  element.replaceChildren(films, folder, panel);
}
