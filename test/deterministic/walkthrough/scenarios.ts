/** Scripts a run for each kind of decision that has code. */
import { DEFAULT_TIMING } from "@raftarium/faults";
import {
  playSeed,
  runOfSeed,
  WalkthroughRun,
} from "../../../packages/lessons/src/testing/walkthrough-run.ts";
import type { CodeName } from "../../../packages/lessons/src/rules/code-locations.ts";
import { hasPassed, recordProbes } from "./probe-recorder.ts";

type NodeIds = readonly [leader: number, a: number, b: number, c: number, d: number];

interface Scenario {
  readonly options?: ConstructorParameters<typeof WalkthroughRun>[0];
  readonly play: (run: WalkthroughRun, nodeIds: NodeIds) => unknown;
  /** The kinds of code that its walkthroughs must include. */
  readonly shows: readonly CodeName[];
}

const PAPER = { basicElections: true };
const crash = (nodeId: number) => ({ kind: "crash", nodeId }) as const;
const restart = (nodeId: number) => ({ kind: "restart", nodeId }) as const;
const campaign = (nodeId: number) => ({ kind: "campaign", nodeId }) as const;
const isolate = (nodeId: number) =>
  ({
    kind: "partition",
    groups: [[nodeId], [1, 2, 3, 4, 5].filter((id) => id !== nodeId)],
  }) as const;
const HEAL = { kind: "heal" } as const;

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  "a write": {
    play: (run, [, a]) => run.ask("put", a),
    shows: [
      "forward",
      "append",
      "store",
      "await-majority",
      "commit",
      "apply-and-respond",
      "follow-commit",
    ],
  },
  "a write whose endpoint crashes": {
    play: (run, [, a]) => run.ask("put", a).wait(0.04).act(crash(a)),
    shows: ["apply"],
  },
  "a read at a follower": {
    play: (run, [, a]) => run.ask("get", a),
    shows: [
      "ask-read-index",
      "start-read-round",
      "answer-read-round",
      "confirm-by-round",
      "receive-read-index",
      "serve-read",
    ],
  },
  "a read among three nodes": {
    options: { nodeCount: 3 },
    play: (run, [, a]) => run.ask("get", a),
    shows: ["confirm-by-request"],
  },
  "a stale read": {
    play: (run, [leader, a]) =>
      run.act(isolate(a)).ask("put", leader).wait(0.1).ask("get", a, { serializable: true }),
    shows: ["serve-serializable-read"],
  },
  "requests at a new leader": {
    options: PAPER,
    play(run, [leader, a, b]) {
      run.act(crash(leader), campaign(a)).wait(0.03).ask("put", a).ask("get", b);
      run.wait(0.04).ask("get", a);
    },
    shows: ["start-term", "hold-write", "append-no-op", "await-no-op"],
  },
  "a failover": {
    play: (run, [leader]) => run.act(crash(leader)),
    shows: ["time-out-with-pre-vote", "win-pre-vote", "grant-vote", "win", "follow-leader"],
  },
  "a minority with a leader": {
    play: (run, [leader, a, b, c]) =>
      run.act(crash(a), crash(b), crash(c)).ask("put", leader).wait(1).ask("get", leader),
    shows: ["check-quorum", "grant-pre-vote", "hold-read"],
  },
  "a split vote": {
    options: PAPER,
    play: (run, [leader, a, b, c]) => run.act(crash(leader), crash(c), campaign(a), campaign(b)),
    shows: ["refuse-taken-vote", "time-out"],
  },
  "simultaneous PreVotes": {
    options: { preVoteTieBreak: true },
    // The isolated leader still runs, so the two nodes do not skip the PreVote.
    play: (run, [leader, a, b]) =>
      run.act(isolate(leader)).wait(0.26).act(campaign(a), campaign(b)),
    shows: ["withdraw"],
  },
  "a PreVote against a live leader": {
    play(run, [leader, a]) {
      const link = {
        delayMs: 0,
        jitterMs: 0,
        dropRate: 0,
        duplicateRate: 0,
        messageKinds: [],
        cut: true,
        source: leader,
        target: a,
      };
      run
        .act({ kind: "links", links: [link] })
        .ask("put", leader)
        .wait(0.1)
        .act(campaign(a));
    },
    shows: ["start-pre-vote", "refuse-in-lease"],
  },
  "a vote request against a live leader": {
    play: (run, [, a]) =>
      run.act({ kind: "timing", timing: { ...DEFAULT_TIMING, preVote: false } }, campaign(a)),
    shows: ["ignore-in-lease", "adopt-term"],
  },
  "a candidate with a short log": {
    options: PAPER,
    play(run, [leader, a]) {
      run
        .act(isolate(a))
        .ask("put", leader)
        .wait(0.1)
        .act(crash(leader))
        .wait(0.03)
        .act(HEAL, campaign(a));
    },
    shows: ["refuse-stale-log", "give-up"],
  },
  "a pre-candidate with a short log": {
    play(run, [leader, a, b, c]) {
      run.act(isolate(a)).ask("put", leader).wait(0.1);
      run.act(crash(leader), crash(b), crash(c)).wait(0.03).act(HEAL);
    },
    shows: ["refuse-pre-vote-for-stale-log"],
  },
  "a PreVote during a stalled election": {
    play(run, [leader, a, b, c, d]) {
      run.act(crash(leader), crash(c), crash(d)).wait(0.03);
      run.act(isolate(b), campaign(a)).wait(0.05).act(HEAL);
      // The run ends early, because a walkthrough skips the middle rounds of a long election.
      run.wait(0.41).act(crash(a), crash(b));
    },
    shows: ["refuse-pre-vote-after-vote"],
  },
  "a candidate in a term that has a leader": {
    options: PAPER,
    play: (run, [, a, b]) => run.act(isolate(b), campaign(a)).wait(0.07).act(HEAL, campaign(b)),
    shows: ["refuse-for-leader"],
  },
  "a repair": {
    play: (run, [leader, a]) =>
      run.act(crash(a)).ask("put", leader).wait(0.2).act(crash(leader)).wait(1).act(restart(a)),
    shows: ["reject-entries", "backtrack", "follow-commit-and-apply"],
  },
  "an overwritten write": {
    play: (run, [leader]) => run.act(isolate(leader)).ask("put", leader).wait(1.5).act(HEAL),
    shows: ["truncate", "follow-later-leader"],
  },
  "a write at a deposed leader": {
    options: PAPER,
    play: (run, [leader, a]) =>
      run.act(isolate(leader), campaign(a)).wait(0.03).act(HEAL).ask("put", leader),
    shows: ["reject-stale-term"],
  },
  "a catch-up by snapshot": {
    play(run, [leader, a]) {
      run.act(crash(a)).ask("put", leader).wait(0.3).ask("put", leader).wait(0.3);
      run.act({ kind: "snapshot", nodeId: leader }).wait(0.2).act(restart(a));
    },
    shows: ["send-snapshot", "install-snapshot"],
  },
  "an added node": {
    play: (run) => run.act({ kind: "add-node" }),
    shows: ["change-members", "promote"],
  },
  "a replacement of the voters": {
    play: (run, [leader, a, b]) => run.act({ kind: "set-voters", nodeIds: [leader, a, b] }),
    shows: ["leave-joint-consensus"],
  },
};

