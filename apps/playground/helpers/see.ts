/** Prints what one node of your Raft does: node my-test.ts | npx raftarium see */
export type See = ReturnType<typeof createSee>;
type Name = string | number;

export interface Seen {
  readonly role: string;
  readonly term: number;
  /** null: for nobody. */
  readonly vote: Name | null;
  /** How many entries are committed. */
  readonly commit: number;
}

const clockUs = () => Math.round((performance.timeOrigin + performance.now()) * 1000);

/** At each start of a node. `peers`: how many there are if they are called 0, 1, 2...; else their names. */
export function createSee(node: Name, peers: number | readonly Name[], nowUs = clockUs) {
  const life = Math.random();
  let last = "";
  let known: readonly string[] = [];
  const print = (raft: string, event: object) => {
    process.stdout.write(`${JSON.stringify({ raft, node, life, us: nowUs(), ...event })}\n`);
  };
  print("start", { peers });
  return {
    /** After whatever may change something: handlers, timers, replies. `first`: the index of log[0], from 1. */
    state(state: Seen, log: readonly object[], first = 1) {
      const now = [...Array<string>(first), ...log.map((entry) => JSON.stringify(entry))];
      let from = first;
      while (from < Math.min(now.length, known.length) && now[from] === known[from]) from += 1;
      const isSame = from >= Math.max(now.length, known.length);
      const text = JSON.stringify([state, first]);
      if (isSame && text === last) return;
      [last, known] = [text, now];
      // From this index on, the log is another.
      print("state", { ...state, first, ...(!isSame && { from, log: log.slice(from - first) }) });
    },
    sent: (to: Name, message: object) => print("send", { to, message }),
    got: (from: Name, message: object) => print("got", { from, message }),
  };
}
