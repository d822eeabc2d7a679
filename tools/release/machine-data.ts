/** Lets a release write data directories with the custom state machines of machines.ts. */
import { deepStrictEqual } from "node:assert";
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Server from "../../apps/raftarium/libraries/server.ts";
import { eventually } from "../../test/e2e/processes/spawn.ts";
import type { Checkout } from "./checkout.ts";
import type * as Machines from "./machines.ts";
import { onlyNodeOptions } from "./store-data.ts";

export interface MachineSetup {
  /** The name of the data directory. */
  readonly name: string;
  readonly machine: "values" | "values, version 2" | "journal" | "journal with context";
}

export interface RecordedMachine extends MachineSetup {
  /** The commands that the release accepted. */
  readonly accepted: readonly string[];
  /** The state that the release had, before and after a restart. */
  readonly state: readonly string[];
}

/** A node of either kind of state machine. */
interface MachineNode extends AsyncDisposable {
  readonly node: Pick<Server.EmbeddedNode, "status" | "snapshot">;
  readonly commandNames: readonly string[];
  propose(name: string): Promise<unknown>;
  state(): Promise<readonly string[]>;
}

/** Starts a node on a data directory in `folder`, with the folder's copy of machines.ts. */
export async function startMachine(
  server: typeof Server,
  folder: string,
  { name, machine }: MachineSetup,
  snapshotEntries?: number,
): Promise<MachineNode> {
  const machines = (await import(
    pathToFileURL(join(folder, "machines.mts")).href
  )) as typeof Machines;
  const options = onlyNodeOptions(join(folder, name), snapshotEntries);
  if (machine.startsWith("values")) {
    const node = await server.startNode({
      ...options,
      stateMachine: machines.defineValues(server, machine === "values" ? 1 : 2),
    });
    return {
      node,
      commandNames: machines.COMMAND_NAMES,
      propose: (command) => node.propose({ name: command, argument: machines.plainValues() }),
      state: () => node.query(),
      [Symbol.asyncDispose]: () => node.stop(),
    };
  }
  const stateMachine = {
    name: "journal",
    create: () => machines.createJournal(machine !== "journal"),
  };
  const node = await server.startNode({ ...options, stateMachine });
  return {
    node,
    commandNames: ["a", "\0\x01", "\xff\xfe"],
    propose: (command) => node.propose(Buffer.from(command, "latin1")),
    state: async () =>
      Buffer.from(await node.query(new Uint8Array(0)))
        .toString()
        .trim()
        .split("\n"),
    [Symbol.asyncDispose]: () => node.stop(),
  };
}

/** Proposes every command, and returns those that the node accepted. */
export async function proposeAll(running: MachineNode): Promise<string[]> {
  const accepted = [];
  for (const name of running.commandNames) {
    try {
      await running.propose(name);
      accepted.push(name);
    } catch (error) {
      if ((error as Server.RaftError).code !== "rejected") throw error;
    }
  }
  return accepted;
}

async function recordMachine(
  server: typeof Server,
  folder: string,
  setup: MachineSetup,
): Promise<RecordedMachine> {
  const dataDir = join(folder, setup.name);
  const inSnapshot = setup.name.endsWith("snapshot");
  let recorded: RecordedMachine;
  {
    await using running = await startMachine(server, folder, setup, inSnapshot ? 5 : undefined);
    const proposeFirst = (): Promise<unknown> => running.propose(running.commandNames[0]!);
    await proposeFirst();
    const version = setup.machine === "values, version 2" ? 2 : 1;
    await eventually(
      "the switch of versions, if the release has them",
      () => !(running.node.status().version < version),
    );
    const accepted = await proposeAll(running);
    const { appliedIndex } = running.node.status();
    const isSaved = (): boolean =>
      readdirSync(dataDir).some(
        (file) => Number(/^snapshot-(\d+)$/.exec(file)?.[1]) >= appliedIndex,
      );
    if (inSnapshot)
      await eventually("a snapshot of all commands", () => proposeFirst().then(isSaved));
    recorded = { ...setup, accepted, state: await running.state() };
  }
  await using restarted = await startMachine(server, folder, setup);
  deepStrictEqual(await restarted.state(), recorded.state);
  return recorded;
}

/** Writes the data directories and a copy of machines.ts into a folder. */
export async function recordMachines(
  checkout: Checkout,
  folder: string,
): Promise<RecordedMachine[]> {
  const server = await checkout.load<typeof Server>("apps/raftarium/libraries/server.ts");
  cpSync(join(import.meta.dirname, "machines.ts"), join(folder, "machines.mts"));
  // Versions and the context of byte-level machines were released together.
  const hasVersions = checkout.manifest.version !== "0.2.0";
  const journal = hasVersions ? "journal with context" : "journal";
  const recorded = [];
  for (const storage of ["log", "snapshot"]) {
    recorded.push(
      await recordMachine(server, folder, { name: `values-${storage}`, machine: "values" }),
      await recordMachine(server, folder, { name: `journal-${storage}`, machine: journal }),
    );
    if (!hasVersions) continue;
    const name = `migrated-${storage}`;
    await recordMachine(server, folder, { name, machine: "values" });
    recorded.push(await recordMachine(server, folder, { name, machine: "values, version 2" }));
  }
  return recorded;
}
