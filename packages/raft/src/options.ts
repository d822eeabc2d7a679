/** Validation of the options passed to `createRaft`. */
import { formatFound, requireBytes } from "./inputs.ts";
import { isValidConfiguration } from "./quorum.ts";
import type { RaftOptions } from "./types.ts";

/**
 * Validates the options and the recovered state.
 *
 * @throws RangeError that names the invalid option, the expected value and the actual value.
 */
export function validateOptions(options: RaftOptions): void {
  atLeast("id", options.id, 1);
  atLeast("incarnation", options.incarnation, 1);
  atLeast("heartbeatTicks", options.heartbeatTicks, 1);
  // Require at least two heartbeat intervals, so that a single lost heartbeat does not trigger an
  // election.
  atLeast("electionTicksMin", options.electionTicksMin, 2 * options.heartbeatTicks);
  atLeast("electionTicksMax", options.electionTicksMax, options.electionTicksMin);
  atLeast("entriesPerAppendMax", options.entriesPerAppendMax, 1);
  atLeast("bytesPerAppendMax", options.bytesPerAppendMax, 1);
  atLeast("inflightAppendsMax", options.inflightAppendsMax, 1);
  atLeast("inflightBytesMax", options.inflightBytesMax, 1);
  atLeast("uncommittedBytesMax", options.uncommittedBytesMax, 1);
  atLeast("snapshotChunkBytes", options.snapshotChunkBytes, 1);
  atLeast("trailingEntries", options.trailingEntries, 0);
  atLeast("priority", options.priority, 0);
  if (options.leaseReads && !options.checkQuorum) {
    throwInvalidOption("leaseReads", "off while checkQuorum is off: the lease depends on it", "on");
  }
  if (!isValidConfiguration(options.initialConfiguration)) {
    const { voters, learners } = options.initialConfiguration;
    const got = `voters ${voters.join(", ")}; learners ${learners.join(", ")}`;
    throwInvalidOption(
      "initialConfiguration",
      "voters (and learners), each node once, ids from 1 up",
      got,
    );
  }
  const { hardState, entries } = options.recovered;
  atLeast("recovered.hardState.commitIndex", hardState.commitIndex, 0);
  if (hardState.votedFor !== null) atLeast("recovered.hardState.votedFor", hardState.votedFor, 1);
  for (const { data } of entries) requireBytes(data, "a recovered entry's data");
  // An entry is never written before the hard state of its term.
  atLeast("recovered.hardState.term", hardState.term, entries.at(-1)?.term ?? 0);
}

function atLeast(name: string, value: number, min: number): void {
  if (!Number.isSafeInteger(value) || value < min) {
    throwInvalidOption(name, `a whole number from ${min} up`, formatFound(value));
  }
}

function throwInvalidOption(name: string, expected: string, got: string): never {
  throw new RangeError(`cannot create the core: ${name}: expected ${expected}, got ${got}`);
}
