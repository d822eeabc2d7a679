/** The drill's scenarios, and the object that runs them. */
import { nowUs } from "@raftarium/app-playground/base/clock";
import { TOKEN_EXPIRED } from "./auth.ts";
import {
  CLUSTER_RESTART,
  FROZEN_NODE,
  ISOLATED_NODE,
  LEADER_CRASH,
  NODE_DOWN,
  NO_QUORUM,
} from "./cluster-failures.ts";
import {
  COMPACTION,
  DISCONNECT,
  LOST_RESPONSE,
  WRITE_BEFORE_WATCH,
} from "./connection-failures.ts";
import { CUT_OFF, LEASE_REVOKED, LONG_OUTAGE, PAUSE } from "./lease-failures.ts";
import { Prober } from "./probes.ts";
import { Run, type DrillState, type Script } from "./run.ts";
import type { Drill, DrillContext, Scenario } from "./scenario.ts";
import { waitUntilSteady } from "./startup.ts";
import { ProgramUnderTest } from "./subject.ts";

export { enableAuth } from "./auth.ts";
export type * from "./scenario.ts";

const SCRIPTS: readonly Script[] = [
  LEADER_CRASH,
  NODE_DOWN,
  ISOLATED_NODE,
  FROZEN_NODE,
  NO_QUORUM,
  CLUSTER_RESTART,
  DISCONNECT,
  COMPACTION,
  LOST_RESPONSE,
  TOKEN_EXPIRED,
  LEASE_REVOKED,
  CUT_OFF,
  PAUSE,
  WRITE_BEFORE_WATCH,
  LONG_OUTAGE,
];

/** All scenarios, in the order of a default run. */
export const SCENARIOS: readonly Scenario[] = SCRIPTS;

export function createDrill(context: DrillContext): Drill {
  const { playground } = context;
  playground.stopLiveFindings();
  const subject = new ProgramUnderTest(context);
  const prober = new Prober(() => playground.cluster.route(null).transport, context.probeValue);
  const state: DrillState = { ...context, subject, prober, known: new Set(), hasGivenUp: false };
  return {
    waitUntilSteady: (connectTimeoutMs) => waitUntilSteady(context, subject, connectTimeoutMs),
    async run({ name }) {
      const script = SCRIPTS.find((each) => each.name === name);
      if (script === undefined) throw new Error(`expected the name of a scenario, got ${name}`);
      if (subject.models().length > 0) return new Run(state, script.title).execute(script);
      return {
        status: "inconclusive",
        reason: "the program has made no call",
        title: script.title,
        outageMs: null,
        findings: [],
        needsRestart: true,
        startedUs: nowUs(),
        durationMs: 0,
      };
    },
    close: () => subject.close(),
  };
}
