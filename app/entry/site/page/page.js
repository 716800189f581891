// Connects the terminal on the page to the worker that runs Swarmscope.
import { followAddress, forgetAddress, restart, setAddress, setPlace } from "./address.js";
import { IS_IN_FRAME, isLeavingFrame, shareInputWithPage } from "./frame.js";
import { acceptRecordings, pickRecording } from "./recordings.js";
import { scrollOnSwipe, setTyping } from "./touch.js";
import { isOutdated } from "./version.js";
import { isVisible, onVisibilityChange, untilVisible } from "./visibility.js";

const STUCK_AFTER_PINGS = 10; // one a second
const CANNOT_RUN =
  "Swarmscope cannot run. Check the connection, and use a current browser. A security policy of the host must allow " +
  "'self' and 'wasm-unsafe-eval', and a sandboxed frame needs allow-same-origin.";

const element = (selector) => document.querySelector(selector);
const send = (type, fields) => worker.postMessage({ type, ...fields });
let unansweredPings = 0;
let pingTimer;
let terminal;
let worker;

function showProgress({ loaded, total }) {
  Object.assign(element("#loading progress"), { max: total, value: loaded });
  if (loaded >= total) {
    element("#loading progress").removeAttribute("value"); // The start has no known length.
  }
  const megabytes = (bytes) => (bytes / 1e6).toFixed(1);
  element("#step").textContent =
    loaded < total ? `Downloading ${megabytes(loaded)} of ${megabytes(total)} MB…` : "Starting…";
}

function write({ text }) {
  terminal.write(text, () => {
    send("Written");
    // The first write only sets the terminal's modes.
    if (!element("#loading").hidden && terminal.buffer.active.getLine(0).translateToString(true)) {
      element("#loading").hidden = true;
      send("shown");
      pingTimer = setInterval(ping, 1000);
    }
  });
}

function ping() {
  if (isVisible()) {
    element("#stuck").hidden = unansweredPings++ < STUCK_AFTER_PINGS;
    send("ping");
  }
}

function download({ name, content }) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

function end(message, report = "") {
  clearInterval(pingTimer);
  element("#loading").hidden = element("#stuck").hidden = true;
  element("#ended p").textContent = message;
  element("#ended pre").textContent = report;
  element("#ended").hidden = false;
  addEventListener("popstate", () => location.reload());
}

async function fail(report) {
  if (await isOutdated()) {
    end(element("#outdated span").textContent);
  } else {
    end(CANNOT_RUN, report);
  }
  element("#outdated").hidden = true;
  element("#ended button").textContent = "Reload";
}

async function checkVersion() {
  if (await isOutdated()) {
    element("#outdated").hidden = false;
  }
}

async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    send("CopyRefused");
    element("#copy textarea").value = text;
    element("#copy").showModal();
    element("#copy textarea").select();
  }
}

const handlers = {
  progress: showProgress,
  write,
  download,
  checkVersion,
  pickRecording,
  address: setAddress,
  place: setPlace,
  typing: ({ isTyping }) => setTyping(terminal, isTyping),
  pong: () => (unansweredPings = 0),
  exit: ({ report }) => end("Swarmscope has exited.", report),
  failure: ({ report }) => fail(report),
};

async function start() {
  if (IS_IN_FRAME) {
    await untilVisible();
  }
  element("#loading progress").hidden = false;
  worker = new Worker(new URL("worker.js", import.meta.url), { type: "module" });
  worker.onmessage = ({ data }) => handlers[data.type](data);
  worker.onerror = (event) => fail(event.message ?? "A script could not be loaded.");

  const container = element("#terminal");
  element("#frame-hint").hidden = !IS_IN_FRAME;
  const { openTerminal } = await import("./terminal.js");
  terminal = await openTerminal(container, copy, isLeavingFrame);
  terminal.onData((text) => send("TerminalInput", { text: text.toWellFormed() }));
  terminal.onResize(({ cols, rows }) => send("Resized", { columns: cols, rows }));
  setTyping(terminal, false);
  scrollOnSwipe(terminal, container);
  if (IS_IN_FRAME) {
    shareInputWithPage(terminal, container, element("#frame-hint"));
  } else {
    container.classList.add("active");
    terminal.focus();
  }
  acceptRecordings((file) => {
    send("drop", file);
    terminal.focus();
  });

  send("start", { address: location.href, columns: terminal.cols, rows: terminal.rows });
  followAddress((navigation) => send("Navigated", navigation));
  onVisibilityChange(() => send("visibility", { isVisible: isVisible() }));
  container.terminal = terminal; // for tests
}

element("#no-script").remove();
element("#step").textContent = "Loading…";
element("#ended button").addEventListener("click", restart);
element("#outdated button").addEventListener("click", () => location.reload());
element("#stuck button").addEventListener("click", () => {
  forgetAddress(); // The link's run would get stuck again.
  location.reload();
});
for (const dialog of document.querySelectorAll("dialog")) {
  dialog.addEventListener("close", () => terminal.focus());
}
start().catch((error) => fail(String(error)));
