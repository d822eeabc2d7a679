/** Runs the interceptors of the Python guide with real gRPC servers and channels on loopback. */
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { missingCommand, skipIfMissing } from "../../support/requirements.ts";

const root = join(import.meta.dirname, "../../..");

/** With each API, node 0 calls a Raft RPC of node 1, a client's RPC, and an RPC that fails. */
const PROGRAM = `import asyncio, json, grpc
from concurrent.futures import ThreadPoolExecutor
from see import See
from see_grpc import *

encode = lambda value: json.dumps(value).encode()
def vote(request, context): return {"term": request["term"], "vote_granted": True}
async def vote_async(request, context): return vote(request, context)
def listen(server, handler):
    method = grpc.unary_unary_rpc_method_handler(handler, json.loads, encode)
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("Raft", {"RequestVote": method, "Put": method})])
    return "127.0.0.1:%d" % server.add_insecure_port("127.0.0.1:0")
def call(channel, name, term): return channel.unary_unary("/Raft/" + name, encode, json.loads)({"term": term})
caller, voter, direct = See(0, 2), See(1, 2), [("grpc.enable_http_proxy", 0)]

server = grpc.server(ThreadPoolExecutor(1), interceptors=[Server(voter)])
address = listen(server, vote)
server.start()
channel = grpc.intercept_channel(grpc.insecure_channel(address, direct), Client(caller, 1))
for name in ["RequestVote", "Put"]: assert call(channel, name, 1)["vote_granted"]
try: call(channel, "AppendEntries", 1)
except grpc.RpcError as error: print(error.code().name)
server.stop(0).wait()

async def main():
    server = grpc.aio.server(interceptors=[AioServer(voter)])
    address = listen(server, vote_async)
    await server.start()
    async with grpc.aio.insecure_channel(address, direct, interceptors=[AioClient(caller, 1)]) as channel:
        for name in ["RequestVote", "Put"]: assert (await call(channel, name, 2))["vote_granted"]
        try: await call(channel, "AppendEntries", 2)
        except grpc.RpcError as error: print(error.code().name)
    await server.stop(0)
asyncio.run(main())
`;

test("the guide's interceptors print each Raft RPC at both ends, with grpc and grpc.aio", (context) => {
  skipIfMissing(context, missingCommand("python3", "-c", "import grpc"));
  const cwd = mkdtempSync(join(tmpdir(), "raftarium-grpc-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  copyFileSync(join(root, "examples/your-own-raft/python/see_grpc.py"), join(cwd, "see_grpc.py"));
  copyFileSync(join(root, "apps/see/helpers/see.py"), join(cwd, "see.py"));
  const { status, stdout, stderr } = spawnSync("python3", ["-c", PROGRAM], {
    cwd,
    encoding: "utf8",
  });
  expect(status, stderr).toBe(0);
  const lines = stdout
    .trim()
    .split("\n")
    .slice(2)
    .map((line) => {
      if (!line.startsWith("{")) return line;
      const { raft, node, to, from } = JSON.parse(line) as Record<string, string | number>;
      return `${node} ${raft} ${to ?? from}`;
    });
  const exchange = ["0 send 1", "1 got 0", "1 send 0", "0 got 1", "0 send 1", "UNIMPLEMENTED"];
  expect(lines).toEqual([...exchange, ...exchange]);
});
