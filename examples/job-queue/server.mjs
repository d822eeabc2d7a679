/** One of the three HTTP servers of a job queue: `node server.mjs ID [BASE_PORT] [--bootstrap]`. */
import { createServer } from "node:http";
import { parseArgs } from "node:util";
import { RaftError, startNode } from "raftarium/server";
import queue from "./queue.mjs";

const BODY_CHARACTERS_MAX = 64 * 1024;
const options = { bootstrap: { type: "boolean", default: false } };
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const id = Number(positionals[0]);
const basePort = Number(positionals[1] ?? 7300);
const raftAddress = (nodeId) => `127.0.0.1:${basePort + 3 + nodeId}`;

const node = await startNode({
  id,
  listen: raftAddress(id),
  peers: [1, 2, 3].map((peerId) => ({ id: peerId, address: raftAddress(peerId) })),
  dataDir: `job-queue-data/${id}`,
  // Only the first start may found the cluster. Otherwise lost data could lead to a second one.
  bootstrap: values.bootstrap,
  stateMachine: queue,
});
node.on("leadership", ({ leaderId }) => console.log(`the leader is ${leaderId ?? "unknown"}`));
node.on("error", (error) => {
  console.error(error.message);
  process.exit(1);
});

function takeJob() {
  // Version 1 of the queue needs the time, and applies commands until every server is upgraded.
  const time = node.status().version < 2 ? { nowMs: Date.now() } : {};
  return node.propose({ type: "take", ...time });
}

/** Returns the status and the body of the response. */
async function route(request) {
  // Browsers add this header, so no web page can use the queue.
  if (request.headers.origin !== undefined) return [403, { error: "web pages are not allowed" }];
  const [, collection, jobId] = request.url.split("/");
  switch (`${request.method} /${collection}${jobId ? "/ID" : ""}`) {
    case "GET /jobs":
      return [200, await node.query()];
    case "PUT /jobs/ID": {
      let payload = "";
      for await (const text of request.setEncoding("utf8")) {
        payload += text;
        if (payload.length > BODY_CHARACTERS_MAX) return [413, { error: "the job is too large" }];
      }
      return [200, await node.propose({ type: "add", id: jobId, payload })];
    }
    case "POST /take":
      return [200, await takeJob()];
    case "DELETE /jobs/ID":
      return [200, await node.propose({ type: "finish", id: jobId })];
    default:
      return [404, { error: "expected GET /jobs, PUT /jobs/ID, POST /take or DELETE /jobs/ID" }];
  }
}

function failure(error) {
  if (!(error instanceof RaftError)) return [500, { error: error.message }];
  // `outcome` tells the client whether the request may have taken effect.
  return [error.code === "rejected" ? 409 : 503, { error: error.message, outcome: error.outcome }];
}

async function respond(request, response) {
  const [status, body] = await route(request).catch(failure);
  response.writeHead(status, { "content-type": "application/json" });
  response.end(`${JSON.stringify(body)}\n`);
}

const server = createServer((request, response) => void respond(request, response));
server.listen(basePort + id, "127.0.0.1", () => {
  console.log(`listening on http://127.0.0.1:${basePort + id}`);
});

for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => server.close(() => void node.stop()));
}
