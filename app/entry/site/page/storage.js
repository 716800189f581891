// Keeps a folder in IndexedDB, and in step with the other tabs of the site.
//
// Emscripten's IDBFS would delete the files that another tab has saved. Here, a tab stores only its own changes, and
// sends them to the other tabs.
import { listFiles, readFiles, writeFiles } from "./files.js";

const STORE = "files";
const OPEN_TIMEOUT_MS = 5000;
const NAME = `swarmscope ${new URL("..", import.meta.url).pathname}`; // Several sites may share a host.

export class StoredFolder {
  #FS;
  #folder;
  #onFailure;
  #database = null;
  #channel = null;
  #versions = new Map();

  // `onFailure` is called at most once, with the reason. Nothing is stored after that.
  constructor(FS, folder, onFailure) {
    this.#FS = FS;
    this.#folder = folder;
    this.#onFailure = onFailure;
  }

  async load() {
    try {
      this.#database = await openDatabase();
      this.#channel = new BroadcastChannel(NAME);
      this.#channel.onmessage = ({ data }) => this.#accept(data);
      const store = this.#database.transaction(STORE).objectStore(STORE);
      const [paths, contents] = await Promise.all([store.getAllKeys(), store.getAll()].map(resultOf));
      this.#accept(paths.map((path, index) => [path, contents[index]]));
    } catch (error) {
      this.#fail(error);
    }
  }

  // Stores the files that have changed. The promise is resolved when they are stored, or cannot be.
  async save() {
    const changes = this.#database ? this.#takeChanges() : [];
    if (changes.length === 0) {
      return;
    }
    try {
      const transaction = this.#database.transaction(STORE, "readwrite");
      const store = transaction.objectStore(STORE);
      changes.forEach(([path, content]) => (content === null ? store.delete(path) : store.put(content, path)));
      transaction.commit();
      this.#channel.postMessage(changes);
      await new Promise((resolve, reject) => {
        transaction.oncomplete = resolve;
        transaction.onabort = () => reject(transaction.error);
      });
    } catch (error) {
      this.#fail(error);
    }
  }

  #takeChanges() {
    const before = this.#versions;
    const paths = listFiles(this.#FS, this.#folder);
    this.#versions = new Map(paths.map((path) => [path, this.#versionOf(path)]));
    const changed = paths.filter((path) => before.get(path) !== this.#versions.get(path));
    const removed = [...before.keys()].filter((path) => !this.#versions.has(path));
    return [...readFiles(this.#FS, changed), ...removed.map((path) => [path, null])];
  }

  #accept(files) {
    const own = files.filter(([path]) => path.startsWith(`${this.#folder}/`));
    for (const [path, content] of own) {
      writeFiles(this.#FS, [[path, null]]); // A recording that this tab has open keeps its old file.
      writeFiles(this.#FS, [[path, content]]);
      if (content === null) {
        this.#versions.delete(path);
      } else {
        this.#versions.set(path, this.#versionOf(path));
      }
    }
  }

  #versionOf(path) {
    const { ino, size, mtime } = this.#FS.stat(path);
    return `${ino} ${size} ${mtime.getTime()}`;
  }

  #fail(error) {
    this.#database = null;
    this.#onFailure?.(error?.name ?? "unknown error");
    this.#onFailure = null;
  }
}

function openDatabase() {
  const request = indexedDB.open(NAME, 1);
  request.onupgradeneeded = () => request.result.createObjectStore(STORE);
  const timeout = new Promise((_, reject) => setTimeout(reject, OPEN_TIMEOUT_MS, new DOMException("", "TimeoutError")));
  return Promise.race([resultOf(request), timeout]);
}

function resultOf(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
