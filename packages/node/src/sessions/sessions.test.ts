/** Tests that sessions apply a retried command exactly once (thesis, section 6.3). */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { StateMachine } from "../ports.ts";
import { runSteps } from "../steps.ts";
import {
  encodeCloseSession,
  loggedCommand,
  encodeOpenSession,
  withSessionOwner,
  readCommand,
} from "./commands.ts";
import { withSessions } from "./with-sessions.ts";
import type { SessionNotice } from "./deduplication.ts";
import { SESSION_LIMITS, SessionTable, type SessionLimits } from "./table.ts";

/** Creates a state machine that adds up command bytes and returns the running sum. */
function adder(): StateMachine & { readonly sum: () => number } {
  let sum = 0;
  return {
    sum: () => sum,
    apply(command) {
      for (const byte of command) sum += byte;
      return { result: Uint8Array.of(sum), changes: [{ key: command, value: null }] };
    },
    *applyInSteps(command, index) {
      yield;
      return this.apply(command, index);
    },
    query: () => Uint8Array.of(sum),
    *snapshot() {
      yield Uint8Array.of(sum);
    },
    restore() {
      let restored = 0;
      return {
        write(chunk) {
          for (const byte of chunk) restored = byte;
        },
        end() {
          sum = restored;
        },
      };
    },
    describe: (command) => `add ${command.join(" and ")}`,
    rows: () => [],
    maintenance: () => Uint8Array.of(0, 9),
  };
}

const APPLY_METHODS = ["apply", "applyInSteps"] as const;
type ApplyMethod = (typeof APPLY_METHODS)[number];

class Harness {
  readonly inner = adder();
  readonly machine: StateMachine<Uint8Array | SessionNotice>;
  readonly #method: ApplyMethod;
  #index = 0;

  constructor(limits: Partial<SessionLimits> = {}, method: ApplyMethod = "apply") {
    this.#method = method;
    const same = (result: Uint8Array): Uint8Array => result;
    const codec = { encode: same, decode: same };
    this.machine = withSessions(this.inner, codec, { ...SESSION_LIMITS, ...limits });
  }

