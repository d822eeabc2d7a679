/** Test helpers for requesting reads and inspecting their results. */
import { only, type Driver } from "./driver.ts";
import type { Message } from "../src/index.ts";

export function read(node: Driver, id: number) {
  return node.step({ kind: "read", id });
}

export function ready(node: Driver): number[] {
  return only(node.effects, "read-ready").map(({ id }) => id);
}

export function response(requestId: number, index: number, term = 1): Message {
  return { type: "read-index-response", term, requestId, index };
}
