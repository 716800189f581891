// Runs the application. browser/host.py describes the functions of `host`, and the events that Python receives.
import { listFiles, readFiles, writeFiles } from "./files.js";
import { HOME, downloads, prefetchPacks, startPython } from "./python.js";
import { StoredFolder } from "./storage.js";

const STORED = `${HOME}/.stored`;
const SAVE_INTERVAL_MS = 250;
const PREFETCH_DELAY_MS = 2000;

const tell = (type, fields) => postMessage({ type, ...fields });
const earlyMessages = [];
let FS;
let tab;
let storage;
let command;
let isVisible = false;

// Stepping. A message starts the next step, because browsers delay a timer that a timer has set by 4 ms.
// While the page cannot be seen, there are no steps, so the whole application waits.

const wakeUp = new MessageChannel();
let isStepDue = false;
let stepTimer;

function stepSoon() {
  if (!isStepDue) {
    isStepDue = true;
    wakeUp.port2.postMessage(null);
  }
}

wakeUp.port1.onmessage = () => {
  isStepDue = false;
  clearTimeout(stepTimer);
  if (!isVisible) {
    return;
  }
  const delay = 1000 * tab.step();
  if (delay === 0) {
    stepSoon();
  } else if (delay !== Infinity) {
    stepTimer = setTimeout(stepSoon, Math.ceil(delay));
  }
};

// Messages

function receive(message) {
  if (!tab) {
    earlyMessages.push(message);
  } else if (message.type === "ping") {
    tell("pong");
  } else if (message.type === "visibility") {
    isVisible = message.isVisible;
    storage.save();
    stepSoon();
  } else if (message.type === "shown") {
    setTimeout(prefetchPacks, PREFETCH_DELAY_MS);
  } else if (message.type === "drop") {
    receive({ type: "Dropped", file: storeDroppedFile(message) });
  } else {
    tab.receive(JSON.stringify(message));
    stepSoon();
  }
}

function storeDroppedFile({ name, content }) {
  const file = `dropped/${name.toWellFormed().replaceAll(/[/#\0]/g, "_")}`;
  writeFiles(FS, [[`${HOME}/${file}`, new Uint8Array(content)]]);
  return file;
}

const host = {
  write: (text) => tell("write", { text }),
  download: (name, content) => tell("download", { name, content: content.toJs() }),
  set_address: (json, isNew, navigation) => tell("address", { entry: JSON.parse(json), isNew, navigation }),
  set_place: (place, navigation) => tell("place", { place, navigation }),
  pick_recording: () => tell("pickRecording"),
  set_typing: (isTyping) => tell("typing", { isTyping }),
  exit: (report) => storage.save().then(() => tell("exit", { report })),
  start_command(argumentsJson) {
    const finish = (status) => {
      command.terminate();
      receive({ type: "CommandExit", status });
      if (status !== 0) {
        tell("checkVersion");
      }
    };
    command = new Worker(new URL("command.js", import.meta.url), { type: "module" });
    command.onmessage = ({ data }) => {
      if (data.type === "CommandOutput") {
        receive(data);
      } else {
        writeFiles(FS, data.files);
        finish(data.status);
      }
    };
    command.onerror = (event) => {
      event.preventDefault();
      const line = event.message ?? "A script could not be loaded. Check the connection, and reload the page.";
      receive({ type: "CommandOutput", line, is_error: true });
      finish(1);
    };
    const paths = listFiles(FS, HOME, (name) => name === ".stored" || name === "dropped");
    command.postMessage({ argumentsJson, files: readFiles(FS, paths) });
  },
  kill_command: () => command.terminate(),
};

async function start(options) {
  const { pyodide, main } = await python;
  FS = pyodide.FS;
  storage = new StoredFolder(FS, STORED, (reason) => receive({ type: "StorageFailed", reason }));
  await storage.load();
  tab = main.BrowserTab(host, options.address, options.columns, options.rows);
  earlyMessages.splice(0).forEach(receive);
  stepSoon();
  setInterval(() => isVisible && storage.save(), SAVE_INTERVAL_MS);
}

downloads.addEventListener("failure", () => tell("checkVersion"));
const python = startPython((loaded, total) => tell("progress", { loaded, total }));
onmessage = ({ data }) =>
  data.type === "start" ? start(data).catch((error) => tell("failure", { report: String(error) })) : receive(data);
