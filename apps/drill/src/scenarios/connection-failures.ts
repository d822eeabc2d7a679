/** The scenarios in which the program's connections fail while the cluster keeps working. */
import { SECOND_US, formatUsAsSeconds } from "@raftarium/drill";
import { nowUs } from "@raftarium/system/event-loop";
import { requireActivity, requireWatch } from "./cluster-failures.ts";
import { NotExercisedError, type ScenarioScript } from "./run.ts";
import { sumOverModels } from "./subject.ts";

/**
 * The duration of a disconnect. It is long enough for three gRPC reconnection attempts to fail, and
 * shorter than most lease TTLs.
 */
const DISCONNECT_US = 4 * SECOND_US;
/**
 * The two timeouts for the program's next transaction. The first applies if the program has sent a
 * transaction recently, and the second otherwise.
 */
const TRANSACTION_US_MAX = 15 * SECOND_US;
const FIRST_TRANSACTION_US_MAX = 3 * SECOND_US;
const RECENT_US = 60 * SECOND_US;
/** How long to wait for a client library to retry a write. */
const RETRY_US = 4 * SECOND_US;
const WATCH_REQUEST_US_MAX = 20 * SECOND_US;

export const DISCONNECT_SCENARIO: ScenarioScript = {
  name: "disconnect",
  title: `disconnected for ${formatUsAsSeconds(DISCONNECT_US)}`,
  description: "Resets the program's connections, refuses new ones, and changes a watched key.",
  async play(run) {
    await requireActivity(run);
    run.beginFault();
    await run.setFault("refuse");
    await run.probe();
    await run.hold("the program's connections are refused", DISCONNECT_US);
    await run.setFault("restore");
    await run.recover();
  },
};

export const COMPACTION_SCENARIO: ScenarioScript = {
  name: "compaction",
  title: "compaction while away",
  description: "Withholds changes from the program, compacts them, and resets its connections.",
  async play(run) {
    await requireWatch(run);
    const compactions = (): number =>
      sumOverModels(run.models, ({ watches }) => watches.compactionCount);
    const reads = (): number => sumOverModels(run.models, ({ traffic }) => traffic.readCount);
    const count = compactions();
    run.beginFault();
    await run.setFault("hold-responses");
    // Compaction keeps the revision that it compacts at, so two changes are needed to discard one.
    await run.change();
    await run.change();
    await run.cluster.compact();
    const readCount = reads();
    await run.setFault("reset");
    await run.setFault("restore");
    await run.recover();
    if (compactions() > count) return;
    if (reads() === readCount) {
      throw new NotExercisedError(
        "the program's watch resumed or ended without a compaction error",
      );
    }
    run.remark = "the program read the keys again, so it received no compaction error";
  },
};

export const WRITE_BEFORE_WATCH_SCENARIO: ScenarioScript = {
  name: "write-before-watch",
  title: "a write precedes its watch",
  description: "Restarts the program, and changes a key between its first read and its watch.",
  async play(run) {
    await requireWatch(run);
    const former = run.models;
    const ranges = former.flatMap(({ watches }) =>
      watches.subscriptions().filter(({ range }) => watches.lastReadOf(range) !== undefined),
    );
    if (ranges.length === 0)
      throw new NotExercisedError("the program does not read what it watches");
    await run.restartProgram();
    // Suspend the program, so that the fault is in place from its first call.
    run.pauseProgram();
    await Promise.all([run.setFault("hold-watches"), run.revokeFormerLeases()]);
    run.resumeProgram();
    await run.require("the restarted program to connect", () => run.models.length > 0);
    const isHeld = (): boolean => run.models.some(({ watches }) => watches.heldCount > 0);
    const wasHeld = await run.until("waiting for a watch request", isHeld, WATCH_REQUEST_US_MAX);
    // Wait briefly, because the program's other watch requests and reads usually follow at once.
    await run.hold("holding the program's watch requests", SECOND_US / 2);
    const probeCount = await run.probe(ranges, former);
    await run.setFault("restore");
    await run.awaitSteady();
    await run.recover();
    run.clearOutage();
    if (!wasHeld) throw new NotExercisedError("the restarted program's watch request was not held");
    if (probeCount === 0) throw new NotExercisedError("the drill wrote no watched key");
  },
};

export const LOST_RESPONSE_SCENARIO: ScenarioScript = {
  name: "lost-response",
  title: "the response to a write is lost",
  description: "Lets a transaction commit, discards its response, and resets the connection.",
  async play(run) {
    const startedUs = nowUs();
    const lostAtUs = (): number => Math.max(...run.models.map(({ writes }) => writes.lostAtUs));
    const isExpected = run.models.some(
      ({ writes }) => startedUs - writes.transactionAtUs < RECENT_US,
    );
    const limitUs = isExpected ? TRANSACTION_US_MAX : FIRST_TRANSACTION_US_MAX;
    await run.setFault("lose-txn-response");
    if (!(await run.until("waiting for a transaction", () => lostAtUs() >= startedUs, limitUs))) {
      throw new NotExercisedError("the program sent no transaction");
    }
    run.beginFault(lostAtUs());
    await run.setFault("restore");
    await run.probe();
    await run.hold("waiting for a retry of the transaction", RETRY_US);
    await run.recover();
  },
};
