// Calls the tool `charge` with an official TypeScript MCP client, and retries once if that call times out.
// Usage: node retrying_client.cjs 1|2 COMMAND ARGS…, where the number is the major version of the SDK.

const [version, command, ...args] = process.argv.slice(2);
const [{ Client }, { StdioClientTransport }] =
  version === "2"
    ? [require("@modelcontextprotocol/client"), require("@modelcontextprotocol/client/stdio")]
    : [require("@modelcontextprotocol/sdk/client/index.js"), require("@modelcontextprotocol/sdk/client/stdio.js")];

function charge(client, timeout) {
  const call = { name: "charge", arguments: { cents: 500 } };
  return version === "2" ? client.callTool(call, { timeout }) : client.callTool(call, undefined, { timeout });
}

// The timer of the first call runs out only when the client has discarded the reply, however slow the machine is.
function chargeUntilDiscarded(client) {
  const { setTimeout } = globalThis;
  globalThis.setTimeout = (expire, delay) => {
    client.onerror = () => setImmediate(expire);
    globalThis.setTimeout = setTimeout;
    return setTimeout(expire, delay);
  };
  return charge(client, 60_000);
}

async function main() {
  const client = new Client({ name: "host", version: "1" });
  await client.connect(new StdioClientTransport({ command, args }));
  const result = await chargeUntilDiscarded(client).catch((error) => {
    console.log(error.message);
    return charge(client, 60_000);
  });
  console.log(result.content[0].text);
  await client.close();
}

main();
