// Runs guest.py in Pyodide: node guest.mjs NODE_MODULES WORK_FOLDER
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

const [nodeModules, folder] = process.argv.slice(2);
const load = (...parts) => import(pathToFileURL(join(...parts)));
const read = (name) => readFileSync(join(folder, name));

try {
  const { loadPyodide } = await load(nodeModules, "pyodide", "pyodide.mjs");
  const { callPrimitive } = await load(folder, "primitives.js");
  const pyodide = await loadPyodide({ env: JSON.parse(read("environment.json")) });
  const globals = pyodide.toPy({ __name__: "guest" });
  pyodide.runPython(read("guest.py").toString(), { globals });
  const result = globals.get("main")(new Uint8Array(read("request")), callPrimitive);
  writeFileSync(join(folder, "result"), result.toJs());
  process.exit(0);
} catch (error) {
  console.error(String(error));
  process.exit(1);
}
