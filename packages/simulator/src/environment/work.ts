/**
 * What requests for all keys cost a node. A store of millions is too large to simulate; the time that it
 * takes is not.
 */
import type { KvMachine, RangeRequest } from "@raftarium/kv";
import type { Steps } from "@raftarium/node";
import { wideDelete } from "../base/commands.ts";

/** Of one step; a real one takes a tenth of it. */
const STEP_US = 10_000;

/** Computes for so long: meanwhile the process hears and says nothing. */
type Occupy = (us: number) => void;

export function isWide({ rangeEnd = new Uint8Array(0) }: RangeRequest): boolean {
  return rangeEnd.length > 0;
}

/** The answer is about the state at the first step. */
export function* inSteps<Result>(count: number, occupy: Occupy, look: () => Result): Steps<Result> {
  const result = look();
  for (let step = 1; step < count; step += 1) {
    occupy(STEP_US);
    yield;
  }
  occupy(STEP_US);
  return result;
}

/** The same machine, which takes so many steps to delete all keys. */
export function laborious(kv: KvMachine, count: number, occupy: Occupy): KvMachine {
  const [kind, length] = wideDelete(0);
  const isLong = (command: Uint8Array): boolean => command[0] === kind && command[1] === length;
  return {
    ...kv,
    applyInSteps(command, index) {
      if (!isLong(command)) return kv.applyInSteps(command, index);
      return (function* () {
        yield* inSteps(count, occupy, () => undefined);
        return kv.apply(command, index);
      })();
    },
  };
}
