/** Tests the forwarding of client requests between transports over real sockets. */
import type { PassedAnswer, PassedRequest } from "@raftarium/protocol";
import { expect, test, vi } from "vitest";
import type { Answering, NewRequest, TransportOptions } from "./index.ts";
import { startPeer } from "./testing/peers.ts";
import type { Peer } from "./testing/peers.ts";
import { greet } from "./testing/raw.ts";
import { readFrame } from "./exchange.ts";
import { encodeFrame } from "@raftarium/protocol";
import { viewAsBuffer } from "@raftarium/grpc";

const request = (text: string): NewRequest => ({
  method: "/a.B/C",
  message: new TextEncoder().encode(text),
  patienceMs: 1000,
  headers: [{ name: "raftarium-session", value: "7" }],
});
/** Returns a response that echoes the request's message. */
const echo = ({ id, message }: PassedRequest) => ({
  id,
  code: 0,
  details: "",
  message,
  headers: [],
});

/** Starts node 1 as a follower that is connected to node 2, and returns both. */
async function startAsking(options: Partial<TransportOptions>): Promise<[Peer, Peer]> {
  const leader = await startPeer(2, options);
  const follower = await startPeer(1, { peers: new Map([[2, leader.address]]) });
  await expect.poll(() => follower.states.at(-1)).toBe("2 ready");
  return [follower, leader];
}

test("forwarded requests arrive in order, and each response reaches its own callback", async () => {
  const arrived: [PassedRequest, Answering][] = [];
  const sent: string[] = [];
  const [follower] = await startAsking({
    onRequest: (source, ...asked) => {
      expect(source).toBe(1);
      arrived.unshift(asked);
    },
  });
  const answers: (PassedAnswer | null)[] = [];
  for (const text of ["one", "two"]) {
    expect(follower.transport.ask(2, request(text), (answer) => answers.push(answer))).toBe(true);
  }
  await expect.poll(() => arrived).toHaveLength(2);
  expect(arrived[1]?.[0]).toMatchObject(request("one"));
  // Respond in reverse order.
  for (const [asked, to] of arrived) to.add(echo(asked), () => sent.push(`${asked.id}`));
  await expect.poll(() => answers).toHaveLength(2);
  expect(answers.map((answer) => new TextDecoder().decode(answer?.message))).toEqual([
    "two",
    "one",
  ]);
  await expect.poll(() => sent).toEqual(["2", "1"]);
});

test("requests forwarded in one frame get their responses in one frame", async () => {
  const leader = await startPeer(1, {
    onRequest: (_source, asked, answers) => answers.add(echo(asked)),
  });
  const { call, frames } = greet(leader);
  const requests = ["a", "b", "c"].map((text, id) => ({ ...request(text), id: id + 1 }));
  const bytes = viewAsBuffer(encodeFrame({ kind: "requests", requests }));
  expect(readFrame(bytes)).toEqual({ kind: "requests", requests });
  call.write(bytes);
  await expect.poll(() => frames).toHaveLength(2);
  expect(frames).toMatchObject([
    { kind: "hello", hello: { takesRequests: true } },
    { kind: "answers", answers: [{ id: 1 }, { id: 2 }, { id: 3 }] },
  ]);
});

test("forwarding is declined for an older peer, an unknown peer or an oversized request", async () => {
  const [follower] = await startAsking({});
  const onAnswer = vi.fn();
  expect(follower.transport.ask(2, request("one"), onAnswer)).toBe(false);
  expect(follower.transport.ask(3, request("one"), onAnswer)).toBe(false);
  const [other] = await startAsking({ onRequest: onAnswer });
  const large = { ...request(""), message: new Uint8Array(2 ** 20) };
  expect(other.transport.ask(2, large, onAnswer)).toBe(false);
  expect(onAnswer).not.toHaveBeenCalled();
});

test("a forwarded request has an unknown outcome if its stream breaks", async () => {
  const arrived: [PassedRequest, Answering][] = [];
  const [follower, leader] = await startAsking({
    onRequest: (_source, ...asked) => arrived.push(asked),
  });
  const answers: (PassedAnswer | null)[] = [];
  follower.transport.ask(2, request("one"), (answer) => answers.push(answer));
  await expect.poll(() => arrived).toHaveLength(1);
  leader.stop();
  await expect.poll(() => answers).toEqual([null]);
  const [asked, to] = arrived[0]!;
  expect(to.over).toBe(true);
  // The `sent` callback must run even on a closed stream, so that callers can release the response.
  const sent = vi.fn();
  to.add(echo(asked), sent);
  expect(sent).toHaveBeenCalledOnce();
});

test("a node that shuts down first sends its queued responses", async () => {
  const [follower, leader] = await startAsking({
    onRequest: (_source, asked, answers) => {
      answers.add(echo(asked));
      leader.transport.close();
    },
  });
  const answers: (PassedAnswer | null)[] = [];
  follower.transport.ask(2, request("one"), (answer) => answers.push(answer));
  await expect.poll(() => answers).toMatchObject([{ code: 0 }]);
});

test("a request forwarded to a node that is shutting down fails definitely, so it can be retried", async () => {
  const answers: (PassedAnswer | null)[] = [];
  const [follower, leader] = await startAsking({
    onRequest: (_source, asked, to) => {
      to.add(echo(asked));
      follower.transport.ask(2, request("late"), (answer) => answers.push(answer));
      leader.transport.close();
    },
  });
  follower.transport.ask(2, request("one"), (answer) => answers.push(answer));
  const refused = { code: 14, headers: [{ name: "raftarium-outcome", value: "failed" }] };
  await expect.poll(() => answers).toMatchObject([{ code: 0 }, refused]);
});
