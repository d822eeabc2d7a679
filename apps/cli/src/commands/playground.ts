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
  type LinkView,
  type MessageKind,
  type NodeActionKind,
} from "@raftarium/faults";
import { linkFromWire } from "@raftarium/protocol";
import { rpcCallOfAction, type ActionCall } from "@raftarium/protocol/actions";
import { Health, Role } from "@raftarium/protocol/observer";
import { PlaygroundService, type GetClusterResponse } from "@raftarium/protocol/playground";
import { refuseUnused } from "@raftarium/system/command-line";
import type { Command } from "commander";
import { HOST_FAULTS, type AnyHostFault } from "@raftarium/observer";
import { EXIT_CODE, type ExitCode } from "../exit-code.ts";
import type { RunCommand, CommandContext } from "../context.ts";
import { addClientFaultCommands } from "./client-faults.ts";
import {
  parseChoice,
  parseDuration,
  parseNodeIds,
  parseNumber,
  parseInteger,
  formatTableLines,
} from "../text.ts";

const { method } = PlaygroundService;

interface LinkOptions {
  readonly cut?: boolean;
  readonly delay?: number;
  readonly jitter?: number;
  readonly drop?: number;
  readonly duplicate?: number;
  readonly kinds?: readonly MessageKind[];
  readonly both?: boolean;
}

/** Sends a playground request that has an empty response, and prints `done` on success. */
type SendAction = (call: ActionCall, done: string) => Promise<void>;

/** Adds an option or an argument for each parameter of the fault, and the action that sends them. */
function defineHostFaultCommand(command: Command, fault: AnyHostFault, send: SendAction): void {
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
      rpcCallOfAction(hostFaultAction(fault, nodeId, parameters)),
      `${fault.kind} of node ${nodeId} ${fault.command.done(parameters)}`,
    ),
  );
}

export function addPlaygroundCommands(program: Command, run: RunCommand): void {
  const sendAction: SendAction = ({ method: called, request }, done) =>
    run(({ callPlayground }) => callPlayground(called, request, () => done));
  const command = (name: string, description: string): Command =>
    program.command(name).description(description.replace(/^./, (first) => first.toUpperCase()));
  const nodeCommand = (name: string, description: string): Command =>
    command(name, description).argument("<node>", "node ID", parseInteger(1));

  program.commandsGroup("Playground nodes:");
  command("cluster", "print the processes, the speed and the link faults").action(() =>
    run(({ callPlayground }) =>
      callPlayground(method.getCluster, {}, clusterText, clusterJson, "read"),
    ),
  );
  for (const [kind, { command: described }] of Object.entries(NODE_ACTIONS)) {
    if (described === undefined) continue;
    const [name, help, done] = described;
    nodeCommand(name, help).action((nodeId: number) =>
      sendAction(
        rpcCallOfAction({ kind: kind as NodeActionKind, nodeId }),
        `node ${nodeId} ${done}`,
      ),
    );
  }
  command("add", "add a node, which becomes a voter once it has caught up").action(() =>
    run(({ callPlayground }) =>
      callPlayground(method.addNode, {}, ({ nodeId }) => `node ${nodeId} added`, idJson),
    ),
  );
  nodeCommand("wipe", "stop a node, delete its data and add it back as a new member").action(
    (wiped: number) =>
      run(({ callPlayground }) => {
        const request = { nodeId: BigInt(wiped) };
        const text = ({ nodeId }: { readonly nodeId: bigint }) =>
          `node ${wiped} wiped: it is node ${nodeId} now`;
        return callPlayground(method.wipeNode, request, text, idJson);
      }),
  );
  for (const fault of HOST_FAULTS) {
    defineHostFaultCommand(nodeCommand(fault.kind, fault.command.help), fault, sendAction);
  }
  program.commandsGroup("Playground network:");
  addLinkCommands(command, sendAction, run);
  program.commandsGroup("Playground clients:");
  addClientFaultCommands(program, run);
  program.commandsGroup("Playground time:");
  command("speed", "set the speed of cluster time (1 is real time, 0.05 is 20 times slower)")
    .argument(
      "<factor>",
      `speed factor, from ${SPEED_MIN} to ${SPEED_MAX}`,
      parseNumber(SPEED_MIN, SPEED_MAX),
    )
    .action((speed: number) =>
      sendAction({ method: method.setSpeed, request: { speed } }, `speed ${speed}`),
    );
  command("freeze", "freeze cluster time").action(() =>
    sendAction({ method: method.freeze, request: {} }, "frozen"),
  );
  command("thaw", "resume cluster time").action(() =>
    sendAction({ method: method.thaw, request: {} }, "thawed"),
  );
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
  sendAction: SendAction,
  run: RunCommand,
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
      run(async (context) => {
        const { cut, delay, jitter, drop, duplicate } = options;
        if (![cut, delay, jitter, drop, duplicate].some(Boolean))
          refuseUnused(link, ["kinds"], "without a fault, so the whole link is healed");
        const exitCode = await setLink(context, source, target, options);
        if (options.both !== true || exitCode !== EXIT_CODE.ok) return exitCode;
        return setLink(context, target, source, options);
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
      return sendAction(rpcCallOfAction({ kind: "partition", groups }), done);
    });
  command("heal", "heal all links, and end the faults of all clients").action(() =>
    sendAction(rpcCallOfAction({ kind: "heal" }), "all links healed"),
  );
}

