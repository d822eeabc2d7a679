/** Tests that the StatefulSet, the API scripts and the comparison of states detect planted bugs. */
import { simulate, type SimulationOptions } from "@raftarium/simulator";
import { CALM, FAST_GRANTS } from "@raftarium/simulator/testing";
import { expect, test } from "vitest";
import { loadMutant } from "../../../tools/mutants/load.ts";
import type { Patch } from "../../../tools/mutants/mutant.ts";
import { rejectBrokenPatch } from "../../../tools/mutants/oracles.ts";

type Run = Omit<SimulationOptions, "seed">;

/** The seeds that are known to expose the bugs come first. The others serve if those runs change. */
const SEEDS = [...new Set([1, 13, 35, 36, ...Array.from({ length: 100 }, (_, at) => at + 1)])];

/** Asserts that a seed passes without the patch, and fails with it for the expected reason. */
async function expectDetection(
  packageName: string,
  patch: Patch,
  run: Run,
  reason = /./,
): Promise<void> {
  const mutant = await loadMutant({ bug: patch.to, packageName, patches: [patch] });
  const seed = SEEDS.find((candidate) => {
    const { violation } = mutant.simulate({ ...run, seed: candidate });
    if (violation !== null) rejectBrokenPatch(violation);
    return reason.test(violation?.explanation ?? "");
  });
  expect(seed).toBeDefined();
  expect(simulate({ ...run, seed: seed! }).violation).toBeNull();
}

test.each([
  [
    "a founder's id comes only from peers",
    "pod.ts",
    "  const founder = peers.find(",
    'if (known !== null && "isFounder" in known) known = null;\n  const founder = peers.find(',
  ],
  [
    "an empty volume founds a cluster",
    "pod.ts",
    "bootstrap: bootstrap && !joins",
    "bootstrap: !joins",
  ],
  [
    "a founder resumes with a blank log",
    "pod.ts",
    'volume !== "used" && !settings.bootstrap',
    'volume === "empty" && !settings.bootstrap',
  ],
  [
    "a pod takes the id of its predecessor",
    "reconcile.ts",
    "hasRequestedAddition && own.address",
    "own.address",
  ],
  [
    "a pod assumes that it is listed",
    "reconcile.ts",
    'if (memberIds === undefined) return "list";',
    "memberIds = [status.id];",
  ],
  [
    "a leaving pod trusts an uncommitted configuration",
    "reconcile.ts",
    "const member = members.find(",
    'return configuration.addresses[id] ? "remove" : "forget";\n  const member = members.find(',
  ],
])("a seed with a StatefulSet fails if %s", async (_, file, from, to) => {
  const run = { nodeCount: 3, seconds: 10, runsStatefulSet: true };
  await expectDetection("services", { file: `pod-membership/${file}`, from, to }, run);
});

const SCRIPTS = { nodeCount: 3, seconds: 16, runsApiScripts: true, overrides: CALM };

test("the scripts detect a store that lets everyone read", async () => {
  const patch = {
    file: "state-machine.ts",
    from: "=> authorize(store, principal, request)",
    to: "=> null",
  };
  const reason = /permission denied|refusal of a watch|excluded the caller/;
  await expectDetection("kv", patch, SCRIPTS, reason);
});

test("the scripts detect a Lock call that stays queued although its cancellation arrived first", async () => {
  const from = "if (createRevision === modRevision) return";
  const patch = {
    file: "lease/wait-queue.ts",
    from,
    to: "if (wasConnected && createRevision === modRevision) return",
  };
  const run = { ...SCRIPTS, ...FAST_GRANTS };
  await expectDetection("kv", patch, run, /the queue of m did not reach the length 0/);
});

test("a run that ends with different states reports where they diverged", async () => {
  // No command's result reveals that a store compacts its history when it restores a snapshot.
  // The store that compares the snapshots has no limit on its history, and stays correct.
  const compact =
    'execute(store, { kind: "compact", revision: store.revision }, createChanges(), Infinity);';
  const patch = {
    file: "state-machine.ts",
    from: "store = restored;",
    to: `store = restored; if (options.historyRevisionsMax) ${compact}`,
  };
  const snapshots = { snapshotEntries: 8, trailingEntries: 0, historyRevisionsMax: 400 };
  const crashes = { kind: "crash", intervalUs: 900_000, durationUs: 50_000 } as const;
  const overrides = { ...snapshots, clientCount: 2, restUs: 200_000, faults: [crashes] };
  const run = { nodeCount: 3, seconds: 6, overrides, checksCauses: false };
  const reason =
    /diverges from node \d at index \d+, [\d.]+ s: the compacted revision is \d+ instead of/;
  await expectDetection("kv", patch, run, reason);
});
