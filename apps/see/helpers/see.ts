/** Logs the events of one Raft node. Usage: node my-test.ts | raftarium see */
export type See = ReturnType<typeof createSee>;
type Name = string | number;

export interface Seen {
  readonly role: string;
  readonly term: number;
  /** The candidate voted for in this term, or null if there is none. */
  readonly vote: Name | null;
  /** The number of committed entries. */
  readonly commit: number;
}

const clockUs = () => Math.round((performance.timeOrigin + performance.now()) * 1000);

/**
 * Call at each start of a node. `peers` is the node names, or their count if they are 0, 1, 2...
 */
export function createSee(node: Name, peers: number | readonly Name[], nowUs = clockUs) {
  const life = Math.random();
  let last = "";
  let known: readonly string[] = [];
  const print = (raft: string, event: object) => {
    process.stdout.write(`${JSON.stringify({ raft, node, life, us: nowUs(), ...event })}\n`);
  };
  print("start", { peers });
  return {
    /** Call after each handler, timer and reply. `first` is the 1-based index of log[0]. */
    state(state: Seen, log: readonly object[], first = 1) {
      const now = [...Array<string>(first), ...log.map((entry) => JSON.stringify(entry))];
      let from = first;
      while (from < Math.min(now.length, known.length) && now[from] === known[from]) from += 1;
      const isSame = from >= Math.max(now.length, known.length);
      const text = JSON.stringify([state, first]);
      if (isSame && text === last) return;
      [last, known] = [text, now];
      // Only the log suffix that changed is printed.
      print("state", { ...state, first, ...(!isSame && { from, log: log.slice(from - first) }) });
    },
    sent: (to: Name, message: object) => print("send", { to, message }),
    got: (from: Name, message: object) => print("got", { from, message }),
    /** Call for each entry that the state machine applies, in that order. */
    applied: (index: number, command: unknown) => print("applied", { index, command }),
    /** Call when the state machine loads a snapshot that ends at `index`. */
    restored: (index: number) => print("applied", { index, snapshot: true }),
    /** Marks the node as stopped. Whatever it prints afterward is not held against it. */
    stop: () => print("stop", {}),
  };
}
