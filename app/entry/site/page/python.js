// Downloads and starts Python in a web worker.
import { downloadSize, environment, lockFileContents, prefetchedPacks } from "./manifest.js";
import { callPrimitive } from "./primitives.js";
import createPyodideModule from "./pyodide/pyodide.asm.js";
import { loadPyodide } from "./pyodide/pyodide.js";

export const HOME = environment.HOME;
export const downloads = new EventTarget(); // fires "failure" for a pack that cannot be downloaded
const urlOf = (file) => new URL(file, import.meta.url).href;
const packFile = (name) => `packs/${name}.bin`;
const fetchFromSite = fetch.bind(self);
const packs = new Map();

export class DownloadError extends Error {}

// Returns Pyodide and the module app.entry.browser.main. `onProgress` receives the downloaded and the total bytes.
export async function startPython(onProgress = () => {}) {
  let loaded = 0;
  const count = (bytes) => onProgress((loaded += bytes), downloadSize);
  const [interpreter, library, startPack] = await Promise.all(
    ["pyodide/interpreter.bin", "pyodide/library.bin", packFile("start")].map((file) => download(file, count)),
  );

  // Many hosts do not compress, so the site stores these two files compressed. Pyodide only takes them from `fetch`.
  const responses = {
    [urlOf("pyodide/pyodide.asm.wasm")]: unzip(interpreter, "application/wasm"),
    [urlOf("pyodide/python_stdlib.zip")]: unzip(library, "application/zip"),
  };
  self.fetch = async (url) => responses[url];
  const options = { indexURL: urlOf("pyodide/"), createPyodideModule, lockFileContents, env: environment };
  const [pyodide, startBytes] = await Promise.all([
    rejectOnWarning(loadPyodide(options)),
    new Response(startPack).arrayBuffer(),
  ]);
  self.fetch = fetchFromSite;

  packs.set("start", startBytes);
  pyodide.pyimport("swarmscope_importer").install(readPack);
  const main = pyodide.pyimport("app.entry.browser.main");
  main.set_up(callPrimitive);
  return { pyodide, main };
}

// Downloads the other packs, so that every scenario opens without the network.
export async function prefetchPacks() {
  for (const name of prefetchedPacks) {
    try {
      packs.set(name, await new Response(await download(packFile(name))).arrayBuffer());
    } catch {
      downloads.dispatchEvent(new Event("failure"));
      return; // `readPack` tries again, and reports the error.
    }
  }
}

async function download(file, count = () => {}) {
  const response = await fetchFromSite(urlOf(file)).catch((error) => {
    throw new DownloadError(`${urlOf(file)}: ${error.message}`);
  });
  if (!response.ok) {
    throw new DownloadError(`${response.url}: HTTP status ${response.status}`);
  }
  const transform = (chunk, output) => {
    count(chunk.length);
    output.enqueue(chunk);
  };
  return response.body.pipeThrough(new TransformStream({ transform }));
}

function unzip(stream, type) {
  return new Response(stream.pipeThrough(new DecompressionStream("gzip")), { headers: { "Content-Type": type } });
}

// Returns the bytes of a pack, or the reason for a failure. An import cannot wait, so the request is synchronous.
function readPack(name) {
  if (packs.has(name)) {
    return new Uint8Array(packs.get(name));
  }
  const request = new XMLHttpRequest();
  request.open("GET", urlOf(packFile(name)), false);
  request.responseType = "arraybuffer";
  try {
    request.send();
  } catch {
    return "the site is unreachable";
  }
  if (request.status !== 200) {
    downloads.dispatchEvent(new Event("failure"));
    return `the site has answered with HTTP status ${request.status}`;
  }
  return new Uint8Array(request.response);
}

// If the interpreter cannot be compiled or its download breaks off, Pyodide logs a warning and waits forever.
function rejectOnWarning(loading) {
  const warn = console.warn;
  const failure = new Promise((_, reject) => {
    console.warn = (warning) => (warning instanceof Error ? reject(warning) : warn(warning));
  });
  return Promise.race([loading, failure]).finally(() => (console.warn = warn));
}
