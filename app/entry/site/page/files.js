// Reads and writes Pyodide's file system, which is in memory.

// Returns the paths of the files in `folder` and below. `isSkipped` excludes entries by their name.
export function listFiles(FS, folder, isSkipped = () => false) {
  if (!FS.analyzePath(folder).exists) {
    return [];
  }
  return FS.readdir(folder)
    .filter((name) => name !== "." && name !== ".." && !isSkipped(name))
    .map((name) => `${folder}/${name}`)
    .flatMap((path) => (FS.isDir(FS.lstat(path).mode) ? listFiles(FS, path, isSkipped) : [path]));
}

export function readFiles(FS, paths) {
  return paths.map((path) => [path, FS.readFile(path)]);
}

// Writes pairs of a path and its content. A content of null removes the file.
export function writeFiles(FS, files) {
  for (const [path, content] of files) {
    if (content !== null) {
      FS.mkdirTree(path.slice(0, path.lastIndexOf("/")));
      FS.writeFile(path, content);
    } else if (FS.analyzePath(path).exists) {
      FS.unlink(path);
    }
  }
}
