/** A client that reads old revisions, from any node, and now and then compacts older ones. */
import { compactionOf } from "../checks/compactions.ts";
import type { Run } from "./run.ts";

const COMPACTION_SHARE = 0.1;
/** Of the compactions, so many leave nothing but what is there now: not even what was deleted last. */
const WHOLE_COMPACTION_SHARE = 0.5;
/** Mostly it asks for recent revisions: older ones may be compacted. */
const REVISIONS_BACK = [1, 3, 10, 50];

/** Gives what ends it. */
export function startPastReader(run: Run): () => void {
  const { timeline, chance, counts, oracle, fleet, swarm } = run;
  let stopped = swarm.pastReadUs === 0;

  function rest(): void {
    if (!stopped) timeline.after(1 + chance.tail(swarm.pastReadUs), act);
  }

  function act(): void {
    if (stopped) return;
    rest();
    const process = chance.pick(fleet.all);
    const revision = oracle.revision() + 1 - chance.integer(0, chance.pick(REVISIONS_BACK));
    if (revision < 1) return;
    if (process.isLeader() && chance.happens(COMPACTION_SHARE)) {
      counts.add("client had revisions forgotten");
      const isWhole = chance.happens(WHOLE_COMPACTION_SHARE);
      const command = compactionOf(isWhole ? oracle.revision() : revision);
      process.inside(({ node }) => node.propose(command, () => undefined));
      return;
    }
    const key = `k${chance.integer(1, swarm.keyCount)}`;
    const said = process.readPast(key, revision);
    if (said === null) return;
    counts.add("client read at an old revision");
    oracle.answeredPast(process.nodeId, said.index, key, revision, said.text);
  }

  rest();
  return () => {
    stopped = true;
  };
}
