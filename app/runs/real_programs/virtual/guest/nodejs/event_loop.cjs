// Runs timers, input and immediates in the order of Node.js's own event loop.
//
// Each callback runs only when the real loop is empty, which Node.js announces with `beforeExit`. All promises, file
// operations and imports that the previous callback started have then completed, however long they took.
"use strict";

const realSetImmediate = setImmediate;

/** Yields each callback that is to run, and waits for the simulation between them. It ends with the program. */
function* callbacks(channel, timers, input) {
  while (timers.referenced > 0 || input.isAwaited) {
    if (timers.immediates.size > 0) channel.countPoll();
    else if (!input.isReady && timers.deadline > channel.now) channel.wait(timers.deadline);
    for (const timeout of timers.due(channel.now)) yield () => timeout.fire();
    if (input.isReady) yield () => input.deliver();
    for (const immediate of [...timers.immediates]) yield () => immediate.fire();
  }
}

function installEventLoop(channel, timers, input) {
  const realEmit = process.emit;
  let pending = callbacks(channel, timers, input);

  const scheduleNext = () => {
    const { value: callback, done } = pending.next();
    if (done) pending = callbacks(channel, timers, input);
    else realSetImmediate(callback);
    return !done;
  };

  process.emit = function (name, ...args) {
    if (name !== "beforeExit") return realEmit.call(this, name, ...args);
    if (scheduleNext()) return false;
    const hadListeners = realEmit.call(this, name, ...args);
    scheduleNext(); // The program's own listeners may have set timers.
    return hadListeners;
  };
}

module.exports = { installEventLoop };
