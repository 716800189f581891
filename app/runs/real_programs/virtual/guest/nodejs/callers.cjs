// Inspects the call stack.
"use strict";

const MAX_FRAMES = 100;
const COMPILER = /\/node_modules\/(tsx|esbuild)\//;

/** Returns the stack trace, with the innermost frame first. */
function stackTrace() {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = MAX_FRAMES;
  const { stack } = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return String(stack).replace(/^Error\n/, "");
}

/** Returns whether the caller compiles TypeScript. That needs a process and a thread, and takes no virtual time. */
function isCalledByCompiler() {
  const isOutsideRuntime = (frame) => frame.includes("/") && !frame.includes(__dirname) && !/[ (]node:/.test(frame);
  return COMPILER.test(stackTrace().split("\n").find(isOutsideRuntime));
}

module.exports = { isCalledByCompiler, stackTrace };