  apply(command: Uint8Array): Uint8Array | SessionNotice {
    this.#index += 1;
    const steps =
      this.#method === "apply" ? null : this.machine.applyInSteps!(command, this.#index);
    return (steps === null ? this.machine.apply(command, this.#index) : runSteps(steps)).result;
  }

  open(): number {
    const opened = this.apply(encodeOpenSession());
    if (!("session" in opened) || opened.session !== "opened")
      throw new Error("expected the session to open");
    return opened.id;
  }

  add(session: number, sequence: number, value: number, answeredThrough = 0): unknown {
    const response = this.apply(
      loggedCommand(Uint8Array.of(value), { session, sequence, answeredThrough }),
    );
    return "session" in response ? response.session : response[0];
  }

  snapshot(): Uint8Array {
    return Uint8Array.from([...this.machine.snapshot()].flatMap((chunk) => [...chunk]));
  }

  restore(bytes: Uint8Array, chunkLength: number): void {
    const restoring = this.machine.restore();
    for (let at = 0; at < bytes.length; at += chunkLength) {
      restoring.write(bytes.slice(at, at + chunkLength));
    }
    restoring.end();
  }
}

describe("session deduplication (thesis §6.3)", () => {
  test.each(APPLY_METHODS)(
    "a duplicate command is not applied again and gets the original response (%s)",
    (method) => {
      const harness = new Harness({}, method);
      const session = harness.open();
      expect(harness.add(session, 1, 5)).toBe(5);
      expect(harness.add(session, 2, 10)).toBe(15);
      expect(harness.add(session, 1, 5)).toBe(5);
      expect(harness.add(session, 2, 10)).toBe(15);
      expect(harness.inner.sum()).toBe(15);
    },
  );

  test("a duplicate command reports no changes to observers", () => {
    const harness = new Harness();
    const session = harness.open();
    const command = loggedCommand(Uint8Array.of(5), { session, sequence: 1, answeredThrough: 0 });
    expect(harness.machine.apply(command, 2).changes).toHaveLength(1);
    expect(harness.machine.apply(command, 3).changes).toEqual([]);
  });

  test.each(APPLY_METHODS)(
    "commands of a session that arrive out of order are each applied once (%s)",
    (method) => {
      const harness = new Harness({}, method);
      const session = harness.open();
      expect(harness.add(session, 3, 3)).toBe(3);
      expect(harness.add(session, 1, 1)).toBe(4);
      expect(harness.add(session, 3, 3)).toBe(3);
      expect(harness.add(session, 2, 2)).toBe(6);
      expect(harness.inner.sum()).toBe(6);
    },
  );

  test.each(APPLY_METHODS)(
    "sessions have distinct ids and independent sequence numbers (%s)",
    (method) => {
      const harness = new Harness({}, method);
      const [first, second] = [harness.open(), harness.open()];
      expect(first).not.toBe(second);
      expect(harness.add(first, 1, 1)).toBe(1);
      expect(harness.add(second, 1, 1)).toBe(2);
    },
  );

  test("a command without a session is applied unchanged, even if it starts with a zero byte", () => {
    const harness = new Harness();
    harness.apply(loggedCommand(Uint8Array.of(1, 2), null));
    harness.apply(loggedCommand(Uint8Array.of(0, 1), null));
    expect(harness.inner.sum()).toBe(4);
    const plain = Uint8Array.of(7);
    expect(loggedCommand(plain, null)).toBe(plain);
  });

  test("a maintenance command is encoded as a command without a session", () => {
    const command = new Harness().machine.maintenance?.();
    expect(readCommand(command!)).toEqual({ kind: "plain", command: Uint8Array.of(0, 9) });
  });

  test("a malformed session command returns an error result instead of throwing", () => {
    const harness = new Harness();
    for (const bytes of [[0], [0, 9], [0, 1, 1], [0, 2, 1], [0, 3, 1, 2, 3]]) {
      expect(harness.apply(Uint8Array.from(bytes))).toEqual({ session: "malformed" });
    }
    const negative = encodeCloseSession(-1);
    expect(harness.apply(negative)).toEqual({ session: "malformed" });
  });

  test("only its owner can use or close an owned session, even after a restore", () => {
    const harness = new Harness();
    expect(harness.apply(withSessionOwner("ann", encodeOpenSession()))).toEqual({
      session: "opened",
      id: 1,
    });
    const position = { session: 1, sequence: 1, answeredThrough: 0 };
    const add = (owner: string): unknown =>
      harness.apply(withSessionOwner(owner, loggedCommand(Uint8Array.of(5), position)));
    expect(add("ann")).toEqual(Uint8Array.of(5));
    for (const other of ["", "bob"]) {
      expect(harness.apply(withSessionOwner(other, encodeCloseSession(1)))).toEqual({
        session: "closed",
      });
      expect(add(other)).toEqual({ session: "expired" });
      harness.restore(harness.snapshot(), 3);
      expect(add("ann")).toEqual(Uint8Array.of(5));
    }
    harness.apply(withSessionOwner("ann", encodeCloseSession(1)));
    expect(add("ann")).toEqual({ session: "expired" });
    for (const malformed of [Uint8Array.of(1), withSessionOwner("bob", encodeOpenSession())]) {
      expect(harness.apply(withSessionOwner("ann", malformed))).toEqual({ session: "malformed" });
    }
  });

  test("describe shows the session and sequence number of a command", () => {
    const { machine } = new Harness();
    const position = { session: 7, sequence: 3, answeredThrough: 0 };
    expect(machine.describe(loggedCommand(Uint8Array.of(5), position))).toBe(
      "add 5 (session 7, no. 3)",
    );
    expect(machine.describe(loggedCommand(Uint8Array.of(5), null))).toBe("add 5");
    expect(machine.describe(encodeOpenSession())).toBe("open a session");
    expect(machine.describe(encodeCloseSession(7))).toBe("close session 7");
  });
});

describe("session eviction", () => {
  test("an acknowledged response is discarded, and its command is still not applied again", () => {
    const harness = new Harness();
    const session = harness.open();
    harness.add(session, 1, 1);
    harness.add(session, 2, 2, 1);
    expect(harness.add(session, 1, 1)).toBe("forgotten");
    expect(harness.add(session, 2, 2)).toBe(3);
    expect(harness.inner.sum()).toBe(3);
  });

  test("a command cannot acknowledge its own response", () => {
    const harness = new Harness();
    const session = harness.open();
    expect(harness.add(session, 1, 1, 9)).toBe(1);
    expect(harness.add(session, 1, 1, 9)).toBe(1);
    expect(harness.inner.sum()).toBe(1);
  });

  test.each(APPLY_METHODS)(
    "a command in a closed session is rejected as expired (%s)",
    (method) => {
      const harness = new Harness({}, method);
      const session = harness.open();
      expect(harness.apply(encodeCloseSession(session))).toEqual({ session: "closed" });
      expect(harness.apply(encodeCloseSession(session))).toEqual({ session: "closed" });
      expect(harness.add(session, 1, 1)).toBe("expired");
      expect(harness.inner.sum()).toBe(0);
    },
  );

  test("opening a session beyond the limit evicts the least recently used one", () => {
    const harness = new Harness({ sessionsMax: 2 });
    const [first, second] = [harness.open(), harness.open()];
    harness.add(first, 1, 1);
    const third = harness.open();
    expect(harness.add(second, 1, 1)).toBe("expired");
    expect(harness.add(first, 1, 1)).toBe(1);
    expect(harness.add(third, 1, 1)).toBe(2);
  });

  test("a session that is used before and after another one opens outlives that one", () => {
    const harness = new Harness({ sessionsMax: 2 });
    const first = harness.open();
    harness.add(first, 1, 1);
    const second = harness.open();
    harness.add(first, 2, 1);
    harness.open();
    expect(harness.add(second, 1, 1)).toBe("expired");
    expect(harness.add(first, 3, 1)).toBe(3);
  });

  test("exceeding the total response size evicts other sessions but not the one in use", () => {
    const harness = new Harness({ bytesMax: 100 });
    const [first, second] = [harness.open(), harness.open()];
    for (const sequence of [1, 2, 3]) harness.add(first, sequence, 1);
    harness.add(second, 1, 1);
    expect(harness.add(first, 1, 1)).toBe("expired");
    expect(harness.add(second, 1, 1)).toBe(4);
  });

  test("a session that never acknowledges responses loses its oldest ones", () => {
    const harness = new Harness({ answersPerSessionMax: 2 });
    const session = harness.open();
    for (const sequence of [1, 2, 3]) harness.add(session, sequence, 1);
    expect(harness.add(session, 1, 1)).toBe("forgotten");
    expect(harness.add(session, 2, 1)).toBe(2);
    expect(harness.inner.sum()).toBe(3);
  });

  test("an oversized response is not cached, but its command is still deduplicated", () => {
    const harness = new Harness({ bytesPerSessionMax: 32 });
    const session = harness.open();
    expect(harness.add(session, 1, 5)).toBe(5);
    expect(harness.add(session, 1, 5)).toBe("forgotten");
    expect(harness.inner.sum()).toBe(5);
  });
});

describe("session snapshots", () => {
  test("a replica restored from a snapshot returns the same cached responses", () => {
    for (const chunkLength of [1, 3, 1000]) {
      const harness = new Harness();
      const session = harness.open();
      harness.add(session, 1, 5);
      harness.add(session, 2, 6, 1);
      const other = new Harness();
      other.restore(harness.snapshot(), chunkLength);
      expect(other.add(session, 2, 6)).toBe(11);
      expect(other.add(session, 1, 5)).toBe("forgotten");
      expect(other.inner.sum()).toBe(11);
      expect(other.add(session, 3, 1)).toBe(12);
    }
  });

  test("a snapshot captures the sessions at the time of the call", () => {
    const harness = new Harness();
    const session = harness.open();
    harness.add(session, 1, 5);
    const chunks = harness.machine.snapshot();
    harness.apply(encodeCloseSession(session));
    const other = new Harness();
    other.restore(Uint8Array.from([...chunks].flatMap((chunk) => [...chunk])), 100);
    expect(other.add(session, 1, 5)).toBe(5);
  });

  test("restoring an invalid snapshot throws and leaves the sessions unchanged", () => {
    const harness = new Harness();
    const session = harness.open();
    harness.add(session, 1, 5);
    expect(() => harness.restore(Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8), 8)).toThrow(
      "cannot restore the sessions: expected 82 83 83 1, found 1 2 3 4",
    );
    expect(() => harness.restore(harness.snapshot().slice(0, 20), 20)).toThrow(
      "cannot restore the sessions: expected sessions, found 20 bytes",
    );
    expect(harness.add(session, 1, 5)).toBe(5);
  });

  test.each<[string, Partial<SessionLimits>]>([
    ["the default limits", {}],
    ["few sessions", { sessionsMax: 2 }],
    ["few responses", { answersPerSessionMax: 2, bytesMax: 110 }],
    ["small sessions", { bytesPerSessionMax: 70 }],
    ["oversized responses", { bytesPerSessionMax: 32 }],
  ])("with %s, a replica restored at any index answers like its original", async (_, limits) => {
    const step = fc.record({
      kind: fc.constantFrom("open", "close", "add", "add", "add", "add"),
      owner: fc.constantFrom("", "ann", "bob"),
      isOwner: fc.constantFrom(true, true, true, false),
      age: fc.nat(2),
      sequence: fc.integer({ min: 1, max: 5 }),
      answeredThrough: fc.constantFrom(0, 0, 1, 3),
    });
    const property = fc.property(fc.array(fc.noBias(step), { minLength: 25 }), (steps) => {
      const opened: { session: number; owner: string }[] = [];
      const log = steps.map(({ kind, owner, isOwner, age, ...position }, at) => {
        const target = opened.at(-1 - age) ?? opened[0];
        if (kind === "open" || target === undefined) {
          opened.push({ session: at + 1, owner });
          return withSessionOwner(owner, encodeOpenSession());
        }
        const { session } = target;
        const add = loggedCommand(Uint8Array.of(1), { session, ...position });
        const command = kind === "close" ? encodeCloseSession(session) : add;
        return withSessionOwner(isOwner ? target.owner : owner, command);
      });
      const original = new Harness(limits);
      const snapshots: Uint8Array[] = [];
      const results = log.map((command) => {
        snapshots.push(original.snapshot());
        return original.apply(command);
      });
      // The replica keeps its state between rounds, so each restore has sessions to replace.
      const replica = new Harness(limits);
      for (const [cut, snapshot] of snapshots.entries()) {
        replica.restore(snapshot, 7);
        expect(replica.snapshot().join()).toBe(snapshot.join());
        const later = log
          .slice(cut)
          .map((command, at) => replica.machine.apply(command, cut + at + 1).result);
        expect(JSON.stringify(later)).toBe(JSON.stringify(results.slice(cut)));
      }
    });
    await fc.assert(property, { numRuns: 25 });
  });
});

test("a session table with a truncated owner is rejected", () => {
  const table = new SessionTable(SESSION_LIMITS);
  table.open(1, "ann");
  for (const end of [-1, -10]) {
    expect(() => SessionTable.decode(table.encode().slice(0, end), SESSION_LIMITS)).toThrow(
      RangeError,
    );
  }
});

test("a command with a truncated owner is malformed", () => {
  const command = withSessionOwner("ann", encodeOpenSession());
  expect(readCommand(command.subarray(0, -3)).kind).toBe("malformed");
});
