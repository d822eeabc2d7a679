/**
 * The interface through which a simulated client reaches the nodes. It is implemented by `Fleet`,
 * and by `ClientGate`, which injects client faults.
 */
import type { KvServices } from "../environment/kv-services.ts";
import type { VirtualProcess } from "../environment/process.ts";

export type StreamServices = Pick<KvServices, "watch" | "closeStream" | "lock">;

export interface Endpoint extends Pick<VirtualProcess, "ask" | "connect"> {
  inside(task: (node: { readonly handler: { readonly services: StreamServices } }) => void): void;
}

export interface Endpoints {
  readonly all: { readonly length: number };
  find(nodeId: number): Endpoint | undefined;
}
