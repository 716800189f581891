// Adapts textual-serve's terminal (textual.js) to this page.
"use strict";

const terminal = document.getElementById("terminal");
const downloads = new URL("download/", document.baseURI).href;
terminal.dataset.sessionWebsocketUrl = new URL("ws", document.baseURI).href.replace(/^http/, "ws");

// The terminal measures its cells once, so the font must be loaded before it starts.
const startTerminal = window.onload;
window.onload = async (event) => {
  await document.fonts.load("1em 'Roboto Mono'").catch(() => {});
  startTerminal(event);
};

// textual.js opens a download in a new window, which browsers block when an export ends long after the key press.
const openWindow = window.open.bind(window);
window.open = (url, ...options) => {
  const link = document.createElement("a");
  link.href = url ?? "";
  if (!link.href.startsWith(downloads)) {
    return openWindow(url, ...options);
  }
  link.download = "";
  link.click();
  return null;
};

// Keys work without a click first.
new MutationObserver((_, observer) => {
  if (document.body.classList.contains("-first-byte")) {
    observer.disconnect();
    terminal.querySelector("textarea").focus();
  }
}).observe(document.body, { attributeFilter: ["class"] });

document.getElementById("restart").addEventListener("click", () => location.reload());
