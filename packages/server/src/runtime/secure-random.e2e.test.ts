/** Runs in a process of its own, because Vitest rewrites named imports. */
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

test("a named import of randomUUID is observed, and a later mock does not outlive its test", () => {
  const program = `
    import { randomUUID } from "node:crypto";
    import os, { hostname } from "node:os";
    import { defineStateMachine } from "${import.meta.resolve("@raftarium/state-machine")}";
    import "${new URL("state-machine-loader.ts", import.meta.url).href}";
    const original = os.hostname;
    os.hostname = () => "mocked";
    const machine = defineStateMachine({ name: "a", initial: () => ({}), apply: () => randomUUID() });
    const context = { index: 1, term: 1, timeMs: 1, clusterVersion: 4 };
    const { result } = machine.create().apply(new Uint8Array(), 1, context);
    os.hostname = original;
    console.log(hostname === original, randomUUID().length, Buffer.from(result).toString());`;
  const args = ["--input-type=module", "--eval", program];
  expect(execFileSync(process.execPath, args, { encoding: "utf8" })).toMatch(
    /^true 36 .*cryptographic randomness/,
  );
});

test("the wrappers stay until every replica of the process has left cluster version 4 behind", () => {
  const program = `
    import crypto from "node:crypto";
    import { types } from "node:util";
    import { wrapSecureRandomFor } from "${new URL("secure-random.ts", import.meta.url).href}";
    const replicas = [1, 2, 3].map(() => ({ listeners: new Set(), state: { clusterVersion: 4 } }));
    const print = () => console.log(types.isProxy(crypto.randomUUID));
    const enter = (replica, clusterVersion) => {
      replica.state.clusterVersion = clusterVersion;
      for (const listener of replica.listeners) listener.onSwitched();
      print();
    };
    replicas.slice(1).forEach(wrapSecureRandomFor);
    enter(replicas[1], 5);
    enter(replicas[2], 4);
    enter(replicas[2], 5);
    wrapSecureRandomFor(replicas[0]);
    print();`;
  const args = ["--input-type=module", "--eval", program];
  expect(execFileSync(process.execPath, args, { encoding: "utf8" })).toBe(
    "true\ntrue\nfalse\ntrue\n",
  );
});
