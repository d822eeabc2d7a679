import { LINK_BYTES_PER_SECOND_MIN } from "@raftarium/node";
import { expect, test } from "vitest";
import { defineStateMachine, encodeValue } from "../../index.ts";
import { SlowCommands, type CommandRun } from "./slow-commands.ts";
import { createReplica } from "../../machine/defined-replica.ts";

const ELECTION_MS = 600;
const SIGN_UP = { type: "signUp", user: "ann", password: "secret" };

/** Returns the beginnings of the warnings about one run, which name the command. */
function warnAbout(command: unknown, run: Partial<CommandRun> = {}, describe?: () => string) {
  const definition = defineStateMachine({
    name: "users",
    initial: () => ({}),
    apply() {},
    describe,
  });
  const names: unknown[] = [];
  const slowCommands = new SlowCommands(
    { tolerateSilence() {}, configuration: () => ({ voters: [1], votersOutgoing: [] }) as never },
    { defined: createReplica(definition), listeners: { add() {} } },
    {
      monotonicMs: () => 0,
      electionTimeoutMaxMs: () => ELECTION_MS,
      log: (_level, message) => names.push(message.split(" has blocked the leader ")[0]),
    },
  );
  slowCommands.add({
    bytes: encodeValue(command),
    timerKey: null,
    durationMs: ELECTION_MS / 2,
    ...run,
  });
  return names;
}

test.each([
  ["ends after the time for a retry", 250, 4 * ELECTION_MS + 5000 + 100],
  ["counts each silence of the leader as one election timeout", 30_000, 13 * 30_000],
])("the tolerance for a command that no client retries %s", (_name, intervalMs, expectedMs) => {
  let [nowMs, toleratedMs] = [0, 0];
  const slowCommands = new SlowCommands(
    {
      tolerateSilence: (ms) => void (toleratedMs = ms),
      configuration: () => ({ voters: [1, 2, 3], votersOutgoing: [] }) as never,
    },
    { defined: null, listeners: { add() {} } },
    { monotonicMs: () => nowMs, electionTimeoutMaxMs: () => ELECTION_MS, log() {} },
  );
  slowCommands.add({ bytes: encodeValue(SIGN_UP), timerKey: "nightly", durationMs: 12_000 });
  expect(toleratedMs).toBe(2 * (12_000 + ELECTION_MS));
  while (slowCommands.isAwaiting && nowMs < 1e6) {
    nowMs += intervalMs;
    slowCommands.onLeaderReady();
  }
  expect([nowMs, toleratedMs]).toEqual([expectedMs, 0]);
});

/** Returns a node's slow commands, and the silence that they make it tolerate. */
function createNode(voters: readonly number[]) {
  const listeners = new Set<{ onCommand(number: number, command: Uint8Array): void }>();
  let nowMs = 0;
  const node = {
    toleratedMs: 0,
    commit: (bytes: Uint8Array) => listeners.forEach((listener) => listener.onCommand(1, bytes)),
    run: (bytes: Uint8Array, durationMs: number) =>
      slowCommands.add({ bytes, timerKey: "nightly", durationMs }),
    /** Returns the time after which the tolerance ends under a ready leader. */
    waitForExpiry(): number {
      const startMs = nowMs;
      while (node.toleratedMs > 0 && nowMs < 1e6) {
        nowMs += 100;
        slowCommands.onLeaderReady();
      }
      return nowMs - startMs;
    },
  };
  const slowCommands: SlowCommands = new SlowCommands(
    {
      tolerateSilence: (ms) => void (node.toleratedMs = ms),
      configuration: () => ({ voters, votersOutgoing: [] }) as never,
    },
    { defined: null, listeners },
    { monotonicMs: () => nowMs, electionTimeoutMaxMs: () => ELECTION_MS, log() {} },
  );
  return node;
}

