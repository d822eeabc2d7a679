/** Test helpers for nodes with registered data directories. Node N has directory id 100 + N. */
import { encodeConfiguration } from "../src/index.ts";
import type { Configuration, Entry, Message, NodeId, RaftOptions, Sender } from "../src/index.ts";
import { appendResponse } from "../src/testing/messages.ts";
import { Driver, command, optionsFor, recovered, voters } from "./driver.ts";

export const directories = { 1: 101, 2: 102, 3: 103 };
export const registeredConfiguration: Configuration = {
  ...voters(1, 2, 3),
  identities: { clusterId: 101, directories },
};

export function configurationEntry(
  index: number,
  term: number,
  configuration: Configuration,
): Entry {
  return { index, term, kind: "configuration", data: encodeConfiguration(configuration) };
}

/** Creates node `id` with a log that registers the directory ids of all members. */
export function member(id: NodeId, overrides: Partial<RaftOptions> = {}): Driver {
  const entries = [command(1, 1), configurationEntry(2, 1, registeredConfiguration), command(3, 1)];
  const recoveredState = recovered(1, entries, { commitIndex: 2 });
  return new Driver(
    optionsFor(id, { directoryId: 100 + id, recovered: recoveredState, ...overrides }),
  );
}

export function receive(node: Driver, from: NodeId, message: Message, sender: Partial<Sender>) {
  const whole = { directoryId: 100 + from, clusterId: 0, targetDirectoryId: 0, ...sender };
  return node.step({ kind: "message", from, message, sender: whole });
}

export function acknowledge(
  node: Driver,
  from: NodeId,
  matchIndex: number,
  sender: Partial<Sender> = {},
) {
  const { term } = node.raft.basicStatus();
  return receive(node, from, appendResponse(term, { matchIndex }), sender);
}
