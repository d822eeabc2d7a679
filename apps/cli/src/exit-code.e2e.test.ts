/** Checks each command's exit code for a rejection and for an unknown outcome, by the node's own words. */
import { createServer, type ServerHttp2Stream } from "node:http2";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { expect, onTestFinished, test } from "vitest";
import { runCli } from "./testing/run.ts";

/** Runs a command against a node that ends each call with this outcome, and names the method. */
async function runWithOutcome(line: string, outcome: string) {
  const methods: string[] = [];
  const node = createServer().on("stream", (stream: ServerHttp2Stream, headers) => {
    const method = headers[":path"]!.split("/").at(-1)!;
    methods.push(method);
    const status = {
      "grpc-status": "3",
      "grpc-message": `scripted-${method}`,
      [OUTCOME_HEADER]: outcome,
    };
    stream.resume().respond({ "content-type": "application/grpc", ...status }, { endStream: true });
  });
  onTestFinished(() => void node.close());
  const endpoint = `127.0.0.1:${await listenOnLoopback(node)}`;
  return { ...(await runCli(["--endpoints", endpoint, ...line.split(" ")])), methods };
}

const WRITES = {
  "put k v": "Put",
  "del k": "DeleteRange",
  "txn --if ver(k)=0": "Txn",
  "compact 1": "Compact",
  "lease grant 9": "LeaseGrant",
  "lease revoke 1": "LeaseRevoke",
  "member add 127.0.0.1:1": "MemberAdd",
  "member promote 2": "MemberPromote",
  "member update 2 127.0.0.1:1": "MemberUpdate",
  "member remove 2": "MemberRemove",
  "member voters 1,2": "SetVoters",
  "lock k": "LeaseGrant",
  "elect k me": "LeaseGrant",
  "propose x": "Propose",
  repair: "Repair",
};

test.each(Object.entries(WRITES))(
  "%s exits with 1 after a rejection, and with 2 after an unknown outcome",
  async (line, method) => {
    for (const [outcome, exitCode] of [
      ["failed", 1],
      ["unknown", 2],
    ] as const) {
      const text = await runWithOutcome(line, outcome);
      expect(text).toMatchObject({ exitCode, output: "", methods: [method] });
      expect(text.stderr).toContain(`${outcome}: invalid argument: scripted-${method}`);
      expect(text.stderr.includes("may have taken effect")).toBe(outcome === "unknown");
      const json = await runWithOutcome(`--output json ${line}`, outcome);
      expect(json.exitCode).toBe(exitCode);
      expect(JSON.parse(json.output)).toMatchObject({ outcome, message: `scripted-${method}` });
    }
  },
);

// These commands have not sent a write at that point.
test.each([
  ["get k", "Range"],
  ["get --raw k", "Range"],
  ["query q", "Query"],
  ["lease list", "LeaseLeases"],
  ["lease timetolive 1", "LeaseTimeToLive"],
  ["member list", "MemberList"],
  ["put --once k v", "OpenSession"],
  ["del --once k", "OpenSession"],
  ["txn --once --if ver(k)=0", "OpenSession"],
  ["propose --once x", "OpenSession"],
  ["--user ann:secret put k v", "Authenticate"],
])("%s exits with 1 even if the outcome of its call of %s is unknown", async (line, method) => {
  const { exitCode, output, stderr, methods } = await runWithOutcome(line, "unknown");
  expect({ exitCode, output, methods }).toEqual({ exitCode: 1, output: "", methods: [method] });
  expect(stderr).toContain(`failed: invalid argument: scripted-${method}`);
});