const idJson = ({ nodeId }: { readonly nodeId: bigint }): object => ({ nodeId: Number(nodeId) });

/** Sets the faults of one link. With no options set, this heals the link. */
function setLink(
  { callPlayground }: CommandContext,
  source: number,
  target: number,
  options: LinkOptions,
): Promise<ExitCode> {
  const { cut = false, delay = 0, jitter = 0, drop = 0, duplicate = 0, kinds = [] } = options;
  const fault = { cut, delayMs: delay, jitterMs: jitter, dropRate: drop, duplicateRate: duplicate };
  const link = { source, target, ...fault, messageKinds: kinds };
  const { method: called, request } = rpcCallOfAction({ kind: "link", link });
  const done = `link ${source} to ${target} ${isFaulty(link) ? "set" : "healed"}`;
  return callPlayground(called, request, () => done);
}

/** Converts an enum name to kebab case, such as `PRE_CANDIDATE` to `pre-candidate`. */
const toKebabCase = (name: string): string => name.toLowerCase().replaceAll("_", "-");

function enumName(names: Readonly<Record<string, number>>, value: number): string {
  return toKebabCase(Object.keys(names).find((name) => names[name] === value) ?? "unknown");
}

const parseKind = parseChoice(MESSAGE_KINDS);

type Groups = readonly (readonly number[])[];

const collectGroups = (text: string, before: Groups = []): Groups => [
  ...before,
  parseNodeIds(text),
];

const clusterJson = ({ speed, frozen, nodes, links }: GetClusterResponse): object => ({
  speed,
  frozen,
  nodes: nodes.map((node) => ({
    nodeId: Number(node.id),
    address: node.address,
    pid: node.pid,
    incarnation: Number(node.incarnation),
    health: enumName(Health, node.health),
    role: enumName(Role, node.role),
    term: Number(node.term),
    leaderId: Number(node.leaderId),
    commitIndex: Number(node.commitIndex),
    appliedIndex: Number(node.appliedIndex),
    lastIndex: Number(node.lastIndex),
  })),
  links: links.map(linkFromWire),
});

/** Returns one line for each distinct fault, which lists the links that have it. */
function formatLinkFaults(links: readonly LinkView[]): string[] {
  const groups = new Map<string, string[]>();
  for (const link of links.filter(isFaulty)) {
    const { delayMs, jitterMs, dropRate, duplicateRate, messageKinds } = link;
    const faults = [
      delayMs > 0 && `delay ${delayMs} ms`,
      jitterMs > 0 && `jitter ${jitterMs} ms`,
      dropRate > 0 && `drop ${dropRate}`,
      duplicateRate > 0 && `duplicate ${duplicateRate}`,
    ];
    const kinds = messageKinds.length === 0 ? "" : ` (only ${messageKinds.join(", ")})`;
    const fault = `${link.cut ? "cut" : faults.filter(Boolean).join(", ")}${kinds}`;
    groups.set(fault, [...(groups.get(fault) ?? []), `${link.source} to ${link.target}`]);
  }
  return [...groups].map(([fault, names]) => `${fault}: ${names.join(", ")}`);
}

function clusterText({ nodes, speed, frozen, links }: GetClusterResponse): string {
  const header = "NODE ADDRESS PID HEALTH ROLE TERM LEADER COMMITTED LAST".split(" ");
  const rows = nodes.map((node) => [
    node.id,
    node.address,
    node.pid || "-",
    enumName(Health, node.health),
    enumName(Role, node.role),
    node.term,
    node.leaderId || "-",
    node.commitIndex,
    node.lastIndex,
  ]);
  return [
    ...formatTableLines(header, rows),
    `speed ${speed}${frozen ? ", frozen" : ""}`,
    ...formatLinkFaults(links.map(linkFromWire)),
  ].join("\n");
}
