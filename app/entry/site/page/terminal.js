// Sets up xterm.js.
import { FitAddon } from "./xterm/addon-fit.js";
import { Unicode11Addon } from "./xterm/addon-unicode11.js";
import { WebglAddon } from "./xterm/addon-webgl.js";
import { Terminal } from "./xterm/xterm.js";

const FONT = '"DejaVu Sans Mono", monospace';
const FONT_SIZES = [15, 14, 13, 12, 11, 10, 9, 8, 7];
const COMFORTABLE = { columns: 120, rows: 36, fontSize: 12 };
const MINIMUM = { columns: 80, rows: 24 };
const CLIPBOARD_SEQUENCE = 52;
const BROWSER_KEYS = ["F5", "F6", "F11", "F12"];
const BROWSER_CTRL_KEYS = ["v", "l", "r", "R", "+", "-", "=", "0"];

// Opens a terminal that fills `container`. `copy` receives the text that the application copies.
// The terminal leaves the key events for which `isPageKey` is true to the browser.
export async function openTerminal(container, copy, isPageKey) {
  await document.fonts.load(`1em ${FONT}`).catch(() => {}); // The terminal measures its cells once.
  const terminal = new Terminal({
    allowProposedApi: true, // for the widths of Unicode 11
    fontFamily: FONT,
    scrollback: 0,
    theme: { background: "#101418" },
  });
  const fitter = new FitAddon();
  terminal.loadAddon(fitter);
  terminal.loadAddon(new Unicode11Addon());
  terminal.unicode.activeVersion = "11";
  terminal.open(container);
  useGraphicsCard(terminal);
  terminal.attachCustomKeyEventHandler((event) => !isPageKey(event) && !isBrowserKey(event));
  terminal.parser.registerOscHandler(CLIPBOARD_SEQUENCE, (data) => {
    const bytes = Uint8Array.from(atob(data.split(";")[1]), (character) => character.charCodeAt(0));
    copy(new TextDecoder().decode(bytes));
    return true;
  });
  fit(terminal, fitter);
  new ResizeObserver(() => fit(terminal, fitter)).observe(container);
  return terminal;
}

// WebGL draws lines and blocks without gaps. Without a graphics card, it is slower than the default renderer.
function useGraphicsCard(terminal) {
  const context = document.createElement("canvas").getContext("webgl2", { failIfMajorPerformanceCaveat: true });
  const renderer = context?.getExtension("WEBGL_debug_renderer_info")?.UNMASKED_RENDERER_WEBGL;
  if (context && !/swiftshader|llvmpipe/i.test(renderer ? context.getParameter(renderer) : "")) {
    const addon = new WebglAddon();
    addon.onContextLoss(() => addon.dispose());
    terminal.loadAddon(addon);
  }
}

// Chooses the largest font that leaves enough cells, and fills the container.
function fit(terminal, fitter) {
  for (const size of FONT_SIZES) {
    terminal.options.fontSize = size;
    const cells = fitter.proposeDimensions();
    const wanted = size > COMFORTABLE.fontSize ? COMFORTABLE : MINIMUM;
    if (cells?.cols >= wanted.columns && cells.rows >= wanted.rows) {
      break;
    }
  }
  fitter.fit();
}

// Returns whether the browser handles this key: paste, zoom, the address bar, history, reload, full screen or its tools.
function isBrowserKey({ key, ctrlKey, altKey }) {
  if (altKey) {
    return key === "ArrowLeft" || key === "ArrowRight"; // Windows reports a character typed with AltGr as ctrl+alt.
  }
  return BROWSER_KEYS.includes(key) || (ctrlKey && BROWSER_CTRL_KEYS.includes(key));
}
