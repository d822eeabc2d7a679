/** Interrupts a write at each step and in each way, and compares its outcome with what the node applied. */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { createAuthority } from "@raftarium/certificates/testing";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { Watch } from "@raftarium/protocol/etcd";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import type { CallOptions } from "./calls.ts";
import type { RaftClient } from "./client.ts";
import { connectNodes } from "./connect.ts";
import { lock, renewUntilLost } from "./lease.ts";
import { outcomeOf } from "./outcome.ts";
import { openSession } from "./session.ts";
import { InterruptedNode, STEPS, type Step } from "./testing/interrupted-node.ts";

const key = "k";
const TIMEOUT_MS = 900;

const WRITES = {
  put: (client: RaftClient, options: CallOptions) => client.put({ key }, options),
  transaction: (client: RaftClient, options: CallOptions) => client.txn({}, options),
  lock: (client: RaftClient, options: CallOptions) => lock(client, key, options),
  async "put in a session"(client: RaftClient, options: CallOptions) {
    const opened = await openSession(client, options);
    return opened.outcome === "ok" ? opened.value.put({ key }, options) : opened;
  },
};
const NEIGHBORS = ["nothing", "an earlier write", "a later write", "a stream's login"] as const;

/** Each of these errors would prove a failure if it were the request's own. */
const ABORT_REASONS: Readonly<Record<string, Error | undefined>> = {
  "an abort": undefined,
  "an abort with a socket's error": Object.assign(new Error("refused"), { syscall: "connect" }),
  "an abort with a node's error": new ConnectError(
    "etcdserver: invalid auth token",
    Code.NotFound,
    {
      [OUTCOME_HEADER]: "failed",
    },
  ),
};
const FAULTS: Readonly<Record<string, (node: InterruptedNode) => void>> = {
  "a reset": ({ sockets }) => sockets[0]!.resetAndDestroy(),
  "a damaged TLS record": ({ sockets }) => sockets[0]!.write("not a TLS record"),
  "a GOAWAY": ({ sessions }) => sessions[0]!.close(),
  "a refused stream": (node) => node.refuse(),
};
const INTERRUPTIONS = ["a timeout", "close()", ...Object.keys({ ...ABORT_REASONS, ...FAULTS })];

interface Case {
  readonly write: keyof typeof WRITES;
  readonly step: Step;
  readonly interruption: string;
  readonly neighbor: (typeof NEIGHBORS)[number];
}

const CASES = (Object.keys(WRITES) as Case["write"][]).flatMap((write, writeAt) =>
  STEPS.flatMap((step, stepAt) =>
    INTERRUPTIONS.flatMap((interruption, at): Case[] => {
      // A node never refuses a request that it has applied.
      if (step === "response" && interruption === "a refused stream") return [];
      // CI gives each of the four writes another neighbor, and the nightly suite tries them all.
      const sample = [NEIGHBORS[(writeAt + stepAt + at) % NEIGHBORS.length]!];
      const neighbors = process.env["TEST_SCALE"] === undefined ? sample : NEIGHBORS;
      return neighbors.map((neighbor) => ({ write, step, interruption, neighbor }));
    }),
  ),
);

function predictOutcome({ write, step, interruption }: Case): string {
  const isInFlight = ["rejection", "request", "response"].includes(step);
  if (interruption in FAULTS) {
    const isLost = isInFlight && ["a reset", "a damaged TLS record"].includes(interruption);
    return isLost && ["put", "transaction"].includes(write) ? "unknown" : "ok";
  }
  if (interruption === "a timeout" && step === "password") return "ok";
  if (write !== "lock") return isInFlight ? "unknown" : "failed";
  // A waiter revokes its lease, unless the client was closed.
  return interruption === "close()" && (isInFlight || step === "relogin") ? "unknown" : "failed";
}

const directory = mkdtempSync(join(tmpdir(), "interruptions-"));
afterAll(() => rmSync(directory, { recursive: true }));
const authority = createAuthority(directory);
const { certFile, keyFile } = authority.node("node");
/** In TLS 1.2, a damaged record causes the same error as a port without TLS. */
const TLS = {
  cert: readFileSync(certFile),
  key: readFileSync(keyFile),
  maxVersion: "TLSv1.2",
} as const;

