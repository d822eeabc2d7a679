/**
 * Parses the URL options of a simulated run that only challenges, exercises and the rules panel
 * set.
 */
import { parseStartingLogs } from "@raftarium/lessons/challenges";
import type { SimulatedRun } from "@raftarium/sim-cluster";
import { isRemovableRule, REMOVABLE_RULES } from "@raftarium/sim-cluster/variants";

const BATCH_MAX = 4096;

function fail(name: string, expected: string, found: string): never {
  throw new Error(`This link is damaged: expected '${name}' to be ${expected}, got ${found}.`);
}

/** Throws an error with a user-facing message if an option is invalid. */
export function readRunOptions(parameters: URLSearchParams): Partial<SimulatedRun> {
  const options: { -readonly [Name in keyof SimulatedRun]?: SimulatedRun[Name] } = {};
  const rule = parameters.get("without");
  if (isRemovableRule(rule)) options.missingRule = rule;
  else if (rule !== null) fail("without", `one of ${REMOVABLE_RULES.join(", ")}`, rule);
  const elections = parameters.get("elections");
  if (elections === "basic") options.basicElections = true;
  else if (elections !== null) fail("elections", "basic", elections);
  const registration = parameters.get("registration");
  if (registration === "off") options.skipsRegistration = true;
  else if (registration !== null) fail("registration", "off", registration);
  const batch = parameters.get("batch");
  if (batch !== null) {
    const count = Number(batch);
    if (Number.isInteger(count) && count >= 1 && count <= BATCH_MAX)
      options.entriesPerAppendMax = count;
    else fail("batch", `a whole number from 1 to ${BATCH_MAX}`, batch);
  }
  const logs = parameters.get("logs");
  if (logs !== null) {
    options.logs = parseStartingLogs(logs.replaceAll("_", "\n").replaceAll(".", " "));
    options.nodeCount = options.logs.length;
  }
  return options;
}
