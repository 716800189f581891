// Ends a program that reaches outside its process, where virtual time does not apply.
// This is not a sandbox: it only gives a clear message for the usual ways.
"use strict";

const childProcess = require("node:child_process");
const dgram = require("node:dgram");
const net = require("node:net");
const workerThreads = require("node:worker_threads");
const { isCalledByCompiler } = require("./callers.cjs");

function installGuards(channel) {
  const refuse = (owner, names, action) => {
    for (const name of names) {
      const real = owner[name];
      owner[name] = function (...args) {
        if (!isCalledByCompiler()) channel.refuse(action);
        return new.target ? new real(...args) : real.apply(this, args);
      };
    }
  };
  refuse(net.Socket.prototype, ["connect"], "opened a socket");
  refuse(net.Server.prototype, ["listen"], "opened a socket");
  refuse(dgram.Socket.prototype, ["bind", "connect", "send"], "opened a socket");
  refuse(globalThis, ["fetch"], "opened a socket");
  refuse(childProcess.ChildProcess.prototype, ["spawn"], "started a process");
  refuse(childProcess, ["execFileSync", "execSync", "spawnSync"], "started a process");
  refuse(workerThreads, ["Worker"], "started a worker thread");
}

module.exports = { installGuards };
