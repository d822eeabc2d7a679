/**
 * Defines the playground commands, which inject process, disk, clock and network faults and control
 * cluster time.
 */
import {
  hostFaultAction,
  MESSAGE_KINDS,
  NODE_ACTIONS,
  SPEED_MAX,
  SPEED_MIN,
  isFaulty,
  type MessageKind,
  type NodeActionKind,
} from "@raftarium/faults";
import { refuseUnused } from "@raftarium/system/command-line";
import type { Command } from "commander";
import { HOST_FAULTS, type AnyHostFault } from "@raftarium/observer";
import { EXIT_CODE, type ExitCode } from "../exit-code.ts";
import type { RunCommand, CommandContext } from "../context.ts";
import { addClientFaultCommands } from "./client-faults.ts";
import {
  createPlaygroundRunner,
  type PlaygroundRequests,
  type PlaygroundRunner,
} from "./playground-loader.ts";
import { parseChoice, parseDuration, parseNodeIds, parseNumber, parseInteger } from "../text.ts";

interface LinkOptions {
  readonly cut?: boolean;
  readonly delay?: number;
  readonly jitter?: number;
  readonly drop?: number;
  readonly duplicate?: number;
  readonly kinds?: readonly MessageKind[];
  readonly both?: boolean;
}

/** Adds an option or an argument for each parameter of the fault, and the action that sends them. */
function defineHostFaultCommand(
  command: Command,
  fault: AnyHostFault,
  { send }: PlaygroundRunner,
): void {
  const parameters = { ...fault.none };
  for (const [name, { usage, help, range }] of Object.entries(fault.parameters)) {
    const [min, max] = range ?? [0, Number.MAX_VALUE];
    const parse = usage.endsWith("<duration>") ? parseDuration : parseNumber(min, max);
    const isFlag = typeof fault.none[name] === "boolean";
    const store = (text: string) => (parameters[name] = isFlag || parse(text));
    const description = range === undefined ? help : `${help}, from ${min} to ${max}`;
    if (usage.startsWith("--")) command.option(usage, description, store);
    else command.argument(usage, description, store);
  }
  command.action((nodeId: number) =>
    send(
      hostFaultAction(fault, nodeId, parameters),
      `${fault.kind} of node ${nodeId} ${fault.command.done(parameters)}`,
    ),
  );
}

export function addPlaygroundCommands(program: Command, runCommand: RunCommand): void {
  const playground = createPlaygroundRunner(runCommand);
  const { run, send } = playground;
  const command = (name: string, description: string): Command =>
    program.command(name).description(description.replace(/^./, (first) => first.toUpperCase()));
  const nodeCommand = (name: string, description: string): Command =>
    command(name, description).argument("<node>", "node ID", parseInteger(1));

  program.commandsGroup("Playground nodes:");
  command("cluster", "print the processes, the speed and the link faults").action(() =>
    run(({ printCluster }, context) => printCluster(context)),
  );
  for (const [kind, { command: described }] of Object.entries(NODE_ACTIONS)) {
    if (described === null) continue;
    const { name, help, success } = described;
    nodeCommand(name, help).action((nodeId: number) =>
      send({ kind: kind as NodeActionKind, nodeId }, `node ${nodeId} ${success}`),
    );
  }
  command("add", "add a node, which becomes a voter once it has caught up").action(() =>
    run(({ addNode }, context) => addNode(context)),
  );
  nodeCommand("wipe", "stop a node, delete its data and add it back as a new member").action(
    (nodeId: number) => run(({ wipeNode }, context) => wipeNode(context, nodeId)),
  );
  for (const fault of HOST_FAULTS) {
    defineHostFaultCommand(nodeCommand(fault.kind, fault.command.help), fault, playground);
  }
  program.commandsGroup("Playground network:");
  addLinkCommands(command, playground);
  program.commandsGroup("Playground clients:");
  addClientFaultCommands(program, playground);
  program.commandsGroup("Playground time:");
  command("speed", "set the speed of cluster time (1 is real time, 0.05 is 20 times slower)")
    .argument(
      "<factor>",
      `speed factor, from ${SPEED_MIN} to ${SPEED_MAX}`,
      parseNumber(SPEED_MIN, SPEED_MAX),
    )
    .action((speed: number) => run(({ setSpeed }, context) => setSpeed(context, speed)));
  command("freeze", "freeze cluster time").action(() =>
    run(({ freeze }, context) => freeze(context)),
  );
  command("thaw", "resume cluster time").action(() => run(({ thaw }, context) => thaw(context)));
}

