/**
 * Simulates the CPU time of requests that cover all keys. A store with millions of keys is too
 * large to simulate, but the time to scan it is not.
 */
import { encodeCommand, type KvMachine } from "@raftarium/kv";
import type { Steps } from "@raftarium/node";
import { KEY_PREFIX, deleteAllOf } from "../base/workload-keys.ts";

/**
 * CPU time of one step of a simulated incremental computation, about ten times that of a real step.
 */
const STEP_US = 10_000;

/** Blocks the process for `us` microseconds, during which it handles no events. */
type Occupy = (us: number) => void;

/** Computes a result in the first step, and then consumes `count` steps of CPU time. */
function* withCpuCost<Result>(count: number, occupy: Occupy, compute: () => Result): Steps<Result> {
  const result = compute();
  for (let step = 1; step < count; step += 1) {
    occupy(STEP_US);
    yield;
  }
  occupy(STEP_US);
  return result;
}

/** Wraps a store so that reading or deleting all keys takes `count` steps. */
export function withSlowScans(kv: KvMachine, count: number, occupy: Occupy): KvMachine {
  const [kind, length] = encodeCommand(deleteAllOf(0));
  const isLong = (command: Uint8Array): boolean => command[0] === kind && command[1] === length;
  return {
    ...kv,
    *rangeInSteps(request, ...rest) {
      const result = yield* kv.rangeInSteps(request, ...rest);
      const isAll = request.key[0] === KEY_PREFIX.charCodeAt(0);
      return isAll ? yield* withCpuCost(count, occupy, () => result) : result;
    },
    applyInSteps(command, index) {
      if (!isLong(command)) return kv.applyInSteps(command, index);
      return (function* () {
        yield* withCpuCost(count, occupy, () => undefined);
        return kv.apply(command, index);
      })();
    },
  };
}
