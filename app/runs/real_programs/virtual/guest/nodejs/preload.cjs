// Node.js loads this file before the user's program, which then runs in virtual time.
"use strict";

const { syncBuiltinESMExports } = require("node:module");
const { Channel } = require("./channel.cjs");
const { installClocks } = require("./clocks.cjs");
const { installEventLoop } = require("./event_loop.cjs");
const { installGuards } = require("./guards.cjs");
const { hideMachine, installRandomness } = require("./randomness.cjs");
const { installStreams } = require("./streams.cjs");
const { installTimers } = require("./timers.cjs");

const channel = new Channel();
if (require("node:worker_threads").isMainThread) {
  const { seed, folder } = channel.open();
  exports.enterFolder = () => {
    process.chdir(folder); // Node.js has already made the program's path absolute.
    process.env.PWD = folder;
  };
  process.env.TMPDIR = folder;
  installClocks(channel);
  installRandomness(seed);
  hideMachine(channel);
  installGuards(channel);
  installEventLoop(channel, installTimers(channel), installStreams(channel));
  syncBuiltinESMExports();
}
