/** Tests the retries and sequence numbers of writes in a client session. */
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { KV } from "@raftarium/protocol/etcd";
import { SessionService } from "@raftarium/protocol/machine";
import { describe, expect, test } from "vitest";
import { createRaftClient } from "./client.ts";
import { openSession } from "./session.ts";
import { withoutTimeout, useAttemptClock } from "./testing/time.ts";

const KEY = new Uint8Array([1]);

type ScriptedResponse = "ok" | "no leader" | "lost" | keyof typeof REJECTIONS | Promise<"ok">;

const REJECTIONS = {
  expired: [
    Code.FailedPrecondition,
    { "raftarium-outcome": "unknown", "raftarium-reason": "session-not-open" },
  ],
  discarded: [Code.AlreadyExists, { "raftarium-outcome": "unknown" }],
  "permission denied": [Code.PermissionDenied, { "raftarium-outcome": "failed" }],
  "lease not found": [Code.NotFound, { "raftarium-outcome": "failed" }],
} as const;

/**
 * Creates a fake node with scripted responses to puts, which records the session headers of each.
 */
function node(responses: ScriptedResponse[]) {
  const headers: string[] = [];
  const closed: bigint[] = [];
  const transport = createRouterTransport(({ service }) => {
    service(KV, {
      async put(_request, { requestHeader }) {
        const of = (name: string): string | null => requestHeader.get(`raftarium-${name}`);
        headers.push(`${of("session")}:${of("sequence")}/${of("answered")}`);
        const response = await (responses.shift() ?? "ok");
        if (response === "ok") return {};
        if (response === "no leader" || response === "lost") {
          const outcome = response === "lost" ? "unknown" : "failed";
          throw new ConnectError(response, Code.Unavailable, { "raftarium-outcome": outcome });
        }
        const [code, trailers] = REJECTIONS[response];
        throw new ConnectError(response, code, trailers);
      },
    });
    service(SessionService, {
      openSession: () => ({ session: 7n }),
      closeSession({ session }) {
        closed.push(session);
        return {};
      },
    });
  });
  return { headers, closed, endpoint: { name: "a", transport } };
}

async function sessionOn({ endpoint }: ReturnType<typeof node>, timeoutMs = 5000) {
  const client = createRaftClient({ endpoints: [withoutTimeout(endpoint)], timeoutMs, retryMs: 1 });
  const opened = await openSession(client);
  if (opened.outcome !== "ok") throw new Error(opened.message);
  return opened.value;
}

describe("writes of a session", () => {
  test("a session write is retried with the same sequence number until its outcome is known", async () => {
    const server = node(["lost", "no leader", "ok"]);
    const session = await sessionOn(server);
    expect(await session.put({ key: KEY })).toMatchObject({ outcome: "ok", attempts: 3 });
    expect(server.headers).toEqual(["7:1/0", "7:1/0", "7:1/0"]);
  });

  test("the caller's headers do not replace the session's headers", async () => {
    const server = node(["lost", "ok"]);
    const session = await sessionOn(server);
    await session.put({ key: KEY }, { headers: { "x-trace": "1", "raftarium-sequence": "9" } });
    expect(server.headers).toEqual(["7:1/0", "7:1/0"]);
  });

  test("each session write has a new sequence number and acknowledges earlier responses", async () => {
    const server = node([]);
    const session = await sessionOn(server);
    await session.put({ key: KEY });
    await session.put({ key: KEY });
    expect(server.headers).toEqual(["7:1/0", "7:2/1"]);
  });

  test("a session write does not acknowledge the response of an earlier write that is still in flight", async () => {
    let release: ((response: "ok") => void) | undefined;
    const first = new Promise<"ok">((resolve) => {
      release = resolve;
    });
    const server = node([first]);
    const session = await sessionOn(server);
    const slow = session.put({ key: KEY });
    await session.put({ key: KEY });
    await session.put({ key: KEY });
    release?.("ok");
    await slow;
    await session.put({ key: KEY });
    expect(server.headers).toEqual(["7:1/0", "7:2/0", "7:3/0", "7:4/3"]);
  });

  test("a session write that times out after an indeterminate attempt has an unknown outcome", async () => {
    const server = node(["lost", ...Array.from({ length: 1000 }, () => "no leader" as const)]);
    useAttemptClock(server.headers);
    const session = await sessionOn(server, 100);
    expect(await session.put({ key: KEY })).toMatchObject({
      outcome: "unknown",
      message: "no leader",
    });
  });

  test("a retried write has an unknown outcome if its session has expired", async () => {
    const server = node(["lost", "expired"]);
    const session = await sessionOn(server);
    expect(await session.put({ key: KEY })).toMatchObject({
      outcome: "unknown",
      code: "failed precondition",
      attempts: 2,
    });
  });

  test.each<[ScriptedResponse[], string]>([
    [["no leader", "expired"], "failed"],
    [["lost", "permission denied"], "unknown"],
    [["lost", "lease not found"], "failed"],
  ])(
    "a session write that gets the responses %j has the outcome %s",
    async (responses, outcome) => {
      const session = await sessionOn(node([...responses]));
      expect(await session.put({ key: KEY })).toMatchObject({ outcome, attempts: 2 });
    },
  );

  test("an overtaken write that was definitely not applied gets a new sequence number", async () => {
    const server = node(["no leader", "discarded", "lost", "ok"]);
    const session = await sessionOn(server);
    expect(await session.put({ key: KEY })).toMatchObject({ outcome: "ok", attempts: 4 });
    await session.put({ key: KEY });
    expect(server.headers).toEqual(["7:1/0", "7:1/0", "7:2/1", "7:2/1", "7:3/2"]);
  });

  test("a write that may have been applied never gets a new sequence number", async () => {
    const server = node(["lost", "no leader", "discarded"]);
    const session = await sessionOn(server);
    expect(await session.put({ key: KEY })).toMatchObject({ outcome: "unknown" });
    expect(server.headers).toEqual(["7:1/0", "7:1/0", "7:1/0"]);
  });

  test("a write that is always overtaken fails at its deadline", async () => {
    const server = node(Array.from({ length: 1000 }, () => "discarded"));
    useAttemptClock(server.headers);
    const session = await sessionOn(server, 100);
    expect(await session.put({ key: KEY })).toMatchObject({
      outcome: "failed",
      code: "already exists",
    });
  });

  test("closing a session sends its id to the node", async () => {
    const server = node([]);
    const session = await sessionOn(server);
    expect(await session.close()).toMatchObject({ outcome: "ok" });
    expect(server.closed).toEqual([7n]);
  });
});
