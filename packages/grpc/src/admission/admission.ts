/** The limits that all client calls of a server share, whatever their transport. */
import { RequestDecoder } from "../decoding/decoder.ts";
import { AdmissionQueue, type AdmissionPorts } from "./admission-queue.ts";
import { RequestBudget } from "./request-budget.ts";

export interface Admission {
  /** Limits the CPU time per turn of the event loop. */
  readonly queue: AdmissionQueue;
  /** Limits the memory of the requests in progress. */
  readonly budget: RequestBudget;
  /** Limits the width and depth of each request. */
  readonly decoder: RequestDecoder;
  /** The size limit of a gRPC message, before and after decompression. */
  readonly messageBytesMax: number;
}

const NODE_PORTS: AdmissionPorts = {
  nowMs: () => performance.now(),
  soon: (task) => void setImmediate(task),
  // Microtasks run once the nextTick queue is empty, and a tick that they add runs after all of them.
  afterCallbacks: (task) => queueMicrotask(() => process.nextTick(task)),
};

/** Returns the limits for a server on Node.js's event loop. */
export function createAdmission({
  queue = new AdmissionQueue(NODE_PORTS),
  budget = new RequestBudget(Infinity),
  decoder = new RequestDecoder(),
  messageBytesMax = 4 * 1024 * 1024,
}: Partial<Admission> = {}): Admission {
  return { queue, budget, decoder, messageBytesMax };
}
