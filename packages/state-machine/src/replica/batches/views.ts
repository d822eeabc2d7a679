/** Describes a definition's batches and timers to observers. */
import { concatenateBytes, labelOf } from "@raftarium/bytes";
import { readCommand, type StateMachine } from "@raftarium/node";
import type { BatchCommandView, BatchView, PendingTimersView } from "@raftarium/node";
import { describeEffects } from "../../effects/describe.ts";
import type { DefinedReplica } from "../../machine/defined-replica.ts";
import type { VersionedMachine } from "../../machine/versions.ts";
import { decodeFailedAttempt, isFailedAttempt } from "../../timers/attempts.ts";
import { isJob } from "../../timers/jobs.ts";
import { dueTime, encodeTimerCommand, retryTime, type Timer } from "../../timers/timers.ts";
import { formatRejection, formatValue, shortenError } from "../../values/display.ts";
import { isRejection } from "../../values/encoding.ts";
import { parseEffects, readBatchBody, readBatchPart } from "../base/batch-format.ts";
import type { BatchBody, BatchCommand, BatchPart } from "../base/batch-format.ts";

type Describer = Pick<StateMachine<unknown>, "describe"> &
  Partial<Pick<DefinedReplica, "readState">>;

/** Every view of a node includes its newest entries and its timers, so these lists must stay short. */
const [COMMANDS_MAX, TIMERS_MAX] = [5, 20];
/** Larger effects are not parsed, which would delay the node. */
const EFFECTS_BYTES_MAX = 256 * 1024;
const NO_COMMANDS: BatchBody = { timeMs: 0, commands: [], effects: new Uint8Array(0) };

/** Returns the application's command, or null for a session entry. */
function commandOf({ bytes }: BatchCommand): Uint8Array | null {
  const read = readCommand(bytes);
  return "command" in read ? read.command : null;
}

/** Returns null if the part has only session entries. */
export function describeBatch(part: BatchPart, machine: Describer): BatchView | null {
  const body = part.offset > 0 ? NO_COMMANDS : readBatchBody(part.data);
  const commands = body.commands.filter((each) => commandOf(each) !== null);
  const isComplete = part.offset === 0 && part.isLast;
  if (commands.length === 0 && isComplete) return null;
  const count = (matches: (command: BatchCommand) => boolean): number =>
    commands.filter(matches).length;
  const failedAttemptCount = count(({ result }) => result !== null && isFailedAttempt(result));
  return {
    commands: describeCommands(commands.slice(0, COMMANDS_MAX), body, isComplete, machine),
    count: commands.length,
    rejectedCount:
      count(({ result }) => result !== null && isRejection(result)) - failedAttemptCount,
    skippedCount: count(({ result }) => result === null),
    timerCount: count(({ timerKey }) => timerKey !== null) - failedAttemptCount,
    ...(failedAttemptCount > 0 && { failedAttemptCount }),
  };
}

/** Describes the command at a position of the batch that these entries hold. */
export function describeBatchCommand(
  entries: readonly Uint8Array[],
  position: number,
  machine: Describer,
): BatchCommandView {
  const body = readBatchBody(concatenateBytes(entries.map((each) => readBatchPart(each).data)));
  return describeCommands([body.commands[position]!], body, true, machine)[0]!;
}

function describeCommands(
  commands: readonly BatchCommand[],
  body: BatchBody,
  isComplete: boolean,
  machine: Describer,
): BatchCommandView[] {
  const isSmall = isComplete && body.effects.length <= EFFECTS_BYTES_MAX;
  const effects = isSmall ? parseEffects(body) : null;
  const executed = body.commands.filter(({ result }) => result !== null);
  return commands.map((logged): BatchCommandView => {
    const { result, timerKey } = logged;
    const command = commandOf(logged);
    if (command === null) return { description: "a session entry", returned: "", changes: [] };
    if (result !== null && isFailedAttempt(result)) {
      const { attempt, message } = decodeFailedAttempt(result);
      const description = `attempt ${attempt} of the job ${formatValue(timerKey)}`;
      return { description, error: message, changes: [], isFailedAttempt: true };
    }
    const description = machine.describe(command);
    if (result === null) return { description, changes: [] };
    const error = formatRejection(result);
    const describeChanges = (state?: object): string[] =>
      effects === null ? ["…"] : describeEffects(effects[executed.indexOf(logged)]!, state);
    return {
      description,
      ...(error === "" ? { returned: labelOf(result) } : { error }),
      ...(timerKey !== null && { timerKey: formatValue(timerKey) }),
      changes: machine.readState?.(describeChanges) ?? describeChanges(),
    };
  });
}

/** Returns a function that describes the machine's timers, with the same object until they change. */
export function createTimerDescriber(machine: VersionedMachine): () => PendingTimersView {
  let listed: readonly Timer[] = [];
  let view: PendingTimersView = { earliest: [], count: 0, failingCount: 0 };
  return () => {
    const timers = machine.timers();
    const { size: count, failingCount, jobCount, failingJobCount } = timers;
    const earliest = timers.earliest(TIMERS_MAX);
    const hasSameCounts =
      count === view.count &&
      failingCount === view.failingCount &&
      jobCount === (view.jobCount ?? 0) &&
      failingJobCount === (view.failingJobCount ?? 0);
    if (hasSameCounts && earliest.every((timer, at) => timer === listed[at])) return view;
    const described = earliest.map(
      (timer) =>
        view.earliest[listed.indexOf(timer)] ?? {
          key: formatValue(timer.key),
          command: machine.describe(encodeTimerCommand(timer)),
          ...(isJob(timer)
            ? { dueMs: retryTime(timer) ?? 0, isJob: true }
            : { dueMs: dueTime(timer) }),
          setMs: timer.setMs,
          attempts: timer.failure?.attempts ?? 0,
          error: shortenError(timer.failure?.error ?? ""),
        },
    );
    [listed, view] = [
      earliest,
      {
        earliest: described,
        count,
        failingCount,
        ...(jobCount > 0 && { jobCount }),
        ...(failingJobCount > 0 && { failingJobCount }),
      },
    ];
    return view;
  };
}
