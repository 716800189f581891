// Runs one command of Swarmscope's command line, in place of a child process.
import { listFiles, readFiles, writeFiles } from "./files.js";
import { DownloadError, HOME, startPython } from "./python.js";

const NO_DOWNLOAD = "An export needs a download, which has failed; check the connection and try again.";

const output = (isError) => (line) => postMessage({ type: "CommandOutput", line, is_error: isError });

async function run({ argumentsJson, files }) {
  const { pyodide, main } = await startPython();
  pyodide.setStdout({ batched: output(false) });
  pyodide.setStderr({ batched: output(true) });
  writeFiles(pyodide.FS, files);
  const before = new Set(listFiles(pyodide.FS, HOME));
  const status = main.run_command(argumentsJson);
  const created = listFiles(pyodide.FS, HOME).filter((path) => !before.has(path));
  postMessage({ type: "exit", status, files: readFiles(pyodide.FS, created) });
}

onmessage = ({ data }) =>
  run(data).catch((error) => {
    output(true)(error instanceof DownloadError ? NO_DOWNLOAD : String(error));
    postMessage({ type: "exit", status: 1, files: [] });
  });
