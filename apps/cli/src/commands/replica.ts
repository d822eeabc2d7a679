/** Defines `repair` and `reset-time`, which operate on the replicas of a custom state machine. */
import { withKind } from "@raftarium/client";
import { ReplicaService } from "@raftarium/protocol/machine";
import type { Command } from "commander";
import type { CommandContext, RunCommand } from "../context.ts";
import type { ExitCode } from "../exit-code.ts";
import { parseInteger } from "../text.ts";

/** The default timeout of `repair`, which copies the whole state. */
const REPAIR_TIMEOUT_MS = 3_600_000;

export function addReplicaCommands(program: Command, run: RunCommand): void {
  program
    .command("repair")
    .description("Replace the state of a diverged node with that of a healthy member")
    .option(
      "--from <node>",
      "make this member's state the cluster's; all others copy it",
      parseInteger(1),
    )
    .addHelpText(
      "after",
      "\nCorrect the cause first. A node keeps the state that it replaces in its data directory.\n\n" +
        "Examples:\n  raft-client --endpoints 127.0.0.1:7103 repair\n  raft-client repair --from 1",
    )
    .action(({ from }: { readonly from?: number }) => run((context) => repair(context, from)));
  program
    .command("reset-time")
    .description("Set a custom state machine's time to the voters' clocks, even if that lowers it")
    .action(() =>
      run(({ callCluster }) =>
        callCluster(
          (client) => client.call(ReplicaService.method.resetTime, {}, withKind("repeatable", {})),
          ({ index, warning }) =>
            `The time was reset at index ${index}.${warning && `\nWarning: ${warning}`}`,
          ({ index, warning }) => ({ index: Number(index), ...(warning !== "" && { warning }) }),
        ),
      ),
    );
}

async function repair(
  { options, usage, callCluster }: CommandContext,
  sourceId?: number,
): Promise<ExitCode> {
  const { endpoints, waitMsMax } = options;
  if (sourceId === undefined && endpoints.length !== 1) {
    return usage(
      `expected --endpoints to name only the node to repair, got ${endpoints.length} endpoints`,
    );
  }
  const request = { sourceId: BigInt(sourceId ?? 0) };
  const timeoutMs = waitMsMax ?? REPAIR_TIMEOUT_MS;
  return callCluster(
    (client) => client.call(ReplicaService.method.repair, request, { timeoutMs }),
    ({ index }) =>
      sourceId === undefined
        ? `${endpoints[0]} has the cluster's state as of index ${index}.`
        : `The state of node ${sourceId} is the cluster's. The other members copy it by themselves.`,
    ({ index }) => ({ index: Number(index) }),
  );
}
