// Replaces the standard streams, and the ways to read standard input through `node:fs`.
"use strict";

const fs = require("node:fs");
const { Readable, Writable } = require("node:stream");

const STDIN_PATHS = ["/dev/stdin", "/dev/fd/0", "/proc/self/fd/0"];
const { writeSync } = fs;

/** The input of `channel`, for asynchronous readers and for blocking ones. */
class StandardInput {
  #channel;
  #readers = []; // Each takes some input when there is any.
  #stream = null;
  #isStreamReferenced = true;

  constructor(channel) {
    this.#channel = channel;
  }

  /** Whether a reader keeps the process alive. A paused stream does not, as in Node.js. */
  get isAwaited() {
    const stream = this.#stream;
    const isStreamIdle = stream && (stream.destroyed || stream.isPaused() || !this.#isStreamReferenced);
    return this.#readers.length > (isStreamIdle && !stream.listenerCount("readable") ? 1 : 0);
  }

  /** Whether `deliver` has something to do. */
  get isReady() {
    return this.#readers.length > 0 && this.#channel.input.length > 0;
  }

  deliver() {
    this.#readers.shift()();
  }

  /** Returns `process.stdin`. */
  get stream() {
    return (this.#stream ??= Object.assign(this.createStream(), {
      ref: () => this.#setReferenced(true),
      unref: () => this.#setReferenced(false),
    }));
  }

  createStream(options = {}) {
    const read = () => this.#readers.push(() => stream.push(Buffer.concat(this.#channel.input.splice(0))));
    const stream = new Readable({ encoding: typeof options === "string" ? options : options?.encoding, read });
    return Object.assign(stream, { fd: 0 });
  }

  /** Waits for input, moves it into `buffer`, and returns the number of bytes. It takes the arguments of `fs.read`. */
  readSync(buffer, ...range) {
    const options = typeof range[0] === "object" ? (range[0] ?? {}) : { offset: range[0], length: range[1] };
    const { offset = 0, length = buffer.byteLength - offset } = options;
    const { input } = this.#channel;
    while (input.length === 0) this.#channel.wait(Infinity);
    const size = input[0].copy(new Uint8Array(buffer.buffer, buffer.byteOffset + offset, length));
    if (size < input[0].length) input[0] = input[0].subarray(size);
    else input.shift();
    return size;
  }

  read(...args) {
    const callback = args.pop();
    const [buffer, ...range] = ArrayBuffer.isView(args[0]) ? args : [args[0]?.buffer ?? Buffer.alloc(16384), args[0]];
    this.#readers.push(() => callback(null, this.readSync(buffer, ...range), buffer));
  }

  #setReferenced(isReferenced) {
    this.#isStreamReferenced = isReferenced;
    return this.#stream;
  }
}

/** Returns a stream that writes to the pipe `fd` at once. */
function createOutput(fd) {
  const write = (chunk, encoding, callback) => {
    for (let written = 0; written < chunk.length; ) written += writeSync(fd, chunk, written);
    callback();
  };
  return Object.assign(new Writable({ write }), { fd, isTTY: false });
}

/** Makes `fs[name]` call `replacement` instead if `isInput` accepts the arguments. */
function redirect(name, isInput, replacement) {
  const real = fs[name];
  const wrapper = (...args) => (isInput(...args) ? replacement(...args) : real(...args));
  fs[name] = Object.defineProperties(wrapper, Object.getOwnPropertyDescriptors(real)); // for `util.promisify`
}

/** Connects standard input to `channel`, and returns it. */
function installStreams(channel) {
  const input = new StandardInput(channel);
  const [stdout, stderr] = [1, 2].map(createOutput);
  for (const [name, get] of Object.entries({ stdin: () => input.stream, stdout: () => stdout, stderr: () => stderr })) {
    Object.defineProperty(process, name, { get, configurable: true, enumerable: true });
  }
  const isInput = (file) => file === 0 || STDIN_PATHS.includes(file);
  redirect("openSync", isInput, () => 0);
  redirect("open", isInput, (...args) => setImmediate(args.at(-1), null, 0));
  redirect("readSync", isInput, (fd, ...args) => input.readSync(...args));
  redirect("read", isInput, (fd, ...args) => input.read(...args));
  redirect("readFileSync", isInput, () => {
    for (;;) channel.wait(Infinity); // The input never ends.
  });
  const isInputStream = (path, options) => isInput(options?.fd ?? path);
  redirect("createReadStream", isInputStream, (path, options) => input.createStream(options));
  return input;
}

module.exports = { installStreams };
