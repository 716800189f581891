// A node for the `g-counter` workload. It numbers its additions, and resends each until every peer acknowledges it.
const readline = require("node:readline");

const RETRY_INTERVAL_MS = 500;

let name = "";
let peers = [];
let total = 0;
let additions = 0;
const applied = new Map(); // peer → the numbers of its additions that the total includes
const retries = new Map(); // "peer number" → the timer that resends that addition

function send(dest, body) {
  console.log(JSON.stringify({ src: name, dest, body }));
}

function replicate(peer, number, delta) {
  const attempt = () => send(peer, { type: "replicate", number, delta });
  retries.set(`${peer} ${number}`, setInterval(attempt, RETRY_INTERVAL_MS));
  attempt();
}

// Each handler returns the fields of the reply, or nothing if the message needs none.
const handlers = {
  init(source, body) {
    name = body.node_id;
    peers = body.node_ids.filter((node) => node !== name);
    peers.forEach((peer) => applied.set(peer, new Set()));
    return {};
  },
  add(source, { delta }) {
    total += delta;
    additions += 1;
    peers.forEach((peer) => replicate(peer, additions, delta));
    return {};
  },
  read() {
    return { value: total };
  },
  replicate(source, { number, delta }) {
    const numbers = applied.get(source);
    if (!numbers.has(number)) total += delta;
    numbers.add(number);
    return { number };
  },
  replicate_ok(source, { number }) {
    clearInterval(retries.get(`${source} ${number}`));
    retries.delete(`${source} ${number}`);
  },
};

readline.createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, body } = JSON.parse(line);
  const fields = handlers[body.type](src, body);
  if (fields) send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields });
});
