// A node's connection to the simulation, and its clock. ../channel.py describes the protocol and the constants.
"use strict";

const { readSync, writeSync } = require("node:fs");
const { stackTrace } = require("./callers.cjs");

const CHANNEL = 3;
const NEWLINE = 10;
const SPACE = 32;
const READING_TIME = 0.25; // Times are µs here.
const NAP = 1000;
const MAX_POLLS_PER_NAP = 4096;
const MIN_POLLS_PER_NAP = 8;
const POLLS_PER_HALVING = 8192;
const exit = process.reallyExit.bind(process);

class Channel {
  now = 0;
  wallOffset = 0;
  startedAt = 0;
  /** The input that the program has not read. */
  input = [];
  #buffer = Buffer.allocUnsafe(1 << 16);
  #polls = 0;
  #nextNap = MAX_POLLS_PER_NAP;

  /** Waits until the simulation starts this process, and returns its `seed` and `folder`. */
  open() {
    const payload = this.#receive().toString();
    this.startedAt = this.now;
    return { ...JSON.parse(payload), seed: payload.match(/"seed": (\d+)/)[1] }; // The seed has too many digits for a number.
  }

  /** Gives up the turn until there is new input, or until `deadline`, which may be infinite. */
  wait(deadline) {
    this.#polls = 0;
    this.#nextNap = MAX_POLLS_PER_NAP;
    this.#exchange(deadline);
  }

  /** Returns the monotonic time, which passes a little with each reading. */
  readClock() {
    this.countPoll();
    return (this.now += READING_TIME);
  }

  /** Lets time pass if the program seems to be in a busy wait. */
  countPoll() {
    if (++this.#polls < this.#nextNap) return;
    const halvings = Math.floor(this.#polls / POLLS_PER_HALVING);
    this.#nextNap = this.#polls + Math.max(MIN_POLLS_PER_NAP, Math.floor(MAX_POLLS_PER_NAP / 2 ** halvings));
    for (const end = this.now + NAP; this.now < end; ) this.#exchange(end);
  }

  /** Ends the process, because of an `action` such as "opened a socket". */
  refuse(action) {
    writeSync(CHANNEL, `refused ${action}\n${stackTrace()}\n`);
    exit(0);
  }

  #exchange(deadline) {
    const unread = this.input.reduce((sum, chunk) => sum + chunk.length, 0);
    writeSync(CHANNEL, `${deadline < Number.MAX_SAFE_INTEGER ? Math.ceil(deadline) : -1} ${unread} 0 0\n`);
    const line = this.#receive();
    if (line.length > 1) this.input.push(line);
  }

  #receive() {
    const chunks = [];
    do {
      const size = readSync(CHANNEL, this.#buffer, 0, this.#buffer.length, null);
      if (size === 0) exit(0); // Swarmscope has ended.
      chunks.push(Buffer.from(this.#buffer.subarray(0, size)));
    } while (chunks.at(-1).at(-1) !== NEWLINE);
    const message = chunks.length === 1 ? chunks[0] : Buffer.concat(chunks);
    const first = message.indexOf(SPACE);
    const second = message.indexOf(SPACE, first + 1);
    const now = Number(message.latin1Slice(0, first));
    this.wallOffset = Number(message.latin1Slice(first + 1, second)) - now;
    this.now = Math.max(this.now, now);
    return message.subarray(second + 1);
  }
}

module.exports = { Channel };
