// A node for the `kafka` workload. The first node assigns offsets, and copies each message to the others.
// Every node answers polls from its own copy, and forwards all other requests to the first.
const readline = require("node:readline");

const REPLY_TIMEOUT_MS = 500;
const TIMEOUT = 0; // the error code for a request that may or may not have taken effect

let name = "";
let leader = "";
let followers = [];
let lastId = 0;
const callbacks = new Map(); // msg_id → the function that takes the reply
const logs = {}; // key → messages by offset; a follower's copy can have gaps
const committed = {}; // key → offset

function send(dest, body) {
  console.log(JSON.stringify({ src: name, dest, body }));
}

// Sends a request, and resolves to the reply, or to null after the timeout.
function call(dest, body) {
  const id = ++lastId;
  send(dest, { ...body, msg_id: id });
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, REPLY_TIMEOUT_MS, null);
    callbacks.set(id, (reply) => {
      clearTimeout(timer);
      resolve(reply);
    });
  }).finally(() => callbacks.delete(id));
}

function logOf(key) {
  return (logs[key] ??= []);
}

async function replicate(follower, entry) {
  while (!(await call(follower, { type: "replicate", ...entry })));
}

function messagesFrom(key, first) {
  const log = logOf(key);
  const pairs = [];
  for (let offset = first; offset < log.length; offset++) {
    if (log[offset] === undefined) break;
    pairs.push([offset, log[offset]]);
  }
  return pairs;
}

// Each handler returns the fields of the reply.
const handlers = {
  init(body) {
    name = body.node_id;
    [leader, ...followers] = body.node_ids;
  },
  send({ key, msg }) {
    const offset = logOf(key).push(msg) - 1;
    followers.forEach((follower) => replicate(follower, { key, offset, msg }));
    return { offset };
  },
  replicate({ key, offset, msg }) {
    logOf(key)[offset] = msg;
  },
  poll({ offsets }) {
    return { msgs: Object.fromEntries(Object.entries(offsets).map(([key, first]) => [key, messagesFrom(key, first)])) };
  },
  commit_offsets({ offsets }) {
    for (const [key, offset] of Object.entries(offsets)) committed[key] = Math.max(committed[key] ?? 0, offset);
  },
  list_committed_offsets({ keys }) {
    return { offsets: Object.fromEntries(keys.filter((key) => key in committed).map((key) => [key, committed[key]])) };
  },
};

function execute(body) {
  return { type: `${body.type}_ok`, ...handlers[body.type](body) };
}

async function answer(body) {
  if (name === leader || ["init", "poll", "replicate"].includes(body.type)) return execute(body);
  return (await call(leader, body)) ?? { type: "error", code: TIMEOUT };
}

readline.createInterface({ input: process.stdin }).on("line", async (line) => {
  const { src, body } = JSON.parse(line);
  if ("in_reply_to" in body) callbacks.get(body.in_reply_to)?.(body);
  else send(src, { ...(await answer(body)), in_reply_to: body.msg_id });
});