export function addRecordingCommand(program: Command, run: RunCommand): void {
  program
    .command("recording")
    .description(
      "Print the events in a recording saved by --recording, the simulator or the web UI",
    )
    .argument("<file>", "recording file, or - for standard input")
    .action((file: string) =>
      run(async (context) => {
        // Load this module lazily, so that other commands start faster.
        const { describeRecording } = await import("../describe-recording.ts");
        return describeRecording(context, file);
      }),
    );
}

function addLinkCommands(
  command: (name: string, description: string) => Command,
  { run, send }: PlaygroundRunner,
): void {
  command("link", "inject faults into the link from one node to another; without options, heal it")
    .argument("<source>", "ID of the sending node", parseInteger(1))
    .argument("<target>", "ID of the receiving node", parseInteger(1))
    .option("--cut", "drop all messages")
    .option(
      "--delay <duration>",
      "delay messages by this much cluster time, such as 100ms",
      parseDuration,
    )
    .option("--jitter <duration>", "add a random delay of up to this duration", parseDuration)
    .option("--drop <rate>", "probability of dropping a message, from 0 to 1", parseNumber(0, 1))
    .option(
      "--duplicate <rate>",
      "probability of duplicating a message, from 0 to 1",
      parseNumber(0, 1),
    )
    .option("--kinds <list>", "affect only these message kinds: append,heartbeat,vote…", (text) =>
      text.split(",").map(parseKind),
    )
    .option("--both", "apply the faults in both directions")
    .addHelpText("after", "\nExample:\n  raft-client link 1 2 --delay 200ms --drop 0.1 --both")
    .action((source: number, target: number, options: LinkOptions, link: Command) =>
      run(async (requests, context) => {
        const { cut, delay, jitter, drop, duplicate } = options;
        if (![cut, delay, jitter, drop, duplicate].some(Boolean))
          refuseUnused(link, ["kinds"], "without a fault, so the whole link is healed");
        const exitCode = await setLink(requests, context, source, target, options);
        if (options.both !== true || exitCode !== EXIT_CODE.ok) return exitCode;
        return setLink(requests, context, target, source, options);
      }),
    );
  command("partition", "partition the network into groups of nodes")
    .argument(
      "<groups...>",
      "groups of node IDs, such as 1,2 3,4,5; unlisted nodes are isolated",
      collectGroups,
    )
    .action((groups: Groups) => {
      const done = `partitioned: ${groups.map((ids) => ids.join(",")).join(" | ")}`;
      return send({ kind: "partition", groups }, done);
    });
  command("heal", "heal all links, and end the faults of all clients").action(() =>
    send({ kind: "heal" }, "all links healed"),
  );
}

/** Sets the faults of one link. With no options set, this heals the link. */
function setLink(
  { sendAction }: PlaygroundRequests,
  context: CommandContext,
  source: number,
  target: number,
  options: LinkOptions,
): Promise<ExitCode> {
  const { cut = false, delay = 0, jitter = 0, drop = 0, duplicate = 0, kinds = [] } = options;
  const fault = { cut, delayMs: delay, jitterMs: jitter, dropRate: drop, duplicateRate: duplicate };
  const link = { source, target, ...fault, messageKinds: kinds };
  const done = `link ${source} to ${target} ${isFaulty(link) ? "set" : "healed"}`;
  return sendAction(context, { kind: "link", link }, done);
}

const parseKind = parseChoice(MESSAGE_KINDS);

type Groups = readonly (readonly number[])[];

const collectGroups = (text: string, before: Groups = []): Groups => [
  ...before,
  parseNodeIds(text),
];