test("each slow command is awaited for one retry per two voters, which includes its transfer", () => {
  const node = createNode([1, 2, 3, 4, 5]);
  const oneSecond = encodeValue("x".repeat(LINK_BYTES_PER_SECOND_MIN));
  const waits = [encodeValue(SIGN_UP), oneSecond, encodeValue(SIGN_UP)].map((bytes) => {
    node.run(bytes, 1000);
    return node.waitForExpiry();
  });
  const retryMs = 4 * ELECTION_MS + 5000;
  expect(waits).toEqual([retryMs, retryMs + 1000, retryMs].map((ms) => 2 * ms + 100));
});

test("a commit ends at most its own command's tolerance, which is limited for a long pause", () => {
  const node = createNode([1, 2, 3]);
  const [paused, slow] = [encodeValue("paused"), encodeValue("slow")];
  node.run(paused, 3_600_000);
  node.run(slow, 1000);
  expect(node.toleratedMs).toBe(2 * (30_000 + ELECTION_MS));
  node.commit(encodeValue("other"));
  node.commit(paused);
  expect(node.toleratedMs).toBe(2 * (1000 + ELECTION_MS));
  node.commit(slow);
  expect(node.toleratedMs).toBe(0);
});

test("a node that has run a slow timer withholds its priority until the leader's rest has ended", () => {
  let nowMs = 0;
  const listeners = new Set<{ onCommand(number: number, command: Uint8Array): void }>();
  const slowCommands = new SlowCommands(
    { tolerateSilence() {}, configuration: () => ({ voters: [1], votersOutgoing: [] }) as never },
    { defined: null, listeners },
    { monotonicMs: () => nowMs, electionTimeoutMaxMs: () => ELECTION_MS, log() {} },
  );
  const bytes = encodeValue(SIGN_UP);
  slowCommands.add({ bytes, timerKey: "nightly", durationMs: 12_000 });
  nowMs = 20_000;
  for (const listener of listeners) listener.onCommand(1, bytes);
  nowMs += 4 * ELECTION_MS - 1;
  expect([slowCommands.isAwaiting, slowCommands.withholdsPriority]).toEqual([false, true]);
  nowMs += 1;
  expect(slowCommands.withholdsPriority).toBe(false);
});

test("a warning shows only the type and the size of a slow command by default", () => {
  expect(warnAbout(SIGN_UP)).toEqual(['the command "signUp" of 50 bytes']);
  expect(warnAbout("secret")).toEqual(["the command of 8 bytes"]);
  expect(warnAbout(null)).toEqual(["the command of 4 bytes"]);
});

test("a warning uses the definition's describe, or the key of a timer", () => {
  expect(warnAbout(SIGN_UP, {}, () => "sign up ann")).toEqual(["the command sign up ann"]);
  expect(warnAbout(SIGN_UP, { timerKey: "nightly" })).toEqual(['the timer "nightly"']);
});

test("a command below half of the election timeout causes no warning", () => {
  expect(warnAbout(SIGN_UP, { durationMs: ELECTION_MS / 2 - 1 })).toEqual([]);
});

test("only a timer's commit begins a rest, which is longer if it can cause an election", () => {
  const listeners = new Set<{ onCommand(number: number, command: Uint8Array): void }>();
  const slowCommands = new SlowCommands(
    { tolerateSilence() {}, configuration: () => ({ voters: [1], votersOutgoing: [] }) as never },
    { defined: null, listeners },
    { monotonicMs: () => 0, electionTimeoutMaxMs: () => ELECTION_MS, log() {} },
  );
  const bytes = encodeValue(SIGN_UP);
  slowCommands.add({ bytes, timerKey: null, durationMs: 200 });
  for (const listener of listeners) listener.onCommand(1, bytes);
  expect(slowCommands.withholdsPriority).toBe(false);
  expect([99, 100, 296, 300].map((ms) => slowCommands.restMsAfter(ms))).toEqual([0, 25, 74, 600]);
});
