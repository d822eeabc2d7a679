/** The nodes as a simulated client reaches them: the fleet itself, or a gate in front of it. */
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
