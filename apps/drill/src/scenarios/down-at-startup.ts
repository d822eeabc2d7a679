/** The scenario in which the program starts while all nodes are down. */
import { SECOND_US, formatUsAsSeconds, type ClientModel } from "@raftarium/drill";
import { nowUs } from "@raftarium/system/event-loop";
import type { DrillProblem } from "../process/hooks.ts";
import { requireActivity } from "./cluster-failures.ts";
import type { ScenarioRun, ScenarioScript } from "./run.ts";
import { sumOverModels } from "./subject.ts";

/** The outage outlasts the program's first attempt by more than the usual dial timeout of 5 s. */
const DOWN_US = 6 * SECOND_US;
const STARTED_WITHOUT_ETCD = "The program was started while all nodes were down, and kept running.";

/** Counts what a program has set up. Names are left out, because they may change at each start. */
export function startupCensusOf(models: readonly ClientModel[]): ReadonlyMap<string, number> {
  const keys = models.flatMap(({ leases }) => leases.registrations());
  const renewed = keys.filter(({ lease, lost }) => lost === null && lease.renewalCount > 0);
  const polls = models.flatMap((model) => model.polls);
  const regular = polls.filter((poll) => poll.isExpected || poll.isEmerging(nowUs()));
  return new Map([
    ["connected programs", Math.min(1, models.length)],
    ["watched ranges", sumOverModels(models, ({ watches }) => watches.subscriptions().length)],
    ["keys on renewed leases", renewed.length],
    ["kinds of regular calls", new Set(regular.map(({ kind }) => kind)).size],
  ]);
}

export const DOWN_AT_STARTUP_SCENARIO: ScenarioScript = {
  name: "down-at-startup",
  title: "etcd is down when it starts",
  description: "Kills all nodes, restarts the program, and then starts the nodes again.",
  async play(run) {
    await requireActivity(run);
    const { census, connectUs, steadyUs } = run.settings.firstStart!;
    const before = startupCensusOf(run.models);
    // Expect only what the program had both after its first start and just now.
    const shortfalls = (): readonly string[] =>
      [...startupCensusOf(run.models)].flatMap(([name, count]) => {
        const expected = Math.min(census.get(name)!, before.get(name)!);
        return count < expected ? `${count} of ${expected} ${name}` : [];
      });
    const hasRead = (): boolean => run.models.some(({ traffic }) => traffic.readCount > 0);
    const hadRead = hasRead();
    run.beginFault();
    await run.withoutNodes(async () => {
      await run.restartProgram();
      await run.hold("all nodes are down", connectUs + DOWN_US);
    });
    await run.revokeFormerLeases();
    const [atUs, waitedUs] = [nowUs(), run.recoveryUs + steadyUs];
    if (
      await run.until(
        "waiting for the program to start",
        () => shortfalls().length === 0,
        waitedUs,
        true,
      )
    ) {
      let problem = await run.awaitStartup();
      while (problem !== null && nowUs() - atUs < waitedUs) problem = await run.awaitStartup();
      if (problem !== null) return reportNotReady(run, problem, atUs);
      await run.recover();
      if (hadRead && !hasRead()) {
        run.remark ||=
          "the program has read no key since this start; only --ready or --check can tell whether it needs to";
      }
      return run.clearOutage();
    }
    const summary = `the program did not finish its startup within ${formatUsAsSeconds(waitedUs)} after etcd had returned`;
    const evidence = [
      STARTED_WITHOUT_ETCD,
      `Compared with a normal start, it had ${shortfalls().join(", and ")}.`,
    ];
    run.report({ kind: "startup-not-retried", summary, evidence, atUs, waitedUs });
  },
};

/**
 * Reports a program whose `--ready` command has failed since etcd returned at `atUs`. The command
 * might fail after any restart, so the outage is blamed only if a normal start then succeeds in time.
 */
async function reportNotReady(
  run: ScenarioRun,
  problem: DrillProblem,
  atUs: number,
): Promise<void> {
  const [model] = run.models;
  const waitedUs = nowUs() - atUs;
  const summary = `the --ready command did not succeed within ${formatUsAsSeconds(waitedUs)} after etcd had returned`;
  await run.restartProgram();
  const restartedUs = nowUs();
  const isReady = await run.awaitStartup().then(
    (again) => again === null,
    () => false,
  );
  if (!isReady) throw new Error(`${summary}, nor after a restart while etcd was available`);
  if (nowUs() - restartedUs + run.recoveryUs > waitedUs) {
    throw new Error(`${summary}, but a normal start was slow too; raise --connect-timeout`);
  }
  const evidence = [
    STARTED_WITHOUT_ETCD,
    "The command succeeded after an earlier and a later start, at which etcd was available.",
    ...problem.output.map((line) => `It printed: ${line}`),
  ];
  run.report({ kind: "startup-not-retried", summary, evidence, atUs, waitedUs }, model);
}
