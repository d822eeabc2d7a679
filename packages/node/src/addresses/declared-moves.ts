/**
 * Derives the moves (address changes) that an operator has declared by editing `peers` between two
 * starts of a node. An unchanged entry is never treated as a move, however stale it is.
 */
import { loggedState } from "@raftarium/raft";
import type { Addresses, NodeId, RecoveredState } from "@raftarium/raft";
import type { DeclaredMove, DeclaredMoves, RaftStatus } from "./types.ts";

/** A node's record of its configuration file, which it keeps between two starts. */
export interface AddressRecord {
  /** The addresses in `peers`. */
  readonly file: Addresses;
  /** The entries of `file` whose move is pending. */
  readonly moves: DeclaredMoves;
}

/**
 * Returns the record for a node that starts with `file` as the addresses in `peers`.
 *
 * @param before the previous record. If it is null, every entry counts as changed, so do not pass
 *   null on a node's first start.
 */
export function declareMoves(
  file: Addresses,
  before: AddressRecord | null,
  recovered: RecoveredState,
): AddressRecord {
  const { hardState, entries, snapshot } = recovered;
  const moves: Record<NodeId, DeclaredMove> = {};
  const committedEntries = entries.filter(({ index }) => index <= hardState.commitIndex);
  const active = loggedState(recovered).configuration?.addresses;
  // A snapshot from before the first configuration entry has only a copy of this node's own file.
  const base = snapshot?.configurationIndex === 0 ? null : snapshot;
  const committed = loggedState({
    hardState,
    snapshot: base,
    entries: committedEntries,
  }).configuration;
  for (const [key, to] of Object.entries(file)) {
    const nodeId = Number(key);
    // An uncommitted entry with the new address may still be truncated.
    const from = (active?.[nodeId] === to ? committed?.addresses : active)?.[nodeId] ?? "";
    const changed = from === to ? undefined : { from, to };
    const move = before?.file[nodeId] === to ? before.moves[nodeId] : changed;
    if (move !== undefined) moves[nodeId] = move;
  }
  return { file, moves };
}

/** Returns the record without the moves that a running node no longer reports as pending. */
export function withPendingMoves(
  { file, moves }: AddressRecord,
  { namedAddresses = {} }: Pick<RaftStatus, "namedAddresses">,
): AddressRecord {
  const pending = Object.entries(moves).filter(([nodeId]) => nodeId in namedAddresses);
  return { file, moves: Object.fromEntries(pending) };
}
