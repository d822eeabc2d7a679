/** Starts a playground for one test, and changes its membership. */
import { onTestFinished } from "vitest";
import { startStablePlayground, type StablePlayground } from "./stable-playground.ts";

export async function start(...args: string[]): Promise<StablePlayground> {
  const playground = await startStablePlayground(["--speed", "1", ...args]);
  onTestFinished(() => playground.close());
  return playground;
}

export function changeMembership(playground: StablePlayground, method: string, body: object = {}) {
  return playground.call<{ nodeId: string }>(method, body);
}

export async function ids(playground: StablePlayground): Promise<string[]> {
  return (await playground.nodes()).map(({ id }) => id);
}

export async function rejectionMessage(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "the call was not rejected",
    (error: Error) => error.message,
  );
}
