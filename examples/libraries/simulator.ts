/**
 * Simulates and checks a custom store: a register with one replica. Writes go to the primary and
 * are replicated asynchronously, and reads go to either copy. Each seed gives a different run, and
 * the checker decides whether its history is linearizable.
 */
import { checkLinearizable, type Operation } from "raftarium/checker";
import { createRng, Timeline } from "raftarium/simulator";

function run(seed: number): readonly Operation[] {
  const time = new Timeline();
  const rng = createRng(seed);
  const history: Operation[] = [];
  const registers: (string | null)[] = [null, null];
  /** Delivers a message after a random delay, so messages can be reordered. */
  const send = (arrive: () => void): void => time.after(rng.integer(100, 2_000), arrive);

  function write(client: number, value: string): void {
    const call = time.nowUs();
    send(() => {
      registers[0] = value;
      // This is the bug: the write is acknowledged without waiting for the replica.
      send(() => void (registers[1] = value));
      send(() => {
        const action = { kind: "put", key: "x", value } as const;
        history.push({ client, action, call, return: time.nowUs(), outcome: "ok" });
      });
    });
  }

  function read(client: number): void {
    const call = time.nowUs();
    send(() => {
      const value = registers[rng.integer(0, 1)] ?? null;
      send(() => {
        const action = { kind: "get", key: "x", value } as const;
        history.push({ client, action, call, return: time.nowUs(), outcome: "ok" });
      });
    });
  }

  for (let count = 1; count <= 10; count += 1) {
    time.after(count * 3_000, () => write(1, String(count)));
    time.after(count * 3_000 + rng.integer(0, 3_000), () => read(2));
  }
  while (time.step(1_000_000)) {
    // Process events until none is left.
  }
  return history;
}

for (let seed = 1; seed <= 100; seed += 1) {
  const { verdict, sentence } = checkLinearizable(run(seed));
  if (verdict === "illegal") {
    console.log(`seed ${seed}: ${sentence}`);
    break;
  }
}