export interface Coverage {
  readonly shown: readonly CodeName[];
  /** The marked statements that a node did not run between its input and its decision. */
  readonly unreached: readonly string[];
  readonly falsehoods: readonly string[];
}

/** Plays a scenario by name or the faults of a seed, and checks each step that has code. */
export function coverageOf(
  scenario: string | number,
  probeIdsOf: (code: CodeName) => readonly string[],
): Coverage {
  const { options, play } = SCENARIOS[scenario] ?? {};
  const run = typeof scenario === "number" ? runOfSeed(scenario) : new WalkthroughRun(options);
  const startUs = run.nowUs;
  const stopRecording = recordProbes(run);
  play?.(run, run.nodeIds as NodeIds);
  const falsehoods =
    typeof scenario === "number" ? playSeed(run, scenario) : run.wait(1.5).problems();
  stopRecording();
  const steps = run
    .lines()
    .map((line) => run.walkthroughOf(line))
    // A node that omits messages also reports its decisions late, so their inputs have no time.
    .flatMap(({ steps, missing }) => (missing.length === 0 ? steps : []))
    .filter(({ decisions }) => run.virtualUs(decisions[0]!.fromUs) >= startUs);
  const unreached = steps.flatMap(({ code, decisions, sentence }) =>
    decisions.flatMap(({ nodeId, fromUs, atUs }) =>
      (code === undefined ? [] : probeIdsOf(code))
        .filter((id) => !hasPassed(id, nodeId, run.virtualUs(fromUs), run.virtualUs(atUs)))
        .map((id) => `node ${nodeId} did not run ${id} for: ${sentence}`),
    ),
  );
  return { shown: steps.flatMap(({ code }) => code ?? []), unreached, falsehoods };
}