async function connect({ step, interruption }: Pick<Case, "step" | "interruption">) {
  const isSecure = interruption === "a damaged TLS record";
  const node = new InterruptedNode(step, isSecure ? TLS : undefined);
  const { client, close } = connectNodes([`127.0.0.1:${await listenOnLoopback(node.server)}`], {
    user: { name: "ann", password: () => node.pass("password").then(() => "secret") },
    tls: isSecure ? { trustedCaFile: authority.file } : undefined,
    timeoutMs: Infinity,
    retryMs: 0,
  });
  onTestFinished(() => {
    close();
    node.server.close();
    vi.useRealTimers();
  });
  return { node, client, close };
}

test.each(CASES)(
  "a $write beside $neighbor has a true outcome after $interruption at its $step",
  async (row) => {
    const { write, neighbor, interruption } = row;
    const { node, client, close } = await connect(row);
    const fault = FAULTS[interruption];
    if (!fault) vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
    const controller = new AbortController();
    const timeoutMs = interruption === "a timeout" ? TIMEOUT_MS : Infinity;
    let other = neighbor === "an earlier write" ? client.deleteRange({ key }) : undefined;
    const written = WRITES[write](client, { timeoutMs, signal: controller.signal });
    await node.reached;
    if (neighbor === "a later write") other = client.deleteRange({ key });
    if (neighbor === "a stream's login") {
      const { signal } = new AbortController();
      client
        .streams(0)(Watch.method.watch, signal, async function* () {})
        .catch(() => {});
    }
    await node.flush();

    node.methods.length = 0;
    if (fault) fault(node);
    else if (interruption === "a timeout") vi.advanceTimersByTime(TIMEOUT_MS);
    else if (interruption === "close()") close();
    else controller.abort(ABORT_REASONS[interruption]);
    // Any other write must end while the node is still silent.
    const outcome = predictOutcome(row);
    if (outcome === "ok" || (write === "lock" && row.step === "relogin")) node.resume();
    const result = await written;
    expect(result).toMatchObject({ outcome });
    const reason = write === "lock" ? undefined : ABORT_REASONS[interruption];
    if (reason) expect(result).toMatchObject({ message: ConnectError.from(reason).rawMessage });
    expect(result).not.toMatchObject({
      message: expect.stringContaining("a port without") as string,
    });

    node.resume();
    if (other && !fault && interruption !== "close()")
      expect(await other).toMatchObject({ outcome: "ok" });
    // This call reconnects, and arrives after anything that the write has sent late.
    expect(await client.range({ key })).toMatchObject({ outcome: "ok" });
    const isApplied =
      outcome === "ok" || (outcome === "unknown" && ["request", "response"].includes(row.step));
    expect(node.appliedCount).toBe(Number(isApplied));
    if (interruption === "close()") expect(node.methods.join()).toMatch(/^(Authenticate,)?Range$/);
    if (outcome !== "ok") expect(node.methods.join()).not.toMatch(/Put|Txn|Lock|Grant|Session/);
  },
);

test("outcomeOf takes a refused connection as a failure, unless it is the reason of an abort", () => {
  const refused = ABORT_REASONS["an abort with a socket's error"];
  expect(outcomeOf(ConnectError.from(refused, Code.Unavailable))).toBe("failed");
  expect(outcomeOf(ConnectError.from(refused, Code.Canceled))).toBe("unknown");
});

test("a hedged call behind one address does not wait for the login on its first connection", async () => {
  const { node, client } = await connect({ step: "login", interruption: "" });
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  const lease = { id: 1n, ttlSeconds: 9, sentMs: performance.now() };
  void renewUntilLost(client, lease, new AbortController().signal);
  vi.advanceTimersByTime(3000);
  await node.reached;
  const requested = once(node.server, "request");
  vi.advanceTimersByTime(1500);
  await requested;
  expect(node.sessions).toHaveLength(2);
  expect(node.methods).toEqual(["Authenticate", "Authenticate"]);
});
