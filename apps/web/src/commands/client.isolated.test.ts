/** Tests for key-value requests to a live cluster, with and without a client session. */
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { KV } from "@raftarium/protocol/etcd";
import { SessionService } from "@raftarium/protocol/machine";
import { ADVICE_HEADER } from "@raftarium/protocol/refusal";
import { beforeEach, expect, test, vi } from "vitest";
import { KV_PROTOCOL, createRequestSender, endSessions } from "./client.ts";
import { REQUEST_DEFAULTS } from "./types.ts";

beforeEach(() => {
  vi.stubGlobal("document", new EventTarget());
  return () => vi.unstubAllGlobals();
});

/** Creates a fake playground that fails puts with the given errors in order, then succeeds. */
function fakePlayground(errors: (ConnectError | null)[], leader?: Promise<void>) {
  const sent: string[] = [];
  let sessions = 40n;
  const transport = createRouterTransport(({ service }) => {
    service(KV, {
      put(_request, { requestHeader, responseHeader }) {
        sent.push(
          `${requestHeader.get("raftarium-session")}:${requestHeader.get("raftarium-sequence")}`,
        );
        responseHeader.set("raftarium-node-id", "3");
        const error = errors.shift() ?? null;
        if (error !== null) throw error;
        return { header: { revision: 7n } };
      },
    });
    service(SessionService, {
      async openSession() {
        await leader;
        return { session: (sessions += 1n) };
      },
    });
  });
  const sendRequest = createRequestSender(transport, KV_PROTOCOL);
  const put = (once: boolean, signal = AbortSignal.timeout(5000)) => {
    const request = {
      ...REQUEST_DEFAULTS,
      operation: "put",
      key: "k",
      requestId: "r1",
      once,
    } as const;
    return sendRequest(request, signal);
  };
  return { put, sent };
}

const LOST = () => new ConnectError("lost", Code.Unavailable);

test("a plain write is sent once, and a write in a session is retried until it gets a response", async () => {
  const { put, sent } = fakePlayground([LOST(), LOST()]);
  expect(await put(false)).toMatchObject({ outcome: "unknown", message: "lost", once: null });
  expect(await put(true)).toMatchObject({
    outcome: "ok",
    revision: 7,
    nodeId: 3,
    once: { session: 41, attempts: 2 },
  });
  expect(sent).toEqual(["null:null", "41:1", "41:1"]);
});

test("once the cluster may have been replaced, neither a retry nor a new write uses the old session", async () => {
  const errors = Array.from({ length: 1000 }, LOST);
  const { put, sent } = fakePlayground(errors);
  const retried = put(true);
  await expect.poll(() => sent).toContain("41:1");
  errors.length = 0;
  endSessions();
  expect(await retried).toMatchObject({ outcome: "unknown" });
  expect(await put(true)).toMatchObject({ outcome: "ok", once: { session: 42 } });
});

test("the next write opens a new session after the server rejects the old one", async () => {
  const { put, sent } = fakePlayground([new ConnectError("gone", Code.FailedPrecondition)]);
  expect(await put(true)).toMatchObject({ outcome: "failed", message: "gone" });
  expect(await put(true)).toMatchObject({ outcome: "ok", once: { session: 42 } });
  expect(sent).toEqual(["41:1", "42:1"]);
});

test("a write that stops waiting for the session does not end another write", async () => {
  let elect = (): void => {};
  const { put } = fakePlayground([], new Promise((resolve) => (elect = resolve)));
  const stop = new AbortController();
  const [first, second] = [put(true, stop.signal), put(true)];
  stop.abort();
  expect(await first).toMatchObject({ outcome: "failed" });
  elect();
  expect(await second).toMatchObject({ outcome: "ok" });
});

test("a put on full disks names its cause once, with the node's advice", async () => {
  const advice = "the disks are full; free some space";
  const text = "etcdserver: mvcc: database space exceeded";
  const error = new ConnectError(text, Code.ResourceExhausted, { [ADVICE_HEADER]: advice });
  expect(await fakePlayground([error]).put(false)).toMatchObject({ message: advice });
});
