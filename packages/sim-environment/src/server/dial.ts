/** Connects clients to the processes of a fleet. */
import { Status } from "@raftarium/protocol/rpc";
import type { AttemptError } from "@raftarium/client-core";
import type { Dial, OpenCall } from "../base/calls.ts";
import type { Fleet } from "../environment/fleet.ts";

/** Returns the error of a call whose connection broke. It has no trailers, as no node sent it. */
export function connectionLost(nodeId: number): AttemptError {
  return {
    code: Status.UNAVAILABLE,
    details: `node ${nodeId} ended before it answered`,
    trailers: {},
  };
}

export function dialerOf(fleet: Fleet): Dial {
  return (nodeId, request, listener) => {
    const process = fleet.find(nodeId);
    const hangUp = process?.connect(() => listener.end(connectionLost(nodeId)));
    if (!process || !hangUp) return null;
    const running = process.running!;
    let call: OpenCall | undefined;
    running.enter(() => (call = running.server().open(request, listener)));
    return {
      send: (message) => running.enter(() => call?.send(message)),
      cancel() {
        hangUp();
        running.enter(() => call?.cancel());
      },
    };
  };
}
