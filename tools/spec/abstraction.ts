/** Converts the core's values into those of the specification. */
import { crc32 } from "node:zlib";
import { decodeConfiguration, isRetiredId } from "@raftarium/raft";
import type * as Raft from "@raftarium/raft";
import { variant } from "./specification.ts";
import type * as Spec from "./specification.ts";
import { ValueSet, type Variant } from "./values.ts";

/** Memoizes a conversion, so that most comparisons of its results succeed on object identity. */
function cached<From extends object, To>(convert: (value: From) => To): (value: From) => To {
  const results = new WeakMap<From, To>();
  return (value) => results.get(value) ?? results.set(value, convert(value)).get(value)!;
}

function byId<Value>(values: Readonly<Record<number, Value>>): Map<number, Value> {
  return new Map(Object.entries(values).map(([id, value]) => [Number(id), value]));
}

export const configOf = cached((configuration: Raft.Configuration): Spec.Config => {
  const { voters, votersOutgoing, learners, addresses, identities } = configuration;
  const members = [...voters, ...votersOutgoing, ...learners];
  const highestId = Math.max(0, ...members, ...Object.keys(addresses).map(Number));
  const ids = Array.from({ length: highestId }, (_, at) => at + 1);
  return {
    voters: ValueSet.of(voters),
    outgoing: ValueSet.of(votersOutgoing),
    learners: ValueSet.of(learners),
    usedIds: new ValueSet(
      ids.filter((id) => members.includes(id) || isRetiredId(configuration, id)),
    ),
    addresses: byId(addresses),
    directories: byId(identities?.directories ?? {}),
    clusterId: identities?.clusterId ?? 0,
  };
});

export const commandOf = cached((data: Uint8Array): number => crc32(data));

export const entryOf = cached(({ term, kind, data }: Raft.Entry): Spec.Entry => {
  if (kind === "no-op") return { term, content: variant("NoOp") };
  if (kind === "command") return { term, content: variant("Command", commandOf(data)) };
  return { term, content: variant("Membership", configOf(decodeConfiguration(data)!)) };
});

export const snapshotOf = cached(
  ({ index, term, configuration, configurationIndex }: Raft.SnapshotMetadata): Spec.Snapshot => ({
    index,
    term,
    config: configOf(configuration),
    configIndex: configurationIndex,
  }),
);

export function storedStateOf({ recovered, initialConfiguration }: Raft.RaftOptions): Spec.Stored {
  const { hardState, snapshot, entries } = recovered;
  const initial = { index: 0, term: 0, configuration: initialConfiguration, configurationIndex: 0 };
  const log = { base: snapshotOf(snapshot ?? initial), entries: entries.map(entryOf) };
  const { term, votedFor, commitIndex } = hardState;
  return { term, votedFor: votedFor ?? 0, commitIndex, log };
}

export function senderOf(id: Raft.NodeId, sender: Raft.Sender | undefined): object {
  const { directoryId = 0, clusterId = 0, targetDirectoryId = 0 } = sender ?? {};
  return { id, directory: directoryId, clusterId, targetDirectory: targetDirectoryId };
}

export function messageOf(target: Raft.NodeId, message: Raft.Message): Spec.Message {
  return { target, term: message.term, body: bodyOf(message) };
}

const REFUSAL = variant("Refusal");

function bodyOf(message: Raft.Message): Variant {
  switch (message.type) {
    case "request-vote": {
      const end = { lastTerm: message.lastLogTerm, lastIndex: message.lastLogIndex };
      return variant(message.preVote ? "RequestPreVote" : "RequestVote", end);
    }
    case "request-vote-response":
      return message.voteGranted ? variant(message.preVote ? "PreVote" : "Vote") : REFUSAL;
    case "timeout-now":
      return variant("TimeoutNow");
    case "append-entries":
      return variant("AppendEntries", {
        prevIndex: message.prevLogIndex,
        prevTerm: message.prevLogTerm,
        entries: message.entries.map(entryOf),
        commit: message.leaderCommit,
        round: message.readRound,
      });
    case "append-entries-response": {
      const matchIndex = message.success ? message.matchIndex : 0;
      return variant("AppendResponse", { matchIndex, round: message.readRound });
    }
    case "install-snapshot":
      return variant("InstallSnapshot", snapshotOf(message.snapshot));
    case "install-snapshot-response":
      return message.done ? variant("SnapshotResponse", message.snapshotIndex) : REFUSAL;
    case "read-index":
      return variant("ReadIndex", message.requestId);
    case "read-index-response": {
      const { requestId, index } = message;
      return index === 0 ? REFUSAL : variant("ReadResponse", { requestId, index });
    }
  }
}
