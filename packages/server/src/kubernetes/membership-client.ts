/** The client with which a pod joins the cluster, requests its promotion and removes members. */
import { formatCallFailure, type ClientUser, type Outcome } from "@raftarium/client";
import { connectNodes, type Connection } from "@raftarium/client/connect";
import { credentialsOf } from "@raftarium/client/credentials";
import { endpointsOf } from "@raftarium/node";
import { nextJoinStep, type LeaveStep } from "@raftarium/services/pod-membership";
import type { Member } from "@raftarium/protocol/etcd";
import { Retry, isPermanentRefusal, retryChange } from "@raftarium/system/retry-change";
import type { NodeConfig } from "../config/load.ts";
import { clientFilesOf } from "../net/tls-certificates.ts";

const RETRY_MS = 500;
/**
 * The request timeout. It covers two long election timeouts and a wait for another membership
 * change.
 */
const REQUEST_TIMEOUT_MS = 5000;

export interface MembershipClient {
  /**
   * Returns true if the other nodes list this member, which they do while the cluster is
   * bootstrapping.
   * @param assumeIfUnreachable if true, returns true when no node responds; if false, waits for a
   *   response
   */
  hasMember(id: number, assumeIfUnreachable: boolean): Promise<boolean>;
  /**
   * Adds a new learner at this address, and resolves to its id and the other members. Resolves to
   * null if `isCanceled` returns true between two attempts.
   */
  join(
    address: string,
    isCanceled: () => boolean,
  ): Promise<Pick<NodeConfig, "id" | "peers"> | null>;
  /** Reads the ids of the members linearizably. Resolves to undefined after a temporary failure. */
  ids(): Promise<number[] | undefined>;
  /** Requests the promotion once. Rejects only if it is refused for a permanent reason. */
  promote(id: number): Promise<void>;
  /** Requests the removal once. Resolves also if an earlier removal is still uncommitted. */
  remove(id: number): Promise<void>;
  /**
   * Performs the `remove` steps of a leaving pod, and resolves to its final step. Rejects with the
   * last error if that takes more than `timeoutMs`.
   */
  leave(
    id: number,
    nextStep: (members: NodeConfig["peers"]) => LeaveStep,
    timeoutMs: number,
  ): Promise<"forget" | "keep">;
  close(): void;
}

/** @param onWait is called once with each distinct reason for a retry */
export function connectToMembers(
  config: Pick<NodeConfig, "tls">,
  addresses: readonly string[],
  onWait: (text: string) => void,
): MembershipClient {
  // A pod without `tls` starts only if its operator has declared it insecure.
  const scheme = config.tls === undefined ? "http://" : "";
  const endpoints = addresses.flatMap(endpointsOf).map((endpoint) => scheme + endpoint);
  const { client, close }: Connection = connectNodes(endpoints, {
    tls: clientFilesOf(config),
    program: "kubernetes",
    timeoutMs: REQUEST_TIMEOUT_MS,
    user: ownUser(process.env),
  });
  const list = () => client.memberList({ linearizable: true });
  const retry = <T>(attempt: () => Promise<T | Retry>): Promise<T> =>
    retryChange(RETRY_MS, attempt, onWait);

  return {
    hasMember: (id, assumeIfUnreachable) =>
      retry(async () => {
        // This read is serializable, because a bootstrapping cluster has no leader yet.
        const listed = await client.memberList({}, { attemptsMax: endpoints.length });
        if (listed.outcome !== "ok") return assumeIfUnreachable || retryAfter(listed);
        return listed.value.members.some(({ ID }) => ID === BigInt(id));
      }),
    join(address, isCanceled) {
      const peerURLs = [`http://${address}`];
      let hasRequestedAddition = false;
      return retry(async () => {
        if (isCanceled()) return null;
        const listed = await list();
        if (listed.outcome !== "ok") return retryAfter(listed);
        const members = listed.value.members.map(peerOf);
        const peers = members.filter((member) => member.address !== address);
        const step = nextJoinStep(address, members, hasRequestedAddition);
        if (step.kind === "start") return { id: step.id, peers };
        if (step.kind === "remove")
          return retryAfter(await client.memberRemove({ ID: BigInt(step.id) }));
        hasRequestedAddition = true;
        const added = await client.memberAdd({ peerURLs, isLearner: true });
        if (added.outcome !== "ok") return retryAfter(added);
        return { id: Number(added.value.member?.ID), peers };
      });
    },
    async ids() {
      const listed = await list();
      throwIfRefused("list the members", listed);
      return listed.outcome === "ok" ? listed.value.members.map(({ ID }) => Number(ID)) : undefined;
    },
    async promote(id) {
      throwIfRefused(`promote node ${id}`, await client.memberPromote({ ID: BigInt(id) }));
    },
    async remove(id) {
      const removed = await client.memberRemove({ ID: BigInt(id) });
      if (removed.outcome !== "ok" && removed.code !== "not found")
        throw new Error(formatCallFailure(removed));
    },
    leave(id, nextStep, timeoutMs) {
      const deadlineMs = performance.now() + timeoutMs;
      return retry<"forget" | "keep">(async () => {
        const listed = await list();
        const step = listed.outcome === "ok" ? nextStep(listed.value.members.map(peerOf)) : null;
        if (step === "forget" || step === "keep") return step;
        // "not found" is no success, because the leader answers from its uncommitted configuration.
        const result = step === null ? listed : await client.memberRemove({ ID: BigInt(id) });
        if (result.outcome === "ok") return "forget";
        if (performance.now() > deadlineMs) throw new Error(formatCallFailure(result));
        return retryAfter(result);
      });
    },
    close,
  };
}

function retryAfter(result: Outcome<unknown>): Retry {
  return new Retry(result.outcome === "ok" ? null : formatCallFailure(result));
}

function throwIfRefused(operation: string, result: Outcome<unknown>): void {
  if (result.outcome !== "ok" && isPermanentRefusal(result))
    throw new Error(`cannot ${operation}: ${formatCallFailure(result)}`);
}

function peerOf({ ID, peerURLs }: Member): NodeConfig["peers"][number] {
  const endpoints = peerURLs.map((url) => url.replace(/^https?:\/\//, ""));
  return { id: Number(ID), address: endpoints.join() };
}

/** Returns the user for a cluster with auth enabled, from RAFTARIUM_USER and RAFTARIUM_PASSWORD. */
function ownUser({
  RAFTARIUM_USER,
  RAFTARIUM_PASSWORD,
}: NodeJS.ProcessEnv): ClientUser | undefined {
  const user = credentialsOf({}, { RAFTARIUM_USER, RAFTARIUM_PASSWORD });
  return user && { ...user, password: user.password ?? "" };
}
