/**
 * Counts leader changes since the process started, including those before the metrics module is
 * loaded.
 */
import type { NodeId, Term } from "@raftarium/node";

export class LeaderChanges {
  /** The number of terms whose leader this node has known. The first leader counts, as in etcd. */
  count = 0;
  #countedTerm: Term = 0;

  observe({ term, leaderId }: { readonly term: Term; readonly leaderId: NodeId | null }): void {
    if (leaderId === null || term === this.#countedTerm) return;
    this.#countedTerm = term;
    this.count += 1;
  }
}
