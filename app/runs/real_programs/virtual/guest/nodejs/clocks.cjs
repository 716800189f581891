// Replaces the clocks, and the blocking sleep of `Atomics.wait`.
"use strict";

const os = require("node:os");
const { isCalledByCompiler } = require("./callers.cjs");

function installDate(wallMs) {
  const RealDate = Date;
  const now = () => Math.floor(wallMs());
  RealDate.now = now;
  globalThis.Date = RealDate.prototype.constructor = new Proxy(RealDate, {
    construct: (target, args, newTarget) => Reflect.construct(target, args.length ? args : [now()], newTarget),
    apply: () => new RealDate(now()).toString(),
  });
  const format = Object.getOwnPropertyDescriptor(Intl.DateTimeFormat.prototype, "format");
  Object.defineProperty(Intl.DateTimeFormat.prototype, "format", {
    get() {
      return (date = now()) => format.get.call(this)(date);
    },
  });
}

function installTemporal(wallMs) {
  const { Instant, Now } = Temporal;
  const zoned = (zone = "UTC") => Now.instant().toZonedDateTimeISO(zone);
  Object.assign(Now, {
    instant: () => Instant.fromEpochNanoseconds(BigInt(Math.floor(wallMs() * 1000)) * 1000n),
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (zone) => zoned(zone).toPlainDateTime(),
    plainDateISO: (zone) => zoned(zone).toPlainDate(),
    plainTimeISO: (zone) => zoned(zone).toPlainTime(),
  });
}

function installClocks(channel) {
  const wallMs = () => (channel.readClock() + channel.wallOffset) / 1000;
  const uptimeMs = () => (channel.readClock() - channel.startedAt) / 1000;
  installDate(wallMs);
  if (globalThis.Temporal) installTemporal(wallMs);
  performance.now = uptimeMs;
  Object.defineProperty(performance, "timeOrigin", { value: (channel.startedAt + channel.wallOffset) / 1000 });
  process.uptime = () => uptimeMs() / 1000;
  os.uptime = () => channel.readClock() / 1e6;
  process.hrtime = ([seconds, nanoseconds] = [0, 0]) => {
    const elapsed = channel.readClock() * 1000 - seconds * 1e9 - nanoseconds;
    return [Math.floor(elapsed / 1e9), elapsed % 1e9];
  };
  process.hrtime.bigint = () => BigInt(channel.readClock() * 1000);

  const realWait = Atomics.wait;
  Atomics.wait = (array, index, value, timeoutMs = Infinity) => {
    if (timeoutMs === Infinity && isCalledByCompiler()) return realWait(array, index, value);
    const result = realWait(array, index, value, 0); // No other thread can change the value.
    const end = channel.now + timeoutMs * 1000;
    while (result === "timed-out" && channel.now < end) channel.wait(end);
    return result;
  };
}

module.exports = { installClocks };
