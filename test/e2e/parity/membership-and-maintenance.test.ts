/**
 * Sends the same random membership and maintenance requests, over gRPC and HTTP/JSON, to the etcd
 * on PATH and to a raft-node, and compares the responses. Verified with etcd 3.4.23 and 3.7.4.
 */
import type { Client } from "@grpc/grpc-js";
import type { DescMethodUnary } from "@bufbuild/protobuf";
import { Cluster, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import * as fc from "fast-check";
import { expect } from "vitest";
import { eventually } from "../processes/spawn.ts";
import { callNormalized, type Protocol } from "./requests.ts";
import { sharedServers, etcdTest, useServerPair } from "./server-pair.ts";

useServerPair();

const { memberAdd, memberList, memberPromote, memberRemove, memberUpdate } = Cluster.method;
const { alarm, defragment, hash, hashKV, moveLeader, status } = Maintenance.method;

/** Both servers dial a new member, so these are unused ports on loopback. */
const URLS = [
  "http://127.0.0.1:1",
  "http://127.0.0.1:2",
  "http://127.0.0.1:3",
  "http://localhost:4",
];
/**
 * Valid peer URLs. Updates use only these, because etcd does not validate the new URLs of an
 * existing member.
 */
const validArbitrary = fc.shuffledSubarray(URLS, { minLength: 1, maxLength: 3 });
const urlsArbitrary = fc.oneof(
  { weight: 5, arbitrary: validArbitrary },
  { weight: 1, arbitrary: fc.constantFrom([], ["nowhere"], [URLS[0]!, "http://127.0.0.1:1/path"]) },
);
/** The member that a request targets: the running node, the added learner or an unknown id. */
const targetArbitrary = fc.constantFrom("self", "other", "other", "unknown");
const stepArbitrary = fc.oneof(
  fc.constant({ do: "list" as const }),
  fc.record({ do: fc.constant("add" as const), urls: urlsArbitrary }),
  fc.record({ do: fc.constant("update" as const), target: targetArbitrary, urls: validArbitrary }),
  fc.record({ do: fc.constantFrom("remove", "promote"), target: targetArbitrary }),
  fc.record({
    do: fc.constant("maintain" as const),
    method: fc.constantFrom(alarm, defragment, hash, hashKV, status),
  }),
  fc.record({ do: fc.constant("move" as const), target: targetArbitrary }),
);
type Step = typeof stepArbitrary extends fc.Arbitrary<infer Each> ? Each : never;

interface MemberJson {
  readonly ID: string;
  readonly name?: string;
  readonly peerURLs: readonly string[];
  readonly isLearner?: boolean;
}

async function membersOf(client: Client): Promise<readonly MemberJson[]> {
  const { members } = (await callNormalized(client, memberList, {})) as {
    members: readonly MemberJson[];
  };
  return members;
}

/**
 * Returns the method and request for a step, or null if the step must be skipped in the current
 * membership.
 */
function requestOf(step: Step, members: readonly MemberJson[]): [DescMethodUnary, object] | null {
  const self = members.find(({ isLearner = false }) => !isLearner)!;
  const other = members.find(({ isLearner }) => isLearner);
  const idOf = (target: string) => BigInt({ self: self.ID, other: other?.ID }[target] ?? 77);
  switch (step.do) {
    case "list":
      return [memberList, {}];
    case "add":
      // etcd allows only one learner at a time.
      return other === undefined ? [memberAdd, { peerURLs: step.urls, isLearner: true }] : null;
    case "update": {
      // Skip updates of the learner, because etcd clears its learner flag on update.
      if (step.target === "other" && other !== undefined) return null;
      // Keep the running node's existing peer URLs. Raftarium treats removing a URL as an address
      // change, which is possible only if the cluster has other members.
      const kept = step.target === "self" ? self.peerURLs : [];
      const peerURLs = [...new Set([...kept, ...step.urls])];
      return [memberUpdate, { ID: idOf(step.target), peerURLs }];
    }
    case "maintain":
      return [step.method, {}];
    case "move":
      return [moveLeader, { targetID: idOf(step.target) }];
    default:
      if (step.target === "self") return null;
      return [step.do === "remove" ? memberRemove : memberPromote, { ID: idOf(step.target) }];
  }
}

/**
 * Reduces a response to the fields that must match, without server-specific ids, names and URLs.
 */
function comparable(response: unknown): unknown {
  const textOf = ({ name = "", peerURLs, isLearner = false }: MemberJson): string =>
    [
      name !== "",
      isLearner,
      ...peerURLs.map((url) => (URLS.includes(url) ? url : "own")).toSorted(),
    ].join();
  const { members, member, code, details, alarms } = response as {
    readonly members?: readonly MemberJson[];
    readonly member?: MemberJson;
    readonly code?: string;
    readonly details?: string;
    readonly alarms?: object;
  };
  return {
    error: [code, details],
    members: members?.map(textOf).toSorted(),
    member: member && textOf(member),
    alarms,
  };
}

const MEMBER_NOT_FOUND = "etcdserver: member not found";
const errorOf = (response: unknown) => (response as { error?: string[] }).error?.[1];

const PROTOCOL_PAIRS: readonly (readonly [Protocol, Protocol])[] = [
  ["grpc", "grpc"],
  ["grpc", "json"],
  ["json", "json"],
];

etcdTest(
  "etcd and a raft-node return the same responses to membership and maintenance requests",
  async () => {
    const steps = fc.array(stepArbitrary, { minLength: 250, maxLength: 250, size: "max" });
    const outcomes = new Set<string>();
    const { theirs, ours } = sharedServers;
    await callUnary(ours, status, {});
    for (const [position, step] of (
      await fc.sample(steps, { numRuns: 1, seed: 3 })
    )[0]!.entries()) {
      const [etcdProtocol, raftariumProtocol] = PROTOCOL_PAIRS[position % PROTOCOL_PAIRS.length]!;
      const send = async (client: Client, protocol: Protocol): Promise<unknown> => {
        const request = requestOf(step, await membersOf(client));
        return request === null
          ? {}
          : comparable(await callNormalized(client, request[0], request[1] as never, protocol));
      };
      // etcd derives a member's id from its URLs and the current second, and refuses a removed id.
      const expected = await eventually("etcd chooses an unused id", async () => {
        const response = await send(theirs, etcdProtocol);
        return !(step.do === "add" && errorOf(response) === MEMBER_NOT_FOUND) && response;
      });
      const found = await send(ours, raftariumProtocol);
      expect({ position, step, response: found }).toEqual({ position, step, response: expected });
      outcomes.add(errorOf(expected) ?? "ok");
    }
    expect([...outcomes].toSorted()).toEqual([
      "etcdserver: Peer URLs already exists",
      "etcdserver: bad leader transferee",
      "etcdserver: can only promote a learner member which is in sync with leader",
      "etcdserver: given member URLs are invalid",
      MEMBER_NOT_FOUND,
      "ok",
    ]);
  },
);
