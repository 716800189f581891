// Replaces the timers, both the global ones and those of `node:timers` and `node:timers/promises`.
"use strict";

const { AsyncResource } = require("node:async_hooks");
const timers = require("node:timers");
const timerPromises = require("node:timers/promises");
const { promisify } = require("node:util");

const MAX_DELAY_MS = 2 ** 31 - 1;

/** The pending timers and immediates. */
class TimerQueue {
  /** The number of them that keep the process alive. */
  referenced = 0;
  immediates = new Set();
  #timeouts = []; // Sorted by deadline. Most new ones belong at the end.

  get deadline() {
    return this.#timeouts[0]?.deadline ?? Infinity;
  }

  add(timeout) {
    this.#timeouts.splice(this.#countUntil(timeout.deadline), 0, timeout);
  }

  remove(timeout) {
    this.#timeouts.splice(this.#timeouts.lastIndexOf(timeout, this.#countUntil(timeout.deadline) - 1), 1);
  }

  due(now) {
    return this.#timeouts.slice(0, this.#countUntil(now));
  }

  find(id) {
    return this.#timeouts.find((timeout) => String(+timeout) === String(id));
  }

  #countUntil(time) {
    let [low, high] = [0, this.#timeouts.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#timeouts[middle].deadline <= time) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** What `Timeout` and `Immediate` share. Their state is private, because programs log and serialize them. */
class Scheduled {
  #queue;
  #call;
  #isPending = false;
  #hasRef = true;

  constructor(queue, callback, args) {
    if (typeof callback !== "function") {
      const error = new TypeError(`The "callback" argument must be of type function. Received ${typeof callback}`);
      throw Object.assign(error, { code: "ERR_INVALID_ARG_TYPE" });
    }
    const context = new AsyncResource(new.target.name);
    this.#queue = queue;
    this.#call = () => context.runInAsyncScope(callback, this, ...args);
  }

  get isPending() {
    return this.#isPending;
  }

  setState(isPending, hasRef = this.#hasRef) {
    this.#queue.referenced += (isPending && hasRef) - (this.#isPending && this.#hasRef);
    [this.#isPending, this.#hasRef] = [isPending, hasRef];
    return this;
  }

  call() {
    this.#call();
  }

  hasRef() {
    return this.#hasRef;
  }

  ref() {
    return this.setState(this.#isPending, true);
  }

  unref() {
    return this.setState(this.#isPending, false);
  }

  [Symbol.dispose ?? Symbol()]() {
    this.close();
  }
}

function defineTimers(channel, queue) {
  let count = 0;

  class Timeout extends Scheduled {
    #id = ++count;
    #delay;
    #repeats;
    #deadline;
    #isClosed = false;

    constructor(callback, delayMs, args, repeats) {
      super(queue, callback, args);
      this.#delay = 1000 * (delayMs >= 1 && delayMs <= MAX_DELAY_MS ? Math.trunc(delayMs) : 1);
      this.#repeats = repeats;
      this.refresh();
    }

    get deadline() {
      return this.#deadline;
    }

    refresh() {
      if (this.#isClosed) return this;
      this.#unschedule();
      this.#deadline = Math.ceil(channel.now) + this.#delay;
      queue.add(this);
      return this.setState(true);
    }

    fire() {
      if (!this.isPending || this.#deadline > channel.now) return; // An earlier callback has changed it.
      if (this.#repeats) this.refresh();
      else this.#unschedule();
      this.call();
    }

    close() {
      this.#isClosed = true;
      this.#unschedule();
      return this;
    }

    #unschedule() {
      if (this.isPending) queue.remove(this);
      this.setState(false);
    }

    [Symbol.toPrimitive]() {
      return this.#id;
    }
  }

  class Immediate extends Scheduled {
    constructor(callback, args) {
      super(queue, callback, args);
      queue.immediates.add(this.setState(true));
    }

    fire() {
      if (!this.isPending) return;
      this.close();
      this.call();
    }

    close() {
      queue.immediates.delete(this.setState(false));
    }
  }

  const clearTimeout = (timer) => {
    const timeout = ["number", "string"].includes(typeof timer) ? queue.find(timer) : timer;
    if (timeout instanceof Timeout) timeout.close();
  };
  return {
    setTimeout: (callback, delay, ...args) => new Timeout(callback, Number(delay), args, false),
    setInterval: (callback, delay, ...args) => new Timeout(callback, Number(delay), args, true),
    setImmediate: (callback, ...args) => new Immediate(callback, args),
    clearTimeout,
    clearInterval: clearTimeout,
    clearImmediate: (immediate) => void (immediate instanceof Immediate && immediate.close()),
  };
}

function abortError(signal) {
  const error = new Error("The operation was aborted", { cause: signal.reason });
  return Object.assign(error, { name: "AbortError", code: "ABORT_ERR" });
}

/** Returns a promise of `value`, which the timer from `start(callback)` fulfils. */
function promiseAfter(start, value, { signal, ref = true } = {}) {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) throw abortError(signal);
    const abort = () => {
      timer.close();
      reject(abortError(signal));
    };
    const timer = start(() => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    });
    if (!ref) timer.unref();
    signal?.addEventListener("abort", abort, { once: true });
  });
}

function defineTimerPromises({ setTimeout, setImmediate }, channel) {
  const sleep = (delay, value, options) => promiseAfter((callback) => setTimeout(callback, delay), value, options);
  return {
    setTimeout: sleep,
    setImmediate: (value, options) => promiseAfter(setImmediate, value, options),
    async *setInterval(delay, value, options) {
      const period = 1000 * Math.max(1, Number(delay) || 1);
      for (let next = channel.now + period; ; next += period) {
        yield await sleep(Math.ceil((next - channel.now) / 1000), value, options);
      }
    },
  };
}

/** Makes all timers wait for the clock of `channel`, and returns their queue. */
function installTimers(channel) {
  const queue = new TimerQueue();
  const functions = defineTimers(channel, queue);
  const promises = defineTimerPromises(functions, channel);
  functions.setTimeout[promisify.custom] = promises.setTimeout;
  functions.setImmediate[promisify.custom] = promises.setImmediate;
  Object.assign(globalThis, functions);
  Object.assign(timers, functions);
  Object.assign(timerPromises, promises);
  timerPromises.scheduler.wait = (delay, options) => promises.setTimeout(delay, undefined, options);
  timerPromises.scheduler.yield = () => promises.setImmediate();
  AbortSignal.timeout = (delay) => {
    const controller = new AbortController();
    const abort = () => controller.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError"));
    functions.setTimeout(abort, delay).unref();
    return controller.signal;
  };
  return queue;
}

module.exports = { installTimers };
