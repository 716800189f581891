// Replaces the sources of random numbers, and other values that differ between processes or machines.
"use strict";

const crypto = require("node:crypto");
const os = require("node:os");

const FIRST_PID = 1 << 22; // above all real process ids
const BLOCK_BYTES = 4096;

/** Random bytes that follow from a seed. */
class SeededBytes {
  #seed;
  #blocks = 0;
  #block = Buffer.alloc(0);

  constructor(seed) {
    this.#seed = seed;
  }

  /** Returns a buffer with the next `size` bytes. */
  take(size) {
    if (this.#block.length < size) {
      const hash = crypto.createHash("shake128", { outputLength: Math.max(size, BLOCK_BYTES) });
      this.#block = hash.update(`${this.#seed} ${this.#blocks++}`).digest();
    }
    const bytes = this.#block.subarray(0, size);
    this.#block = this.#block.subarray(size);
    return bytes;
  }

  /** Returns a number from 0 up to 1, with 53 random bits. */
  fraction() {
    const bytes = this.take(8);
    return ((bytes.readUInt32LE(0) >>> 5) * 2 ** 26 + (bytes.readUInt32LE(4) >>> 6)) / 2 ** 53;
  }
}

/** Returns `produce` as a function that also accepts a callback as its last argument. */
function withOptionalCallback(produce) {
  return (...args) => {
    if (typeof args.at(-1) !== "function") return produce(...args);
    setImmediate(args.pop(), null, produce(...args));
  };
}

function installRandomness(seed) {
  const source = new SeededBytes(seed);
  const fill = (target, offset = 0, size = undefined) => {
    const unit = target.BYTES_PER_ELEMENT ?? 1;
    const length = size === undefined ? target.byteLength - offset * unit : size * unit;
    new Uint8Array(target.buffer ?? target, (target.byteOffset ?? 0) + offset * unit, length).set(source.take(length));
    return target;
  };
  const randomUUID = () => {
    const bytes = source.take(16);
    bytes[6] = (bytes[6] & 0x0f) | 0x40; // version 4
    bytes[8] = (bytes[8] & 0x3f) | 0x80;
    return bytes.toString("hex").replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  };
  const randomInt = (...bounds) => {
    const [min, max] = bounds.length < 2 ? [0, ...bounds] : bounds;
    if (!(min < max)) throw new RangeError(`The value of "max" is out of range. It must be greater than ${min}`);
    return min + Math.floor(source.fraction() * (max - min));
  };
  const randomBytes = withOptionalCallback((size) => fill(Buffer.alloc(size)));

  Math.random = () => source.fraction();
  Object.assign(crypto, {
    randomBytes,
    pseudoRandomBytes: randomBytes,
    randomFill: withOptionalCallback(fill),
    randomFillSync: fill,
    randomInt: withOptionalCallback(randomInt),
    randomUUID,
  });
  if (crypto.randomUUIDv7) {
    const time = () => Date.now().toString(16).padStart(12, "0").replace(/.{8}/, "$&-");
    crypto.randomUUIDv7 = () => `${time()}-7${randomUUID().slice(15)}`;
  }
  Object.assign(crypto.webcrypto, { getRandomValues: (array) => fill(array), randomUUID });
}

/** Makes the process id and the host name the same everywhere. */
function hideMachine(channel) {
  const [realPid, realKill] = [process.pid, process.kill];
  const pid = FIRST_PID + Math.floor(channel.startedAt / 1000);
  Object.defineProperties(process, { pid: { value: pid }, ppid: { value: FIRST_PID } });
  process.kill = (target, signal) => realKill(target === pid ? realPid : target, signal);
  os.hostname = () => "localhost";
}

module.exports = { installRandomness, hideMachine };
