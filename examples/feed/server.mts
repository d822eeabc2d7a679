/** One of the three HTTP servers of a bank: `node server.mts ID [BASE_PORT] [--bootstrap]`. */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { build } from "esbuild";
import { RaftError, startNode, type CommandRecord } from "raftarium/server";
import { bank, type Account, type Deposit, type Receipt } from "./bank.mts";
import type { BankEvent } from "./events.mts";
import { project } from "./projection.mts";
import { streamEvents } from "./stream.mts";

const PAGE = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Accounts</title>
<h1>Accounts</h1><output>Connecting</output><ul></ul><script src="browser.js"></script></html>`;
const { outputFiles } = await build({
  entryPoints: [join(import.meta.dirname, "browser.mts")],
  bundle: true,
  write: false,
});

const options = { bootstrap: { type: "boolean", default: false } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const id = Number(positionals[0]);
const basePort = Number(positionals[1] ?? 7310);
const raftAddress = (nodeId: number): string => `127.0.0.1:${basePort + 3 + nodeId}`;

const node = await startNode({
  id,
  listen: raftAddress(id),
  peers: [1, 2, 3].map((peerId) => ({ id: peerId, address: raftAddress(peerId) })),
  dataDir: `feed-data/${id}`,
  // Only the first start may found the cluster. Otherwise lost data could lead to a second one.
  bootstrap: values.bootstrap,
  stateMachine: bank,
});
node.on("leadership", ({ leaderId }) => console.log(`the leader is ${leaderId ?? "unknown"}`));
node.on("error", (error) => {
  console.error(error.message);
  process.exit(1);
});

const stopping = new AbortController();
void project(node, `feed-data/${id}.sqlite`, stopping.signal);

/** Chooses what every browser may see. A record also has the caller's command and confirmation code. */
function publish(record: CommandRecord<Deposit, Receipt, Account[]>): BankEvent | null {
  if (record.kind === "reloaded") return { isComplete: true, accounts: record.answer };
  if (record.kind === "applied") return { isComplete: false, accounts: [record.result.account] };
  return null;
}

/** Returns the status and the body of the response. */
async function deposit(name: string, cents: bigint): Promise<[number, string]> {
  try {
    const { account, confirmationCode } = await node.propose({ name, cents });
    return [200, `${name} has ${account.balanceCents} cents; your code is ${confirmationCode}\n`];
  } catch (error) {
    if (!(error instanceof RaftError)) throw error;
    // After the outcome `unknown`, the deposit may still take effect.
    return [error.code === "rejected" ? 409 : 503, `${error.outcome}: ${error.message}\n`];
  }
}

async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const send = (status: number, body: string, type = "text/plain"): void =>
    void response.writeHead(status, { "content-type": `${type}; charset=utf-8` }).end(body);
  const route = `${request.method} ${request.url!.split("?")[0]}`;
  if (route === "GET /") return send(200, PAGE, "text/html");
  if (route === "GET /browser.js") return send(200, outputFiles[0]!.text, "text/javascript");
  if (route === "GET /events")
    return streamEvents({ node, query: "accounts" as const, publish }, request, response);
  const [, name, cents] = /^POST \/deposit\/([^/]+)\/(\d+)$/.exec(route) ?? [];
  if (name === undefined) return send(404, "expected GET / or POST /deposit/NAME/CENTS\n");
  // Browsers add this header, so no web page can make a deposit.
  if (request.headers.origin !== undefined) return send(403, "web pages are not allowed\n");
  send(...(await deposit(name, BigInt(cents!))));
}

const server = createServer((request, response) => void respond(request, response));
server.listen(basePort + id, "127.0.0.1", () => {
  console.log(`listening on http://127.0.0.1:${basePort + id}`);
});

for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => {
    stopping.abort();
    server.close();
    // Stopping the node completes the pending deposits, and ends the event streams.
    void node.stop();
  });
}
